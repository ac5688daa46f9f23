/**
 * Renders the Links section of the status, including advice on `deadtime` that is based on the
 * measured gaps between heartbeats.
 */
import type { Millis } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView } from "../../../engine/node/mod.ts";
import { formatElapsedTime } from "../format.ts";
import type { StatusRenderInput, StatusSection } from "./section.ts";
import { isNodeUp, localNodeOf } from "../queries.ts";

/** Lists each peer with its links and its longest heartbeat gap. */
export function renderLinksSection(screen: StatusRenderInput): StatusSection {
  const { snapshot } = screen.document;
  const peers = snapshot.nodes.filter((node) => node !== localNodeOf(snapshot));
  const own = snapshot.links.filter(({ up }) => !up).map(({ link, why }) =>
    `  * ${link}: ${screen.paint("down", "red")} on this node${why === "" ? "" : ` (${why})`}`
  );
  const lines = [...own, ...lateness(snapshot), ...peers.flatMap((node) => linksTo(node, screen))];
  return { title: "Links", lines };
}

/** The status shows the main loop's longest scheduling delay only if it is at least this long. */
const LATE: Millis = 50;

const lateness = (
  { pace: { worstLateness, agentsAtOnce } }: ClusterStatusSnapshot,
): readonly string[] =>
  worstLateness < LATE ? [] : [
    `  * This node: longest scheduling delay ${formatElapsedTime(worstLateness)}; runs up to ` +
    `${agentsAtOnce} agents concurrently`,
  ];

function linksTo(node: NodeView, { document, paint }: StatusRenderInput): readonly string[] {
  return [
    `  * Node ${node.name}: ${describeLastHeartbeat(node)}${
      describeLongestGap(node, document.deadtime)
    }`,
    ...node.links.map(({ link, up, heardAgo }) => {
      const state = up ? paint("up", "green") : paint("down", "red");
      const lastHeartbeat = heardAgo === null
        ? "no heartbeat received"
        : `last heartbeat ${formatElapsedTime(heardAgo)} ago`;
      return `    * ${link}: ${state} (${lastHeartbeat})`;
    }),
  ];
}

function describeLastHeartbeat({ heardAgo, because, hearsUs, mayRun }: NodeView): string {
  if (because === "left") {
    return mayRun?.length ? "shut down, but resources may still run there" : "shut down cleanly";
  }
  if (heardAgo === null) return "no heartbeat since hb started on this node";
  const oneWay = hearsUs === false ? ", not receiving this node's heartbeats" : "";
  return `last heartbeat ${formatElapsedTime(heardAgo)} ago${oneWay}`;
}

function describeLongestGap(node: NodeView, deadtime: Millis): string {
  const { worstSilence } = node;
  if (!isNodeUp(node) || worstSilence <= 0) return "";
  const advice = recommendDeadtime(node, deadtime);
  return `, longest gap ${formatElapsedTime(worstSilence)}${advice === null ? "" : `; ${advice}`}`;
}

/**
 * Recommends a deadtime of twice the longest measured gap between heartbeats. This rule of thumb
 * comes from Heartbeat, and avoids false failovers. Returns null if the configured deadtime is
 * adequate. A lower deadtime is recommended only after a full day of measurements, which includes
 * the daily load peaks.
 */
export function recommendDeadtime(node: NodeView, deadtime: Millis): string | null {
  const worst = node.worstSilence;
  if (worst <= 0) return null;
  const step = worst < 1000 ? 100 : worst < 10_000 ? 500 : 1000;
  const fitting = Math.ceil((2 * worst) / step) * step;
  if (fitting > deadtime) {
    return `raise deadtime from ${formatElapsedTime(deadtime)} to ${formatElapsedTime(fitting)}`;
  }
  if (fitting * 2 > deadtime || (node.heardFor ?? 0) < A_DAY) return null;
  return `deadtime could be lowered from ${formatElapsedTime(deadtime)} to ${
    formatElapsedTime(fitting)
  }`;
}

const A_DAY: Millis = 86_400_000;
