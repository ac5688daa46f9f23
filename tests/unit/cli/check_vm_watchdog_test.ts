import { assertEquals, assertMatch } from "@std/assert";
import sbd from "../../../config/sbd.toml" with { type: "text" };
import witness from "../../../config/witness.toml" with { type: "text" };
import { main } from "../../../src/cli/mod.ts";
import { fakeIo } from "./fake_io.ts";

const LEDGER = '[[resource]]\nname = "ledger"\nagent = "systemd:ledger"\n';
const POWER = '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/bin/power"]\nlevel = 2\n';

async function warning(text: string, isVirtual = true, node = "node1"): Promise<string> {
  const io = fakeIo({ files: { "/c.toml": text } });
  const isVirtualMachine = (): Promise<boolean> => Promise.resolve(isVirtual);
  await main(["check", "/c.toml", "--node", node], { ...io, isVirtualMachine });
  return io.printed.find((line) => line.includes("allow_vm_watchdog")) ?? "";
}

for (const [name, example] of Object.entries({ sbd, witness })) {
  Deno.test(`with ${name}.toml in a virtual machine, hb check names each resource whose failover would wait`, async () => {
    assertMatch(await warning(example + LEDGER), /warning: Failover not possible: ledger would/);
    assertEquals(await warning(example + LEDGER, false), "");
    assertEquals(await warning(example), "");
    assertEquals(await warning(example + LEDGER + POWER), "");
    assertEquals(await warning(example + LEDGER, true, "witness"), "");
  });
}
