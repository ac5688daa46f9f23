/** Carries out an order under the verdict (`verdict.ts`), and undoes it if it loses a service. */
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
import { Blame, type Links, type Reach } from "./blame.ts";
import { submit } from "./submit.ts";
import {
  findLosses,
  hasFailedStop,
  isAdministrator,
  isInPlace,
  isOperating,
  type Loss,
  type Working,
  workingIn,
} from "./verdict.ts";

export interface ProtectedOrder extends ControlRequestToAwait, Reach {
  /** The request that reverses the order, and a sentence that reports it. A move needs only that. */
  readonly undo?: {
    readonly request?: Pick<ControlRequestToAwait, "path" | "body">;
    readonly text: string;
  };
  /** The order can cause a failback or restart that its own judge does not await. */
  readonly hasSequel?: boolean;
}

/** How long an address may fail its check, unless `--timeout` says otherwise. */
const GRACE: Millis = 3000;

/** True if the service has failed, rather than not arrived yet. */
const isProven = ({ state }: Loss): boolean => state !== "changing" && state !== "untested";

class Verdict {
  readonly working: readonly Working[];
  readonly #blame: Blame;
  #losses: readonly Loss[] = [];
  #document: StatusDocument;
  #links: Promise<Links> | undefined;
  #brokenAt: Millis | undefined;
  #isSettled = false;
  /** The user's `--timeout` has ended the wait, perhaps between two steps of a sound move. */
  #isCutShort = false;

  constructor(
    private readonly order: ProtectedOrder,
    before: StatusDocument,
    private readonly given: ParsedArgs,
    private readonly io: CliIo,
  ) {
    this.working = workingIn(before);
    this.#blame = new Blame(order, before, this.working);
    this.#document = before;
  }

  protect(): ControlRequestToAwait {
    return {
      ...this.order,
      awaits: () => this.#losses.map(({ service }) => service.id),
      judge: async (document) => await this.#judge(await this.order.judge(document), document),
      remains: async (end) => {
        this.#isCutShort = end === "timeout" && this.given.values.has("timeout");
        return (await this.findLossesToUndo()).length === 0;
      },
    };
  }

  /** Returns the order's own losses, if only an undo can end one of them. */
  async findLossesToUndo(): Promise<readonly Loss[]> {
    if (this.order.undo === undefined || this.#losses.length === 0) return [];
    const links = await this.#fetchLinks();
    const own = this.#blame.select(this.#losses, links);
    const isFinal = (loss: Loss): boolean => {
      const linked = links([loss.service.unit]);
      const ids = own.flatMap(({ service: { id, unit } }) => linked.has(unit) ? id : []);
      return loss.state === "broken" ||
        ((isProven(loss) || !this.#isCutShort) && !isOperating(ids, this.#document));
    };
    const isStuck = hasFailedStop(own.map(({ service }) => service.id), this.#document);
    return !isStuck && own.some(isFinal) ? own : [];
  }

  /** Loads the scheduler's code, which a command that goes well does not need for this. */
  #fetchLinks(): Promise<Links> {
    return this.#links ??= fetchPlannerClusterState(this.given, this.io).then(async (state) => {
      const config = state.ok ? state.value?.config : undefined;
      if (config === undefined) return () => new Set(this.working.map(({ unit }) => unit));
      const { resourcesLinkedByConstraints } = await import("../../engine/scheduler/mod.ts");
      return (names) => resourcesLinkedByConstraints(config, names);
    });
  }

  async #judge(
    progress: ControlRequestProgress,
    document: StatusDocument,
  ): Promise<ControlRequestProgress> {
    const { undo, hasSequel, returns } = this.order;
    // `hb online` has not caused a failure while it has left everything in place.
    const isHarmless = undo && hasSequel && isInPlace(this.working, document);
    const losses = this.#losses = findLosses(this.working, document)
      .filter(({ failsOn, service }) => !isHarmless || failsOn !== service.node);
    this.#document = document;
    this.#blame.observe(losses, document);
    // An unrelated failure must not end the wait before the order's own outcome is known.
    const [own] = undo && losses.some(isProven)
      ? this.#blame.select(losses, await this.#fetchLinks())
      : [];
    const loss = own ?? losses[0];
    const isBroken = own?.state === "broken";
    this.#brokenAt = isBroken ? this.#brokenAt ?? this.io.now() : undefined;
    const isOverdue = this.io.now() - (this.#brokenAt ?? Infinity) >= GRACE &&
      !this.given.values.has("timeout");
    if (own && isOverdue) return { kind: "failed", text: own.text };
    if (progress.kind !== "done") return progress;
    if (loss !== undefined) {
      const isBrief = loss.state === "untested" ||
        (isBroken && !this.given.values.has("timeout"));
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
  const verdict = new Verdict(order, before, given, io);
  const status = await sendControlRequestAndAwaitEffect(verdict.protect(), given, io);
  const losses = status === ExitCode.done ? [] : await verdict.findLossesToUndo();
  if (losses.length > 0 && order.undo) {
    await restore(order.undo, losses, verdict.working, given, io);
  }
  return status;
}

/** Waits until the services that worked before a change of the configuration work again. */
export async function judgeChange(
  before: StatusDocument,
  given: ParsedArgs,
  io: CliIo,
): Promise<ExitCode> {
  const order: ProtectedOrder = {
    ...{ what: "complete the change", path: "", body: null, asked: "" },
    hasSequel: true,
    judge: () => ({ kind: "done", text: "" }),
  };
  const status = await awaitEffect(
    new Verdict(order, before, given, io).protect(),
    io.now(),
    given,
    io,
  );
  if (status !== ExitCode.done) io.printError("To undo the change, run: hb config rollback");
  return status;
}

async function restore(
  { request, text }: NonNullable<ProtectedOrder["undo"]>,
  losses: readonly Loss[],
  working: readonly Working[],
  given: ParsedArgs,
  io: CliIo,
): Promise<void> {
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
  if (undone) io.print(text);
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
  if (!undone && strays.size > 0) io.print(text);
  const judge = (document: StatusDocument): ControlRequestProgress => {
    const [loss] = findLosses(working.filter(({ unit }) => units.includes(unit)), document);
    const places = document.snapshot.units.filter(({ name }) => units.includes(name))
      .map((unit) => ({ name: unit.name, node: firstActiveNodeOf(unit, document.snapshot) }));
    const late = places.find(({ name, node }) =>
      node === null || node !== (strays.get(name) ?? node)
    );
    const awaited = loss?.text ?? (late && `${late.name} has not returned`);
    return awaited === undefined
      ? { kind: "done", text: places.map(({ name, node }) => `${name} runs on ${node}`).join(", ") }
      : { kind: "waiting", what: awaited, isBrief: loss?.state === "untested" };
  };
  await awaitEffect(
    { what, affects: units, judge, remains: () => Promise.resolve(false) },
    start,
    args,
    io,
  );
}
