/** Creates [[link]] tables from corosync.conf. A CIB does not describe the cluster network. */
import { parseIpNetwork } from "../../../config/mod.ts";
import type { SourceStatement } from "../statement.ts";
import type { ConfigConversionContext } from "../task.ts";
import { type CorosyncConf, findCorosyncSections, findNodelistEntry } from "./corosync.ts";
import type { PacemakerNode } from "./nodes.ts";

/** Corosync supports at most eight links. */
const RINGS = [0, 1, 2, 3, 4, 5, 6, 7];

const UNNAMED = "corosync.conf does not specify the network interface; set interface in [[link]]";
const UNKNOWN = "a CIB does not describe the cluster network; edit the [[link]]";

/**
 * Writes the [[link]] tables for the rings in corosync.conf.
 * @param named a node definition in the input. If the input describes no network, the warning about
 * that points to this definition.
 */
export function convertCorosyncLinks(
  task: ConfigConversionContext,
  corosync: CorosyncConf | null,
  nodes: readonly PacemakerNode[],
  named: SourceStatement | undefined,
): void {
  const { draft, account } = task;
  const isOpen = draft.tables("[[link]]").length === 0 && nodes.length > 1;
  if (corosync !== null && isOpen) writeRings(task, corosync, nodes);
  if (!isOpen || draft.tables("[[link]]").length > 0) return;
  draft.table("[[link]]")
    .note("(*) The input does not describe the cluster network. Two links are recommended.")
    .set("kind", "bcast", "broadcast; use ucast for unicast")
    .set("interface", "eth0", "(*) a network interface that exists on all nodes");
  if (named !== undefined) account.left(named, UNKNOWN);
}

/** Writes the nodes from Corosync's nodelist, for input without a CIB. */
export function convertCorosyncNodes(
  { draft }: ConfigConversionContext,
  { root }: CorosyncConf,
): readonly PacemakerNode[] {
  return findCorosyncSections(root, "nodelist", "node").flatMap(
    ({ values }): readonly PacemakerNode[] => {
      const named = values.get("name") ?? values.get("ring0_addr");
      if (named === undefined) return [];
      const { value: name, statement } = named;
      draft.table("[[node]]").set("name", name, statement);
      const element = { name: "node", attributes: {}, children: [] };
      return [{ id: values.get("nodeid")?.value ?? name, name, element, attributes: new Map() }];
    },
  );
}

/** Writes a link for each ring in which every node has an address. */
function writeRings(
  { draft, account }: ConfigConversionContext,
  corosync: CorosyncConf,
  nodes: readonly PacemakerNode[],
): void {
  for (const ring of RINGS) {
    const found = nodes.flatMap((node) => {
      const address = findNodelistEntry(corosync, node)?.get(`ring${ring}_addr`);
      return address === undefined ? [] : [{ name: node.name, ...address }];
    });
    const [first] = found;
    if (first === undefined || found.length < nodes.length) continue;
    const hostNames = found.flatMap(({ value }) => parseIpNetwork(value) ? [] : [value]).join(", ");
    if (hostNames !== "") {
      draft.table("[[link]]")
        .set("kind", "bcast", `(*) or ucast, with the IP addresses of ${hostNames}`)
        .set("interface", `eth${ring}`, "(*) the network interface of this ring");
      account.gathered(
        "left",
        found.map(({ statement }) => statement),
        "links need IP addresses instead of host names, so this [[link]] uses broadcast; to keep " +
          `unicast, set kind = "ucast" and set addresses to the IP addresses of ${hostNames}`,
      );
      continue;
    }
    const addresses = Object.fromEntries(found.map(({ name, value }) => [name, value]));
    draft.table("[[link]]")
      .set("kind", "ucast", "corosync uses unicast")
      .set(
        "interface",
        `eth${ring}`,
        "(*) the network interface with these addresses; see ip address",
      )
      .set("addresses", addresses, found.map(({ statement }) => statement));
    account.left(first.statement, UNNAMED);
  }
}
