/**
 * Gives the converted file its source's choice: to take over without fencing, or never to do so.
 *
 * Only the finished file shows whether a resource must run once, so these rules edit its text.
 */
import { ok } from "../../base/mod.ts";
import { resourcesWithoutFailover } from "../../model/mod.ts";
import { wrapTomlComment } from "./draft.ts";
import { ClusterTomlEditBuffer } from "./edit/edited_file.ts";
import {
  disablesFencing,
  hasFenceDevice,
  keepsResourcesWithoutQuorum,
  requireQuorum,
  selectProtected,
  takesOverByQuorumPolicy,
  unfencedResources,
} from "./edit/unfenced_takeover.ts";
import { convertWatchdogFencing, type WatchdogTimeout } from "./pacemaker/watchdog.ts";
import type { StatementConversionTracker } from "./statement.ts";

/** How the old cluster treated a node that had fallen silent. */
export type SourceFencing =
  /** It took over after a timeout. */
  | { readonly kind: "none"; readonly program: "Heartbeat" | "keepalived" }
  /** `stonith-enabled` decided, and is in the file already. */
  | { readonly kind: "pacemaker"; readonly watchdog: WatchdogTimeout | null }
  /** It fenced the node, or the input does not show that it did not. */
  | { readonly kind: "presumed" };

export function keepFencingChoice(
  lines: readonly string[],
  source: SourceFencing,
  account: StatementConversionTracker,
): { readonly lines: readonly string[]; readonly notes: readonly string[] } {
  const file = new ClusterTomlEditBuffer(lines.join("\n"));
  // The caller's validation reports a text that exceeds a size limit.
  if (!file.isReadable) return { lines, notes: [] };
  if (source.kind === "pacemaker") {
    if (source.watchdog !== null) convertWatchdogFencing(file, source.watchdog, account);
    if (takesOverByQuorumPolicy(file)) requireQuorum(file);
  }
  const reason = source.kind === "none" ? optOut(file, source.program) : reviewOptOut(file);
  if (reason !== null) {
    file.note(reason);
    const comment = wrapTomlComment(`${reason}.`).join("\n");
    file.apply((text) => ok(text.replace(/^\[fencing\].*$/m, (header) => `${header}\n${comment}`)));
  } else if (source.kind !== "none") noteWaitingResources(file);
  return { lines: [...file.text.trimEnd().split("\n"), ""], notes: [...file.notes] };
}

/** Disables fencing if a resource would wait for it. Returns the explanation, or null. */
function optOut(file: ClusterTomlEditBuffer, program: string): string | null {
  const waiting = waitingResources(file);
  if (waiting.length === 0) return null;
  const risk = describeRisk(file, program, waiting);
  file.set(["fencing", "enabled"], false);
  return risk;
}

/** Removes an opt-out that no resource needs, because it would also cover later ones. */
function reviewOptOut(file: ClusterTomlEditBuffer): string | null {
  if (!disablesFencing(file)) return null;
  const exposed = selectProtected(file);
  if (exposed.length > 0) {
    return describeRisk(file, "Pacemaker with stonith-enabled=false", exposed);
  }
  // Without the opt-out, hb would use the devices that the source has switched off.
  if (hasFenceDevice(file)) return null;
  const isAlone = Object.keys(file.root["fencing"] ?? {}).length === 1;
  file.unset(isAlone ? ["fencing"] : ["fencing", "enabled"]);
  return null;
}

function noteWaitingResources(file: ClusterTomlEditBuffer): void {
  const waiting = waitingResources(file);
  if (waiting.length === 0) return;
  file.note(
    `No fence device: after a crash, the takeover of ${listed(waiting)} waits for hb fence ` +
      "confirm. Add a [[fence]], or accept a split brain with enabled = false in [fencing]",
  );
}

const waitingResources = (file: ClusterTomlEditBuffer): readonly string[] =>
  keepsResourcesWithoutQuorum(file) ? [] : unfencedResources(file, resourcesWithoutFailover);

const describeRisk = (
  file: ClusterTomlEditBuffer,
  source: string,
  resources: readonly string[],
): string =>
  `Takeover without fencing, as in ${source}: in a network partition, ${listed(resources)} can ` +
  "run on two nodes and lose data. To prevent that, " +
  (hasFenceDevice(file) ? "test the fence devices" : "add a [[fence]]") +
  " and remove fencing.enabled";

const MAX_LISTED = 5;

const listed = (names: readonly string[]): string =>
  names.slice(0, MAX_LISTED).join(", ") +
  (names.length > MAX_LISTED ? ` and ${names.length - MAX_LISTED} more` : "");
