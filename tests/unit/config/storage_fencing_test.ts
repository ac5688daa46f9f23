/** Storage fencing guarantees less than power fencing, because the fenced node keeps running. */
import { assertEquals } from "@std/assert";
import { guaranteesOf, summarizeGuarantee } from "../../../src/config/guarantees/guarantees.ts";
import { clusterConfig } from "../../support/cluster_config.ts";

const DISK = '[[fence]]\nname = "disk"\nagent = "fence_scsi"\nparams = { devices = "/dev/sda" }';
const POWER = '[[fence]]\nname = "power"\nagent = "fence_apc"';
const [ONE, BLOCKED, SPLIT] = ["exactly one", "at most one", "split brain possible"];

function guarantees(nodes: number, ...more: string[]): readonly string[] {
  return guaranteesOf(clusterConfig({ nodes, groups: ["web: vip nginx"], more }))
    .filter(({ fault }) => ["crash", "hang", "cut", "stopFails"].includes(fault)).map(
      summarizeGuarantee,
    );
}

Deno.test("with storage fencing alone, a hung node may cause a split brain, and a failed stop blocks recovery", () => {
  assertEquals(guarantees(2, DISK), [ONE, SPLIT, SPLIT, BLOCKED]);
  assertEquals(guarantees(3, DISK), [ONE, SPLIT, ONE, BLOCKED]);
});

Deno.test("with storage and power fence devices on different levels, the guarantee table shows that split brain is possible", () => {
  assertEquals(guarantees(2, DISK, POWER), [ONE, ONE, ONE, ONE]);
  assertEquals(guarantees(2, DISK, `${POWER}\nlevel = 2`), [ONE, SPLIT, SPLIT, ONE]);
});
