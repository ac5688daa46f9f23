/** A chart for each link to a peer, which compares its heartbeat gaps with deadtime. */
// deno-lint-ignore-file jsx-key -- the page is made as a string, and never updated here
import type { Millis } from "../../../model/mod.ts";
import { formatElapsedTime } from "../format.ts";
import { recommendDeadtime } from "../text/screen_links.ts";
import type { StatusRenderInput } from "../text/section.ts";
import { isNodeUp, localNodeOf } from "../queries.ts";
import { Card } from "./card.tsx";
import { StatusIcon } from "./marks.tsx";

/** Limits the number of charts, to keep the page short. */
const MAX_CHARTS = 24;

export function LinksSection({ screen: { document } }: { screen: StatusRenderInput }) {
  const { snapshot, deadtime } = document;
  const peers = snapshot.nodes.filter((node) => node !== localNodeOf(snapshot));
  const all = peers.flatMap((node) => node.links.map((link) => ({ node, ...link })));
  const down = snapshot.links.filter(({ up }) => !up);
  if (all.length + down.length === 0) return null;
  // If not all links fit, show those that are down first.
  const shown = all.length <= MAX_CHARTS
    ? all
    : all.toSorted((one, other) => Number(one.up) - Number(other.up)).slice(0, MAX_CHARTS);
  const advice = peers.filter(isNodeUp).flatMap((node) => {
    const text = recommendDeadtime(node, deadtime);
    return text === null ? [] : `${node.name}: ${text}`;
  });
  const isQuiet = down.length + advice.length === 0 &&
    all.every(({ up, gaps }) => up && (gaps ?? []).every((gap) => gap < deadtime / 2));
  const scale = formatElapsedTime(deadtime);
  return (
    <Card
      id="links"
      title="Links"
      legend={`longest heartbeat gap per minute, last hour; scale: ${scale} (deadtime)`}
      quiet={isQuiet ? "all up, without long gaps" : null}
    >
      <ul class="rows">
        {down.map(({ link, why }) => (
          <li>
            <StatusIcon tone="bad" /> {link} <b class="bad">down</b> on this node{why && `: ${why}`}
          </li>
        ))}
        {shown.map(({ node, link, up, gaps }) => (
          <li class="link">
            <span>
              <StatusIcon tone={up ? "good" : node.because === "left" ? "off" : "bad"} />{" "}
              <b>{node.name}</b> {link}{" "}
              <span class={up ? "good" : "bad"}>{up ? "up" : "down"}</span>
            </span>
            <Gaps gaps={gaps ?? []} deadtime={deadtime} />
          </li>
        ))}
        {shown.length < all.length && <li>and {all.length - shown.length} more, all up</li>}
        {advice.map((text) => <li>{text}</li>)}
      </ul>
    </Card>
  );
}

/** The height of a heartbeat gap chart in SVG units. A gap of `deadtime` fills the whole height. */
const HEIGHT = 24;

function Gaps({ gaps, deadtime }: { gaps: readonly Millis[]; deadtime: Millis }) {
  const worst = Math.max(0, ...gaps);
  const label = worst === 0 ? "no heartbeat" : `max ${formatElapsedTime(worst)}`;
  const path = steps(gaps.map((gap) => Math.min(1, gap / deadtime)));
  return (
    <>
      <svg
        class={`gaps ${worst < deadtime ? worst < deadtime / 2 ? "" : "moving" : "bad"}`}
        viewBox={`0 0 ${gaps.length || 1} ${HEIGHT}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`heartbeat gaps in the last hour: ${label}`}
      >
        <path d={path} />
      </svg>
      <span class="worst">{label}</span>
    </>
  );
}

/** Returns the SVG path of a filled step chart. Equal adjacent values share one step. */
function steps(values: readonly number[]): string {
  const heights = values.map((value) => value === 0 ? 0 : Math.max(1, Math.round(value * HEIGHT)));
  const path = heights.map((height, index) =>
    height === heights[index - 1] ? "" : `H${index}V${HEIGHT - height}`
  );
  return `M0 ${HEIGHT}${path.join("")}H${values.length}V${HEIGHT}z`;
}
