/**
 * Checks an agent's result against its server.
 *
 * An agent reports its own trouble as the server's: a refused login, a file that it cannot parse, a
 * user whose `su` fails. To stop a working database for that is worse than no manager. The same
 * agent also reports such a server as stopped without having touched it.
 *
 * Invariant: a server that answers does not count as failed, and one that runs not as stopped.
 */
import {
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../engine/executor/mod.ts";
import {
  dataStatusName,
  OVERLOADED_SERVER,
  type ResourceId,
  truncateWithEllipsis,
} from "../../model/mod.ts";
import type { Answer, Server } from "./server.ts";

export interface Instance {
  readonly server: Server;
  /** The agent distinguishes a primary from a replica, and hb's probe reports a full server. */
  readonly isReplicated: boolean;
  /** hb's last query succeeded. Otherwise, a further one would only delay a failover. */
  readonly isResponsive: boolean;
}

const MAX_CAUSE = 300;

export class SecondOpinion {
  /** The role that each agent has last confirmed. */
  readonly #isPrimary = new Map<ResourceId, boolean>();
  readonly #overruled = new Set<ResourceId>();

  constructor(private readonly warn: (text: string) => void) {}

  isOverruled(id: ResourceId): boolean {
    return this.#overruled.has(id);
  }

  async review(
    operation: ResourceAgentOperation,
    outcome: RawAgentRunResult,
    instance: Instance,
  ): Promise<RawAgentRunResult> {
    const { action, resource: { id } } = operation;
    const status = outcome.kind === "exited" ? outcome.status : null;
    const isCheck = action === "monitor" || action === "probe";
    if (status !== OCF.success && status !== OCF.promoted) {
      return isCheck ? await this.#overrule(operation, outcome, instance) : outcome;
    }
    if (action === "notify") return outcome;
    this.#overruled.delete(id);
    this.#isPrimary.set(id, status === OCF.promoted || action === "promote");
    return action === "stop" || action === "demote"
      ? await this.#verifyStop(operation, outcome, instance.server)
      : outcome;
  }

  async #overrule(
    operation: ResourceAgentOperation,
    outcome: RawAgentRunResult,
    instance: Instance,
  ): Promise<RawAgentRunResult> {
    const { id } = operation.resource;
    const { isReplicated } = instance;
    if (outcome.kind === "notSpawned") return outcome;
    const answer = await answerAgainst(operation, outcome, instance);
    const isPrimary = isReplicated ? answer?.isPrimary ?? this.#isPrimary.get(id) : false;
    if (answer === null || isPrimary === undefined) return outcome;
    const problem = describeProblem(outcome, answer);
    if (!this.#overruled.has(id)) {
      this.warn(`Agent overruled: ${id} answers, so hb keeps it running: ${problem}`);
    }
    this.#overruled.add(id);
    return {
      kind: "exited",
      status: isPrimary ? OCF.promoted : OCF.success,
      output: "",
      notes: [],
      ...!(isReplicated && answer.refusal === "full") && { agentProblem: problem },
    };
  }

  async #verifyStop(
    { action, resource: { id }, timeout }: ResourceAgentOperation,
    outcome: RawAgentRunResult,
    server: Server,
  ): Promise<RawAgentRunResult> {
    const answer = await server.find();
    if (answer === null || (action === "demote" && answer.isPrimary !== true)) return outcome;
    this.warn(`Agent overruled: ${id} still runs after its ${action}, so hb stops it`);
    const output = "ocf-exit-reason:the server still runs";
    return await server.stop(timeout)
      ? outcome
      : { kind: "exited", status: OCF.error, output, notes: [] };
  }
}

type Failure = Exclude<RawAgentRunResult, { readonly kind: "notSpawned" }>;

/** Returns null if the failure stands. */
async function answerAgainst(
  operation: ResourceAgentOperation,
  failure: Failure,
  { server, isResponsive }: Instance,
): Promise<Answer | null> {
  if (failure.kind === "timedOut") {
    // An operation that ends before its timeout was cancelled.
    if (failure.after < operation.timeout - 100) return null;
    if (server.isOverloaded(operation.timeout)) return { isPrimary: undefined, refusal: null };
    if (!isResponsive) return null;
  }
  return isVerdictOfOwnQuery(operation, failure) ? null : await server.ask();
}

/**
 * `monitor_sql` is the administrator's own test. psql's status 2 means that it never ran. A monitor
 * that waits to mark its standby, as during the fencing, has already passed it.
 */
const isVerdictOfOwnQuery = ({ resource }: ResourceAgentOperation, failure: Failure): boolean =>
  resource.params["monitor_sql"] !== undefined && !/\brc=2\b/.test(failure.output) &&
  (failure.kind === "timedOut"
    ? !failure.output.includes(dataStatusName(resource.id))
    : failure.status === OCF.error);

function describeProblem(failure: Failure, { refusal, remedy }: Answer): string {
  if (refusal === "full") return OVERLOADED_SERVER.full;
  const [line] = failure.output.split("\n").map((one) => one.trim())
    .filter((one) => one !== "" && !/\b(INFO|DEBUG):/.test(one));
  const cause = failure.kind === "timedOut"
    ? OVERLOADED_SERVER.hung
    : line?.replace(/^ocf-exit-reason:/, "") ?? `it has exited with ${failure.status}`;
  return truncateWithEllipsis(cause.replace(/\.$/, ""), MAX_CAUSE) + (remedy ? `. ${remedy}` : "");
}
