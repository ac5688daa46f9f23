/**
 * Converts Heartbeat's ha.cf and haresources from `/etc/ha.d`. The conversion outcome is tracked
 * separately for each directive and each resource.
 *
 * haresources provides the groups, resources and virtual IPs. ha.cf provides the nodes, timers,
 * links, ping nodes, fencing and logging. The conversion of links also uses the virtual IPs.
 */
import { parsePacemakerBoolean } from "../../../model/mod.ts";
import type { SourceFencing } from "../fencing_choice.ts";
import type { StatementConversionTracker } from "../statement.ts";
import {
  type ConfigConversionContext,
  type ConverterHostFacts,
  findConverterInputFile,
} from "../task.ts";
import {
  convertAutoFailbackDirective,
  convertClusterName,
  convertLogDirectives,
  convertNodeDirectives,
  type HeartbeatResourceFileKind,
} from "./cluster.ts";
import { convertHaCfFencing } from "./fencing.ts";
import { HaCfDirectiveLookup, nodeNamesEqualIgnoringCase, readHaCf } from "./ha_cf.ts";
import { type HaresourcesLine, readHaresources } from "./haresources.ts";
import { convertHeartbeatLinks } from "./links.ts";
import type { IpaddrArgument } from "./ipaddr_argument.ts";
import { convertRespawnAndUnmappedDirectives } from "./remaining_directives.ts";
import { convertHaCfPingDirectives } from "./pings.ts";
import { convertHaresources, type HaresourcesContext } from "./resources.ts";
import { convertHaCfTimeouts } from "./times.ts";

/** The path from which Heartbeat on this host reads its configuration. */
const ACTIVE_HA_CF = "/etc/ha.d/ha.cf";

/**
 * Converts ha.cf and haresources, if they are among the input files.
 *
 * @param host facts about the local host, or null if they are unavailable.
 * @returns null if neither file is present.
 */
export function convertHeartbeat(
  task: ConfigConversionContext,
  host: ConverterHostFacts | null,
): SourceFencing | null {
  const { draft, account } = task;
  const [config, resources] = [
    findConverterInputFile(task, "ha.cf"),
    findConverterInputFile(task, "haresources"),
  ];
  const lines = resources === null ? [] : readHaresources(resources, account);
  if (config === null) {
    convertAlone(lines, task);
    return resources === null ? null : { kind: "presumed" };
  }
  const settings = new HaCfDirectiveLookup(readHaCf(config, account), account);
  const decider = resourceSourceOf(settings, lines, task);
  const nodes = convertNodeDirectives(settings, draft);
  const here = nodes.some((node) => nodeNamesEqualIgnoringCase(node, host?.hostname ?? ""))
    ? host
    : null;
  const [nodeDirective] = settings.all("node");
  if (
    here === null && host !== null && nodeDirective !== undefined && config.name === ACTIVE_HA_CF
  ) {
    account.refused(
      nodeDirective.statement,
      `Heartbeat would not start on this host, whose name is ${host.hostname} (uname -n)`,
    );
  }
  convertClusterName(settings, draft);
  const times = convertHaCfTimeouts(settings, draft.table("[cluster]"));
  convertAutoFailbackDirective(settings, draft, decider);
  const virtualIps = convertLines(lines, decider, { nodes, host: here, draft, account });
  convertHeartbeatLinks(settings, draft, { nodes, virtualIps, host: here });
  convertHaCfPingDirectives(settings, draft, times);
  convertHaCfFencing(settings, nodes, draft);
  convertLogDirectives(settings, draft);
  convertRespawnAndUnmappedDirectives(settings, draft);
  const hasStonith = settings.all("stonith").length + settings.all("stonith_host").length > 0;
  return hasStonith || decider !== "haresources"
    ? { kind: "presumed" }
    : { kind: "none", program: "Heartbeat" };
}

/**
 * Converts a haresources file that comes without an ha.cf. The node names are taken from the lines
 * of haresources.
 */
function convertAlone(
  lines: readonly HaresourcesLine[],
  { draft, account }: ConfigConversionContext,
): void {
  const nodes = new Map(lines.map((line) => [line.node.toLowerCase(), line]));
  for (const { node, statement } of nodes.values()) {
    draft.table("[[node]]").set("name", node, statement);
  }
  const names = [...nodes.values()].map(({ node }) => node);
  convertHaresources(lines, { nodes: names, host: null, draft, account });
}

function resourceSourceOf(
  settings: HaCfDirectiveLookup,
  lines: readonly HaresourcesLine[],
  { files, account }: ConfigConversionContext,
): HeartbeatResourceFileKind {
  const nodeDirective = settings.last("crm", "pacemaker");
  if (nodeDirective === null) return "haresources";
  const { statement, values } = nodeDirective;
  if (parsePacemakerBoolean(values.at(-1) ?? "") === false) {
    account.needless(statement, "hb has a built-in resource manager");
    return "haresources";
  }
  const hasCib = files.some(({ text }) =>
    /^[^\S\r\n]*(<cib\b|<configuration\b|primitive\s)/m.test(text)
  );
  if (hasCib) {
    account.needless(
      statement,
      "hb has a built-in resource manager; the resources are converted from the CIB",
    );
    return "CIB";
  }
  const advice = "export it and also pass it to hb convert: cibadmin --query > cib.xml";
  if (lines.length === 0) {
    account.left(statement, `the resources are defined in Pacemaker's CIB; ${advice}`);
  } else {
    account.changed(
      statement,
      `the resources come from haresources; if Pacemaker's CIB defines others, ${advice}`,
    );
  }
  return "CIB that is not there";
}

/**
 * Converts the lines of haresources. If ha.cf sets `crm on`, Heartbeat ignores haresources and uses
 * the CIB, so the lines are skipped. If no CIB was given, however, the lines are converted anyway,
 * because nothing else defines resources.
 */
function convertLines(
  lines: readonly HaresourcesLine[],
  decider: HeartbeatResourceFileKind,
  place: HaresourcesContext,
): readonly IpaddrArgument[] {
  const { account } = place;
  if (decider === "CIB") {
    reportIgnoredLines(lines, account);
    return [];
  }
  if (decider === "CIB that is not there") {
    for (const { statement } of lines) {
      account.changed(
        statement,
        "with crm on, Heartbeat ignored this line; it was converted because no CIB was given",
      );
    }
  }
  return convertHaresources(lines, place);
}

function reportIgnoredLines(
  lines: readonly HaresourcesLine[],
  account: StatementConversionTracker,
): void {
  for (const { statement, resources } of lines) {
    for (const each of [statement, ...resources]) {
      account.needless(each, "with crm on, Heartbeat ignores haresources and uses the CIB");
    }
  }
}
