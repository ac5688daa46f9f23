/**
 * A *permit* is an empty file in /run that lets systemd start a resource's unit on this host. A boot
 * removes it, and a restart of the daemon does not.
 *
 * A revoked permit is only renamed, so a full /run cannot prevent the next grant.
 */
import {
  type AgentAction,
  fullSystemdUnitName,
  mountPointOf,
  type ResourceConfig,
} from "../../../model/mod.ts";
import { hasSystemd } from "../../../host/facts/host.ts";
import { statOrNull } from "../../../host/file/stat.ts";

/** The path has no directory of its own, so that `touch` works before hb has run. */
export const PERMIT_PREFIX = "/run/hb-permit-";

/** The unit through which systemd could start the resource, or null if hb knows none. */
export function unitOfResource(resource: ResourceConfig): string | null {
  const { agent } = resource;
  if (agent.class === "systemd") return fullSystemdUnitName(agent.type);
  if (agent.type === "Filesystem") return mountUnitOf(mountPointOf(resource) ?? "");
  const isInitScript = agent.class === "lsb" ||
    (agent.class === "heartbeat" && agent.args.length === 0);
  return isInitScript ? `${agent.type.replace(/\.sh$/, "")}.service` : null;
}

/** Follows `systemd-escape --path`; see systemd.unit(5). */
function mountUnitOf(directory: string): string | null {
  const names = directory.split("/").filter((name) => name !== "" && name !== ".");
  if (!directory.startsWith("/") || names.length === 0) return null;
  const escape = (text: string): string =>
    [...new TextEncoder().encode(text)].map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`)
      .join("");
  return `${names.join("/").replaceAll(/^\.|[^\w:./]/gu, escape).replaceAll("/", "-")}.mount`;
}

/** The result needs no quoting in a unit file, a pattern or a shell. */
export const plainNameOf = (unit: string): string => unit.replaceAll("\\", "_");

export const permitOf = (unit: string): string => PERMIT_PREFIX + plainNameOf(unit);

/** @returns the problem, or null. */
export function setPermit(permit: string, isGranted: boolean): string | null {
  const revoked = `${permit}.off`;
  const [from, to] = isGranted ? [revoked, permit] : [permit, revoked];
  try {
    if (statOrNull(from) !== null) Deno.renameSync(from, to);
    else if (statOrNull(to) === null) Deno.writeTextFileSync(to, "");
    return null;
  } catch (error) {
    return `Cannot create ${to}: ${(error as Error).message}`;
  }
}

/**
 * Grants the permit for a start, and revokes it for a stop, so that nothing restarts the unit behind
 * that stop. It serves the operations for which no engine decides the permit.
 */
export function setPermitFor(resource: ResourceConfig, action: AgentAction): void {
  const unit = action === "start" || action === "stop" ? unitOfResource(resource) : null;
  if (unit !== null && hasSystemd()) setPermit(permitOf(unit), action === "start");
}
