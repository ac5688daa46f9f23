/** Tests what a failed `hb setup` leaves of a service that ran, and started at boot, on node1. */
import { assertEquals, assertMatch } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import { main } from "../../../src/cli/mod.ts";
import { fakeIo } from "./fake_io.ts";
import { backNetwork, fakeShell, firewalld, listening, type ShellReplies } from "./fake_shell.ts";

const WORKING: ShellReplies = {
  "is-enabled": "enabled\n",
  "systemctl enable": 0,
  "systemctl disable": 0,
  "mv -f": 0,
  "hb install": 0,
  "hb check": 0,
  "hb status": 1,
};
const SERVING: ShellReplies = {
  ...listening("app", 80),
  "-- app": "LoadState=loaded\nActiveState=active\nUnitFileState=enabled",
};
const NO_START: ShellReplies = { "enable --now hb": 1 };
const RESTORE = "1: systemctl enable -- app; systemctl start -- app";

/** Returns the output, and the commands that undid a step. */
async function fail(options: string, ...faults: readonly ShellReplies[]) {
  const undone: string[] = [];
  const open = (number: string) => {
    const own = faults[Number(number) - 1];
    const replies = { ...own, ...WORKING, ...number === "1" && SERVING, ...own };
    const shell = fakeShell(number, replies);
    const run = async (script: string) => {
      const result = await shell.run(script);
      if (result.status !== 0) return result;
      if (/(enable|start) -- app|disable --now hb/.test(script)) {
        undone.push(`${number}: ${script}`);
      }
      return result;
    };
    return { ...shell, run };
  };
  const io = fakeIo({
    changes: { openRootShell: (name) => Promise.resolve(ok(open(name?.at(-1) ?? ""))) },
  });
  const line = `setup node1 node2 --vip 192.168.1.100 --service app --check none --yes ` +
    (options || "--local-data");
  assertEquals(await main(line.trim().split(" "), io), 1);
  return { undone, output: io.complaints.join("\n") };
}

Deno.test("a set-up that fails before the handover does not touch the service", async () => {
  assertEquals((await fail("", {}, { "hb check": 1 })).undone, []);
});

Deno.test("a set-up that fails before it starts hb restores the service", async () => {
  assertEquals((await fail("", { "systemctl disable": 1 })).undone, [RESTORE]);
  const manual = await fail("", { "systemctl disable": 1, "is-enabled": "disabled\n" });
  assertEquals(manual.undone, ["1: systemctl start -- app"]);
});

Deno.test("if hb starts nowhere, the set-up disables it before it restores the service", async () => {
  assertEquals((await fail("", NO_START, NO_START)).undone, [
    "1: systemctl disable --now hb",
    "2: systemctl disable --now hb",
    RESTORE,
  ]);
});

Deno.test("a failed set-up restores no single instance while hb may run on any host", async () => {
  // In the first case, the service remains active after hb has stopped.
  const cases = [
    [{}, ["1: systemctl disable --now hb", "2: systemctl disable --now hb"]],
    [{ "enable --now hb": 255 }, []],
  ] as const;
  for (const [node2, expected] of cases) {
    const { undone, output } = await fail("", { ...NO_START, ...firewalld("") }, node2);
    assertEquals([undone, output.includes("Port closed")], [expected, false]);
    assertMatch(output, /disable --now hb.*node1\S*: systemctl enable -- app; systemctl start/s);
  }
});

Deno.test("a link that carries nothing in one direction ends the set-up before the handover", async () => {
  const lost = { "--test-links": "node2 receives nothing from node1\n" };
  const firewall = { "--remove-port": 0, ...firewalld("ports: 694/udp", "") };
  const { undone, output } = await fail("", firewall, lost);
  assertEquals(undone, []);
  assertMatch(output, /node2 receives nothing from node1.*Port closed: node1\S*: 694\/udp/s);
});

Deno.test("a failed set-up enables a stateless service again, also beside hb", async () => {
  assertEquals((await fail("--stateless")).undone, ["1: systemctl enable -- app"]);
});

Deno.test("a set-up that cannot restore the service prints the command", async () => {
  const { output } = await fail("--stateless", { "enable -- app": new Error("lost") });
  assertMatch(output, /Service not restored: node1\S*: lost\. Run there: systemctl enable -- app/);
});

Deno.test("a back network whose link fails its trial gets no ping", async () => {
  for (const lost of ["", "node2 receives nothing from node1 on ucast:eth9: check it\n"]) {
    const files = new Map<string, string>();
    const open = (number: string) =>
      fakeShell(number, {
        "part=/etc/hb/cluster.toml": (text) => void files.set(number, text),
        "--test-links": lost,
        ...backNetwork(Number(number)),
        ...WORKING,
        ...NO_START,
      });
    const io = fakeIo({
      changes: { openRootShell: (name) => Promise.resolve(ok(open(name?.at(-1) ?? ""))) },
    });
    const line = "setup node1 node2 --vip 192.168.1.100 --service nginx --port 5432 --check tcp";
    await main([...line.split(" "), "--yes"], io);
    const output = io.complaints.join("\n");
    assertEquals(/unprotected back network/.test(output), lost !== "", output);
    assertEquals(
      [...files.values()].map((text) => text.match(/^\[\[(ping|link)/gm)?.length),
      lost ? [1, 1] : [3, 3],
    );
  }
});
