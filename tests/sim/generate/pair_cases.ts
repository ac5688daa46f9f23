/**
 * Generates test cases that combine a permanent network fault with one later event. It covers every
 * combination for each cluster type in the guarantee table of docs/operate/split-brain.md.
 */
import type { ClusterConfig, NodeName } from "../../../src/model/mod.ts";
import { parseConfigLines } from "./config.ts";
import type { NetworkPath } from "../faults/fault.ts";

export const DEADTIME = 1000;

export const GUARANTEE_COLUMNS = [
  "two",
  "two+fencing",
  "two+arbiter",
  "two+witness",
  "three",
  "three+arbiter",
  "three+watchdog",
  "three+fencing",
  "five",
] as const;
export type GuaranteeColumn = typeof GUARANTEE_COLUMNS[number];

/**
 * The events that a test case can add after its permanent network fault. A node that reboots or
 * rejoins does so after three deadtimes.
 */
export const PAIR_EVENTS = [
  "nothing",
  "active node crashes and reboots",
  "active node lost",
  "DC crashes and reboots",
  "DC lost",
  "active node's hb killed",
  "DC's hb killed",
  "resource dies",
  "active node in standby",
  "active node shuts down and rejoins",
  "DC shuts down and rejoins",
] as const;
export type PairEvent = typeof PAIR_EVENTS[number];

/**
 * The delays between the network fault and the second event, as multiples of `deadtime`. 0.9 is
 * just as the fault is detected, and 6 is after the cluster has converged.
 */
export const EVENT_DELAYS = [0.9, 6] as const;

export interface PairCase {
  readonly column: GuaranteeColumn;
  readonly coordinator: NodeName;
  readonly activeNode: NodeName;
  readonly fault: LinkFailure;
  readonly event: PairEvent;
  /** The time of the event, in deadtimes after the fault. */
  readonly moment: typeof EVENT_DELAYS[number];
}

interface LinkFailure {
  readonly what: string;
  readonly ways: readonly NetworkPath[];
}

const FENCING = [
  '[fencing]\naction = "reboot"\n[[fence]]\nname = "power"\nagent = "fence_first"\ntimeout = "1s"',
  `monitor = "off"\nrandom_delay = "${DEADTIME / 2}ms"`,
];
const ARBITER = [
  '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.0.0.9:2379"]\nttl = "2s"\ntimeout = "400ms"',
];
/**
 * The watchdog's timeout must be a whole number of seconds. 1 s is too long for the usual test
 * deadtime, so a cluster with a watchdog doubles its deadtime.
 */
const WATCHDOG = ['[watchdog]\ntimeout = "1s"'];

export function configForColumn(column: GuaranteeColumn): ClusterConfig {
  const [count = "", guard = ""] = column.split("+");
  const runners = { two: 2, three: 3, five: 5 }[count] ?? 2;
  const names = Array.from({ length: runners }, (_, index) => `n${index + 1}`);
  const deadtime = guard === "watchdog" ? 2 * DEADTIME : DEADTIME;
  return parseConfigLines([
    `[cluster]\nname = "sim"\nkeepalive = "${deadtime / 5}ms"\nwarntime = "${deadtime / 2}ms"`,
    `deadtime = "${deadtime}ms"\ninitdead = "${deadtime * 2}ms"`,
    ...names.map((name) => `[[node]]\nname = "${name}"`),
    ...guard === "witness" ? ['[[node]]\nname = "n3"\nwitness = true'] : [],
    '[[link]]\nkind = "bcast"\ninterface = "eth0"',
    `[[resource]]\nname = "vip"\nagent = "ocf:sim:vip"\nmonitor = "${deadtime / 2}ms"`,
    ...guard === "fencing" ? FENCING : [],
    ...guard === "arbiter" ? ARBITER : [],
    ...guard === "watchdog" ? WATCHDOG : [],
  ]);
}

/**
 * Returns all combinations of a network fault and a further event for one cluster type, in a stable
 * order.
 */
export function pairCasesOf(column: GuaranteeColumn): readonly PairCase[] {
  const { nodes } = configForColumn(column);
  const names = nodes.map(({ name }) => name);
  const runners = nodes.filter(({ witness }) => !witness).map(({ name }) => name);
  // In a five-node cluster, choose the DC and the active node only from the first two nodes. Other
  // choices would give equivalent cases.
  const few = <What>(all: readonly What[]) => column === "five" ? all.slice(0, 2) : all;
  return few(names).flatMap((coordinator) =>
    few(runners).flatMap((activeNode) =>
      faultsOf(names).flatMap((fault) =>
        PAIR_EVENTS.filter((event) => coordinator !== activeNode || !event.startsWith("DC"))
          .flatMap((
            event,
          ) =>
            EVENT_DELAYS.filter((moment) => event !== "nothing" || moment === EVENT_DELAYS[0])
              .map((moment) => ({ column, coordinator, activeNode, fault, event, moment }))
          )
      )
    )
  );
}

/**
 * Returns every way in which one link or one node's network can fail, in one direction or in both.
 */
function faultsOf(names: readonly NodeName[]): readonly LinkFailure[] {
  const both = (one: NodeName, two: NodeName) => [{ from: one, to: two }, { from: two, to: one }];
  return names.flatMap((one, index) => {
    const others = names.filter((name) => name !== one);
    const ofNode = [
      { what: `${one} cannot receive`, ways: others.map((from) => ({ from, to: one })) },
      { what: `${one} cannot send`, ways: others.map((to) => ({ from: one, to })) },
      { what: `${one} is isolated`, ways: others.flatMap((other) => both(one, other)) },
    ];
    if (others.length === 1) return index === 0 ? ofNode : ofNode.slice(0, 1);
    return [
      ...ofNode,
      ...others.map((from) => ({
        what: `${one} cannot receive from ${from}`,
        ways: [{ from, to: one }],
      })),
      ...names.slice(index + 1).map((other) => ({
        what: `no link ${one}-${other}`,
        ways: both(one, other),
      })),
    ];
  });
}

export const describePairCase = (
  { column, coordinator, activeNode, fault, event, moment }: PairCase,
): string =>
  `${column}: ${activeNode} is active, ${coordinator} is DC; ${fault.what}; ${event}` +
  (event === "nothing" ? "" : ` ${moment} deadtimes later`);

/**
 * Returns an evenly spaced sample of at least `count` test cases for one cluster type. The step
 * between samples is prime, so that the sample does not keep hitting the same event or fault.
 */
export function samplePairCases(column: GuaranteeColumn, count: number): readonly PairCase[] {
  const all = pairCasesOf(column);
  const maxStride = Math.max(1, Math.floor(all.length / count));
  const step = [61, 41, 23, 13, 7, 5, 3].find((each) => each <= maxStride) ?? 1;
  return all.filter((_, index) => index % step === 0);
}
