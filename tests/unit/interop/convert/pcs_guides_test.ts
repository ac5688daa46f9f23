/** Tests forms of pcs fencing and constraint commands that vendors' setup procedures rely on. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../../src/config/mod.ts";
import {
  agentOfPcsCommand,
  applyPcsCommand,
  findPcsSubcommand,
  pacemakerPropertiesInToml,
  parsePcsCommandLine,
  PCS_EDIT_SUBCOMMANDS,
} from "../../../../src/interop/convert/mod.ts";

const EMPTY = `[cluster]
name = "shop"
[[node]]
name = "n1"
[[node]]
name = "n2"
[[link]]
kind = "bcast"
interface = "eth0"
`;

function apply(line: string, text: string) {
  const command = findPcsSubcommand(PCS_EDIT_SUBCOMMANDS, parsePcsCommandLine(line.split(" ")))!;
  const name = agentOfPcsCommand(command, null) ?? "";
  return applyPcsCommand(command, new Map([[name, [{ name, metadata: null }]]]), text, "live");
}

/** Applies pcs commands in order. The returned `notes` are those of the last command. */
function run(...lines: readonly string[]) {
  let [text, notes] = [EMPTY, ""];
  for (const line of lines) {
    const applied = apply(line, text);
    assert(applied.ok, `${line}: ${applied.ok || applied.problem}`);
    [text, notes] = [applied.value.text, applied.value.notes.join("\n")];
  }
  return { text, notes, config: parseConfig(text, "cluster.toml").config! };
}

function refusal(line: string, text: string): string {
  const applied = apply(line, text);
  assert(!applied.ok, line);
  return applied.problem;
}

const RESOURCES = [
  "resource create store ocf:test:Db promotable",
  "resource create front ocf:test:App",
];

Deno.test("pcs constraint colocation add accepts a role both as a keyword and as with-rsc-role, but only if the two values match", () => {
  const add = "constraint colocation add front with";
  for (const [word, option] of [["promoted", "Promoted"], ["master", "Master"]]) {
    const { config } = run(
      ...RESOURCES,
      `${add} ${word} store-clone INFINITY with-rsc-role=${option}`,
    );
    assertEquals(config.colocations.map(({ withRole }) => withRole), ["promoted"]);
  }
  assertMatch(
    refusal(`${add} promoted store-clone with-rsc-role=Slave`, run(...RESOURCES).text),
    /two different values/,
  );
});

Deno.test("stonith-timeout also applies to fence devices created afterwards, unless they set their own timeout", () => {
  const { config, text } = run(
    "property set stonith-timeout=420",
    "stonith create a fence_x pcmk_host_list=n1",
    "stonith create b fence_x pcmk_host_list=n2 pcmk_reboot_timeout=660",
  );
  const timeouts = (one: typeof config) => one.fencing.devices.map(({ timeout }) => timeout);
  assertEquals(timeouts(config), [420_000, 660_000]);
  assertEquals(pacemakerPropertiesInToml(text)["stonith-timeout"], "7m");
  const unset = run(
    "stonith create a fence_x",
    "property set stonith-timeout=420",
    "property unset stonith-timeout",
  );
  assertEquals(timeouts(unset.config), [60_000]);
});

Deno.test("a fence device uses pcmk_off_timeout or pcmk_reboot_timeout, whichever matches stonith-action", () => {
  const timeouts = ["pcmk_off_timeout=300", "pcmk_reboot_timeout=90"];
  for (const params of [timeouts, timeouts.toReversed()]) {
    for (const [action, timeout] of [["off", 300_000], ["reboot", 90_000]] as const) {
      const { config, notes } = run(
        `property set stonith-action=${action}`,
        `stonith create a fence_x ${params.join(" ")}`,
      );
      assertEquals(config.fencing.devices[0]?.timeout, timeout);
      assertMatch(notes, new RegExp(`Ignoring .*pcmk_${action}_timeout`));
    }
  }
});

Deno.test("an external/libvirt device with hostlist=NODE:DOMAIN fences only NODE, and keeps its hostlist parameter unchanged", () => {
  const { config } = run("stonith create a external/libvirt hostlist=n1:guest-a");
  const device = config.fencing.devices.find(({ name }) => name === "a");
  assertEquals([device?.targets, device?.params], [{ n1: "n1" }, { hostlist: "n1:guest-a" }]);
  assertMatch(refusal("stonith create a external/libvirt hostlist=n3:c", EMPTY), /no node n3/);
});

Deno.test("pcs resource clone rejects an already cloned resource with the error message that Ansible checks for", () => {
  const { text } = run(...RESOURCES);
  assertMatch(refusal("resource clone store", text), /store is already a clone resource/);
});

Deno.test("a pcs location constraint with a regexp applies to all matching resources, and one constraint remove command deletes it", () => {
  const lines = [
    ...RESOURCES,
    "resource create probe-ups ocf:test:App",
    "constraint location regexp%!^probe- rule constraint-id=battery score=-INFINITY mains eq off",
  ];
  const { config, notes, text } = run(...lines);
  assertEquals(config.locations.map(({ resource }) => resource).toSorted(), [
    "front",
    "store-clone",
  ]);
  assertMatch(notes, /not to resources that you create later/);
  assertEquals(run(...lines, "constraint remove battery").config.locations, []);
  assertMatch(refusal("constraint location regexp%^z prefers n1", text), /matches no resource/);
});
