/** Checks the transitions of a health check's verdict for every combination of verdict and event. */
import "../../../support/pure.ts";
import { assert, assertEquals, equal } from "@std/assert";
import {
  type CheckVerdict,
  next,
  NO_VERDICT,
  type VerdictEvent,
} from "../../../../src/engine/executor/monitoring/check_verdict.ts";
import type {
  FinishedOperationReport,
  HealthCheck,
  HealthCheckStatus,
  NodeName,
} from "../../../../src/model/mod.ts";
import { combinations } from "../../../support/combinations.ts";

type Kind = VerdictEvent["kind"];
type EventOf<K extends Kind> = VerdictEvent & { readonly kind: K };

interface Case<K extends Kind> {
  readonly before: CheckVerdict;
  readonly event: EventOf<K>;
  readonly after: CheckVerdict;
}

const BOTH = [false, true];
const CHECK: HealthCheck = { tcp: "localhost:80", interval: 1000, timeout: 1000, rise: 1, fall: 1 };
const PEERS = [[], ["n2" as NodeName]];
const STATUSES = combinations<Pick<HealthCheckStatus, "name" | "state" | "detail">>({
  name: ["web"],
  state: ["pending", "passing", "failing", "unknown"],
  detail: ["503"],
});

const ran = (action: FinishedOperationReport["action"], took: number): FinishedOperationReport => (
  { action, took, wall: 100, interval: 0, role: null, status: 0, meaning: "ok", reason: "" }
);
const HISTORIES = [
  [ran("stop", 9000)],
  [ran("start", 700), ran("promote", 300), ran("stop", 9000)],
];

const VERDICTS = combinations<CheckVerdict>({
  status: [null, ...STATUSES],
  episode: [null, "neverReady", "alive", "dead", "overdue"],
  failure: [
    null,
    { response: null, isShared: false, isCauseGone: false },
    { response: "503", isShared: false, isCauseGone: false },
    { response: "500", isShared: true, isCauseGone: true },
  ],
  failsResource: BOTH,
  outdoes: PEERS,
  errors: [0],
  isUntested: BOTH,
  usualStartTime: [null, 100],
  proven: [CHECK],
});

/** The values of each event's fields, and the only fields of the verdict that it may change. */
const TABLE: {
  readonly [K in Kind]: readonly [
    values: { readonly [F in Exclude<keyof EventOf<K>, "kind">]: readonly EventOf<K>[F][] },
    changes: readonly (keyof CheckVerdict)[],
  ];
} = {
  status: [{ status: STATUSES, keepsEpisode: BOTH }, ["status", "episode"]],
  tested: [{ isUntested: BOTH }, ["isUntested"]],
  compared: [{ outdoes: PEERS, errors: [0, 4] }, ["outdoes", "errors"]],
  passed: [{ history: HISTORIES }, ["failure", "failsResource", "usualStartTime"]],
  failed: [{
    detail: ["404"],
    reaction: ["warn", "count", "move", "restart"],
    isStarting: BOTH,
    wasDemoted: BOTH,
    isRetryDue: BOTH,
  }, ["episode", "failure"]],
  failedAsMonitor: [{}, ["failsResource"]],
  peerReported: [{
    report: STATUSES.flatMap((check) =>
      HISTORIES.map((history) => ({ check, history, lastFailure: null }))
    ),
    isFirstPass: BOTH,
    interval: [1000],
  }, ["failure", "usualStartTime"]],
  proven: [{ check: [null, CHECK] }, ["proven"]],
  restored: [
    { hasFailed: BOTH, proven: [null, CHECK] },
    Object.keys(NO_VERDICT) as (keyof CheckVerdict)[],
  ],
  reset: [{}, ["status", "failsResource", "outdoes", "isUntested"]],
  stopped: [{}, ["status", "episode"]],
  cleared: [{}, ["failure"]],
  redefined: [{}, ["failure"]],
};

function casesOf<K extends Kind>(kind: K): readonly Case<K>[] {
  const events = combinations<object>({ ...TABLE[kind][0], kind: [kind] }) as EventOf<K>[];
  return VERDICTS.flatMap((before) =>
    events.map((event) => ({ before: Object.freeze(before), event, after: next(before, event) }))
  );
}

function rule<K extends Kind>(kind: K, name: string, holds: (c: Case<K>) => boolean): void {
  Deno.test(`${kind}: ${name}`, () => {
    const cases = casesOf(kind);
    assert(cases.length > 0, "no case reaches the rule");
    assertEquals(cases.find((c) => !holds(c)), undefined);
  });
}

for (const kind of Object.keys(TABLE) as Kind[]) {
  const changes = TABLE[kind][1];
  const kept = (Object.keys(NO_VERDICT) as (keyof CheckVerdict)[])
    .filter((field) => !changes.includes(field));
  if (kept.length === 0) continue;
  rule(
    kind,
    `only ${changes.join(", ")} may change`,
    ({ before, after }) => kept.every((field) => after[field] === before[field]),
  );
}

rule("status", "a pass ends the episode, as does a new check unless a restart follows", (c) => {
  const { status, keepsEpisode } = c.event;
  const ends =
    { passing: true, pending: !keepsEpisode, failing: false, unknown: false }[status.state];
  return c.after.status === status && c.after.episode === (ends ? null : c.before.episode);
});

rule(
  "tested",
  "only a different value is news",
  ({ before, event, after }) =>
    after.isUntested === event.isUntested &&
    (after === before) === (before.isUntested === event.isUntested),
);

rule(
  "compared",
  "only different peers or errors are news",
  ({ before, event, after }) =>
    after.outdoes === event.outdoes &&
    (after === before) === (before.outdoes === event.outdoes && before.errors === event.errors),
);

rule(
  "passed",
  "the failure ends, unless the check sent no request",
  ({ before, after }) =>
    !after.failsResource && after.failure === (before.isUntested ? before.failure : null),
);

rule(
  "passed",
  "the longest start or promotion becomes the usual start time",
  (c) =>
    c.after.usualStartTime === (c.event.history === HISTORIES[1] ? 700 : c.before.usualStartTime),
);

const hasFrozen = ({ before, event }: Case<"failed">): boolean =>
  event.reaction === "restart" &&
  (before.episode === "alive" || (event.isStarting && event.wasDemoted));
const isCounted = ({ before, after }: Case<"failed">): boolean => after !== before;

rule(
  "failed",
  "a first failure counts unless it is tolerable",
  (c) => c.before.failure !== null || isCounted(c) === (c.event.reaction !== "warn"),
);

rule(
  "failed",
  "a known failure counts again if the service froze or the retry is due",
  (c) => c.before.failure === null || isCounted(c) === (hasFrozen(c) || c.event.isRetryDue),
);

rule("failed", "the episode is the first whose condition holds", (c) => {
  const episodes: readonly (readonly [CheckVerdict["episode"], boolean])[] = [
    [c.before.episode, !isCounted(c)],
    ["dead", hasFrozen(c)],
    ["neverReady", c.event.isStarting],
    ["overdue", c.before.failure !== null],
    ["dead", c.event.reaction === "restart"],
    ["alive", true],
  ];
  return c.after.episode === episodes.find(([, holds]) => holds)?.[0];
});

rule("failed", "a counted failure discards the peers' evidence about the previous one", (c) => {
  const response = c.event.reaction === "restart" ? null : "404";
  return !isCounted(c) || equal(c.after.failure, { response, isShared: false, isCauseGone: false });
});

rule("failedAsMonitor", "the resource fails", (c) => c.after.failsResource);

rule(
  "peerReported",
  "a peer neither begins nor ends a failure",
  ({ before, after }) => after.failure?.response === before.failure?.response,
);

rule("peerReported", "a starting peer with the same response shares the failure", (c) => {
  const isSame = c.event.report.check?.state === "pending" && c.before.failure?.response === "503";
  return c.after.failure?.isShared === (isSame || c.before.failure?.isShared);
});

rule(
  "peerReported",
  "only the first pass decides whether the cause is gone",
  (c) =>
    (c.event.isFirstPass && c.event.report.check?.state === "passing") ||
    c.after.failure?.isCauseGone === c.before.failure?.isCauseGone,
);

rule(
  "peerReported",
  "only a healthy peer sets the usual start time",
  ({ before, event, after }) => {
    const isTimed = event.report.check?.state === "passing" &&
      event.report.history === HISTORIES[1];
    return after.usualStartTime === (isTimed ? 700 : before.usualStartTime);
  },
);

Deno.test("peerReported: the cause is gone if the peer's check failed after its start, or delayed it", () => {
  const check: HealthCheckStatus = { name: "web", state: "passing", detail: "200" };
  const failedAt = (wall: number): FinishedOperationReport => (
    { ...ran("monitor", 0), wall, checkInterval: 1000 }
  );
  const rows = [
    // usual start time, same response, peer's start time, peer's last failure, cause is gone
    [100, false, 100, failedAt(100), true],
    [100, false, 100, failedAt(99), false],
    [100, false, 100, ran("monitor", 0), false],
    [100, false, 2999, null, false],
    [100, false, 3000, null, true],
    [1000, false, 3999, null, false],
    [1000, false, 4000, null, true],
    [100, true, 399, null, false],
    [100, true, 400, null, true],
    [null, false, 60_000, null, false],
    [null, true, 60_000, null, false],
  ] as const;
  for (const row of rows) {
    const [usualStartTime, isShared, took, lastFailure, isCauseGone] = row;
    const failure = { response: "503", isShared, isCauseGone: !isCauseGone };
    const report = { check, history: [ran("start", took)], lastFailure };
    const event = { kind: "peerReported", report, isFirstPass: true, interval: 1000 } as const;
    const after = next({ ...NO_VERDICT, usualStartTime, failure }, event);
    assertEquals(after.failure?.isCauseGone, isCauseGone, JSON.stringify(row));
  }
});

rule("proven", "the check is recorded", (c) => c.after.proven === c.event.check);

rule("restored", "only the failure and the proven check survive a daemon restart", (c) => {
  const failure = c.event.hasFailed
    ? { response: null, isShared: false, isCauseGone: false }
    : null;
  return equal(c.after, { ...NO_VERDICT, failure, proven: c.event.proven });
});

rule(
  "reset",
  "the results of the running check are discarded",
  ({ after }) =>
    after.status === null && after.outdoes.length === 0 && !after.isUntested &&
    !after.failsResource,
);

rule(
  "stopped",
  "the status and the episode end",
  ({ after }) => after.status === null && after.episode === null,
);

rule(
  "cleared",
  "the failure ends, unless the check still fails",
  ({ before, after }) =>
    after.failure === (before.status?.state === "failing" ? before.failure : null),
);

rule("redefined", "the failure ends", (c) => c.after.failure === null);
