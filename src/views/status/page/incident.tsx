/**
 * The section of the status page that summarizes the latest incident: its cause, hb's actions and
 * the downtime.
 */
// deno-lint-ignore-file jsx-key -- the page is made as a string, and never updated here
import { escapeUnprintable } from "../../../base/mod.ts";
import { type Millis, stripInstanceSuffix } from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";
import { outagesIn } from "../events/activity.ts";
import { allReportedResources, isTargetRoleStopped } from "../queries.ts";
import {
  formatAbbreviatedList,
  formatElapsedTime,
  formatShortDateTime,
  formatWallTime,
} from "../format.ts";
import type { LatestIncidentSummary } from "../events/incident.ts";
import type { StatusRenderInput } from "../text/section.ts";

export function LatestIncidentSection(
  { screen: { document, zone }, incident }: {
    screen: StatusRenderInput;
    incident: LatestIncidentSummary | null;
  },
) {
  if (incident === null) return null;
  const { from, cause, actions, failed, missing } = incident;
  const downtime = downtimeOf(incident, document);
  const uncleared = failed.filter((id) => hasFailure(id, document));
  if (cause === null && actions.length + downtime.length + missing.length === 0) return null;
  return (
    <section id="incident">
      <h2>
        Last failure, move or start{" "}
        <time datetime={new Date(from).toISOString()} title={formatWallTime(from, zone)}>
          {formatShortDateTime(from, document.madeAt, zone)}
        </time>
      </h2>
      <ul class="rows">
        <Row label="Cause" lines={cause === null ? [] : [cause]} otherwise="Not recorded" />
        <Row label="Action" lines={actions} otherwise="None recorded" />
        <Row label="Downtime" lines={downtime} otherwise="None recorded" />
        {failed.length > 0 && (
          <li id="cleanup">
            <b>Failure</b>{" "}
            <div>
              {uncleared.length === 0 && <p>Cleared</p>}
              {uncleared.slice(0, MAX_LINES).map((id) => (
                <p>
                  After you have fixed the cause, run{" "}
                  <code>hb cleanup {stripInstanceSuffix(id)}</code>
                </p>
              ))}
            </div>
          </li>
        )}
      </ul>
      <p>
        {missing.length > 0 &&
          `Events of ${escapeUnprintable(formatAbbreviatedList(missing))} are missing. `}
        For the timeline, run <code>hb why</code>
      </p>
    </section>
  );
}

const MAX_LINES = 5;
/** An outage belongs to an incident that is at most this far away. */
const MARGIN: Millis = 2000;

const hasFailure = (id: string, { snapshot }: StatusDocument): boolean =>
  allReportedResources(snapshot).some(({ resource, here }) =>
    resource.id === id && (here.failcount > 0 || here.lastFailure !== null)
  );

/** The events show an outage only if it began and ended in the incident. The history has the others. */
function downtimeOf(
  { from, to, downtime }: LatestIncidentSummary,
  { activity, madeAt, snapshot }: StatusDocument,
): readonly string[] {
  const stopped = new Set<string>(
    snapshot.units.filter((one) => one.lacks !== null || one.resources.some(isTargetRoleStopped))
      .map(({ name }) => name),
  );
  const others = activity.flatMap(({ unit, spans }) => {
    const last = spans.at(-1);
    if (last?.on === null && last.from <= to + MARGIN) {
      return `the state of ${unit} has been unknown for ${formatElapsedTime(madeAt - last.from)}`;
    }
    const outage = outagesIn(spans)
      .findLast((one) => one.from <= to + MARGIN && (one.to ?? Infinity) >= from - MARGIN);
    if (outage === undefined) return [];
    if (outage.to === null) {
      if (outage.from < from - MARGIN && stopped.has(unit)) return [];
      return `${unit} has been down for ${formatElapsedTime(madeAt - outage.from)}`;
    }
    // A move can also end a part of a longer outage.
    const isMeasured = outage.from >= from - MARGIN && outage.to <= to + MARGIN;
    return isMeasured && downtime.some((line) => line.startsWith(`${unit} `))
      ? []
      : `${unit} was down for ${formatElapsedTime(outage.to - outage.from)}`;
  });
  return [...downtime, ...others.slice(0, MAX_LINES)];
}

const Row = (
  { label, lines, otherwise }: { label: string; lines: readonly string[]; otherwise: string },
) => (
  <li>
    <b>{label}</b>{" "}
    <div>
      {(lines.length > 0 ? lines : [otherwise]).map((line) => <p>{escapeUnprintable(line)}</p>)}
    </div>
  </li>
);
