/** A card for each node, with its state, its resources and its roles. */
// deno-lint-ignore-file jsx-key -- the page is made as a string, and never updated here
import { escapeUnprintable } from "../../../base/mod.ts";
import {
  type NodeRow,
  nodeRowSeverity,
  nodeStateLabel,
  resourceRowsIn,
} from "../../crm_mon/mod.ts";
import { isReadyToTakeOver } from "../warnings/failover.ts";
import { isInLocalClusterPartition } from "../queries.ts";
import type { StatusRenderInput } from "../text/section.ts";
import { countWithNoun } from "../format.ts";
import { Fold } from "./card.tsx";
import { StatusIcon } from "./marks.tsx";

/** The maximum number of resources that a node's card on the status page lists by name. */
const MAX_NAMED = 6;

export function NodesSection({ screen }: { screen: StatusRenderInput }) {
  return (
    <section id="nodes">
      <h2>Nodes</h2>
      <ul class="cards">
        {screen.rows.nodes.map((row) => <Node row={row} screen={screen} />)}
      </ul>
    </section>
  );
}

interface NodeCardProps {
  readonly row: NodeRow;
  readonly screen: StatusRenderInput;
}

function Node({ row, screen: { rows, document } }: NodeCardProps) {
  const { snapshot, madeBy } = document;
  const node = snapshot.nodes.find(({ name }) => name === row.name);
  const runs = rows.units.flatMap(resourceRowsIn).filter(({ nodes }) => nodes.includes(row.name))
    .map(({ id }) => id);
  const more = runs.length - MAX_NAMED;
  const duties = [
    ...row.name === snapshot.coordinator ? ["DC"] : [],
    ...row.witness ? ["witness"] : [],
    ...row.name === madeBy ? ["serves this page"] : [],
    ...node?.votes === 1 || node === undefined ? [] : [`${node.votes} votes`],
  ];
  const isUnready = node !== undefined && isReadyToTakeOver(node, document) === false;
  const attributes = Object.entries({
    ...node?.attributes.permanent,
    ...node?.attributes.transient,
  })
    .toSorted(([one], [other]) => one < other ? -1 : 1);
  const condition = nodeRowSeverity(row);
  const tone = isUnready && condition === "good" ? "moving" : condition;
  return (
    <li id={`node-${row.name}`} class={`card ${tone}`}>
      <h3>
        <StatusIcon tone={tone} /> {row.name}
      </h3>
      <b class={condition}>{nodeStateLabel(row)}</b>
      {isUnready && <b class="moving">, not ready</b>}
      <p>
        {runs.length > 0
          ? `runs ${runs.slice(0, MAX_NAMED).join(", ")}${more > 0 ? ` and ${more} more` : ""}`
          : row.witness
          ? "quorum vote only"
          : node !== undefined && isInLocalClusterPartition(node)
          ? "no active resources"
          : node?.stopEvidence === "fenced"
          ? "fenced"
          : "resource state unknown"}
      </p>
      {duties.length > 0 && <small>{duties.join(" · ")}</small>}
      {attributes.length > 0 && (
        <Fold id={`attributes-${row.name}`} summary={countWithNoun(attributes.length, "attribute")}>
          <ul>
            {attributes.map(([name, value]) => <li>{escapeUnprintable(`${name}: ${value}`)}</li>)}
          </ul>
        </Fold>
      )}
    </li>
  );
}
