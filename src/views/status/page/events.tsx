/** This node's recent events, the newest first. Routine events are folded away. */
import type { Event } from "../../../engine/node/mod.ts";
import type { RecordedEvent } from "../document.ts";
import { describeEvent, type EventDescription } from "../events/describe.ts";
import { countWithNoun, formatShortDateTime, formatWallTime } from "../format.ts";
import type { StatusRenderInput } from "../text/section.ts";
import { Fold } from "./card.tsx";

const MAX_NOTABLE = 8;
const MAX_ROUTINE = 20;

/** Steps of a change that another event reports. A step that fails is not routine. */
const STEPS: ReadonlySet<Event["kind"]> = new Set([
  "action",
  "operation",
  "adopted",
  "coordinator",
  "configProposed",
  "reconfigured",
  "failuresForgotten",
  "fenceBegun",
  "fenceEnded",
]);

type DescribedEvent = RecordedEvent & EventDescription;

export function EventsSection({ screen }: { screen: StatusRenderInput }) {
  const { events, madeBy } = screen.document;
  const { notable = [], routine = [] } = Object.groupBy(
    events.map((one) => ({ ...one, ...describeEvent(one.event) }))
      .filter(({ level }) => level !== "debug").toReversed(),
    ({ level, event }) => level === "info" && STEPS.has(event.kind) ? "routine" : "notable",
  );
  if (notable.length + routine.length === 0) return null;
  const folded = routine.slice(0, MAX_ROUTINE);
  return (
    <section id="events">
      <h2>
        Recent events <small>logged on {madeBy}</small>
      </h2>
      <EventList events={notable.slice(0, MAX_NOTABLE)} screen={screen} />
      {folded.length > 0 && (
        <Fold id="routine" summary={countWithNoun(folded.length, "routine event")}>
          <EventList events={folded} screen={screen} />
        </Fold>
      )}
    </section>
  );
}

const EventList = (
  { events, screen: { document, zone } }: {
    events: readonly DescribedEvent[];
    screen: StatusRenderInput;
  },
) => (
  <ol class="rows">
    {events.map(({ wall, level, text }) => (
      <li class={level}>
        <time datetime={new Date(wall).toISOString()} title={formatWallTime(wall, zone)}>
          {formatShortDateTime(wall, document.madeAt, zone)}
        </time>{" "}
        <span>{text}</span>
      </li>
    ))}
  </ol>
);
