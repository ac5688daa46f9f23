/** The status commands of pcs, as pcs 0.11.5 prints them. */
import {
  parseNameValueWords,
  type PcsSubcommand,
  type PcsSyntax,
  throwPcsError,
} from "../../convert/mod.ts";
import { escapeUnprintableInData } from "../../../base/mod.ts";
import { CLUSTER_NOT_RUNNING_MESSAGE, crmMonConnectionErrorLines, crmMonTool } from "../crm_mon.ts";
import { DEFAULT_MON_SECTIONS, type MonSection } from "../mon/sections.ts";
import { formatCrmMonResources, formatCrmMonText } from "../mon/text.ts";
import {
  buildCrmMonView,
  type CrmMonFilter,
  type CrmMonNode,
  type CrmMonView,
} from "../mon/view.ts";
import { type ImitatedToolInvocation, type ImitatedToolOutcome, ToolExitStatus } from "../tool.ts";
import { requirePcsToolDependencies } from "./host.ts";

type Command = PcsSubcommand<PcsSyntax>;

interface StatusCommand extends PcsSyntax {
  readonly run: (command: Command, call: ImitatedToolInvocation) => Promise<ImitatedToolOutcome>;
}

const NOT_RUNNING = "Error: error running crm_mon, is pacemaker running?";

const indented = (lines: readonly string[], indent = "  "): readonly string[] =>
  lines.map((line) => indent + line);

/**
 * Fetches the cluster status and converts it to the data that crm_mon displays. If the status is
 * unavailable, prints an error formatted by `failure` and returns null.
 */
async function viewOf(
  call: ImitatedToolInvocation,
  failure: (errors: readonly string[]) => readonly string[],
  filter: CrmMonFilter = {},
): Promise<CrmMonView | null> {
  const document = await call.status(CLUSTER_NOT_RUNNING_MESSAGE);
  if (document.ok) return buildCrmMonView(escapeUnprintableInData(document.value), filter);
  call.printError(failure(crmMonConnectionErrorLines(document.problem)));
  return null;
}

const FULL: readonly MonSection[] = ["attributes", "failcounts", "fencing-succeeded"];

async function fullStatus({ options }: Command, call: ImitatedToolInvocation): Promise<number> {
  const view = await viewOf(call, (errors) => [NOT_RUNNING, ...indented(errors)]);
  if (view === null) return ToolExitStatus.error;
  const detail = options.has("--full");
  const sections = new Set([...DEFAULT_MON_SECTIONS, ...detail ? FULL : []]);
  // hb replaces corosync, pacemaker and pcsd, so all three are shown with the state of hb.service.
  const link = await requirePcsToolDependencies(call).readFile(ENABLED_UNIT);
  const state = `active/${link.ok ? "enabled" : "disabled"}`;
  call.tabulate([
    `Cluster name: ${view.snapshot.cluster}`,
    ...warnings(view),
    ...formatCrmMonText(view, { sections, detail, inactive: !options.has("--hide-inactive") }),
    ...detail ? ["", "Tickets:", ...pcsdStatus(view)] : [],
    "",
    "Daemon Status:",
    ...["corosync", "pacemaker", "pcsd"].map((name) => `  ${name}: ${state}`),
  ]);
  return ToolExitStatus.ok;
}

/** `systemctl enable hb` creates this link. */
const ENABLED_UNIT = "/etc/systemd/system/multi-user.target.wants/hb.service";

function warnings({ snapshot: { bans = [] } }: CrmMonView): readonly string[] {
  const moved = new Set(bans.flatMap(({ id, resource }) => id.startsWith("cli-") ? resource : []));
  return moved.size === 0 ? [] : [
    "",
    "WARNINGS:",
    "Following resources have been moved and their move constraints are still in place: " +
    [...moved].toSorted().map((name) => `'${name}'`).join(", "),
    "Run 'pcs constraint location' or 'pcs resource clear <resource id>' to view or remove the " +
    "constraints, respectively",
    "",
  ];
}

const isReachable = ({ online, pending }: CrmMonNode): boolean => online || pending;

const pcsdStatus = ({ nodes }: CrmMonView): readonly string[] => [
  "",
  "PCSD Status:",
  ...nodes.map((node) => `  ${node.name}: ${isReachable(node) ? "Online" : "Offline"}`),
];

async function clusterStatus(_: Command, call: ImitatedToolInvocation): Promise<number> {
  const view = await viewOf(call, () => ["Error: cluster is not currently running on this node"]);
  if (view === null) return ToolExitStatus.error;
  const sections = new Set<MonSection>(["stack", "dc", "times", "counts", "nodes"]);
  const lines = formatCrmMonText(view, { sections }).filter((line) => line !== "");
  call.print(["Cluster Status:", ...indented(lines, " "), ...pcsdStatus(view)]);
  return ToolExitStatus.ok;
}

const NODE_LISTS: Readonly<Record<string, (node: CrmMonNode) => boolean>> = {
  "Online": (node) => node.online && !node.standby && !node.maintenance,
  "Standby": (node) => node.online && node.standby === true && node.resources.length === 0,
  "Standby with resource(s) running": (node) =>
    node.online && node.standby === true && node.resources.length > 0,
  "Maintenance": (node) => node.online && node.maintenance,
  "Offline": (node) => !node.online,
};

async function nodeStatus(
  { words: [kind] }: Command,
  call: ImitatedToolInvocation,
): Promise<number> {
  const view = await viewOf(call, () => [NOT_RUNNING]);
  if (view === null) return ToolExitStatus.error;
  const lists = (tests: typeof NODE_LISTS, nodes: readonly CrmMonNode[]): readonly string[] =>
    Object.entries(tests).map(([title, test]) =>
      [` ${title}:`, ...nodes.filter(test).map(({ name }) => name)].join(" ")
    );
  const names = ` ${view.nodes.map(({ name }) => name).join(" ")}`;
  const corosync = [
    "Corosync Nodes:",
    ...lists({ Online: isReachable, Offline: (node) => !isReachable(node) }, view.nodes),
  ];
  const pacemaker = [
    "Pacemaker Nodes:",
    ...lists(NODE_LISTS, view.nodes),
    "Pacemaker Remote Nodes:",
    ...lists(NODE_LISTS, []),
  ];
  if (kind === "config") call.print(["Corosync Nodes:", names, "Pacemaker Nodes:", names]);
  else if (kind === "corosync") call.print(corosync);
  else call.print(kind === "both" ? [...corosync, ...pacemaker] : pacemaker);
  return ToolExitStatus.ok;
}

const resourceStatus = (isStonith: boolean): StatusCommand => ({
  usage: `[${isStonith ? "DEVICE" : "RESOURCE"}] [node=NODE] [--hide-inactive]`,
  run: async ({ words, options }, call) => {
    const [resource, ...others] = words.filter((word) => !word.includes("="));
    if (others.length > 0) throwPcsError("specify only one resource");
    const node = parseNameValueWords(words.filter((word) => word.includes("=")), ["node"]).get(
      "node",
    );
    const subject = resource === undefined ? "cluster status" : `status of '${resource}'`;
    const failure = `Error: unable to get ${subject} from crm_mon`;
    const view = await viewOf(call, (errors) => [failure, ...errors], { resource, node });
    if (view === null) return ToolExitStatus.error;
    const inactive = !options.has("--hide-inactive");
    if (resource !== undefined && node === undefined && inactive && view.units.length === 0) {
      call.printError(`Error: resource or tag id '${resource}' not found`);
      return ToolExitStatus.error;
    }
    const all = formatCrmMonResources(view, { inactive });
    const lines = all.filter((line) =>
      resource !== undefined || line.includes("(stonith:") === isStonith
    );
    const none = all.length === 0 && (node !== undefined || !inactive)
      ? "No active resources"
      : `NO ${isStonith ? "stonith devices" : "resources"} configured`;
    call.tabulate(lines.length > 0 ? lines : [none]);
    return ToolExitStatus.ok;
  },
});

/**
 * Implements `pcs status xml` by running crm_mon. As in pcs, the XML goes to standard error if
 * crm_mon fails.
 */
async function xmlStatus(_: Command, call: ImitatedToolInvocation): Promise<ImitatedToolOutcome> {
  const args = ["--one-shot", "--inactive", "--output-as", "xml"];
  return await crmMonTool({ ...call, name: "/usr/sbin/crm_mon", args, print: call.printError });
}

export const PCS_STATUS_COMMANDS: Readonly<Record<string, StatusCommand>> = {
  "status": { usage: "[--full] [--hide-inactive]", run: fullStatus },
  "status xml": { usage: "", run: xmlStatus },
  "status nodes": { usage: "[corosync|both|config]", run: nodeStatus },
  "status resources": resourceStatus(false),
  "status cluster": { usage: "", run: clusterStatus },
  "cluster status": { usage: "", run: clusterStatus },
  "resource status": resourceStatus(false),
  "stonith status": resourceStatus(true),
};
