/** The tree of groups, clones and resources, with crm_mon's labels. */
// deno-lint-ignore-file jsx-key -- the page is made as a string, and never updated here
import {
  formatGroupOrCloneTitle,
  type LabelledNodeList,
  type ResourceRow,
  resourceRowSeverity,
  resourceRowsIn,
  resourceStateLabel,
  summarizeCloneInstances,
} from "../../crm_mon/mod.ts";
import type { StatusRenderInput } from "../text/section.ts";
import { StatusIcon } from "./marks.tsx";

export function ResourcesSection({ screen: { rows } }: { screen: StatusRenderInput }) {
  return (
    <section id="resources">
      <h2>Resources</h2>
      <ul class="tree">
        {rows.units.map((unit) =>
          unit.kind === "resource" ? <Resource row={unit} /> : (
            <li>
              <h3>{formatGroupOrCloneTitle(unit)}</h3>
              <ul>
                {(unit.kind === "clone" ? summarizeCloneInstances(unit) : [unit]).map((item) =>
                  item.kind === "nodes"
                    ? <NodesRow list={item} />
                    : resourceRowsIn(item).map((row) => <Resource row={row} />)
                )}
              </ul>
            </li>
          )
        )}
      </ul>
    </section>
  );
}

const NodesRow = ({ list: { word, names, condition } }: { list: LabelledNodeList }) => (
  <li class="row">
    <StatusIcon tone={condition} /> {word} <span class={condition}>{names.join(" ")}</span>
  </li>
);

function Resource({ row }: { row: ResourceRow }) {
  const condition = row.blocked ? "bad" : resourceRowSeverity(row);
  return (
    <li class="row">
      <StatusIcon tone={condition} /> <b>{row.id}</b>{" "}
      <span class={condition}>{resourceStateLabel(row)}</span> <small>{row.agent}</small>
    </li>
  );
}
