/** Tests that Pacemaker's tools read and write the choice to take over without fencing. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../../src/config/mod.ts";
import {
  applyCibChanges,
  convertConfigFiles,
  readCrmScript,
} from "../../../../src/interop/convert/mod.ts";
import { resourcesNeedingProof, resourcesWithoutFailover } from "../../../../src/model/mod.ts";
import { callTool, type ToolTestOptions } from "./call_tool.ts";

const EMPTY = `[cluster]
name = "c"
[[node]]
name = "n1"
[[node]]
name = "n2"
[[link]]
kind = "bcast"
interface = "eth0"
`;
const running = (unit: string): string =>
  `${EMPTY}[[resource]]\nname = "app"\nagent = "systemd:${unit}"\n`;
const ignoring = (text: string): string => text.replace("\n", '\nno_quorum = "ignore"\n');
const [WEB, DATA] = [running("nginx"), running("shop")];
const OPTED_OUT = `${DATA}[fencing]\nenabled = false\n`;
const WATCHED = `${DATA}[[node]]\nname = "n3"\n[watchdog]\ntimeout = "5s"\n`;

function takeoverOf(text: string | null): string {
  const { config } = parseConfig(text ?? "", "");
  assert(config !== null, text ?? "no edit");
  if (resourcesWithoutFailover(config).length > 0) return "waits";
  return resourcesNeedingProof(config).size > 0 ? "proof" : "timeout";
}

/** The status reports whether a device fences, which none does here. */
const scene = { properties: { "cluster-infrastructure": "hb", "stonith-enabled": "false" } };

const printed = async (typed: string, options: ToolTestOptions): Promise<string> =>
  (await callTool(typed, { scene, ...options })).printed.join("\n");

const valueIn = (output: string): string | undefined =>
  /stonith-enabled"?(?:=|: | value="?)"?(true|false)/.exec(output)?.[1];

Deno.test("listings show stonith-enabled=false only for a file that accepts the risk", async () => {
  const files = [EMPTY, ignoring(EMPTY), WEB, DATA, OPTED_OUT, ignoring(DATA)];
  for (
    const typed of ["pcs property", "crm configure show", "crm_attribute -G -n stonith-enabled"]
  ) {
    const values = files.map(async (config) => valueIn(await printed(typed, { config })));
    assertEquals((await Promise.all(values)).join(" "), "true true true true false false", typed);
  }
});

Deno.test("agents, DRBD's handlers and crm_mon still learn that no device fences", async () => {
  for (const typed of ["cibadmin -Q", "crm_attribute -G -n stonith-enabled"]) {
    assertEquals(valueIn(await printed(typed, { config: DATA })), "true");
    for (const variable of ["OCF_RESOURCE_INSTANCE", "DRBD_RESOURCE"]) {
      assertEquals(
        valueIn(await printed(typed, { config: DATA, env: { [variable]: "r" } })),
        "false",
      );
    }
  }
  assertEquals(valueIn(await printed("crm_mon --output-as=xml", { config: DATA })), "false");
});

Deno.test("an export lets Pacemaker start a web server without a fence device", async () => {
  assertEquals(valueIn(await printed("cibadmin -Q", { config: WEB })), "false");
  assertEquals(valueIn(await printed("cibadmin -Q", { config: EMPTY })), "true");
});

Deno.test("converting an export keeps the kind of takeover", async () => {
  for (const config of [WEB, DATA, OPTED_OUT, ignoring(DATA), WATCHED]) {
    for (
      const [name, typed] of [["cib.xml", "cibadmin -Q"], ["a.crm", "crm configure show"]] as const
    ) {
      // crm's listing has no watchdog.
      if (config === WATCHED && name === "a.crm") continue;
      const files = [{ name, text: await printed(typed, { config }) }];
      const converted = convertConfigFiles(files, (count) => new Uint8Array(count), null).config;
      assertEquals(takeoverOf(converted), takeoverOf(config), `${name}\n${config}`);
    }
  }
});

Deno.test("loading a listing from before the data service was added does not opt out", async () => {
  const grown = `${WEB}[[resource]]\nname = "shop"\nagent = "systemd:shop"\n`;
  const listing = await printed("crm configure show", { config: grown });
  // Without hb's mark, each property of the listing is applied.
  const text = (await printed("crm configure show", { config: WEB }))
    .replace("cluster-infrastructure=hb", "");
  const changes = readCrmScript({ file: "old", text, replace: true, listing });
  assert(changes.ok);
  const applied = applyCibChanges(grown, changes.value, "live");
  assertEquals(takeoverOf(applied.ok ? applied.value.text : null), "waits");
});

Deno.test("only stonith-enabled=false lets a command turn on the unfenced takeover", async () => {
  const cases = [
    [DATA, "crm configure property stonith-enabled=false", "timeout"],
    [DATA, "crm_attribute -n stonith-enabled -v false", "timeout"],
    [OPTED_OUT, "crm configure property stonith-enabled=true", "waits"],
    [OPTED_OUT, "crm_attribute -n stonith-enabled -D", "waits"],
    [ignoring(OPTED_OUT), "crm configure property stonith-enabled=true", "waits"],
    [ignoring(DATA), "crm configure property stonith-enabled=true", "waits"],
    [DATA, "crm configure property no-quorum-policy=ignore", "waits"],
    [DATA, "crm configure property no-quorum-policy=freeze", "waits"],
    [EMPTY, "crm configure primitive app systemd:shop", "waits"],
    [ignoring(EMPTY), "crm configure primitive app systemd:shop", "waits"],
    [ignoring(DATA), "crm configure primitive other systemd:other", "timeout"],
  ] as const;
  for (const [config, typed, expected] of cases) {
    assertEquals(takeoverOf((await callTool(typed, { config })).edited), expected, typed);
  }
  for (const config of [WEB, OPTED_OUT]) {
    const { edited } = await callTool("crm configure property no-quorum-policy=ignore", { config });
    assertMatch(edited ?? "", /no_quorum = "ignore"/);
  }
});
