/**
 * Lists the actions of a simulation. The scheduler plans only steps and fencing. Nodes probe and
 * monitor by themselves, so those actions are derived here, for display.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import type { Copy, Host, Schedule, Step } from "../../engine/scheduler/mod.ts";
import { formatReasonClause, isMember, type Millis } from "../../model/mod.ts";
import { isListed } from "./effects.ts";
import { baseOf, type Instance } from "./instances.ts";
import { type Hosts, isActive, sightingOf } from "./outcome.ts";
import type { Scene } from "./scene.ts";

export interface Action {
  readonly kind: "resource" | "cluster" | "fence";
  readonly task: string;
  readonly key: string;
  /** The instance, with its number. */
  readonly resource: string | null;
  /** The resource as its node knows it. */
  readonly name: string | null;
  readonly node: string;
  readonly interval: Millis;
  readonly after: readonly Action[];
  readonly because: string | null;
}

type Details = Partial<Action>;

const PLAIN = { resource: null, name: null, interval: 0, after: [], because: null } as const;

/** The actions in an order in which they can run. */
export function actionsOf(
  scene: Scene,
  schedule: Schedule,
  instances: readonly Instance[],
  after: Hosts,
): readonly Action[] {
  const { problem, fences, fenced, steps } = schedule;
  const ids = new Map(instances.flatMap(({ id, copies }) => copies.map((copy) => [copy, id])));
  const hosts = problem.hosts.filter((host) =>
    isMember(host) && host.unclean === null && !fenced.has(host)
  );
  const copies = schedule.services.flatMap(({ roleOf, copies }) => roleOf ? [] : copies)
    .filter(({ host }) => hosts.includes(host));
  const stepsOf = Map.groupBy(steps, ({ copy }) => baseOf(copy));

  // Each of these only grows. An action is added after all that it waits for.
  const all: Action[] = [];
  const fencing = new Map<string, Action>();
  const unfencing = new Map<string, Action>();
  const probes = new Map<string, Action[]>();
  const earlier = new Map<Copy, Action[]>();
  const ofStep = new Map<Step, readonly Action[]>();
  const add = (action: Action): Action => (all.push(action), action);
  const fence = (task: string, node: string, details: Details): Action =>
    add({ ...PLAIN, kind: "fence", task, key: `stonith-${node}-${task}`, node, ...details });
  const onResource = (task: string, name: string, node: string, details: Details): Action => {
    const { resource = name, interval = 0 } = details;
    const key = `${resource}_${task === "cancel" ? "monitor" : task}_${interval}`;
    return add({ ...PLAIN, kind: "resource", task, key, resource, name, node, ...details });
  };
  const onCopy = (task: string, copy: Copy, details: Details = {}): Action =>
    onResource(task, copy.id, copy.host.name, { resource: ids.get(copy) ?? copy.id, ...details });
  const choresOf = ({ name }: Host) => scene.nodes.get(name)?.chores ?? [];
  const actionsOn = (node: string) => all.filter((action) => action.node === node);

  for (const target of fences.toSorted((a, b) => a.after.length - b.after.length)) {
    const because = formatReasonClause(target.reason);
    const before = target.after.flatMap((name) => fencing.get(name) ?? []);
    const { name } = target.host;
    fencing.set(name, fence(scene.fenceAction, name, { because, after: before }));
  }
  for (const host of problem.hosts) {
    for (const chore of choresOf(host)) {
      if (chore.task === "unfence") {
        unfencing.set(host.name, fence("on", host.name, { because: chore.because }));
      } else if (chore.task !== "delete") {
        onResource(chore.task, chore.resource, host.name, { kind: "cluster" });
      }
    }
  }
  const monitors = new Map(
    copies.map((copy) => [copy, monitorChanges(copy, stepsOf.get(copy) ?? [], scene, after)]),
  );
  for (const [copy, { cancelled }] of monitors) {
    earlier.set(copy, cancelled.map((interval) => onCopy("cancel", copy, { interval })));
    if (!scene.nodes.get(copy.host.name)?.unprobed.has(copy.id)) continue;
    getOrInsertComputed(probes, copy.id, () => []).push(onCopy("monitor", copy));
  }
  for (const step of steps) {
    const { task, meta, reason } = step;
    const copy = baseOf(step.copy);
    const before = step.after.flatMap((first) => ofStep.get(first) ?? []);
    const isArrival = task === "start" || task === "migrate_from";
    const notice = `${ids.get(copy)}_${meta.notify_type}_notify_${meta.notify_operation}_0`;
    const own = !isListed(step) ? null : onCopy(task === "reload" ? "reload-agent" : task, copy, {
      ...task === "notify" && { key: notice },
      because: formatReasonClause(reason),
      after: [
        ...before,
        ...step.fences.flatMap((name) => fencing.get(name) ?? []),
        ...earlier.get(copy)?.filter(({ task }) => task === "cancel") ?? [],
        ...isArrival ? [probes.get(copy.id) ?? [], unfencing.get(copy.host.name) ?? []].flat() : [],
      ],
    });
    const last = own && task === "stop" && scene.deletesAfterStop
      ? onCopy("delete", copy, { after: [own] })
      : own;
    ofStep.set(step, last ? [last] : before);
    if (last) earlier.get(copy)?.push(last);
  }
  for (const [copy, { started }] of monitors) {
    for (const interval of started) {
      onCopy("monitor", copy, { interval, after: earlier.get(copy) ?? [] });
    }
  }
  for (const host of hosts) {
    const { name: node } = host;
    for (const chore of choresOf(host)) {
      if (chore.task !== "delete") continue;
      if (isActive(after.get(node)?.sightings.get(chore.resource) ?? { state: "stopped" })) {
        continue;
      }
      const stops = actionsOn(node).filter(({ name }) => name === chore.resource);
      onResource("delete", chore.resource, node, { after: stops });
    }
    const remains = (copy: Copy): boolean =>
      copy.host === host && isActive(sightingOf(copy, after)) && !copy.held?.isWanted;
    if (host.standing !== "leaving" || copies.some(remains)) continue;
    const task = "do_shutdown";
    add({ ...PLAIN, kind: "cluster", task, key: `${task}-${node}`, node, after: actionsOn(node) });
  }
  return all;
}

/** The intervals of the monitors that end and begin. A stop ends its monitors without a cancel. */
function monitorChanges(
  copy: Copy,
  steps: readonly Step[],
  { problem, resources, nodes, keepsRemovedMonitors }: Scene,
  after: Hosts,
): Readonly<Record<"cancelled" | "started", readonly Millis[]>> {
  const { host, id, service: { member, unit } } = copy;
  const { state, failure } = sightingOf(copy, after);
  const isPaused = problem.policy.maintenance || member.meta.maintenance ||
    host.standing === "maintenance" || (state === "stopped" && unit.clone?.isUnique === false);
  const configured = resources.get(member.id)?.monitors ?? [];
  const wanted = configured.filter(({ role }) => !isPaused && role === state)
    .map(({ interval }) => interval);
  const ends = (interval: Millis): boolean =>
    !wanted.includes(interval) &&
    (!keepsRemovedMonitors || configured.some((one) => one.interval === interval));
  const has = (...tasks: readonly Step["task"][]) => steps.some(({ task }) => tasks.includes(task));
  const running = has("stop") ? [] : nodes.get(host.name)?.monitors.get(id) ?? [];
  const kept = has("start", "promote", "demote", "reload") ? [] : running;
  return {
    cancelled: member.meta.managed === false && !isPaused ? [] : running.filter(ends),
    started: failure || host.standing === "leaving"
      ? []
      : wanted.filter((interval) => !kept.includes(interval)),
  };
}
