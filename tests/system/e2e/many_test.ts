/**
 * Tests five nodes with twenty groups.
 *
 * After a simultaneous start, every group runs on its preferred node. After a crash, only the
 * crashed node's groups move. No address is ever on two live nodes.
 */
import { assert, assertEquals } from "@std/assert";
import { type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, scenario } from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const NODES = 5;
const GROUPS = 20;
const DUMMY = "/usr/lib/ocf/resource.d/heartbeat/Dummy";

const addressOf = (group: number) => `10.77.0.${200 + group}`;

scenario("five nodes run twenty groups, and a crash moves only the groups of that node", {
  nodes: NODES,
  needs: { [DUMMY]: "resource-agents" },
  cluster: {
    autoFailback: true,
    groups: Array.from({ length: GROUPS }, (_, group) => ({
      name: `g${group}`,
      address: addressOf(group),
      agent: "ocf:heartbeat:Dummy",
      more: `params = { state = "/run/dummy-${group}" }\nrequires = "quorum"`,
      prefer: [`n${1 + (group % NODES)}`],
    })),
  },
}, async (lab) => {
  const addressMonitor = monitorAddresses(lab);
  lab.nodes.forEach((node) => node.start());
  const places = await until("twenty groups run as they prefer", EVENTUAL_TIMEOUT_MS, async () => {
    const now = await placed(lab.node(5));
    return now?.every((place, group) => place === `n${1 + (group % NODES)}`) ? now : null;
  }, () => lab.node(5).diagnostics());

  await lab.node(1).crash();
  const after = await until("all groups run without n1", EVENTUAL_TIMEOUT_MS, async () => {
    const now = await placed(lab.node(5));
    return now !== null && !now.includes("n1") ? now : null;
  }, () => lab.node(5).diagnostics());
  assert(
    places.every((place, group) => place === "n1" || place === after[group]),
    "groups moved that had no reason to",
  );
  for (let group = 0; group < GROUPS; group += 1) {
    // n1 is dead and disconnected, so addresses that remain in its kernel do not count.
    const overlaps = addressMonitor.overlaps(addressOf(group)).filter(({ nodes }) =>
      !nodes.includes("n1")
    );
    assertEquals(overlaps, []);
  }
});

/** Returns the active node of each group in order, or null if a group is not running. */
async function placed(node: LabNode): Promise<readonly string[] | null> {
  const units = (await node.status())?.snapshot.units ?? [];
  const activeNodes = Array.from(
    { length: GROUPS },
    (_, group) => units.find(({ name }) => name === `g${group}`)?.holder ?? "",
  );
  return activeNodes.every((activeNode) => activeNode !== "") ? activeNodes : null;
}
