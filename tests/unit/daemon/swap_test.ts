import { assertEquals, assertMatch } from "@std/assert";
import { missingSwapProtectionWarning } from "../../../src/daemon/core/swap.ts";

const NO_SWAP = "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n";
const SWAP = `${NO_SWAP}/dev/dm-1  partition\t2097148\t\t0\t\t-2\n`;
const V1 = "5:cpu,cpuacct:/\n4:memory:/system.slice/hb.service\n0::/\n";

Deno.test('the warning "Swap protection unavailable" appears only if the host has swap and uses cgroup v1', () => {
  assertMatch(missingSwapProtectionWarning(V1, SWAP) ?? "", /^Swap protection unavailable/);
  assertEquals(missingSwapProtectionWarning(V1, NO_SWAP), null);
  assertEquals(missingSwapProtectionWarning("0::/system.slice/hb.service\n", SWAP), null);
});
