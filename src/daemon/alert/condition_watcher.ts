/**
 * Logs and alerts the beginning and the end of each condition. It polls the status outside the
 * engine's steps: seldom in an idle cluster, and often after an event.
 *
 * `/var/lib/hb/conditions.json` holds the open conditions, so that a restart neither repeats a
 * beginning nor loses an end.
 *
 * A target that also asks for incidents gets each consequence within the alert of its cause. The
 * log and the other targets get every condition separately, because their rules may match any code.
 */
import * as v from "valibot";
import {
  type AlertConfig,
  type Condition,
  type ConditionCode,
  conditionOf,
  CONDITIONS,
  type Event,
  type Instant,
  type Millis,
  millisBetween,
} from "../../model/mod.ts";
import {
  type Alert,
  alertForCondition,
  type ConditionChange,
  ConditionTracker,
  describeConditionChange,
  type EventLogLevel,
  type StatusDocument,
  statusWarningsOf,
} from "../../views/status/mod.ts";
import { writeFileDurably } from "../../host/file/durable_file.ts";
import { statOrNull } from "../../host/file/stat.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { guard } from "../../host/system/guard.ts";
import { inBackground, PeriodicTask } from "../../host/system/periodic_task.ts";

const IDLE_INTERVAL: Millis = 10_000;
const BUSY_INTERVAL: Millis = 1000;
/** The pause is at least this multiple of a poll's duration, which grows with the resources. */
const PAUSE_FACTOR = 50;

const PART = "the condition alerts";
const FILE = "conditions.json";
const MAX_MIB = 4;

const CONDITION = v.pipe(
  v.object({
    code: v.picklist(Object.keys(CONDITIONS) as ConditionCode[]),
    text: v.string(),
    node: v.nullable(v.string()),
    resource: v.nullable(v.string()),
  }),
  v.transform(({ code, text, ...subject }): Condition => conditionOf(code, text, subject)),
);

const FOLDED = v.pipe(
  v.looseObject({ consequences: v.optional(v.array(CONDITION)) }),
  v.transform(({ consequences, ...rest }) => ({
    ...v.parse(CONDITION, rest),
    ...consequences && { consequences },
  })),
);

const FEED = v.object({
  /** The names of the alerts that have received the open conditions. */
  targets: v.array(v.string()),
  open: v.array(v.object({ condition: FOLDED, owner: v.string() })),
  /** Releases without an outbox keep their undelivered alerts here, and require the field. */
  unsent: v.array(v.object({ condition: FOLDED, state: v.picklist(["began", "ended"]) })),
});
const SAVED = v.object({ ...FEED.entries, folded: v.optional(FEED) });
type Saved = v.InferOutput<typeof SAVED>;

const NOTHING: Saved = { targets: [], open: [], unsent: [] };

/** The alerts of the targets that fold consequences, or of those that do not. */
class Feed {
  readonly tracker: ConditionTracker;
  /** The alerts that an earlier release did not deliver. The first poll sends them. */
  leftOver: readonly ConditionChange[];
  targets: readonly string[];

  constructor(readonly folds: boolean, { open, unsent, targets }: Saved, now: Instant) {
    this.tracker = new ConditionTracker(now, open, folds);
    this.leftOver = unsent;
    this.targets = targets;
  }

  get saved(): object | undefined {
    const { targets, tracker: { open } } = this;
    return targets.length === 0 ? undefined : { targets, open, unsent: [] };
  }
}

export interface ConditionWatcherHost {
  readonly now: () => Instant;
  readonly document: () => StatusDocument;
  readonly alerts: () => readonly AlertConfig[];
  /** Resolves when the outbox has saved the alert, or has failed to. */
  readonly send: (alert: Alert, targets: readonly AlertConfig[]) => Promise<void>;
  readonly log: (level: EventLogLevel, text: string) => void;
}

export class ConditionWatcher {
  readonly #feeds: readonly [separate: Feed, folded: Feed];
  #saved: string;
  #writing: Promise<void> = Promise.resolve();
  readonly #task = new PeriodicTask(inBackground(() => this.poll()), PART);
  #isIdle = false;
  #isProving = false;
  #isClosed = false;
  #lastProblem: string | null = null;

  constructor(private readonly directory: string, private readonly host: ConditionWatcherHost) {
    const saved = read(`${directory}/${FILE}`) ?? this.#startAfresh();
    this.#feeds = [
      new Feed(false, saved, host.now()),
      new Feed(true, saved.folded ?? NOTHING, host.now()),
    ];
    this.#saved = JSON.stringify(saved);
  }

  #startAfresh(): Saved {
    this.#warn(`Cannot read ${FILE}: conditions that still exist are reported again`);
    return NOTHING;
  }

  start(): void {
    this.#task.runAfter(BUSY_INTERVAL);
  }

  onEvent({ kind }: Event): void {
    if (this.#isIdle) this.#task.runAfter(BUSY_INTERVAL);
    this.#isIdle = false;
    if (kind !== "severalHolders" || this.#isProving) return;
    // The DC ends a split brain long before the next poll. One poll serves all events of its step.
    this.#isProving = true;
    queueMicrotask(() => {
      this.#isProving = false;
      guard.run(PART, () => this.#task.runAfter(this.poll("split_brain")));
    });
  }

  /** Resolves when the file is written. */
  idle(): Promise<void> {
    return this.#writing;
  }

  close(): void {
    this.#isClosed = true;
    this.#task.close();
  }

  /** Returns the delay before the next poll. */
  poll(proven?: ConditionCode): Millis {
    if (this.#isClosed) return Infinity;
    const began = this.host.now();
    const document = this.host.document();
    const conditions = statusWarningsOf(document);
    for (const feed of this.#feeds) this.#announce(feed, document, conditions, proven);
    this.#save();
    const isWaiting = this.#feeds.some(({ tracker }) => tracker.isWaiting);
    const pause = PAUSE_FACTOR * millisBetween(began, this.host.now());
    this.#isIdle = !isWaiting && pause < BUSY_INTERVAL;
    return Math.min(IDLE_INTERVAL, Math.max(isWaiting ? BUSY_INTERVAL : IDLE_INTERVAL, pause));
  }

  #announce(
    feed: Feed,
    document: StatusDocument,
    conditions: readonly Condition[],
    proven?: ConditionCode,
  ): void {
    const { snapshot } = document;
    const targets = this.host.alerts().filter(({ on }) =>
      on.includes("condition") && on.includes("incident") === feed.folds
    );
    const added = targets.filter(({ name }) => !feed.targets.includes(name));
    feed.targets = targets.map(({ name }) => name);
    const send = (change: ConditionChange, to: readonly AlertConfig[]): void => {
      if (to.length === 0) return;
      const queued = this.host.send(alertForCondition(change, snapshot), to);
      // Save the change after its alert, or a crash in between would lose the alert.
      this.#writing = this.#writing.then(() => queued);
    };
    for (const change of feed.leftOver) send(change, targets);
    feed.leftOver = [];
    for (const { condition, owner } of feed.tracker.open) {
      if (owner === snapshot.node) send({ state: "began", condition }, added);
    }
    const { toLog, toSend } = feed.tracker.update(document, conditions, this.host.now(), proven);
    for (const { level, text } of feed.folds ? [] : toLog.map(describeConditionChange)) {
      this.host.log(level, text);
    }
    for (const change of toSend) send(change, targets);
  }

  #save(): void {
    const [separate, folded] = this.#feeds;
    const text = JSON.stringify({ ...separate.saved ?? NOTHING, folded: folded.saved });
    if (this.#isClosed || text === this.#saved) return;
    this.#saved = text;
    this.#writing = this.#writing.then(async () => {
      if (text === this.#saved) await writeFileDurably(this.directory, FILE, text);
    }).catch((error: Error) =>
      this.#warn(`Cannot save ${FILE}: ${error.message}. A restart may repeat or omit alerts`)
    );
  }

  #warn(problem: string): void {
    if (problem !== this.#lastProblem) this.host.log("warning", problem);
    this.#lastProblem = problem;
  }
}

/** Returns null if the file exists but is unusable. */
function read(path: string): Saved | null {
  if (statOrNull(path) === null) return NOTHING;
  const text = readTextSync(path, MAX_MIB);
  try {
    return text.ok ? v.parse(SAVED, JSON.parse(text.value)) : null;
  } catch {
    return null;
  }
}
