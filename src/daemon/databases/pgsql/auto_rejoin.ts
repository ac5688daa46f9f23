/**
 * Performs the duties of `auto_rejoin`, and repeats one that has failed after a growing delay.
 *
 * It starts `hb rejoin` as a child process, so that both paths have the same refusals.
 */
import type {
  AdminOrAgentRequest,
  ClusterStatusSnapshot,
  PgsqlDuty,
} from "../../../engine/node/mod.ts";
import { describeProgramFailure, runProgram } from "../../../host/process/program.ts";
import { bootNow } from "../../../host/system/clock.ts";
import {
  type ClusterConfig,
  dataStatusName,
  formatMillis,
  type Instant,
  instantAfter,
  lockFileOf,
  type Millis,
  pgsqlServerOf,
  REJOIN_RUNNING,
  rejoinAttributeName,
  rejoinMutexOf,
  type ResourceId,
} from "../../../model/mod.ts";
import { ownCommand } from "../../../host/system/own_process.ts";

const FIRST_DELAY: Millis = 5000;
const LONGEST_DELAY: Millis = 600_000;
/** To end a rewind would leave the data unusable, so it gets far more time than it needs. */
const TIMEOUTS = { rejoin: 86_400_000, unlock: 10_000 } as const;
const ENV = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" };

type Duty = Extract<PgsqlDuty, { readonly kind: keyof typeof TIMEOUTS }>;

export interface AutoRejoinHost {
  readonly config: () => ClusterConfig;
  readonly snapshot: () => ClusterStatusSnapshot;
  readonly request: (request: AdminOrAgentRequest) => void;
  readonly log: (level: "info" | "warning", text: string) => void;
}

export class AutoRejoin {
  readonly #backoffs = new Map<string, { readonly delay: Millis; readonly until: Instant }>();
  readonly #shown = new Set<ResourceId>();

  constructor(private readonly socket: string, private readonly daemon: AutoRejoinHost) {}

  /** A rejoin that is no longer due, as after a manual one, must not delay the next. */
  forgetAllBut(duties: readonly PgsqlDuty[]): void {
    for (const id of this.#shown) {
      if (duties.some(({ resource }) => resource === id)) continue;
      this.#show(id, null);
      this.#backoffs.delete(keyOf({ kind: "rejoin", resource: id }));
    }
  }

  /** Returns false if it is too early. */
  async attempt(duty: Duty): Promise<boolean> {
    const isDue = (this.#backoffs.get(keyOf(duty))?.until ?? 0) <= bootNow();
    if (!isDue || await this.#isRejoining(duty.resource)) return false;
    await this.#perform(duty);
    return true;
  }

  /** True while an administrator's `hb rejoin` runs. */
  async #isRejoining(id: ResourceId): Promise<boolean> {
    const args = ["-c", TEST_MUTEX, rejoinMutexOf(this.socket, id)];
    const outcome = await runProgram(
      { programs: ["/bin/sh"], args, env: ENV },
      { timeout: 10_000 },
    );
    return outcome.kind === "exited" && outcome.status === 1;
  }

  async #perform(duty: Duty): Promise<void> {
    const { kind, resource: id } = duty;
    const [what, [program = "", ...args]] = this.#commandFor(duty);
    this.daemon.log("info", `Automatic ${kind} started: ${id}: ${what}`);
    if (kind === "rejoin") this.#show(id, REJOIN_RUNNING);
    const last = this.#backoffs.get(keyOf(duty));
    const isRepeated = last !== undefined && bootNow() < last.until + LONGEST_DELAY;
    const outcome = await runProgram(
      { programs: [program], args, env: ENV },
      { timeout: TIMEOUTS[kind] },
    );
    const problem = describeProgramFailure(outcome, "timed out");
    // An unlock counts like a failure, or a server that keeps crashing would restart without a pause.
    const grows = isRepeated && (problem !== null || kind === "unlock");
    const delay = grows ? Math.min(LONGEST_DELAY, 2 * last.delay) : FIRST_DELAY;
    this.#backoffs.set(keyOf(duty), { delay, until: instantAfter(bootNow(), delay) });
    if (problem !== null) {
      const text = `${oneLine(problem)}. hb retries after ${formatMillis(delay)}`;
      this.daemon.log("warning", `Automatic ${kind} failed: ${id}: ${text}`);
      return this.#show(id, text.slice(-1000));
    }
    if (duty.kind === "unlock") {
      const { node } = this.daemon.snapshot();
      if (duty.hasStaleMark) {
        const name = dataStatusName(id);
        this.daemon.request({ kind: "attribute", node, scope: "forever", name, value: null });
      }
      this.daemon.request({ kind: "cleanup", resource: id, node });
    }
    const output = kind === "rejoin" && outcome.kind === "exited" ? outcome.output : "";
    this.daemon.log("info", oneLine(`Automatic ${kind} finished: ${id}\n${output}`));
  }

  #commandFor(duty: Duty): readonly [what: string, command: readonly string[]] {
    const id = duty.resource;
    const params = this.daemon.config().resources.find((one) => one.id === id)?.params ?? {};
    const { owner } = pgsqlServerOf(params);
    const asOwner = (...words: string[]): readonly string[] => [
      "/usr/bin/env",
      ...["runuser", "-u", owner, "--", ...words],
    ];
    switch (duty.kind) {
      case "rejoin":
        return ["this node is a former primary", [
          ...ownCommand(),
          "rejoin",
          id,
          "--socket",
          this.socket,
        ]];
      case "unlock":
        return [
          "no other node can be promoted, so hb deletes the agent's lock file",
          asOwner("sh", "-c", UNLOCK, "sh", lockFileOf(params)),
        ];
    }
  }

  #show(id: ResourceId, value: string | null): void {
    if (value === null) this.#shown.delete(id);
    else this.#shown.add(id);
    const [node, name] = [this.daemon.snapshot().node, rejoinAttributeName(id)];
    this.daemon.request({ kind: "attribute", node, scope: "reboot", name, value });
  }
}

/** `hb rejoin` writes into the lock file while the data is unusable. */
const UNLOCK = '[ ! -s "$1" ] || { cat "$1"; exit 1; }; rm -f "$1"';

const TEST_MUTEX = '[ ! -e "$0" ] || flock -n "$0" true';

const keyOf = ({ kind, resource }: Pick<Duty, "kind" | "resource">): string =>
  `${kind} ${resource}`;

const oneLine = (text: string): string => text.trim().replaceAll(/\s*\n\s*/g, "; ");
