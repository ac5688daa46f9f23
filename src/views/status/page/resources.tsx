/** The tree of groups, clones and resources, with crm_mon's labels. */
// deno-lint-ignore-file jsx-key -- the page is made as a string, and never updated here
import type { ResourceView } from "../../../engine/node/mod.ts";
import {
  formatGroupOrCloneTitle,
  type LabelledNodeList,
  type ResourceRow,
  resourceRowSeverity,
  resourceRowsIn,
  resourceStateLabel,
  summarizeCloneInstances,
} from "../../crm_mon/mod.ts";
import { isNodeSilentAndNotFenced } from "../fence_state.ts";
import type { StatusRenderInput } from "../text/section.ts";
import { StatusIcon } from "./marks.tsx";

export function ResourcesSection({ screen: { rows, document } }: { screen: StatusRenderInput }) {
  const resources = document.snapshot.units.flatMap(({ resources }) => resources);
  const addresses = new Map<string, ResourceView["addresses"]>(
    resources.map(({ id, addresses }) => [id, addresses]),
  );
  const unknown = document.snapshot.nodes.filter(isNodeSilentAndNotFenced).map(({ name }) => name);
  const draw = (row: ResourceRow) => <Resource row={row} addresses={addresses.get(row.id)} />;
  return (
    <section id="resources">
      <h2>Resources</h2>
      <ul class="tree">
        {rows.units.map((unit) =>
          unit.kind === "resource" ? draw(unit) : (
            <li>
              <h3>{formatGroupOrCloneTitle(unit)}</h3>
              <ul>
                {(unit.kind === "clone" ? summarizeCloneInstances(unit) : [unit]).map((item) =>
                  item.kind === "nodes"
                    ? withUnknown(item, unknown).map((list) => <NodesRow list={list} />)
                    : resourceRowsIn(item).map(draw)
                )}
              </ul>
            </li>
          )
        )}
      </ul>
    </section>
  );
}

/** crm_mon lists an instance as stopped even if its node is only unreachable. */
function withUnknown(
  list: LabelledNodeList,
  unknown: readonly string[],
): readonly LabelledNodeList[] {
  return [...Map.groupBy(list.names, (name) => unknown.includes(name) ? "Unknown" : list.word)]
    .map(([word, names]) => ({ ...list, word, names }));
}

const NodesRow = ({ list: { word, names, condition } }: { list: LabelledNodeList }) => (
  <li class="row">
    <StatusIcon tone={condition} /> {word} <span class={condition}>{names.join(" ")}</span>
  </li>
);

function Resource(
  { row, addresses = [] }: { row: ResourceRow; addresses: ResourceView["addresses"] },
) {
  const condition = row.blocked ? "bad" : resourceRowSeverity(row);
  return (
    <li class="row">
      <StatusIcon tone={condition} /> <b>{row.id}</b> {addresses.map((address) => (
        <>
          <code>{address}</code>
          {" "}
        </>
      ))}
      <span class={condition}>{resourceStateLabel(row)}</span> <small>{row.agent}</small>
    </li>
  );
}
