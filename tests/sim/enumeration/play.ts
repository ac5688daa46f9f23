/** Plays one sequence of steps, then loses the active node and repairs the site. */
import type { Millis, NodeName } from "../../../src/model/mod.ts";
import { attempt } from "../run.ts";
import { printTold } from "../told.ts";
import { Administrator } from "./administrator.ts";
import { isCovered, Judge } from "./judge.ts";
import { byRole } from "./roles.ts";
import { type Contents, DEADTIME, INITDEAD } from "./shapes.ts";
import { Site } from "./site.ts";
import { type Step, stepsFor } from "./steps.ts";

/**
 * The wait after a command. Other steps use `SHORT_WAIT`, or `LONG_WAIT` if only a timeout can
 * reveal an absent node.
 */
const COMMAND_WAIT: Millis = 1000;
const SHORT_WAIT: Millis = DEADTIME / 2;
const LONG_WAIT: Millis = INITDEAD + DEADTIME / 2;

/** Selects the next step by its name, or returns undefined to end the sequence. */
export type Choose = (names: readonly string[], index: number) => string | undefined;

export interface Played {
  readonly steps: readonly string[];
  /** The steps that could follow, after the symmetry reduction. */
  readonly next: readonly string[];
  readonly violation: string | null;
  readonly events: number;
  readonly log: readonly string[];
}

export function play(shape: Contents, choose: Choose, telling = false): Played {
  const run = new Sequence(shape);
  const { cluster } = run.site;
  cluster.telling = telling;
  const steps: string[] = [];
  let next: readonly string[] = [];
  const violation = attempt(() => {
    run.perform("boot", "return", () => {
      for (const name of run.site.members) run.site.start(name);
    });
    for (;;) {
      const options = stepsFor(run.site, run.admin);
      const name = choose(namesOf(options), steps.length);
      if (name === undefined) {
        next = namesOf(byRole(run.site, options, steps.at(-1)));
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
  return { steps, next, violation, events: cluster.events, log: cluster.log.map(printTold) };
}

const namesOf = (steps: readonly Step[]): readonly string[] => steps.map(({ name }) => name);

class Sequence {
  readonly site: Site;
  readonly admin: Administrator;
  readonly #judge: Judge;

  constructor(shape: Contents) {
    this.site = new Site(shape);
    this.admin = new Administrator(this.site);
    this.#judge = new Judge(this.site, this.admin);
  }

  take(step: Step): void {
    if (step.kind === "loss") this.#judge.forgetOffNodes();
    const { site } = this;
    site.cluster.note("step", step.name);
    this.#judge.beforeStep();
    step.run();
    const wait = site.absent.length === 0 ? SHORT_WAIT : LONG_WAIT;
    site.cluster.run(step.kind === "command" ? COMMAND_WAIT : wait);
    this.#judge.afterStep();
  }

  perform(name: string, kind: Step["kind"], run: () => void): void {
    this.take({ name, kind, node: null, run });
  }

  /**
   * Fails the active node and repairs the site. The other nodes return before the lost one, so that
   * their knowledge decides the takeover.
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
      for (const name of site.members) site.setFull(name, false);
      for (const name of site.members) this.#revive(name);
    });
    this.#judge.checkChanges();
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
    this.#judge.checkPlacement();
  }

  /** Injects the worst fault that the guarantee table covers. */
  #lose(name: NodeName): void {
    const { site } = this;
    if (site.isHung(name)) return;
    if (!site.isUp(name)) site.powerOff(name);
    else if (isCovered(site.config, "hang")) site.hang(name);
    else if (isCovered(site.config, "cut") && !site.isolated.has(name)) site.isolate(name);
    else site.powerOff(name);
  }

  #revive(name: NodeName): void {
    const { site } = this;
    site.heal(name);
    if (site.isHung(name)) site.resume(name);
    else if (!site.isUp(name)) site.start(name);
  }
}
