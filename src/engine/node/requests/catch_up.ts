/**
 * Holds a switchover back until the new primary has every write from before the command.
 *
 * An asynchronous replica stays current for a few seconds after its link has failed. The demotion
 * would notice that too, but only after the clients have lost their virtual IP.
 */
import {
  channelFrom,
  databaseOf,
  type Holder,
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
  reaches,
  type ResourceId,
  type Unit,
} from "../../../model/mod.ts";
import { hasReplicas, type Replicas } from "../replicas/replicas.ts";

/** By then, the primary's report has a sample from after the command. */
const SAMPLED_AFTER: Millis = 1200;

export interface Switchover {
  readonly unit: Unit;
  readonly from: NodeName;
  readonly to: NodeName;
  /** That of a `MariadbGroup`. */
  readonly check?: ResourceId;
}

/** The agents that keep no data, or that switch over only to a complete copy. */
const SAFE_AGENT =
  /^(Stateful|db2|drbd|mpathpersist|pgsqlms|sg_persist|SAPHana(Controller)?|SAPInstance)$/;

const isSwitchoverVerified = (unit: Unit): boolean =>
  !hasReplicas(unit) || databaseOf(unit.members) !== null ||
  unit.members.some(({ agent }) => SAFE_AGENT.test(agent.type));

/** Why hb cannot show that the new primary has every write. Null if it can, or if the agent does. */
export function unverifiedSwitchover({ unit, from, to }: Switchover): string | null {
  return isSwitchoverVerified(unit)
    ? null
    : `nothing shows that the replica of ${unit.name} on ${to} has every write from ${from}`;
}

export class CatchUp {
  readonly #targets = new Map<Switchover, Holder>();

  constructor(
    private readonly replicas: Pick<Replicas, "holderOn">,
    private readonly switchovers: readonly Switchover[],
    private readonly arrived: Instant,
  ) {}

  /** Describes a replica that is not yet known to have caught up. */
  awaited(now: Instant): string | null {
    const [first] = this.switchovers.filter((one) => this.#isBehind(one, now));
    return first === undefined
      ? null
      : `the replica of ${first.unit.name} on ${first.to} lacks writes from ${first.from}`;
  }

  #isBehind(switchover: Switchover, now: Instant): boolean {
    const { unit, from, to, check } = switchover;
    const database = hasReplicas(unit) ? databaseOf(unit.members) : null;
    const id = database?.memory ? database.id : check;
    if (id === undefined) return false;
    const target = this.#targets.get(switchover) ?? this.replicas.holderOn(from, { id }, now);
    const source = target.report?.mariadb;
    if (source ? !source.channels || source.isClustered : !target.report?.isPrimary) return false;
    if (now < instantAfter(this.arrived, SAMPLED_AFTER)) return true;
    this.#targets.set(switchover, target);
    const replica = this.replicas.holderOn(to, { id }, now);
    return database?.memory?.trailsServer(target, replica) ??
      !reaches(channelFrom(source?.serverId, replica.report?.mariadb)?.applied, source?.written);
  }
}
