/**
 * Defines the data type for a stray: a resource that is active outside of hb's control. A systemd
 * unit that would start such a resource also counts as a stray.
 */
import * as v from "valibot";
import type { ResourceId } from "../names.ts";
import { BOUNDED_TEXT_SCHEMA, type Infer, nameSchema } from "../schema.ts";

export const STRAY_RESOURCE_SCHEMA = v.object({
  resource: nameSchema<ResourceId>(),
  /**
   * - `unit`, `address`: the resource's systemd unit or virtual IP is active.
   * - `trigger`: a socket, timer or path unit that activates the resource's unit is active.
   * - `enabled`: the resource's unit, or such a trigger, starts at boot.
   * - `fstab`: the resource's mount unit starts at boot because of /etc/fstab.
   */
  kind: v.picklist(["unit", "address", "trigger", "enabled", "fstab"]),
  /** The name of the systemd unit, or the IP address with its prefix length. */
  name: BOUNDED_TEXT_SCHEMA,
  /** The network interface that has the IP address. Absent for a systemd unit. */
  interface: v.optional(BOUNDED_TEXT_SCHEMA),
});
export interface StrayResource extends Infer<typeof STRAY_RESOURCE_SCHEMA> {}

/**
 * True if the systemd unit would start at boot, outside of hb's control. That is a problem on every
 * node, whereas a running unit or address is normal on the active node.
 */
export const startsAtBoot = ({ kind }: StrayResource): boolean =>
  kind === "enabled" || kind === "fstab";
