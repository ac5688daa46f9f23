/**
 * The faults and commands (steps) from which test sequences are built, and the cluster states in
 * which each one is possible.
 */
import { asUnitName, type NodeName, type ResourceId } from "../../../src/model/mod.ts";
import { NEWER_RELEASE } from "../cluster/versions.ts";
import { type Administrator, MAINTENANCE, type ToggleSetting, UNMANAGE } from "./administrator.ts";
import { CLONE, DATA, DB, DEADTIME, GROUP, HOSTS, RENAMED, STACKS } from "./shapes.ts";
import type { SimulatedSite } from "./site.ts";

export interface SequenceStep {
  /** The step's verb and target node, such as `stop:n1`. */
  readonly name: string;
  /** The node that the step applies to. Null if it applies to the whole cluster. */
  readonly node: NodeName | null;
  /**
   * - `loss`: a node leaves or fails.
   * - `return`: a node or a daemon comes back.
   * - `defect`: a service fails or is repaired.
   * - `flaw`: a node becomes less fit, which may move the service but must not leave it down.
   */
  readonly kind: "loss" | "return" | "command" | "defect" | "flaw";
  readonly run: () => void;
}

const stepOfKind =
  (kind: SequenceStep["kind"]) =>
  (applies: boolean, verb: string, node: NodeName | null, run: () => void): SequenceStep[] =>
    applies ? [{ name: node === null ? verb : `${verb}:${node}`, node, kind, run }] : [];

const lossIf = stepOfKind("loss");
const returnIf = stepOfKind("return");
const defectIf = stepOfKind("defect");
const flawIf = stepOfKind("flaw");
const commandIf = stepOfKind("command");

/** Returns the faults and commands that are possible in the cluster's current state. */
export function applicableSteps(
  site: SimulatedSite,
  admin: Administrator,
): readonly SequenceStep[] {
  const canCommand = site.hasVotes;
  return [
    ...site.members.flatMap((node) => hostSteps(site, admin, node)),
    ...siteSteps(site),
    ...returnIf(needsOverride(site), "override", null, () => admin.overrideQuorum()),
    ...canCommand ? [...settingSteps(site, admin), ...moveSteps(site, admin)] : [],
    ...canCommand ? [...editSteps(site, admin), ...membershipSteps(site, admin)] : [],
    ...canCommand && site.shape.service !== "single" ? serviceSteps(site, admin) : [],
  ];
}

function serviceSteps(site: SimulatedSite, admin: Administrator): readonly SequenceStep[] {
  const { defects, replicas, runners, stack } = site;
  const isReplicated = stack.includes(DATA);
  const managed = site.connected.filter((node) => !admin.isPausedOn(node));
  const mayAccept = (node: NodeName): boolean =>
    isReplicated && site.holders(DATA).length === 0 && !admin.acceptedLosses.has(node);
  const losePing = (node: NodeName): void => {
    defects.losePing(node);
    site.cluster.run(2 * DEADTIME);
  };
  return [
    ...managed.flatMap((node) => [
      ...[STACKS[site.shape.service][0], DB].flatMap((id) => agentSteps(site, node, id)),
      ...commandIf(mayAccept(node), "accept-loss", node, () => admin.acceptLoss(node)),
      ...commandIf(
        isReplicated,
        "fail-promote",
        node,
        () => defects.fail(node, "promote", DATA, "always"),
      ),
      ...flawIf(!defects.failsCheck(node), "fail-check", node, () => defects.failCheck(node)),
      ...flawIf(
        isReplicated && !replicas.lagging.has(node),
        "lag",
        node,
        () => replicas.lagging.add(node),
      ),
      ...flawIf(
        replicas.isSynchronous && !replicas.slow.has(node),
        "backlog",
        node,
        () => replicas.slow.add(node),
      ),
      ...flawIf(
        site.config.pings.length > 0 && !defects.lacksPing(node),
        "lose-ping",
        node,
        () => losePing(node),
      ),
    ]),
    ...flawIf(
      !runners.every((node) => defects.failsCheck(node)),
      "fail-check:all",
      null,
      () => runners.forEach((node) => defects.failCheck(node)),
    ),
    ...defectIf(defects.exist, "fix", null, () => defects.fix()),
    ...commandIf(site.absent.length === 0, "cleanup", null, () => admin.cleanUp()),
  ];
}

/**
 * `kill` ends a service's process. `glitch` also makes its next start fail, and `break` every start.
 * After `jam`, it can be neither demoted nor stopped.
 */
function agentSteps(
  { defects, cluster }: SimulatedSite,
  node: NodeName,
  id: ResourceId,
): readonly SequenceStep[] {
  const runs = cluster.host(node).running.has(id);
  const failStart = (times: "once" | "always"): void => {
    defects.fail(node, "start", id, times);
    defects.kill(node, id);
  };
  const jam = (): void => {
    for (const action of ["demote", "stop"] as const) defects.fail(node, action, id, "always");
  };
  return [
    ...defectIf(runs, `kill-${id}`, node, () => defects.kill(node, id)),
    ...defectIf(true, `glitch-${id}`, node, () => failStart("once")),
    ...defectIf(true, `break-${id}`, node, () => failStart("always")),
    ...commandIf(runs, `jam-${id}`, node, jam),
  ];
}

/**
 * True if the simulated administrator should force quorum. This is the case if the connected nodes
 * have no quorum and all other hosts are powered off.
 */
const needsOverride = ({ hasVotes, connected, absent, cluster }: SimulatedSite): boolean =>
  !hasVotes && connected.length > 0 && absent.every((name) => !cluster.host(name).powered);

function hostSteps(
  site: SimulatedSite,
  admin: Administrator,
  node: NodeName,
): readonly SequenceStep[] {
  const { cluster } = site;
  const isUp = site.isUp(node);
  const isOff = !cluster.host(node).powered;
  const stop = (): void => {
    site.stop(node);
    if (admin.isOn(MAINTENANCE) && !site.isolated.has(node)) site.leftInMaintenance.add(node);
  };
  const reboot = (): void => {
    site.stop(node);
    site.powerOff(node);
    cluster.run(DEADTIME / 2);
    site.start(node);
  };
  const canIsolate = isUp && site.isolated.size === 0;
  return [
    ...lossIf(isUp, "stop", node, stop),
    ...returnIf(!cluster.daemons.has(node), "start", node, () => site.start(node)),
    ...returnIf(isUp, "restart", node, () => site.restart(node)),
    ...lossIf(isUp, "reboot", node, reboot),
    ...lossIf(isUp, "crash", node, () => site.crash(node)),
    ...lossIf(isUp, "hang", node, () => site.hang(node)),
    ...returnIf(site.isHung(node), "resume", node, () => site.resume(node)),
    ...lossIf(canIsolate, "partition", node, () => site.isolate(node)),
    ...lossIf(canIsolate && site.replicas.isSynchronous, "sever", node, () => site.sever(node)),
    ...returnIf(site.isolated.has(node), "heal", node, () => site.heal(node)),
    ...commandIf(!site.isFull(node), "fill", node, () => site.setFull(node, true)),
    ...commandIf(site.isFull(node), "free", node, () => site.setFull(node, false)),
    ...commandIf(isOff && site.connected.length > 0, "confirm", node, () => admin.confirmOff(node)),
  ];
}

function siteSteps(site: SimulatedSite): readonly SequenceStep[] {
  const { cluster, replicas } = site;
  const up = site.members.filter((name) => site.isUp(name));
  const old = up.filter((name) => cluster.host(name).release === null);
  const upgrade = (): void => {
    for (const name of old) {
      cluster.host(name).release = NEWER_RELEASE;
      site.restart(name);
      cluster.run(DEADTIME / 2);
    }
  };
  const powerLoss = (restored?: NodeName): void => {
    for (const name of site.members) site.powerOff(name);
    if (restored) replicas.restore(restored);
    for (const name of up) site.start(name);
  };
  const isRedundant = replicas.isSynchronous &&
    site.runners.every((name) => site.connected.includes(name) && replicas.missingOn(name) === 0);
  return [
    ...site.runners.flatMap((node) => lossIf(isRedundant, "restore", node, () => powerLoss(node))),
    ...returnIf(old.length > 0, "upgrade", null, upgrade),
    ...lossIf(up.length > 0, "power-loss", null, () => powerLoss()),
  ];
}

const maintenanceOf = (node: NodeName): ToggleSetting => ({ kind: "maintenance", node });

const mayBeRenamed = ({ contents, inDoubt }: Administrator): boolean =>
  [contents, ...inDoubt].some(({ isRenamed }) => isRenamed);

function settingSteps(site: SimulatedSite, admin: Administrator): readonly SequenceStep[] {
  const { active, absent, runners } = site;
  const toggle = (setting: ToggleSetting, mayBegin: boolean): SequenceStep[] => {
    const on = !admin.mayBeOn(setting);
    const verb = on ? setting.kind : `end-${setting.kind}`;
    return commandIf(mayBegin || !on, verb, setting.node, () => admin.set(setting, on));
  };
  const hasName = site.shape.service !== "single" || !mayBeRenamed(admin);
  const all = runners.map(maintenanceOf);
  const isAllOn = all.every((setting) => admin.mayBeOn(setting));
  const toggleAll = (): void => all.forEach((setting) => admin.set(setting, !isAllOn));
  return [
    ...toggle(MAINTENANCE, true),
    ...toggle(UNMANAGE, hasName && !site.stack.includes(DATA)),
    ...commandIf(true, `${isAllOn ? "end-" : ""}maintenance:all`, null, toggleAll),
    ...runners.flatMap((node) => [
      ...toggle(maintenanceOf(node), active.includes(node)),
      ...toggle({ kind: "standby", node }, active.includes(node)),
      // The ban may target the active node or an absent node. In practice, a database's replication
      // handler bans its peer while that peer is down.
      ...toggle({ kind: "ban", node }, hasName && [...active, ...absent].includes(node)),
    ]),
  ];
}

function moveSteps(site: SimulatedSite, admin: Administrator): readonly SequenceStep[] {
  const { cluster, active, connected } = site;
  const [from] = active;
  if (from === undefined || active.length > 1 || !connected.includes(from)) return [];
  const isReplicated = site.stack.includes(DATA);
  const { service, isRenamed } = admin.edited({});
  const unit = asUnitName(
    isReplicated ? CLONE : service !== "single" ? GROUP : isRenamed ? RENAMED : DB,
  );
  const isTarget = (node: NodeName): boolean =>
    connected.includes(node) || (site.leftInMaintenance.has(node) && cluster.host(node).powered);
  return site.runners.filter((to) => to !== from && isTarget(to)).flatMap((to) => {
    const isPaused = admin.isOn(MAINTENANCE) ||
      [from, to].every((node) => admin.isOn(maintenanceOf(node)));
    const moveManually = (): void => {
      site.stoppedManually.add(from);
      for (const id of site.exclusive) cluster.host(from).running.delete(id);
      for (const id of site.stack) cluster.host(to).running.add(id);
    };
    return [
      ...commandIf(
        !isPaused,
        "move",
        to,
        () => admin.submit({ kind: "move", unit, to }),
      ),
      ...commandIf(isPaused && !isReplicated, "manual-move", to, moveManually),
    ];
  });
}

function editSteps(site: SimulatedSite, admin: Administrator): readonly SequenceStep[] {
  const edit = Math.max(...site.members.map((node) => admin.edited({}, node).edit)) + 1;
  // Runtime settings do not follow a new name, so the administrator does not combine the two.
  const isNamed = site.shape.service === "single" &&
    admin.entries.values().some(({ setting: { kind } }) => kind === "ban" || kind === "unmanage");
  return [
    ...commandIf(
      !isNamed && !mayBeRenamed(admin),
      "rename",
      null,
      () => admin.commit(admin.edited({ isRenamed: true })),
    ),
    // The `set` step edits the configuration and enables fencing. A node that misses this edit can
    // cause a split brain, so the step tests that changes are distributed safely.
    ...commandIf(true, "set", null, () => admin.commit(admin.edited({ edit, fencing: true }))),
    ...commandIf(true, "copy", null, () => admin.copy({ ...admin.contents, edit })),
  ];
}

/**
 * Returns the test steps that add or remove a node. They imitate `hb node add` and `hb node
 * remove`, including the order of actions and the cases that are refused.
 */
function membershipSteps(site: SimulatedSite, admin: Administrator): readonly SequenceStep[] {
  if (site.shape.service !== "single") return [];
  const { members, connected, cluster } = site;
  const add = (node: NodeName): void => {
    const contents = admin.edited({ nodes: HOSTS, witness: site.shape.witness });
    const startsFirst = site.isFenced || connected.length < members.length;
    const start = (): void => {
      site.reinstall(node);
      cluster.host(node).file = site.write(contents);
      site.start(node);
    };
    if (startsFirst) start();
    if (!admin.commit(contents)) site.stop(node);
    else if (!startsFirst) start();
  };
  const remove = (node: NodeName): void => {
    site.stop(node);
    cluster.run(DEADTIME / 5);
    const nodes = members.filter((name) => name !== node);
    admin.commit(admin.edited({ nodes }));
  };
  const isRemovable = (node: NodeName): boolean => {
    const view = site.statusOn(admin.node)?.nodes.find(({ name }) => name === node);
    const isPaused = admin.isPausedOn(node);
    if (connected.includes(node)) return connected.length === members.length && !isPaused;
    return !cluster.daemons.has(node) && view?.standing === "offline" && !view.mayRun?.length;
  };
  if (members.length < HOSTS.length) {
    return HOSTS.flatMap((node) => returnIf(!members.includes(node), "add", node, () => add(node)));
  }
  return members.filter((node) => site.shape.witness === null || node === site.shape.witness)
    .flatMap((node) => lossIf(isRemovable(node), "remove", node, () => remove(node)));
}
