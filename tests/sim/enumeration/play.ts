/**
 * Runs one test sequence on a simulated cluster, in three phases:
 * 1. Apply the chosen faults and commands.
 * 2. Make the active node fail.
 * 3. Repair all faults.
 */
import type { Millis, NodeName } from "../../../src/model/mod.ts";
import { catchViolation } from "../run/result.ts";
import { formatTraceEntry } from "../cluster/trace.ts";
import { Administrator } from "./administrator.ts";
import { isCoveredByGuarantee, SequenceChecker } from "./sequence_checker.ts";
import type { Exemption } from "./exemptions.ts";
import { filterStepsByRole } from "./roles.ts";
import { type ConfigVariant, DEADTIME, INITDEAD } from "./shapes.ts";
import { SimulatedSite } from "./site.ts";
import { applicableSteps, type SequenceStep } from "./steps.ts";

/**
 * How long the simulation runs after each step:
 * - `COMMAND_WAIT` after an administrator's command;
 * - `DEADTIME` after a defect or a flaw, which a monitor or a check must find;
 * - `SHORT_WAIT` after any other step;
 * - `LONG_WAIT` if a node is absent, because the other nodes detect that only by a timeout.
 */
const COMMAND_WAIT: Millis = 1000;
const SHORT_WAIT: Millis = DEADTIME / 2;
const FENCE_RETRY: Millis = 60_000;
const LONG_WAIT: Millis = INITDEAD + DEADTIME / 2;

/**
 * Selects the next fault or command of a sequence from the applicable `names`, or returns undefined
 * to end the sequence.
 */
export type StepChooser = (names: readonly string[], index: number) => string | undefined;

export interface SequenceResult {
  readonly steps: readonly string[];
  /** The names of the faults and commands that could extend this test sequence by one step. */
  readonly next: readonly string[];
  readonly violation: string | null;
  /** The state of a replicated service after the last step. */
  readonly outcome: { readonly primary: NodeName | undefined; readonly lostWrites: number };
  readonly exemptions: ReadonlySet<Exemption>;
  readonly events: number;
  readonly log: readonly string[];
}

export function runSequence(
  shape: ConfigVariant,
  choose: StepChooser,
  logging = false,
): SequenceResult {
  const run = new Sequence(shape);
  const { cluster } = run.site;
  cluster.logging = logging;
  const steps: string[] = [];
  let next: readonly string[] = [];
  let outcome: SequenceResult["outcome"] = { primary: undefined, lostWrites: 0 };
  const violation = catchViolation(() => {
    run.perform("boot", "return", () => {
      for (const name of run.site.members) run.site.start(name);
    });
    for (;;) {
      const options = applicableSteps(run.site, run.admin);
      const name = choose(namesOf(options), steps.length);
      if (name === undefined) {
        next = namesOf(filterStepsByRole(run.site, options, steps.at(-1)));
        outcome = { primary: run.site.replicas.primary, lostWrites: run.site.replicas.lostWrites };
        return run.finish();
      }
      const step = options.find((each) => each.name === name);
      if (step === undefined) {
        throw new Error(`${name} does not apply; choose from ${namesOf(options)}`);
      }
      steps.push(name);
      run.take(step);
    }
  });
  return {
    steps,
    next,
    violation,
    outcome,
    exemptions: run.exemptions,
    events: cluster.events,
    log: cluster.log.map(formatTraceEntry),
  };
}

const namesOf = (steps: readonly SequenceStep[]): readonly string[] =>
  steps.map(({ name }) => name);

class Sequence {
  readonly site: SimulatedSite;
  readonly admin: Administrator;
  readonly exemptions = new Set<Exemption>();
  readonly #checker: SequenceChecker;

  constructor(shape: ConfigVariant) {
    this.site = new SimulatedSite(shape);
    this.admin = new Administrator(this.site);
    this.#checker = new SequenceChecker(this.site, this.admin, (exemption) => {
      this.site.cluster.note("excused", exemption);
      this.exemptions.add(exemption);
    });
  }

  take(step: SequenceStep): void {
    if (step.kind === "loss") this.#checker.forgetOffNodes();
    const { site } = this;
    site.cluster.note("step", step.name);
    this.#checker.beforeStep();
    const mustServe = step.kind === "flaw" && site.serving.length > 0 && !site.defects.affectAgents;
    step.run();
    const usual = step.kind === "defect" || step.kind === "flaw" ? DEADTIME : SHORT_WAIT;
    const wait = site.absent.length === 0 ? usual : LONG_WAIT;
    site.cluster.run(step.kind === "command" ? COMMAND_WAIT : wait);
    this.#checker.afterStep(mustServe);
  }

  perform(name: string, kind: SequenceStep["kind"], run: () => void): void {
    this.take({ name, kind, node: null, run });
  }

  /**
   * Ends the test sequence in three steps:
   * 1. The active node fails.
   * 2. All other offline or isolated nodes return. They must take over without any information from
   *    the failed node.
   * 3. All remaining faults are repaired.
   */
  finish(): void {
    const { site, admin } = this;
    const [lost] = site.active;
    const isAway = (name: NodeName): boolean => !site.isUp(name) || site.isolated.has(name);
    const others = (): readonly NodeName[] =>
      site.members.filter((name) => name !== lost && isAway(name));
    if (lost !== undefined) this.perform(`lose ${lost}`, "loss", () => this.#lose(lost));
    if (others().length > 0) {
      this.perform(
        "the other nodes return",
        "return",
        () => others().forEach((name) => this.#revive(name)),
      );
    }
    this.perform("repair", "return", () => {
      site.defects.fix();
      for (const name of site.members) site.setFull(name, false);
      for (const name of site.members) this.#revive(name);
    });
    // A node that returns with a failed stop is fenced only now, at the next attempt.
    const isDoomed = (name: NodeName): boolean =>
      site.isFenced && site.isUp(name) && this.#checker.hasFailedStop(name);
    site.waitUntil(() => !site.members.some(isDoomed), FENCE_RETRY);
    const fenced = site.members.filter((name) => !site.isUp(name));
    if (fenced.length > 0) {
      this.perform(
        "fenced nodes boot",
        "return",
        () => fenced.forEach((name) => this.#revive(name)),
      );
    }
    this.#checker.checkChanges();
    const paused = [...admin.entries.values()].map(({ setting }) => setting)
      .filter((one) =>
        (one.kind === "maintenance" || one.kind === "unmanage") && admin.mayBeOn(one)
      );
    if (paused.length > 0) {
      this.perform(
        "maintenance ends",
        "command",
        () => paused.forEach((one) => admin.set(one, false)),
      );
    }
    if (this.#checker.needsCleanup) this.perform("cleanup", "command", () => admin.cleanUp());
    this.#checker.checkPlacement();
  }

  /**
   * Makes the node fail. Uses the first of these faults that hb guarantees to survive in this
   * configuration: a hang, a network partition, a power loss.
   */
  #lose(name: NodeName): void {
    const { site } = this;
    if (site.isHung(name)) return;
    if (!site.isUp(name)) site.powerOff(name);
    else if (isCoveredByGuarantee(site.config, "hang")) site.hang(name);
    else if (isCoveredByGuarantee(site.config, "cut") && !site.isolated.has(name)) {
      site.isolate(name);
    } else site.powerOff(name);
  }

  #revive(name: NodeName): void {
    const { site } = this;
    site.heal(name);
    if (site.isHung(name)) site.resume(name);
    else if (!site.isUp(name)) site.start(name);
  }
}
