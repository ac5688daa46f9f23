/**
 * The section of the status page that summarizes the latest incident: its cause, hb's actions and
 * the downtime.
 */
// deno-lint-ignore-file jsx-key -- the page is made as a string, and never updated here
import { escapeUnprintable } from "../../../base/mod.ts";
import { formatAbbreviatedList, formatShortDateTime, formatWallTime } from "../format.ts";
import type { LatestIncidentSummary } from "../events/incident.ts";
import type { StatusRenderInput } from "../text/section.ts";

export function LatestIncidentSection(
  { screen: { document, zone }, incident }: {
    screen: StatusRenderInput;
    incident: LatestIncidentSummary | null;
  },
) {
  if (incident === null) return null;
  const { from, cause, actions, downtime, missing } = incident;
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
        <Row label="Downtime" lines={downtime} otherwise="Not measured" />
      </ul>
      <p>
        {missing.length > 0 &&
          `Events of ${escapeUnprintable(formatAbbreviatedList(missing))} are missing. `}
        For the timeline, run <code>hb why</code>
      </p>
    </section>
  );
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
