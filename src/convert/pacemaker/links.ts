/** Links between the nodes. A CIB has none; corosync.conf has some of them. */
import type { Statement } from "../statement.ts";
import type { Task } from "../task.ts";
import { type Corosync, sectionsOf } from "./corosync.ts";
import type { OldNode } from "./nodes.ts";

/** Corosync has eight at most. */
const RINGS = [0, 1, 2, 3, 4, 5, 6, 7];

const UNNAMED = "corosync.conf does not specify the network interface; set interface in [[link]]";
const UNKNOWN = "a CIB does not describe the cluster network; edit the [[link]]";
const QDEVICE = "hb does not support a corosync quorum device; add a [[node]] " +
  "with witness = true, or an [arbiter]";
const OWN_WAYS =
  "hb does not use corosync; see keepalive, deadtime and the other keys in [cluster]";

/** @param named where the old files name a node, for the remark that nothing names its links. */
export function convertLinks(
  task: Task,
  corosync: Corosync | null,
  nodes: readonly OldNode[],
  named: Statement | undefined,
): void {
  const { draft, account } = task;
  const isOpen = draft.tables("[[link]]").length === 0 && nodes.length > 1;
  if (corosync !== null) {
    if (isOpen) writeRings(task, corosync, nodes);
    convertQuorum(task, corosync);
    const rest = corosync.statements.filter((one) => account.fatesOf(one).size === 0);
    account.gathered("needless", rest, OWN_WAYS);
  }
  if (!isOpen || draft.tables("[[link]]").length > 0) return;
  draft.table("[[link]]")
    .note("(*) The input does not describe the cluster network. Two links are recommended.")
    .set("kind", "bcast", "broadcast; use ucast for unicast")
    .set("interface", "eth0", "(*) a network interface that exists on all nodes");
  if (named !== undefined) account.left(named, UNKNOWN);
}

/** Where there is no CIB, corosync names the nodes. */
export function nodesOf({ draft }: Task, { root }: Corosync): readonly OldNode[] {
  return sectionsOf(root, "nodelist", "node").flatMap(({ values }): readonly OldNode[] => {
    const named = values.get("name") ?? values.get("ring0_addr");
    if (named === undefined) return [];
    const { value: name, statement } = named;
    draft.table("[[node]]").set("name", name, statement);
    const element = { name: "node", attributes: {}, children: [] };
    return [{ id: values.get("nodeid")?.value ?? name, name, element, attributes: new Map() }];
  });
}

/** A ring in which each node has an address is a link. */
function writeRings({ draft, account }: Task, { root }: Corosync, nodes: readonly OldNode[]): void {
  const members = sectionsOf(root, "nodelist", "node").map(({ values }) => ({
    values,
    names: ["name", "ring0_addr", "nodeid"].map((key) => values.get(key)?.value),
  }));
  for (const ring of RINGS) {
    const found = nodes.flatMap(({ name, id }) => {
      const member = members.find(({ names }) => names.includes(name) || names[2] === id);
      const address = member?.values.get(`ring${ring}_addr`);
      const isAddress = /^\d+\.\d+\.\d+\.\d+$/.test(address?.value ?? "");
      return address !== undefined && isAddress ? [{ name, ...address }] : [];
    });
    const [first] = found;
    if (first === undefined || found.length < nodes.length) continue;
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

function convertQuorum({ draft, account }: Task, { root }: Corosync): void {
  const wait = sectionsOf(root, "quorum")[0]?.values.get("wait_for_all");
  if (wait !== undefined) {
    draft.table("[cluster]").set("wait_for_all", wait.value === "1", wait.statement);
  }
  const device = sectionsOf(root, "quorum", "device")
    .flatMap(({ values, inner }) => [values, ...inner.map((section) => section.values)])
    .flatMap((values) => [...values.values()].map(({ statement }) => statement));
  account.gathered("left", device, QDEVICE);
}
