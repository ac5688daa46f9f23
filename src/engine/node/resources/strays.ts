/**
 * Decides which findings of the host scan are strays, and keeps them for this node's report. The
 * planner never reads them.
 *
 * The scan runs beside the executor, so it can see a unit that hb has stopped a moment later. A
 * finding is therefore reported only if two consecutive scans have it, and hb had no reason for it
 * at any time between them.
 */
import type { Executor } from "../../executor/mod.ts";
import {
  type Event,
  type Instant,
  type NodeName,
  type NodeReport,
  startsAtBoot,
  type Stray,
} from "../../../model/mod.ts";
import type { RuntimeSettings } from "../requests/runtime_settings.ts";

/**
 * The maximum number of strays in a report, because every report repeats them. Further ones appear
 * when these are fixed.
 */
const MAX_REPORTED = 16;

export class Strays {
  /** The findings of the last scan that hb cannot account for. */
  #suspects: readonly Stray[] = [];
  readonly #reported = new Map<NodeName, readonly Stray[]>();

  constructor(
    private readonly self: NodeName,
    private readonly executor: Executor,
    private readonly runtimeSettings: RuntimeSettings,
  ) {}

  /** The same object until it changes. Undefined if there are no strays. */
  get report(): readonly Stray[] | undefined {
    return this.#reported.get(this.self);
  }

  noteScan(findings: readonly Stray[], now: Instant): readonly Event[] {
    const suspects = this.#unexplained(findings);
    // A start may activate other managed units as its dependencies, before their own starts.
    const isStarting = suspects.length > 0 &&
      Object.values(this.executor.changesSince(0, now).resources)
        .some(({ busy }) => busy === "start");
    const confirmed = among(suspects, isStarting ? this.report ?? [] : this.#suspects);
    this.#suspects = suspects;
    return this.#update(this.self, confirmed.slice(0, MAX_REPORTED));
  }

  /** Withdraws a finding as soon as hb starts the resource here, or stops managing it. */
  settle(): readonly Event[] {
    if (this.#suspects.length === 0) return [];
    this.#suspects = this.#unexplained(this.#suspects);
    return this.#update(this.self, among(this.report ?? [], this.#suspects));
  }

  /** Every node logs a stray, because an administrator reads the log of the active node first. */
  notePeer(report: NodeReport | null): readonly Event[] {
    return report === null ? [] : this.#update(report.node, report.strays ?? []);
  }

  /** Two resources may share a unit, so a name is explained by any resource that uses it. */
  #unexplained(findings: readonly Stray[]): readonly Stray[] {
    if (findings.length === 0) return findings;
    const running = new Set(this.executor.notStopped());
    const inUse = new Set(
      findings.filter(({ resource }) => running.has(resource)).map(({ name }) => name),
    );
    return findings.filter((finding) =>
      !this.runtimeSettings.unmanaged.here(finding.resource) &&
      (startsAtBoot(finding) || !inUse.has(finding.name))
    );
  }

  #update(node: NodeName, strays: readonly Stray[]): readonly Event[] {
    const before = this.#reported.get(node) ?? [];
    const events = [
      ...without(before, strays).map((stray): Event => ({ kind: "strayCleared", node, stray })),
      ...without(strays, before).map((stray): Event => ({ kind: "strayFound", node, stray })),
    ];
    if (strays.length === 0) this.#reported.delete(node);
    else if (events.length > 0) this.#reported.set(node, strays);
    return events;
  }
}

const keyOf = (stray: Stray): string =>
  `${stray.resource} ${stray.kind} ${stray.name} ${stray.interface}`;

function among(strays: readonly Stray[], others: readonly Stray[]): readonly Stray[] {
  const keys = new Set(others.map(keyOf));
  return strays.filter((stray) => keys.has(keyOf(stray)));
}

function without(strays: readonly Stray[], others: readonly Stray[]): readonly Stray[] {
  const keys = new Set(others.map(keyOf));
  return strays.filter((stray) => !keys.has(keyOf(stray)));
}
