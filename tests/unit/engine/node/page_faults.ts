/** Simulated clusters after a fault, for the tests of the status page. */
import type { NodeName } from "../../../../src/model/mod.ts";
import { isolateNode } from "../../cli/simulated_cluster.ts";
import { PageRig, web } from "./page_rig.ts";
import { n1, n2, n3 } from "./service_rig.ts";

const POWER = [
  '[fencing]\naction = "off"',
  '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]',
];
const MANUAL = ['[[fence]]\nname = "operator"\nagent = "manual"'];

function afterCrashOfN1(rig: PageRig): PageRig {
  rig.crash(n1);
  rig.during(10_000);
  return rig;
}

function replicas(...ranking: readonly NodeName[]): PageRig {
  const clone = '[[clone]]\nname = "dbs"\nof = "db"\npromotable = true';
  const rig = new PageRig(n2, { nodes: 3, alone: ["db"], more: [clone, ...POWER] });
  ranking.forEach((node, rank) => {
    const value = String(100 - rank);
    rig.sendRequest(node, { kind: "attribute", node, name: "master-db", value, scope: "reboot" });
  });
  rig.during(3000);
  return rig;
}

export const FAULTS = {
  fencing: (): PageRig => afterCrashOfN1(new PageRig(n2, { ...web(2, false), more: POWER })),
  manualFencing: (): PageRig => afterCrashOfN1(new PageRig(n2, { ...web(2, false), more: MANUAL })),
  witness: (): PageRig =>
    afterCrashOfN1(new PageRig(n3, { ...web(3), node: { n3: ["witness = true"] } })),
  promotion: (): PageRig => afterCrashOfN1(replicas(n1, n2)),
  noPrimary: (): PageRig => replicas(),
  partition: (): PageRig => {
    const rig = new PageRig(n1, web(3));
    isolateNode(rig, n1);
    rig.during(10_000);
    return rig;
  },
} as const;
