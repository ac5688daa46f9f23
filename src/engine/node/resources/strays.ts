/**
 * Detects strays: services and virtual IPs that run, or would start at boot, outside of hb's
 * control. This node lists them in its report, but they never affect a plan.
 *
 * The host is checked for strays periodically, while resource operations may be running. A check
 * can therefore see a systemd service that hb stops a moment later. So a stray is reported only if
 * two consecutive checks find it, and hb did not run the resource between them.
 */
import type { Executor } from "../../executor/mod.ts";
import {
  type Event,
  type Instant,
  interfaceOfStray,
  type NodeName,
  type NodeReport,
  type ReportedStrays,
  reportStrays,
  startsAtBoot,
  type StrayResource,
  straysIn,
} from "../../../model/mod.ts";
import type { RuntimeSettings } from "../settings/runtime_settings.ts";

/**
 * The maximum number of strays that a node lists in its report. The limit keeps reports small.
 * Further strays are listed once the first ones are fixed.
 */
const MAX_REPORTED = 16;

export class StrayResourceTracker {
  /** The possible strays that the last periodic check of this host found. */
  #suspects: readonly StrayResource[] = [];
  readonly #reported = new Map<NodeName, readonly StrayResource[]>();
  #report: ReportedStrays = reportStrays([]);

  constructor(
    private readonly self: NodeName,
    private readonly executor: Executor,
    private readonly runtimeSettings: RuntimeSettings,
  ) {}

  /** The strays on this node. The lists are replaced only if their content changes. */
  get report(): ReportedStrays {
    return this.#report;
  }

  noteScan(findings: readonly StrayResource[], now: Instant): readonly Event[] {
    const suspects = this.#unexplained(findings);
    // Report no new strays while a resource is starting. systemd may start the services of other
    // resources as dependencies, before hb starts them itself.
    const isStarting = suspects.length > 0 &&
      Object.values(this.executor.changesSince(0, now).resources)
        .some(({ busy }) => busy === "start");
    const confirmed = among(suspects, isStarting ? straysIn(this.#report) : this.#suspects);
    this.#suspects = suspects;
    return this.#update(this.self, confirmed.slice(0, MAX_REPORTED));
  }

  /**
   * Stops reporting a stray once hb has started that resource on this node, or the resource has
   * become unmanaged.
   */
  settle(): readonly Event[] {
    if (this.#suspects.length === 0) return [];
    this.#suspects = this.#unexplained(this.#suspects);
    return this.#update(this.self, among(straysIn(this.#report), this.#suspects));
  }

  /**
   * Logs changes in a peer's list of strays. Every node logs the strays of all peers, because an
   * administrator usually reads only the active node's log at first.
   */
  notePeer(report: NodeReport | null): readonly Event[] {
    return report === null ? [] : this.#update(report.node, straysIn(report));
  }

  /**
   * Returns the strays among the services and addresses found on this host. If two resources share
   * a systemd service, hb may run it for either of them without it counting as a stray.
   */
  #unexplained(findings: readonly StrayResource[]): readonly StrayResource[] {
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

  #update(node: NodeName, strays: readonly StrayResource[]): readonly Event[] {
    const before = this.#reported.get(node) ?? [];
    const events = [
      ...without(before, strays).map((stray): Event =>
        stray.kind === "service"
          ? { kind: "strayServiceCleared", node, stray }
          : { kind: "strayCleared", node, stray }
      ),
      ...without(strays, before).map((stray): Event =>
        stray.kind === "service"
          ? { kind: "strayServiceFound", node, stray }
          : { kind: "strayFound", node, stray }
      ),
    ];
    if (strays.length === 0) this.#reported.delete(node);
    else if (events.length > 0) this.#reported.set(node, strays);
    if (node === this.self && events.length > 0) this.#report = reportStrays(strays);
    return events;
  }
}

const keyOf = (stray: StrayResource): string =>
  `${stray.resource} ${stray.kind} ${stray.name} ${interfaceOfStray(stray)}`;

function among(
  strays: readonly StrayResource[],
  others: readonly StrayResource[],
): readonly StrayResource[] {
  const keys = new Set(others.map(keyOf));
  return strays.filter((stray) => keys.has(keyOf(stray)));
}

function without(
  strays: readonly StrayResource[],
  others: readonly StrayResource[],
): readonly StrayResource[] {
  const keys = new Set(others.map(keyOf));
  return strays.filter((stray) => !keys.has(keyOf(stray)));
}
