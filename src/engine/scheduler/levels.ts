/**
 * Keeps a unit with the stateless services behind it (`model/config/services_behind.ts`).
 *
 * A mandatory colocation cannot do that. It accepts a node whose instance has yet to start, and it
 * removes an address when an application is dead everywhere, although the server still has pages
 * for it. So each instance has a *level*, and a unit avoids the nodes that lag behind the best one
 * that it may use. Servers count before applications.
 *
 * Invariant: the levels never exclude every option.
 */
import type { Backing, Flaw, ResourceId } from "../../model/mod.ts";
import { type Cluster, type Copy, isMoveTarget, NONE, type Service } from "./terms.ts";

/**
 * - Absent: the plan does not run the instance, or it has failed and is not running again.
 * - Starting: it is about to start, or its check has not passed since its start.
 * - Serving: it runs. A check that fails later is a flaw, which `ranks.ts` weighs.
 */
const [ABSENT, STARTING, SERVING] = [0, 1, 2];

interface Standing {
  readonly option: Copy;
  /** The level of each service behind the unit. */
  readonly levels: readonly number[];
  /** The sums for the servers and for the others. */
  readonly servers: number;
  readonly others: number;
}

export class Levels {
  #services: ReadonlyMap<ResourceId, Service> | undefined;

  /** @param plannedOf the copies of a service that will be up. */
  constructor(
    private readonly cluster: Cluster,
    private readonly plannedOf: (service: Service) => readonly Copy[],
  ) {}

  /** The options that lag, each with a service that is further on another node. */
  laggingAmong(options: readonly Copy[]): ReadonlyMap<Copy, ResourceId> {
    const behind = options[0]?.service.unit.behind ?? NONE;
    const lagging = new Map<Copy, ResourceId>();
    if (behind.length === 0 || options.length < 2) return lagging;
    const standings = options.map((option): Standing => {
      const levels = behind.map((one) => this.#levelFor(option, one, options));
      const sum = (isServer: boolean): number =>
        levels.reduce((all, one, at) => all + (isServerAt(behind, at) === isServer ? one : 0), 0);
      return { option, levels, servers: sum(true), others: sum(false) };
    });
    const best = this.#modelsAmong(standings).reduce((one, other) =>
      compare(other, one) > 0 ? other : one
    );
    for (const one of standings.filter((one) => compare(one, best) < 0)) {
      const at = one.levels.findIndex((level, at) => level < (best.levels[at] as number));
      lagging.set(one.option, (behind[at] as Backing).id);
    }
    return lagging;
  }

  /** The flaws of the instances that rank the copy's node. */
  flawsBeside(option: Copy): readonly Flaw[] {
    return (option.service.unit.behind ?? NONE).filter(({ isRanking }) => isRanking)
      .flatMap((one) => this.#flawsOf(option, one));
  }

  /** An absent instance is judged by its level alone. */
  #flawsOf(option: Copy, { id, role, isShared }: Backing): readonly Flaw[] {
    const instance = this.#instanceOn(option, id);
    if (instance === undefined || this.#levelOf(instance) === ABSENT) return NONE;
    return role === "server" && isShared && this.#failsForOtherSite(instance, option)
      ? instance.flaws.filter(({ kind }) => !kind.startsWith("checkFailing"))
      : instance.flaws;
  }

  /** A shared server's check requests the first site's page, which may be all that is broken. */
  #failsForOtherSite(server: Copy, option: Copy): boolean {
    if (!server.seen.isAlive) return false;
    const { service: { unit: { behind = NONE, members } }, host } = option;
    const works = (one: Copy): boolean =>
      this.#levelOf(one) === SERVING && one.seen.check !== "failing";
    const failsOnlyHere = (one: Copy): boolean => !works(one) && one.service.copies.some(works);
    const hasPage = members.some(({ id, checksPage }) =>
      checksPage && host.sightings.get(id)?.check === "passing"
    );
    // An address without a page or an application of its own may belong to the first site.
    return hasPage || behind.some(({ role }) => role === "application") &&
        behind.filter(({ role }) => role === "neighbor")
          .flatMap(({ id }) => this.#instanceOn(option, id) ?? []).some(failsOnlyHere);
  }

  /** A node that could not serve anyway does not make the others lag. */
  #modelsAmong(standings: readonly Standing[]): readonly Standing[] {
    const tests: readonly ((option: Copy) => boolean)[] = [
      ({ score }) => score >= 0,
      ({ flaws }) => flaws.every(({ kind }) => kind !== "noCarrier"),
    ];
    const usable = tests.reduce(narrow, standings);
    const most = Math.max(...usable.map(({ servers }) => servers));
    return narrow(
      usable.filter(({ servers }) => servers === most),
      (option) =>
        (option.service.unit.behind ?? NONE).every((one) =>
          one.role !== "server" ||
          !this.#flawsOf(option, one).some(({ kind }) => kind === "checkFailing")
        ),
    );
  }

  /** The level as it counts for this option. A start is no reason to leave a node. */
  #levelFor(option: Copy, { id, role, isFollowed }: Backing, options: readonly Copy[]): number {
    const instance = this.#instanceOn(option, id);
    if (instance === undefined) return SERVING;
    const level = this.#levelOf(instance);
    if (level === ABSENT && role === "neighbor") return SERVING;
    if (level === SERVING || !this.#isPlanned(instance)) return level;
    const isRunning = option.service.copies.some(({ isUp }) => isUp);
    if (!isFollowed) return option.isUp || !isRunning ? SERVING : level;
    // A restart in place is as good as a start elsewhere.
    if (level === ABSENT) return option.isUp ? STARTING : ABSENT;
    if (options.some(isMoveTarget)) return level;
    // A first start goes to the preferred node.
    const { lastNode = option.host.name } = option.service.unit;
    const isHome = isRunning ? option.isUp : lastNode === option.host.name;
    // The checks of all nodes can restart together, and one of them fails first.
    const isOutdone = instance.seen.check === "starting" && options.some((other) => {
      const rival = this.#instanceOn(other, id) as Copy;
      return this.#levelOf(rival) === SERVING && rival.seen.check !== "pending";
    });
    return isHome && !isOutdone ? SERVING : STARTING;
  }

  #levelOf(instance: Copy): number {
    if (!this.#isPlanned(instance)) return ABSENT;
    const { isUp, going, seen } = instance;
    if (!isUp || going !== null || seen.failure) return seen.hasFailed ? ABSENT : STARTING;
    return seen.check === "starting" ? STARTING : SERVING;
  }

  #isPlanned(instance: Copy): boolean {
    return this.plannedOf(instance.service).includes(instance);
  }

  #instanceOn({ host }: Copy, id: ResourceId): Copy | undefined {
    this.#services ??= new Map(
      this.cluster.services.filter(({ member }) => member.isStateless)
        .map((service) => [service.member.id, service]),
    );
    return this.#services.get(id)?.copies.find((one) => one.host === host);
  }
}

const isServerAt = (behind: readonly Backing[], at: number): boolean =>
  behind[at]?.role === "server";

const compare = (one: Standing, other: Standing): number =>
  one.servers - other.servers || one.others - other.others;

/** Those that pass the test, or all if none does. */
function narrow(all: readonly Standing[], test: (option: Copy) => boolean): readonly Standing[] {
  const passing = all.filter(({ option }) => test(option));
  return passing.length > 0 ? passing : all;
}
