/** A promotable database whose primary is n1. The test supplies the reports of its probes. */
import type { DatabaseReport, NodeName } from "../../../../src/model/mod.ts";
import { copy } from "../../../support/data_copies.ts";
import { n1, n2, n3, ServiceRig } from "./service_rig.ts";

export const REDIS = ['agent = "ocf:heartbeat:redis"', 'monitor = "1s"'];
export const PGSQL = ['agent = "ocf:heartbeat:pgsql"', 'params = { rep_mode = "sync" }'];
export const CLONE = '[[clone]]\nname = "data"\nof = "db"\npromotable = true\n';

export class Pair extends ServiceRig {
  constructor(db: string[], nodes = 2, keys = db === PGSQL ? "auto_rejoin = true" : "") {
    const more = [CLONE + keys];
    super({ nodes, alone: ["db"], resource: { db }, more });
    for (const [node, score] of ([[n1, "100"], [n2, "90"], [n3, "80"]] as const).slice(0, nodes)) {
      this.host(node).scoreAfter = ({ action }) => action === "start" ? score : null;
    }
    this.boot().during(1000);
  }

  tell(node: NodeName, db: DatabaseReport): void {
    this.sendInput(node, { kind: "databases", facts: { db } });
    this.during(200);
  }

  mark(value: string): void {
    const attribute = { name: "db-data-status", scope: "forever", fromAgent: true } as const;
    this.sendRequest(n1, { kind: "attribute", node: n2, value, ...attribute });
    this.during(200);
  }

  get outdated(): readonly NodeName[] {
    return this.status().snapshot.outdatedReplicas?.map(({ node }) => node) ?? [];
  }

  get primaries(): readonly NodeName[] {
    return [n1, n2].filter((node) => this.host(node).promoted.size > 0);
  }

  get duties(): readonly string[] {
    return automaticDuties(this, n1);
  }

  killPrimary(): readonly string[] {
    this.host(n1).running.clear();
    this.host(n1).promoted.clear();
    return this.during(6000).filter((one) => /^(start|promote)/.test(one));
  }

  lockPrimary(): void {
    const output = "ocf-exit-reason:You have to remove PGSQL.lock";
    this.agent = (node, { action }) =>
      node === n1 && action === "start" ? { kind: "exited", status: 1, output, notes: [] } : null;
  }
}

export const automaticDuties = (rig: ServiceRig, node: NodeName): readonly string[] =>
  (rig.status(node).snapshot.duties ?? []).filter((one) => one.node === node && one.isAutomatic)
    .map(({ kind }) => kind);

export const live = (text: string) => ({ copy: copy(text), isLive: true });

export function synchronousPair(keys?: string): Pair {
  const pair = new Pair(PGSQL, 2, keys);
  pair.tell(n2, { ...live("a50"), startedAt: 7 });
  pair.tell(n1, { ...live("a50"), isPrimary: true, synchronized: ["n2"], startedAt: 5 });
  pair.mark("STREAMING|SYNC");
  return pair;
}

const limits = { max_connections: 100 };
export const PRIMARY = {
  ...live("a50 b90"),
  isPrimary: true,
  synchronized: ["n2"],
  startedAt: 5,
  limits,
};
export const STANDBY = {
  ...live("a50 b90"),
  isPrimary: false,
  isLinked: true,
  startedAt: 7,
  limits,
};

export function pairWith(standby: DatabaseReport = {}, primary: DatabaseReport = {}): Pair {
  const pair = synchronousPair();
  pair.host(n1).scoreAfter = ({ action }) => action === "demote" ? "-INFINITY" : null;
  pair.tell(n1, { ...PRIMARY, ...primary });
  pair.tell(n2, { ...STANDBY, ...standby });
  pair.during(2000);
  return pair;
}
