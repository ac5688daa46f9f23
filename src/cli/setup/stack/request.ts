/**
 * A *stack* is a group with a disk or several services. Its *front* is the service that clients
 * reach, to which the options for the port and the check apply. The others are its *supports*.
 */
import { isWithin, ok, refuse, type Result } from "../../../base/mod.ts";
import {
  isCheapToRestart,
  isTimer,
  type ResourceConfig,
  serviceKindOf,
} from "../../../model/mod.ts";
import type { ParsedArgs } from "../../command.ts";

export interface DiskRequest {
  readonly device: string;
  readonly directory: string;
}

export const mountsDisk = (
  { params }: ResourceConfig,
  { device, directory }: DiskRequest,
): boolean => params["device"] === device && params["directory"] === directory;

export interface Stack {
  /** A disk follows the one that holds its directory. */
  readonly disks: readonly DiskRequest[];
  /** The units beside the front, in their start order. */
  readonly supports: readonly string[];
}

/** Every unit that a request names. The front is the last. */
export const unitsOfStack = (
  service: string | null,
  stack: Stack | undefined,
): readonly string[] => [...stack?.supports ?? [], ...service === null ? [] : [service]];

/** The start order. The address follows the servers, and a timer never delays it. */
const TIERS = ["data", "application", "server", "timer"] as const;

export const tierOf = (unit: string): typeof TIERS[number] =>
  isTimer({ class: "systemd", type: unit })
    ? "timer"
    : serviceKindOf(unit) === "data"
    ? "data"
    : isCheapToRestart(unit)
    ? "server"
    : "application";

export const inStartOrder = (units: readonly string[]): readonly string[] =>
  units.toSorted((one, other) => TIERS.indexOf(tierOf(one)) - TIERS.indexOf(tierOf(other)));

export function readStack(
  { lists }: ParsedArgs,
): Result<{ readonly service: string | null; readonly stack?: Stack }, string> {
  const typed = (lists.get("service") ?? []).map((one) => one.replace(/\.service$/, ""));
  const invalid = typed.find((one) => !/^\w[\w.@:-]*$/.test(one));
  if (invalid !== undefined) return refuse(`invalid systemd unit ${JSON.stringify(invalid)}`);
  const units = inStartOrder([...new Set(typed)]);
  const service = units.findLast((one) => tierOf(one) !== "timer") ?? units.at(-1) ?? null;
  const disks = readDisks(lists.get("disk") ?? []);
  if (!disks.ok) return disks;
  if (units.length < 2 && disks.value.length === 0) return ok({ service });
  const supports = units.filter((one) => one !== service);
  return ok({ service, stack: { disks: disks.value, supports } });
}

function readDisks(typed: readonly string[]): Result<readonly DiskRequest[], string> {
  const disks: DiskRequest[] = [];
  for (const text of typed) {
    // A name in /dev/disk/by-path has colons too.
    const [, device, path = ""] = /^(\/dev\/\S+|(?:PART)?(?:UUID|LABEL)=\S+):(\/.*)$/.exec(text) ??
      [];
    const directory = path.replaceAll(/\/+/g, "/").replace(/\/$/, "");
    if (device === undefined || directory === "" || /\/\.\.?(\/|$)|\p{Cc}/u.test(directory)) {
      return refuse(
        "--disk must be DEVICE:DIRECTORY, as in --disk /dev/disk/by-id/wwn-0x5000c5:/srv/data",
      );
    }
    if (
      ["/etc/hb", "/var/lib/hb", "/run/hb", "/usr/local/bin"].some((one) =>
        isWithin(one, directory)
      )
    ) {
      return refuse(`a disk on ${directory} would hide hb's own files; choose another directory`);
    }
    if (disks.some((one) => one.device === device || one.directory === directory)) {
      return refuse("each --disk needs its own device and its own directory");
    }
    disks.push({ device, directory });
  }
  return ok(disks.toSorted((one, other) => one.directory.length - other.directory.length));
}
