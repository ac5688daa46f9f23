/** Carries out an order under the verdict (`verdict.ts`), and undoes it if a service is lost. */
import type { Millis, NodeName } from "../../model/mod.ts";
import { firstActiveNodeOf, type StatusDocument } from "../../views/status/mod.ts";
import type { ParsedArgs } from "../command.ts";
import { fetchPlannerClusterState, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import {
  awaitEffect,
  type ControlRequestProgress,
  type ControlRequestToAwait,
  sendControlRequestAndAwaitEffect,
} from "./await_effect.ts";
import { submit } from "./submit.ts";
import {
  findLosses,
  hasFailedStop,
  isAdministrator,
  isInPlace,
  isStarting,
  type Loss,
  type Working,
  workingIn,
} from "./verdict.ts";

export interface ProtectedOrder extends ControlRequestToAwait {
  /** The request that reverses the order, and a sentence for its success. A move needs only that. */
  readonly undo?: {
    readonly request?: Pick<ControlRequestToAwait, "path" | "body">;
    readonly text: string;
    readonly advice?: string;
  };
  /** The order can cause a failback or restart that its own judge does not await. */
  readonly hasSequel?: boolean;
  /** The node that the order makes available for a failback. */
  readonly returns?: NodeName;
}

/** How long an address may fail its check, unless `--timeout` says otherwise. */
const GRACE: Millis = 3000;

class Verdict {
  losses: readonly Loss[] = [];
  /** Only an undo can end the losses. */
  isFinal = false;
  readonly working: readonly Working[];
  #brokenAt: Millis | undefined;
  #isSettled = false;

  constructor(
    before: StatusDocument,
    private readonly given: ParsedArgs,
    private readonly io: CliIo,
  ) {
    this.working = workingIn(before);
  }

  protect(order: ProtectedOrder): ControlRequestToAwait {
    return {
      ...order,
      awaits: () => this.losses.map(({ service }) => service.id),
      judge: async (document) => await this.#judge(order, await order.judge(document), document),
    };
  }

  async #judge(
    { undo, hasSequel, returns }: ProtectedOrder,
    progress: ControlRequestProgress,
    document: StatusDocument,
  ): Promise<ControlRequestProgress> {
    // `hb online` has not caused a failure while it has left everything in place.
    const isHarmless = undo && hasSequel && isInPlace(this.working, document);
    const [loss] = this.losses = findLosses(this.working, document)
      .filter(({ failsOn, service }) => !isHarmless || failsOn !== service.node);
    const isBroken = loss?.state === "broken";
    const ids = this.losses.map(({ service }) => service.id);
    this.isFinal = (isBroken || !isStarting(ids, document)) && !hasFailedStop(ids, document);
    this.#brokenAt = isBroken ? this.#brokenAt ?? this.io.now() : undefined;
    const isOverdue = this.io.now() - (this.#brokenAt ?? Infinity) >= GRACE &&
      !this.given.values.has("timeout");
    if (loss && isOverdue && undo) {
      return { kind: "failed", text: loss.text };
    }
    if (progress.kind !== "done") return progress;
    if (loss !== undefined) {
      const isBrief = loss.state === "untested" ||
        (isBroken && undo !== undefined && !this.given.values.has("timeout"));
      return isBrief || loss.state === "changing"
        ? { kind: "waiting", what: loss.text, isBrief }
        : { kind: "failed", text: loss.text, mayRecover: loss.state !== "down" };
    }
    const isLast = hasSequel && progress.unconfirmed === undefined;
    return isLast ? { ...progress, unconfirmed: await this.#findSequel(returns) } : progress;
  }

  /** A stop that is planned now is a loss in the next status, which may be older than the plan. */
  async #findSequel(returns: NodeName | undefined): Promise<string | undefined> {
    const state = await fetchPlannerClusterState(this.given, this.io);
    if (!state.ok || state.value === null) return undefined;
    const { findPendingComparison, findPendingStop } = await import("./pending_work.ts");
    const stop = findPendingStop(state.value, new Set(this.working.map(({ id }) => id))) ??
      (returns && findPendingComparison(state.value, returns));
    const wasSettled = this.#isSettled;
    this.#isSettled = stop === undefined;
    return stop ?? (wasSettled ? undefined : "the plan has not settled");
  }
}

/** True if the command must leave every service working. */
export const isProtected = (given: ParsedArgs, io: CliIo): boolean =>
  !given.flags.has("force") && isAdministrator(io);

export async function carryOut(
  order: ProtectedOrder,
  before: StatusDocument,
  given: ParsedArgs,
  io: CliIo,
): Promise<ExitCode> {
  if (!isProtected(given, io)) {
    return await sendControlRequestAndAwaitEffect(order, given, io);
  }
  const verdict = new Verdict(before, given, io);
  const status = await sendControlRequestAndAwaitEffect(verdict.protect(order), given, io);
  const isLost = verdict.losses.length > 0 && verdict.isFinal;
  if (status !== ExitCode.done && isLost && order.undo) {
    await restore(order.undo, verdict, given, io);
  }
  return status;
}

/** Waits until the services that worked before a change of the configuration work again. */
export async function judgeChange(
  before: StatusDocument,
  given: ParsedArgs,
  io: CliIo,
): Promise<ExitCode> {
  const order = new Verdict(before, given, io).protect({
    ...{ what: "complete the change", path: "", body: null, asked: "" },
    hasSequel: true,
    judge: () => ({ kind: "done", text: "" }),
  });
  const status = await awaitEffect(order, io.now(), given, io);
  if (status !== ExitCode.done) io.printError("To undo the change, run: hb config rollback");
  return status;
}

async function restore(
  { request, text, advice }: NonNullable<ProtectedOrder["undo"]>,
  verdict: Verdict,
  given: ParsedArgs,
  io: CliIo,
): Promise<void> {
  const { losses } = verdict;
  const units = [...new Set(losses.map(({ service }) => service.unit))];
  const what = `restore ${units.join(", ")}`;
  // The user's timeout may be what has just expired.
  const args = {
    ...given,
    values: new Map([...given.values].filter(([name]) => name !== "timeout")),
  };
  const start = io.now();
  const undone = request && await submit({ what, ...request }, args, io);
  if (undone?.ok === false) return void printCommandFailure(undone.problem, io);
  // A failing check alone may be too mild to move a service.
  const strays = new Map(
    losses.flatMap(({ service: { unit, node }, failsOn = node }) =>
      failsOn === node ? [] : [[unit, node]]
    ),
  );
  for (const [resource, node] of strays) {
    const body = { resource, node, force: true };
    if (!(await submit({ what, path: "/control/move", body }, args, io)).ok) {
      strays.delete(resource);
    }
  }
  const judge = (document: StatusDocument): ControlRequestProgress => {
    const [loss] = findLosses(verdict.working.filter(({ unit }) => units.includes(unit)), document);
    const places = document.snapshot.units.filter(({ name }) => units.includes(name))
      .map((unit) => ({ name: unit.name, node: firstActiveNodeOf(unit, document.snapshot) }));
    const late = places.find(({ name, node }) =>
      node === null || node !== (strays.get(name) ?? node)
    );
    const awaited = loss?.text ?? (late && `${late.name} has not returned`);
    const more = [
      ...places.map(({ name, node }) => `${name} runs on ${node}`),
      ...advice ? [advice] : [],
    ];
    return awaited === undefined
      ? { kind: "done", text, more }
      : { kind: "waiting", what: awaited, isBrief: loss?.state === "untested" };
  };
  await awaitEffect({ what, affects: units, judge }, start, args, io);
}
