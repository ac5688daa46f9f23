/**
 * Decides which losses a command may have caused. An undo cannot repair any other loss, and may
 * interrupt a service that works.
 *
 * A command is *blamed* for the units that it displaces, and for all that constraints or capacity
 * link to them.
 */
import type { NodeName, UnitName } from "../../model/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import {
  findDisplaced,
  findFailedInPlace,
  hasStoppedOn,
  type Loss,
  type Working,
} from "./verdict.ts";

export interface Reach {
  readonly affects?: readonly string[];
  /** The node that the order empties. A service can need it without any constraint. */
  readonly vacates?: NodeName;
  /** The node that the order makes available for a failback, which can displace any unit. */
  readonly returns?: NodeName;
}

/** Returns the names that are linked to the given ones, including those. */
export type Links = (names: readonly string[]) => ReadonlySet<string>;

export class Blame {
  /** Each unit that has left its node, and the units that had failed by then. */
  readonly #displaced = new Map<UnitName, readonly UnitName[]>();
  /** The units that were lost while the vacated node still ran all its services. */
  readonly #lostEarly = new Set<UnitName>();
  #hasVacated = false;

  constructor(
    private readonly reach: Reach,
    private readonly before: StatusDocument,
    private readonly working: readonly Working[],
  ) {}

  /** Records the order of events, which a later status no longer shows. */
  observe(losses: readonly Loss[], document: StatusDocument): void {
    const { before, working, reach: { vacates, returns } } = this;
    if (vacates !== undefined) {
      this.#hasVacated ||= hasStoppedOn(vacates, before, document);
      if (!this.#hasVacated) {
        for (const { service } of losses) this.#lostEarly.add(service.unit);
      }
    }
    if (returns !== undefined) {
      const units = findDisplaced(working, document).filter((one) => !this.#displaced.has(one));
      const failed = units.length > 0 ? findFailedInPlace(working, before, document) : [];
      for (const unit of units) this.#displaced.set(unit, failed);
    }
  }

  select(losses: readonly Loss[], links: Links): readonly Loss[] {
    const blamed = links(
      this.reach.returns === undefined ? this.reach.affects ?? [] : [...this.#displaced]
        .flatMap(([unit, failed]) => links(failed).has(unit) ? [] : unit),
    );
    return losses.filter(({ service: { unit } }) =>
      blamed.has(unit) || (this.#hasVacated && !this.#lostEarly.has(unit))
    );
  }
}
