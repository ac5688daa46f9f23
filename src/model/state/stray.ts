/**
 * Defines the data type for a stray: a resource that is active outside of hb's control. A systemd
 * unit that would start such a resource also counts as a stray.
 */
import * as v from "valibot";
import type { ResourceId } from "../names.ts";
import { brandedNameSchema, type Infer, LENGTH_LIMITED_TEXT_SCHEMA } from "../schema.ts";

export const STRAY_RESOURCE_SCHEMA = v.object({
  resource: brandedNameSchema<ResourceId>(),
  /**
   * What was found outside of hb's control:
   * - `unit`: the resource's systemd unit is active.
   * - `address`: the resource's virtual IP is present.
   * - `trigger`: a systemd socket, timer or path that can start the resource is active.
   * - `enabled`: the resource's systemd unit, or such a trigger, starts at boot.
   * - `fstab`: /etc/fstab mounts the resource's file system at boot.
   */
  kind: v.picklist(["unit", "address", "trigger", "enabled", "fstab"]),
  /** The name of the systemd unit, or the IP address with its prefix length. */
  name: LENGTH_LIMITED_TEXT_SCHEMA,
  /** The network interface that has the IP address. Absent for a systemd unit. */
  interface: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
});

/** A copy that passes the resource's health check. hb 0.4.0 rejects this kind in `strays`. */
export const STRAY_SERVICE_SCHEMA = v.object({
  resource: brandedNameSchema<ResourceId>(),
  kind: v.literal("service"),
  /** The port, as in `port 80`. */
  name: LENGTH_LIMITED_TEXT_SCHEMA,
  /** The program that listens, and its systemd unit. */
  process: LENGTH_LIMITED_TEXT_SCHEMA,
});

export interface StrayUnitOrAddress extends Infer<typeof STRAY_RESOURCE_SCHEMA> {}
export interface StrayService extends Infer<typeof STRAY_SERVICE_SCHEMA> {}
export type StrayResource = StrayUnitOrAddress | StrayService;

/** The fields of a node's report that list its strays. An empty list is absent. */
export interface ReportedStrays {
  readonly strays?: readonly StrayUnitOrAddress[] | undefined;
  readonly strayServices?: readonly StrayService[] | undefined;
}

export function reportStrays(all: readonly StrayResource[]): ReportedStrays {
  const strays = all.filter((stray) => stray.kind !== "service");
  const services = all.filter((stray) => stray.kind === "service");
  return {
    strays: strays.length > 0 ? strays : undefined,
    strayServices: services.length > 0 ? services : undefined,
  };
}

export const straysIn = (
  { strays = [], strayServices = [] }: ReportedStrays,
): readonly StrayResource[] => [...strays, ...strayServices];

/**
 * True if systemd would start the stray at boot, through an enabled unit or an fstab entry. That is
 * a problem on every node. In contrast, a running service or virtual IP is normal on the active
 * node.
 */
export const startsAtBoot = ({ kind }: StrayResource): boolean =>
  kind === "enabled" || kind === "fstab";

export const interfaceOfStray = (stray: StrayResource): string | undefined =>
  stray.kind === "service" ? undefined : stray.interface;
