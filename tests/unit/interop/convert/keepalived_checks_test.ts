/** Tests how health checks converted from keepalived.conf affect resource placement. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { converted } from "./keepalived_rig.ts";

const script = (more = ""): string => `vrrp_script c { script /bin/true, ${more} }`;

Deno.test("after conversion from keepalived, the virtual IP moves back to the preferred node only after that node's check has passed", () => {
  for (const weight of ["", "weight 20", "weight -20"]) {
    const { activeAfter, remarks } = converted("script", script(weight));
    assertEquals(
      [activeAfter("b", { b: 1 }), activeAfter("b", { a: 1, b: 1 }), remarks],
      ["b", "a", ""],
    );
  }
});

Deno.test("if a converted keepalived check has the `reverse` option, the virtual IP moves off a node whose check succeeds", () => {
  for (const weight of [0, 20, -20]) {
    const { activeAfter, params } = converted("script", script(`weight ${weight} reverse`));
    assertEquals([activeAfter("a", { a: 1, b: 0 }), params[0]?.["warn"]], ["b", "false"]);
  }
});

Deno.test("if converted keepalived weights clamp both nodes' priorities to 1, or both to 254, the virtual IP does not move", () => {
  assertEquals(converted("script", script("weight -200")).activeAfter("b", { a: 0, b: 0 }), "b");
  assertEquals(converted("script", script("weight 200")).activeAfter("b", { a: 1, b: 1 }), "b");
});

Deno.test("if two hosts' keepalived checks differ in weight or command, hb convert keeps each host's values", () => {
  const { activeAfter } = converted("script", script("weight 5"), script("weight 50"));
  assertEquals(activeAfter("a", { a: 1, b: 1 }), "b");
  const { params } = converted("script", script(), "vrrp_script c { script /bin/false }");
  assertEquals(params, [
    { command: "/bin/true", default_user: "keepalived_script" },
    { command: "/bin/false", default_user: "keepalived_script" },
  ]);
});

Deno.test("a converted keepalived track_file adds its value to the node's priority, and bans the node if the value is missing or very low", () => {
  const { activeAfter, params } = converted("file", "track_file c { file /f, init_file 2 }");
  assertEquals(params, [{ file: "/f", init_file: "2", weight: "1" }]);
  assertEquals(activeAfter("a", { a: 0, b: 100 }), "a");
  assertEquals(activeAfter("a", { a: 0, b: 110 }), "b");
  assertEquals(activeAfter("a", { a: -2540, b: -2530 }), "b");
  assertEquals(activeAfter("a", { a: -2540 }), "");
});

Deno.test("a converted keepalived check script runs as script_user unless the script has its own user", () => {
  const user = (more: string) =>
    converted("script", `global_defs { script_user nobody }, ${script(more)}`).params[0]?.["user"];
  assertEquals([user(""), user("user web")], ["nobody", "web"]);
});

Deno.test("hb convert warns if a check script stops keepalived, uses shell syntax or has a weight that has no effect", () => {
  const remarks = (text: string): string => converted("script", text).remarks;
  assertStringIncludes(remarks(script("weight -10")), "can never cause a failover");
  assertEquals(remarks(script("weight -11")), "");
  assertStringIncludes(remarks('vrrp_script c { script "systemctl stop keepalived" }'), "exit 1");
  assertEquals(remarks('vrrp_script c { script "killall -0 keepalived" }'), "");
  assertStringIncludes(remarks('vrrp_script c { script "curl x/?a&b" }'), "shell");
  const group = (more: string) =>
    `${script("weight 20")}, vrrp_sync_group G { group { V }, ${more} }`;
  assertStringIncludes(remarks(group("")), "ignores a weighted check");
  assertEquals(remarks(group("sync_group_tracking_weight")), "");
});

Deno.test("as keepalived does, hb convert ignores a track_file in a sync group unless the weight is 0 or 1", () => {
  for (const weight of [0, 1, 2, -1]) {
    const text =
      `track_file c { file /run/c, weight ${weight} }, vrrp_sync_group G { group { V } }`;
    const { params, remarks } = converted("file", text);
    const expected = weight === 0 || weight === 1 ? [1, false] : [0, true];
    assertEquals([params.length, remarks.includes("ignores a weighted check")], expected, text);
  }
});

Deno.test("if a converted vrrp_track_process has no weight, a failed check moves the virtual IP", () => {
  const { activeAfter, params } = converted(
    "process",
    "vrrp_track_process c { process x, terminate_delay 2 }",
  );
  assertEquals([activeAfter("a", { a: 0, b: 1 }), params[0]?.["fall"]], ["b", "3"]);
});
