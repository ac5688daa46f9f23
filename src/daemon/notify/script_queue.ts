/**
 * Runs notify scripts. The scripts of one resource run one after another. The scripts of a few
 * different resources may run concurrently.
 */
import {
  findSecretsInParams,
  type Millis,
  type NotifyScript,
  type NotifyTrigger,
} from "../../model/mod.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { EXEC_AS_USER_SCRIPT } from "../../host/process/as_user.ts";
import { newProcessTreeId } from "../../host/process/kill.ts";
import {
  describeProgramFailure,
  retryTransientSpawn,
  runProgram,
} from "../../host/process/program.ts";
import { CHILD_PROCESS_BASE_ENV } from "../../host/facts/host.ts";
import { REFUSE_INSECURE } from "../agent/script_security.ts";

export type NotifyScriptLogger = (level: "info" | "warning", text: string) => void;

interface Call {
  readonly script: NotifyScript;
  readonly state: NotifyTrigger;
  readonly command: readonly string[];
}

const MAX_CONCURRENT = 8;
const MAX_QUEUED = 100;
const SHUTDOWN_WAIT: Millis = 5000;

export class NotifyScriptQueue {
  /**
   * The waiting script calls of each resource. A resource stays in the map until its last script
   * has finished.
   */
  readonly #queued = new Map<string, Call[]>();
  readonly #running = new Set<string>();
  readonly #drained = Promise.withResolvers<true>();
  #isClosing = false;

  /** @param onIdle called whenever the last queued script has finished. */
  constructor(private readonly log: NotifyScriptLogger, private readonly onIdle: () => void) {}

  has(resource: string): boolean {
    return this.#queued.has(resource);
  }

  add(call: Call): void {
    const { resource } = call.script;
    const calls = this.#queued.get(resource) ?? [];
    this.#queued.set(resource, calls);
    // If the queue is full, drop the oldest call, because the newest describes the current state.
    const dropped = calls.push(call) > MAX_QUEUED ? calls.shift() : undefined;
    if (dropped !== undefined) {
      this.log("warning", `Notify script skipped: ${labelOf(dropped)}: the queue is full`);
    }
    this.#dispatch();
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    if (this.#queued.size === 0 || await awaitWithTimeout(SHUTDOWN_WAIT, this.#drained.promise)) {
      return;
    }
    const resources = [...this.#queued.keys()].join(", ");
    this.log("warning", `Notify scripts unfinished at shutdown: ${resources}`);
  }

  #dispatch(): void {
    for (const [resource, calls] of this.#queued) {
      if (this.#running.size >= MAX_CONCURRENT) return;
      if (!this.#running.has(resource)) void this.#drain(resource, calls);
    }
  }

  async #drain(resource: string, calls: Call[]): Promise<void> {
    this.#running.add(resource);
    for (let call = calls.shift(); call !== undefined; call = calls.shift()) {
      const problem = await runScript(call);
      if (problem === null) this.log("info", `Notify script completed: ${labelOf(call)}`);
      else this.log("warning", `Notify script failed: ${labelOf(call)}: ${problem}`);
    }
    this.#running.delete(resource);
    this.#queued.delete(resource);
    if (this.#queued.size > 0) return this.#dispatch();
    this.onIdle();
    if (this.#isClosing) this.#drained.resolve(true);
  }
}

const labelOf = ({ script, state, command }: Call): string =>
  `${command[0]} (${script.resource} entered ${state})`;

/**
 * Shell code that selects the default user of a notify script as keepalived does. Source:
 * keepalived.conf(5), script_user.
 */
const DEFAULT_USER = '[ -n "$USER" ] || USER=$(id -un keepalived_script 2>/dev/null || id -un)';

/** Returns the problem, or null if the script succeeded. */
async function runScript({ script, command }: Call): Promise<string | null> {
  const { user, group, timeout, ifInsecure } = script;
  const steps = [DEFAULT_USER, ...ifInsecure ? [REFUSE_INSECURE] : [], EXEC_AS_USER_SCRIPT];
  const invocation = {
    programs: ["/bin/sh"] as const,
    args: ["-c", steps.join("\n"), "notify", ...command],
    env: { ...CHILD_PROCESS_BASE_ENV, USER: user ?? "", GROUP: group ?? "" },
  };
  const secrets = findSecretsInParams({ words: command.join(" ") });
  // On a timeout, kill only the script's process group. With `sparedMark`, processes that have left
  // the group survive, such as a daemon that the script started.
  const options = { timeout, secrets, sparedMark: newProcessTreeId() };
  const outcome = await retryTransientSpawn(() => runProgram(invocation, options), timeout);
  return describeProgramFailure(outcome, `killed after ${timeout / 1000} s`);
}
