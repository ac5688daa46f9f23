/** The banner, whose colour shows whether clients are served. The tab's title and icon repeat it. */
import { crmMonMixedVersionLabel } from "../warnings/versions.ts";
import type { ConditionCode } from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";
import { formatQuorumVotes } from "../format.ts";
import type { StatusHeadline } from "../headline.ts";
import type { ServiceState } from "../service_state.ts";
import { statusWarningsOf } from "../warnings/warnings.ts";
import { StatusIcon, type StatusIconKind } from "./marks.tsx";

export const BANNER_ICONS = {
  critical: "bad",
  moving: "arrow",
  warning: "moving",
  stopped: "off",
  maintenance: "note",
  ok: "good",
} as const satisfies Record<string, StatusIconKind>;

export type BannerState = keyof typeof BANNER_ICONS;

/** These critical conditions prove no outage, so the services' states decide. */
const NO_OUTAGE: ReadonlySet<ConditionCode> = new Set<ConditionCode>([
  ...["not_running", "resource_blocked", "stop_failed", "node_unclean"] as const,
  ...["incompatible_versions", "failover_config_mismatch", "config_outdated"] as const,
  "wrong_fence_target",
]);

export function bannerStateOf(
  { state, services }: StatusHeadline,
  document: StatusDocument,
): BannerState {
  const has = (wanted: ServiceState["kind"]): boolean =>
    services.some(({ kind }) => kind === wanted);
  const isOutage = state === "critical" && (has("unknown") ||
    statusWarningsOf(document)
      .some(({ severity, code }) => severity === "critical" && !NO_OUTAGE.has(code)));
  if (has("down") || isOutage) return "critical";
  if (has("moving")) return "moving";
  if (has("unknown") || state === "critical" || state === "warning") return "warning";
  return has("stopped") ? "stopped" : state;
}

/** Separates the headline's clauses. It is hidden if the next clause begins a new line. */
const SEPARATOR = "; ";

interface BannerProps {
  readonly document: StatusDocument;
  readonly headline: StatusHeadline;
  readonly state: BannerState;
}

export function Banner({ document: { snapshot }, headline, state }: BannerProps) {
  const { quorum } = snapshot;
  const { clauses: [first, ...rest], commands } = headline;
  const mixed = crmMonMixedVersionLabel(snapshot);
  return (
    <header>
      <StatusIcon tone={BANNER_ICONS[state]} />
      <div>
        <p class="word">
          {state.toUpperCase()} <span>{snapshot.cluster}</span>
        </p>
        <h1>
          <b title={first}>{first}</b>
          {rest.length > 0 && (
            <>
              <i>{SEPARATOR}</i>
              <span>{rest.join(SEPARATOR)}</span>
            </>
          )}
        </h1>
        {commands.length > 0 && (
          <p id="remedy">
            To start it, run {commands.map((command, at) => (
              <>
                {at > 0 && " and then "}
                <code>{command}</code>
              </>
            ))}
          </p>
        )}
        <p>
          {quorum.held ? "Quorum" : <b>NO quorum</b>}: {formatQuorumVotes(quorum)}
          {mixed && `, ${mixed}partition`}
        </p>
      </div>
    </header>
  );
}
