/**
 * The liveness check. After all faults are repaired, every resource that can run must start within
 * a time limit, and the cluster must then stay idle.
 */
import { mend, Violation, type Watch } from "./checks.ts";
import type { ClusterConfig } from "../../src/model/mod.ts";
import type { Cluster } from "./cluster.ts";
import { describeFile, has } from "./files.ts";
import type { Stage } from "./scene.ts";
import { checkStaleFailures } from "./stale_failures.ts";
import { ask } from "./strike.ts";

/** A converged cluster must plan no action for this long. */
const CALM = 10_000;

/**
 * The time limit for convergence, in deadtimes. It is longer with fencing, which backs off after
 * repeated failures.
 */
const PATIENCE = 40;
const PATIENCE_WITH_FENCING = 150;

/**
 * Installs the file on all its nodes. A node that has another cluster's configuration is restarted.
 */
function handOut(cluster: Cluster, file: ClusterConfig): void {
  for (const name of cluster.names.filter((each) => has(file, each))) {
    const host = cluster.host(name);
    const isOfOther = (host.disk.config?.inForce.name ?? file.name) !== file.name;
    if (isOfOther) cluster.kill(name);
    cluster.onHost(name, 0, () => cluster.reload(name, file));
    host.file = file;
  }
}

/**
 * Updates nodes that missed a configuration change, as an administrator must, because a reload does
 * not distribute files.
 *
 * An outdated node first gets the others' active file, and then their pending one. For each file,
 * nodes that become witnesses are put in standby, and nodes that it does not list are stopped
 * temporarily.
 */
function catchUp(cluster: Cluster, last: ClusterConfig): void {
  const kept = cluster.names.flatMap((name) => cluster.host(name).disk.config ?? []);
  const [newest] = kept.toSorted((one, other) => other.number - one.number);
  if (newest === undefined) return;
  const joint = kept.find(({ next, inForce }) =>
    next !== null && describeFile(inForce) === describeFile(newest.inForce)
  );
  for (const file of [newest.inForce, ...joint?.next ? [joint.next] : []]) {
    for (const name of cluster.names.filter((each) => has(last, each) && has(file, each))) {
      const own = cluster.host(name).disk.config;
      const isBehind = own === null || own.number < newest.number || own.next === null;
      if (isBehind && own?.inForce !== file) {
        cluster.note("operators", `${name} is given what the others have: ${describeFile(file)}`);
        cluster.reload(name, file);
      }
    }
    for (const { name, witness } of file.nodes) {
      if (witness) ask(cluster, name, { kind: "standby", node: name, on: true });
    }
    const others = cluster.names.filter((each) => has(last, each) && !has(file, each));
    for (const name of others) {
      const daemon = cluster.daemons.get(name);
      if (daemon !== undefined) cluster.give(name, daemon, { kind: "leave" });
    }
    cluster.run(SOON);
    for (const name of others) cluster.start(name);
  }
  handOut(cluster, last);
  cluster.run(SOON);
}

/** The time that nodes need to load a file and advertise it to their peers. */
const SOON = 2000;

/**
 * Stops hb on the hosts that `file` does not list. They get the file too, so hb cannot start there
 * again.
 */
function takeOut(cluster: Cluster, file: ClusterConfig): void {
  for (const name of cluster.names.filter((each) => !has(file, each))) {
    const daemon = cluster.daemons.get(name);
    if (daemon !== undefined) cluster.give(name, daemon, { kind: "leave" });
    cluster.host(name).file = file;
  }
}

export function comeRight(stage: Stage, watch: Watch): void {
  const { cluster, config, load } = stage;
  if (stage.last !== null) handOut(cluster, stage.last);
  mend(stage);
  if (stage.last !== null) takeOut(cluster, stage.last);
  // Let the shutdowns in progress finish, then start those daemons again.
  cluster.run(config.deadtime);
  mend(stage);
  cluster.run(config.initdead + config.deadtime);
  watch.operator.intervene();
  watch.calm();
  settle(stage, watch);
  checkStaleFailures(stage, watch, () => settle(stage, watch));
  if (load === "groups") return;
  watch.nothingMore();
  cluster.run(CALM);
  const problem = watch.settled();
  if (problem !== null) throw new Violation(`not settled any more: ${problem}`);
}

function settle({ cluster, config, last }: Stage, watch: Watch): void {
  const most = config.fencing.devices.length > 0 ? PATIENCE_WITH_FENCING : PATIENCE;
  let problem: string | null = "";
  for (let patience = 0; patience < most && problem !== null; patience += 1) {
    if (patience === most / 2 && last !== null) {
      catchUp(cluster, last);
      watch.operator.intervene();
    }
    cluster.run(config.deadtime);
    problem = watch.settled();
  }
  if (problem !== null) throw new Violation(`not settled: ${problem}`);
}
