/** Heartbeat's own commands: hb_standby, hb_takeover, heartbeat and haresources2cib. */
import { getOwnProperty } from "../../base/mod.ts";
import { type ClusterConfig, type NodeName, unitsOf } from "../../model/mod.ts";
import type { ClusterStatusSnapshot, UnitView } from "../../engine/node/mod.ts";
import { firstActiveNodeOf } from "../../views/status/mod.ts";
import {
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
  withActiveConfig,
  withClusterStatus,
} from "./tool.ts";

/**
 * Heartbeat's classification of a running resource or group:
 * - `local`: it runs on the node that haresources prefers for it, or it has no preferred node.
 * - `foreign`: it runs on the other node.
 */
type Locality = "local" | "foreign";

export interface HeartbeatResourcePlacement {
  readonly unit: UnitView;
  readonly activeNode: NodeName;
  readonly locality: Locality;
}

/**
 * Returns the running resources and groups with their nodes. Clones are omitted, because Heartbeat
 * has none.
 */
export function heartbeatResourcePlacementsOf(
  snapshot: ClusterStatusSnapshot,
  config: ClusterConfig,
): readonly HeartbeatResourcePlacement[] {
  const preferred = new Map(unitsOf(config).map(({ name, prefer }) => [name, prefer[0]]));
  return snapshot.units.flatMap((unit): readonly HeartbeatResourcePlacement[] => {
    const activeNode = unit.clone === null ? firstActiveNodeOf(unit, snapshot) : null;
    if (activeNode === null) return [];
    const at = preferred.get(unit.name) ?? activeNode;
    return [{ unit, activeNode, locality: at === activeNode ? "local" : "foreign" }];
  });
}

/**
 * Imitates Heartbeat's hb_standby, which moves resources away from this node. Unlike `hb standby`,
 * it does not prevent the resources from moving back later.
 */
export const hbStandbyTool = (call: ImitatedToolInvocation): Promise<ImitatedToolOutcome> =>
  handOver(call, (activeNode, self) => activeNode === self, () => []);

/** hb_takeover: moves resources from the other node to this one. */
export const hbTakeoverTool = (call: ImitatedToolInvocation): Promise<ImitatedToolOutcome> =>
  handOver(call, (activeNode, self) => activeNode !== self, (self) => [self]);

async function handOver(
  call: ImitatedToolInvocation,
  isSourceNode: (activeNode: NodeName, self: NodeName) => boolean,
  to: (self: NodeName) => readonly string[],
): Promise<ImitatedToolOutcome> {
  const [which = "all", ...more] = call.args;
  const wanted = getOwnProperty(LOCALITIES, which);
  if (wanted === undefined || more.length > 0) {
    const why = more.length > 0 ? "too many arguments" : `wrong resources(${which}).`;
    call.printError([
      `${call.name}: ${why}`,
      `usage: ${call.name} [${Object.keys(LOCALITIES).join("|")}]`,
    ]);
    return ToolExitStatus.error;
  }
  const choose = (snapshot: ClusterStatusSnapshot, config: ClusterConfig): ImitatedToolOutcome => {
    const self = snapshot.node;
    const moving = heartbeatResourcePlacementsOf(snapshot, config)
      .filter(({ activeNode, locality }) =>
        isSourceNode(activeNode, self) && wanted.includes(locality)
      );
    if (moving.length > 0) {
      return {
        hb: moving.map(({ unit }) => ["move", unit.name, ...to(self)]),
        failed: ToolExitStatus.error,
      };
    }
    call.print(`There are no resources to move (${which})`);
    return ToolExitStatus.ok;
  };
  const outcome = await withActiveConfig(
    call,
    (config) => withClusterStatus(call, ({ snapshot }) => choose(snapshot, config)),
  );
  return outcome === ToolExitStatus.disconnected ? ToolExitStatus.error : outcome;
}

const LOCALITIES: Readonly<Record<string, readonly Locality[]>> = {
  all: ["local", "foreign"],
  foreign: ["foreign"],
  local: ["local"],
  failback: ["foreign"],
};

/**
 * The heartbeat command. `-s` reports whether the daemon is running. Options that start or stop
 * it fail and name the systemctl command to use.
 */
export async function heartbeatTool(call: ImitatedToolInvocation): Promise<ImitatedToolOutcome> {
  const [first = ""] = call.args;
  if (first === "-s") {
    const document = await call.status();
    if (!document.ok) {
      call.print("heartbeat is stopped. No process");
      return NOT_RUNNING;
    }
    const { madeBy, version } = document.value;
    call.print(`heartbeat OK [hb ${version}] is running on ${madeBy} [${madeBy}]...`);
    return ToolExitStatus.ok;
  }
  if (first === "-V") return { hb: [["version"]] };
  const instead: Readonly<Record<string, string>> = {
    "": "systemctl start hb",
    "-k": "systemctl stop hb",
    "-r": "systemctl reload hb",
    "-R": "systemctl restart hb",
    "-D": "hb check, which reports invalid and missing keys",
  };
  return printErrorAndReturnExitStatus(
    call,
    ToolExitStatus.error,
    `hb runs as a systemd service; use ${
      getOwnProperty(instead, first) ?? "systemctl, and hb help"
    }`,
  );
}

/** The LSB exit status for a service that is not running. */
const NOT_RUNNING = 3;

/** Runs `hb convert`. Usage: haresources2cib.py [--stdout] [-c HA.CF] [HARESOURCES] */
export function haresources2cib({ args }: ImitatedToolInvocation): ImitatedToolOutcome {
  const files = args.filter((word) => !word.startsWith("-"));
  return { hb: [["convert", ...files.length === 0 ? ["/etc/ha.d"] : files]] };
}
