/**
 * A flaw makes a node a worse place for a resource, but never bans it.
 * An obstacle (`engine/failover`) is anything that keeps a node from being ready: such a flaw, a
 * ban, or a standby. docs/operate/placement.md explains the ranking to administrators.
 */
import { type NodeName, type ResourceId, VIP_CONNECTIVITY_LOSS_TEXTS } from "./names.ts";

export interface Flaw {
  readonly kind: keyof typeof TABLE;
  readonly resource: ResourceId;
  readonly node: NodeName;
  /** For ping flaws: how many more ping nodes the best node reaches. */
  readonly missing?: number;
  /** The closed port, the last result of a check, or what hinders a promotion. */
  readonly detail?: string;
  /** A node without this flaw. */
  readonly better?: NodeName;
}

interface Row {
  /** Higher is worse. Any network flaw is worse than any health flaw. */
  readonly health?: number;
  readonly network?: number;
  /** A hint steers a resource that needs a node, but does not move it off its own. */
  readonly isHint?: true;
  /** The service would probably not work on the node, so failover readiness warns. */
  readonly warns?: true;
  /** A planned command moves no service to the node, from one without this flaw. */
  readonly refuses?: true;
  /** More evidence is due within seconds, so the command waits for it. */
  readonly isTemporary?: true;
  /** A planned command counts the service as stopped on the node. */
  readonly isFatal?: true;
  readonly text: Text;
  readonly remedy: Text;
}

type Text = (resource: ResourceId, node: NodeName, more: Pick<Flaw, "detail" | "better">) => string;

type Texts = Pick<Row, "text" | "remedy">;

export const cleanupRemedy = (resource: string, node: NodeName): string =>
  `fix the cause, then run: hb cleanup ${resource} --node ${node}`;
const checkNetwork: Row["remedy"] = (_, node) => `check the network of ${node}`;
const fixCause: Row["remedy"] = (_, node) => `fix the cause on ${node}`;
const wait: Row["remedy"] = () => "wait for the result";

const FAILURE: Texts = { text: (id, node) => `${id} has failed on ${node}`, remedy: cleanupRemedy };
const CHECK: Texts = {
  text: (id, node) => `the last health check of ${id} on ${node} failed`,
  remedy: fixCause,
};
const FAILING: Texts = {
  text: (id, node) => `the health check of ${id} failed on ${node}`,
  remedy: fixCause,
};
const lossOf = (level: keyof typeof VIP_CONNECTIVITY_LOSS_TEXTS): Texts => ({
  text: (id, node) =>
    `the network interface of ${id} on ${node} ${VIP_CONNECTIVITY_LOSS_TEXTS[level]}`,
  remedy: checkNetwork,
});

const OLD_FILES: Texts = {
  text: (id, node) => `${node} missed a deployment of ${id}`,
  remedy: (id, _, { better }) => `run on ${better}: hb deploy ${id}`,
};

const SITE: Texts = {
  text: (id, node, { detail, better }) =>
    `${id} answers worse on ${node} than on ${better} (${detail})`,
  remedy: fixCause,
};

const TABLE = {
  // These four rank no node; see `engine/scheduler/planner/rules/takeover.ts`.
  starting: {
    warns: true,
    text: (id, node, { detail }) =>
      `${id} is still starting on ${node}${
        detail === undefined ? "" : ` (health check: ${detail})`
      }`,
    remedy: (_, node) => `wait, or fix the cause on ${node}`,
  },
  hindered: {
    warns: true,
    refuses: true,
    text: (id, node, { detail }) => `a promotion of ${id} on ${node} would fail, because ${detail}`,
    remedy: fixCause,
  },
  failedOut: { warns: true, isFatal: true, ...FAILURE },
  checkWorse: {
    warns: true,
    refuses: true,
    isFatal: true,
    text: (id, node) => `the health check of ${id} fails on ${node}`,
    remedy: fixCause,
  },
  failedEarlier: { health: 1, isHint: true, ...FAILURE },
  checkFailedEarlier: { health: 1, isHint: true, warns: true, ...CHECK, remedy: cleanupRemedy },
  retryOverdue: { health: 2, ...FAILURE },
  // A deployment may be in progress, so the node's readiness is only unverified.
  deploymentPending: { health: 3, isHint: true, refuses: true, ...OLD_FILES },
  deploymentMissed: { health: 3, isHint: true, warns: true, refuses: true, ...OLD_FILES },
  portClosed: {
    health: 4,
    isHint: true,
    warns: true,
    refuses: true,
    text: (id, node, { detail, better }) =>
      `port ${detail} of ${id} is open on ${better} but closed on ${node}`,
    remedy: (_, node) => `open the port on ${node} and wait until hb status no longer warns`,
  },
  sitePending: { refuses: true, isTemporary: true, ...SITE },
  siteFails: { health: 4, isHint: true, warns: true, refuses: true, ...SITE },
  routeMissing: {
    health: 4,
    isHint: true,
    warns: true,
    refuses: true,
    text: (id, node, { better }) =>
      `the network interface of ${id} has a default route on ${better}, but ${node} has none`,
    remedy: (_, node) => `add the route on ${node}`,
  },
  // A service whose check fails moves only to a node above this row, so it tries each node once.
  checkFailing: { health: 5, warns: true, ...FAILING },
  // The evidence does not justify a move, or no other instance of the clone has proved better.
  checkFailingAlike: { health: 5, isHint: true, warns: true, ...FAILING },
  checkFailedRecently: { health: 6, warns: true, ...CHECK },
  unverified: {
    health: 7,
    isHint: true,
    text: (_, node) => `${node} has not verified its readiness yet`,
    remedy: wait,
  },
  retryDue: { health: 8, ...FAILURE },
  unready: {
    health: 9,
    isHint: true,
    warns: true,
    isFatal: true,
    text: (id, node) => `${node} failed the readiness verification of ${id}`,
    remedy: fixCause,
  },
  pingsUnknown: {
    network: 1,
    isHint: true,
    text: (_, node) => `${node} has no ping results yet`,
    remedy: wait,
  },
  fewerPings: {
    network: 1,
    text: (_, node) => `another node reaches more ping nodes than ${node}`,
    remedy: checkNetwork,
  },
  noRoute: { network: 1000, warns: true, ...lossOf("subnet") },
  noCarrier: { network: 2000, warns: true, ...lossOf("none") },
} satisfies Record<string, Row>;

export const FLAWS: Readonly<Record<Flaw["kind"], Row>> = TABLE;

/** The rank of a node: its worst network flaw, then its worst health flaw. 0 is best. */
export function rankOfFlaws(flaws: readonly Pick<Flaw, "kind" | "missing">[]): number {
  let [network, health] = [0, 0];
  for (const { kind, missing = 1 } of flaws) {
    network = Math.max(network, (FLAWS[kind].network ?? 0) * missing);
    health = Math.max(health, FLAWS[kind].health ?? 0);
  }
  return network * 100 + health;
}

export const worstFlaw = (flaws: readonly Flaw[]): Flaw | null =>
  flaws.toSorted((one, other) => rankOfFlaws([other]) - rankOfFlaws([one]))[0] ?? null;

export const describeFlaw = (
  { kind, resource, node, ...more }: Flaw,
): { readonly reason: string; readonly remedy: string } => ({
  reason: FLAWS[kind].text(resource, node, more),
  remedy: FLAWS[kind].remedy(resource, node, more),
});
