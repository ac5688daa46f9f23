/**
 * Converts ha.cf and haresources from `/etc/ha.d`. Each directive and each resource is one
 * statement.
 *
 *     haresources ─ readHaresources ─► groups, resources ─► virtual IPs ─┐
 *     ha.cf ─ readHaCf ─► HaCfSettings ─► nodes, times, links ◄──────────┘ pings, fencing, logs
 */
import { readBoolean } from "../../../model/mod.ts";
import type { Account } from "../statement.ts";
import { fileNamed, type Host, type Task } from "../task.ts";
import {
  convertFailback,
  convertLogs,
  convertName,
  convertNodes,
  type Decider,
} from "./cluster.ts";
import { convertFencing } from "./fencing.ts";
import { isCalled, readHaCf, Settings } from "./ha_cf.ts";
import { readHaresources, type ResourceLine } from "./haresources.ts";
import { convertLinks } from "./links.ts";
import type { MovingAddress } from "./moving_address.ts";
import { convertTheRest } from "./no_need.ts";
import { convertPings } from "./pings.ts";
import { convertResources, type Place } from "./resources.ts";
import { convertTimes } from "./times.ts";

/** The path from which Heartbeat on this host reads its configuration. */
const IN_FORCE = "/etc/ha.d/ha.cf";

/** @param host facts about the local host, or null if they are unavailable. */
export function convertHeartbeat(task: Task, host: Host | null): void {
  const { draft, account } = task;
  const [config, resources] = [fileNamed(task, "ha.cf"), fileNamed(task, "haresources")];
  const lines = resources === null ? [] : readHaresources(resources, account);
  if (config === null) return void convertAlone(lines, task);
  const settings = new Settings(readHaCf(config, account), account);
  const decider = deciderOf(settings, task);
  const nodes = convertNodes(settings, draft);
  const here = nodes.some((node) => isCalled(node, host?.hostname ?? "")) ? host : null;
  const [said] = settings.all("node");
  if (here === null && host !== null && said !== undefined && config.name === IN_FORCE) {
    account.refused(
      said.statement,
      `Heartbeat would not start on this host, whose name is ${host.hostname} (uname -n)`,
    );
  }
  convertName(settings, draft);
  const times = convertTimes(settings, draft.table("[cluster]"));
  convertFailback(settings, draft, decider);
  const moving = convertLines(lines, decider, { nodes, host: here, draft, account });
  convertLinks(settings, draft, { nodes, moving, host: here });
  convertPings(settings, draft, times);
  convertFencing(settings, nodes, draft);
  convertLogs(settings, draft);
  convertTheRest(settings, draft);
}

/** Converts haresources without ha.cf, taking the nodes from its lines. */
function convertAlone(lines: readonly ResourceLine[], { draft, account }: Task): void {
  const nodes = new Map(lines.map((line) => [line.node.toLowerCase(), line]));
  for (const { node, statement } of nodes.values()) {
    draft.table("[[node]]").set("name", node, statement);
  }
  const names = [...nodes.values()].map(({ node }) => node);
  convertResources(lines, { nodes: names, host: null, draft, account });
}

function deciderOf(settings: Settings, { files, account }: Task): Decider {
  const said = settings.last("crm", "pacemaker");
  if (said === null) return "haresources";
  const { statement, values } = said;
  if (readBoolean(values.at(-1) ?? "") === false) {
    account.needless(statement, "hb has a built-in resource manager");
    return "haresources";
  }
  const hasCib = files.some(({ text }) => /^\s*(<cib\b|<configuration\b|primitive\s)/m.test(text));
  if (hasCib) {
    account.needless(
      statement,
      "hb has a built-in resource manager; the resources are converted from the CIB",
    );
    return "CIB";
  }
  account.left(
    statement,
    "the resources are defined in Pacemaker's CIB; export it and also pass " +
      "it to hb convert: cibadmin --query > cib.xml",
  );
  return "CIB that is not there";
}

/**
 * Converts haresources unless a CIB was given. With `crm on` Heartbeat ignores the file, but it may
 * be the only source of resources.
 */
function convertLines(
  lines: readonly ResourceLine[],
  decider: Decider,
  place: Place,
): readonly MovingAddress[] {
  const { account } = place;
  if (decider === "CIB") {
    passOver(lines, account);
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
  return convertResources(lines, place);
}

function passOver(lines: readonly ResourceLine[], account: Account): void {
  for (const { statement, resources } of lines) {
    for (const each of [statement, ...resources]) {
      account.needless(each, "with crm on, Heartbeat ignores haresources and uses the CIB");
    }
  }
}
