/** A status that also produces the metrics which are normally absent. */
import { asResourceId } from "../../../../src/model/mod.ts";
import type { StatusDocument } from "../../../../src/views/status/mod.ts";
import { n1, n2, web } from "./documents.ts";
import { STATUS_WITH_FAILING_SAFEGUARDS } from "./guarded.ts";

const program = { name: "watch", user: "root", for: 1, ends: 0, why: null } as const;
const { snapshot } = STATUS_WITH_FAILING_SAFEGUARDS;
const certificate = { notBefore: 0, notAfter: Date.UTC(2100, 0) };
const check = {
  name: "https://127.0.0.1/",
  state: "passing",
  detail: "HTTP status 200",
  certificate,
} as const;
const units = snapshot.units.map((unit) => ({
  ...unit,
  resources: unit.resources.map((each) => ({
    ...each,
    on: each.on.map((on) => ({ ...on, check })),
  })),
}));
const externalChecks = {
  failures: [],
  unreachable: [{ resource: asResourceId("vip"), check: "", from: n2, detail: "", advice: "" }],
};
const strays = [{ resource: asResourceId("vip"), kind: "unit", name: "vip.service" }] as const;
const failed = [{ unit: web, resource: asResourceId("vip"), reason: "no interface" }];
const readiness = { verified: true, failed, inconclusive: [], excluded: [] };
export const ALL_METRICS: StatusDocument = {
  ...STATUS_WITH_FAILING_SAFEGUARDS,
  snapshot: {
    ...snapshot,
    units,
    nodes: snapshot.nodes.map((node) => ({ ...node, externalChecks, strays, readiness })),
  },
  failover: { units: [{ unit: web, from: n1, to: null, state: "impossible", obstacles: [] }] },
  addressRepairs: { vip: 1 },
  arbiterWriteCheck: { problem: null },
  programs: [{ ...program, state: "runs" }],
};
