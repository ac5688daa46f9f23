/**
 * Adds the notifications of clones with `notify = true`. Every running instance gets one before and
 * one after each phase, with lists of what runs and what changes. The variables have the names that
 * OCF agents read.
 *
 * A failed instance is notified only of its own demotion and stop. Its agent may wait for the dead
 * service until the timeout, and the recovery of the whole clone would wait with it.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import type { NodeName } from "../../model/mod.ts";
import type { Change } from "./change.ts";
import { type Draft, draftOf, link } from "./graph.ts";
import { PHASES } from "./steps.ts";
import { type Cluster, type Copy, indexBy, isAnonymous, type Service } from "./terms.ts";

const DONE = { demote: "demoted", stop: "stopped", start: "running", promote: "promoted" } as const;

/**
 * @param due the steps of this plan.
 * @param all also the steps behind running operations. The lists include them, so that they stay
 * the same from one plan to the next.
 */
export function notificationsFor(
  cluster: Cluster,
  chosen: ReadonlySet<Copy>,
  { down }: Change,
  due: readonly Draft[],
  all: readonly Draft[],
): readonly Draft[] {
  const notifies = ({ copy }: Draft): boolean => copy.service.unit.clone?.notifies === true;
  const { fenced, problem: { isSimulation, notifiesFencing } } = cluster;
  const lost = [...down].filter(({ host }) => notifiesFencing && fenced.has(host)).map((
    copy,
  ) => ({
    ...draftOf(copy.service.roleOf ? "demote" : "stop", copy, { kind: "plan" }),
    fences: new Set([copy.host.name]),
  }));
  const units = Map.groupBy([...due, ...lost].filter(notifies), ({ copy }) => copy.service.unit);
  if (units.size === 0) return [];
  const servicesOf = indexBy(cluster.services, ({ unit }) => unit);
  const stepsOf = indexBy([...all, ...lost], ({ copy }) => copy.service.unit);
  const postsAfter = new Map<Draft, readonly Draft[]>();
  const notices = [...units].flatMap(([unit, own]) => {
    const instances = servicesOf(unit).filter(({ roleOf }) => roleOf === null);
    const lists = listsOf(instances, stepsOf(unit), chosen, cluster);
    const active = new Set(
      instances.flatMap(({ copies }) => copies).filter((copy) =>
        copy.isUp && copy.going !== "down" && copy.seen.failure?.reaction !== "block" &&
        ["online", "standby", "leaving"].includes(copy.host.standing) &&
        !fenced.has(copy.host) && copy.held === null
      ),
    );
    const failed = new Set(active.values().filter(hasFailed));
    let earlier: readonly Draft[] = [];
    const fences = new Set<NodeName>();
    return PHASES.flatMap((operation) => {
      const phase = own.filter(({ task, isUnderWay }) => task === operation && !isUnderWay);
      const steps = phase.filter((step) => !lost.includes(step));
      // The DC does not plan beyond fencing.
      const isBeyond = (): boolean => steps.length === 0 && fences.size > 0 && !isSimulation;
      if (phase.length === 0 || isBeyond()) return [];
      for (const step of steps) for (const name of step.fences) fences.add(name);
      const isNotified = (copy: Copy): boolean =>
        !failed.has(copy) || steps.some((step) => isSameInstance(step.copy, copy));
      const round = (type: "pre" | "post"): Draft[] =>
        [...active].filter(isNotified).map((copy) => {
          const reason = { kind: "notice", when: type, operation, of: unit.name } as const;
          const meta = {
            notify_key_type: type,
            notify_key_operation: type === "pre" ? operation : DONE[operation],
            notify_type: type,
            notify_operation: operation,
            ...lists,
          };
          return { ...draftOf("notify", copy, reason), meta, fences: new Set(fences) };
        });
      const pre = round("pre");
      for (const { copy } of steps) {
        if (operation === "stop") active.delete(copy);
        if (operation === "start") active.add(copy);
        if (operation === "stop") failed.delete(copy);
      }
      for (const step of phase) for (const name of step.fences) fences.add(name);
      const post = isBeyond() ? [] : round("post");
      if (steps.length === 0) {
        for (const notice of post) for (const one of pre) link(one, notice, true);
      }
      const outside = steps.flatMap(({ after }) => [...after.keys()])
        .filter(({ copy }) => copy.service.unit !== unit);
      for (const notice of pre) {
        for (const one of [...earlier, ...outside]) link(one, notice, false);
      }
      for (const step of steps) {
        step.meta = { ...step.meta, ...lists };
        for (const one of pre.length > 0 ? pre : earlier) link(one, step, true);
        for (const notice of post) link(step, notice, true);
        postsAfter.set(step, post);
      }
      earlier = [post, steps, pre].find(({ length }) => length > 0) ?? earlier;
      return [...pre, ...post];
    });
  });
  // For other units, a phase ends with its notifications.
  for (const step of [...due, ...notices]) {
    for (const first of [...step.after.keys()]) {
      if (first.copy.service.unit === step.copy.service.unit) continue;
      for (const notice of postsAfter.get(first) ?? []) link(notice, step, false);
    }
  }
  return notices;
}

/** With `on_fail = "demote"`, only the role has failed. */
const hasFailed = ({ broken, seen }: Copy): boolean => broken === seen.failure?.reason;

const isSameInstance = (a: Copy, b: Copy): boolean => a.host === b.host && a.id === b.id;

function listsOf(
  instances: readonly Service[],
  steps: readonly Draft[],
  chosen: ReadonlySet<Copy>,
  { problem: { hosts } }: Cluster,
): Record<string, string> {
  const lists: Record<string, string> = {};
  // Agents expect a space in place of an empty list.
  const put = (key: string, words: readonly string[]) =>
    lists[`notify_${key}`] = words.join(" ") || " ";
  const label = (copy: Copy): string => numberedId(copy, chosen);
  const putCopies = (key: string, copies: readonly Copy[]): void => {
    const sorted = copies.toSorted((a, b) =>
      label(a) < label(b) ? -1 : Number(label(a) > label(b))
    );
    put(`${key}_resource`, sorted.map(label));
    put(`${key}_uname`, sorted.map(({ host }) => host.name));
  };
  for (const task of ["stop", "start", "demote", "promote"]) {
    putCopies(task, steps.filter((step) => step.task === task).map(({ copy }) => copy));
  }
  const up = instances.flatMap(({ copies }) => copies).filter(({ isUp }) => isUp);
  const { promoted, max = 0 } = instances[0]?.unit.clone ?? {};
  const inRole = (state: string): readonly Copy[] =>
    promoted ? up.filter(({ seen }) => seen.state === state) : [];
  putCopies("active", up);
  for (const key of ["unpromoted", "slave"]) putCopies(key, inRole("started"));
  for (const key of ["promoted", "master"]) putCopies(key, inRole("promoted"));
  const taken = new Set(up.map(label));
  const every = instances.flatMap(({ member }) =>
    Array.from({ length: max }, (_, number) => `${member.id}:${number}`)
  );
  put("inactive_resource", every.filter((id) => !taken.has(id)).sort());
  put("available_uname", hosts.map(({ name }) => name).sort());
  put("all_uname", hosts.map(({ name }) => name).sort());
  return lists;
}

const NUMBERS = new WeakMap<ReadonlySet<Copy>, Map<unknown, ReadonlyMap<unknown, number>>>();

/**
 * The copy's id with an instance number, which agents and simulations expect of anonymous instances
 * too. Those that are up count from 0, and a new one takes the number of one that it replaces.
 */
export function numberedId(copy: Copy, chosen: ReadonlySet<Copy>): string {
  const { service } = copy;
  if (!isAnonymous(service)) return copy.id;
  const byUnit = getOrInsertComputed(NUMBERS, chosen, () => new Map());
  const numbers = getOrInsertComputed(byUnit, service.unit, () => {
    const wanted = new Set(
      chosen.values().filter((one) => one.service.unit === service.unit).map(({ host }) => host),
    );
    const hosts = service.copies.map(({ host }) => host);
    const active = hosts.filter(({ sightings }) =>
      service.unit.members.some(({ id }) => /started|promoted/.test(sightings.get(id)?.state ?? ""))
    );
    const found = new Map(active.map((host, number) => [host, number]));
    const free = active.flatMap((host, number) => wanted.has(host) ? [] : number);
    let next = active.length;
    for (const host of hosts) {
      if (wanted.has(host) && !found.has(host)) found.set(host, free.shift() ?? next++);
    }
    return found;
  });
  return `${copy.id}:${numbers.get(copy.host) ?? 0}`;
}
