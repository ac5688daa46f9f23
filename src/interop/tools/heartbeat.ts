/** Heartbeat's own commands: hb_standby, hb_takeover, heartbeat and haresources2cib. */
import { own } from "../../base/mod.ts";
import { type ClusterConfig, type NodeName, unitsOf } from "../../model/mod.ts";
import type { Snapshot, UnitView } from "../../engine/node/mod.ts";
import { holderOf } from "../../views/status/mod.ts";
import { type Call, Exit, fail, type Outcome, withConfig, withStatus } from "./tool.ts";

/**
 * Heartbeat's classification of an active unit: `local` if it runs on the node that haresources
 * assigns it to, and `foreign` if it runs on the other node. A unit that prefers no node is local.
 */
type Belonging = "local" | "foreign";

export interface Holding {
  readonly unit: UnitView;
  readonly holder: NodeName;
  readonly belonging: Belonging;
}

/** Returns the active units with their nodes. Clones are omitted, because Heartbeat has none. */
export function holdingsOf(snapshot: Snapshot, config: ClusterConfig): readonly Holding[] {
  const preferred = new Map(unitsOf(config).map(({ name, prefer }) => [name, prefer[0]]));
  return snapshot.units.flatMap((unit): readonly Holding[] => {
    const holder = unit.clone === null ? holderOf(unit, snapshot) : null;
    if (holder === null) return [];
    const at = preferred.get(unit.name) ?? holder;
    return [{ unit, holder, belonging: at === holder ? "local" : "foreign" }];
  });
}

/** Moves units away from this node once. Unlike `hb standby`, it does not prevent their return. */
export const hbStandby = (call: Call): Promise<Outcome> =>
  handOver(call, (holder, self) => holder === self, () => []);

/** Moves units from the other node to this one. */
export const hbTakeover = (call: Call): Promise<Outcome> =>
  handOver(call, (holder, self) => holder !== self, (self) => [self]);

async function handOver(
  call: Call,
  gives: (holder: NodeName, self: NodeName) => boolean,
  to: (self: NodeName) => readonly string[],
): Promise<Outcome> {
  const [which = "all", ...more] = call.args;
  const wanted = own(BELONGINGS, which);
  if (wanted === undefined || more.length > 0) {
    const why = more.length > 0 ? "too many arguments" : `wrong resources(${which}).`;
    call.complain([
      `${call.name}: ${why}`,
      `usage: ${call.name} [${Object.keys(BELONGINGS).join("|")}]`,
    ]);
    return Exit.error;
  }
  const choose = (snapshot: Snapshot, config: ClusterConfig): Outcome => {
    const self = snapshot.node;
    const moving = holdingsOf(snapshot, config)
      .filter(({ holder, belonging }) => gives(holder, self) && wanted.includes(belonging));
    if (moving.length > 0) {
      return { hb: moving.map(({ unit }) => ["move", unit.name, ...to(self)]), failed: Exit.error };
    }
    call.print(`There are no resources to move (${which})`);
    return Exit.ok;
  };
  const outcome = await withConfig(
    call,
    (config) => withStatus(call, ({ snapshot }) => choose(snapshot, config)),
  );
  return outcome === Exit.disconnected ? Exit.error : outcome;
}

const BELONGINGS: Readonly<Record<string, readonly Belonging[]>> = {
  all: ["local", "foreign"],
  foreign: ["foreign"],
  local: ["local"],
  failback: ["foreign"],
};

/**
 * The `heartbeat` command. `-s` reports whether the daemon is running. Options that start or stop
 * it fail and name the systemctl command to use.
 */
export async function heartbeat(call: Call): Promise<Outcome> {
  const [first = ""] = call.args;
  if (first === "-s") {
    const document = await call.status();
    if (!document.ok) {
      call.print("heartbeat is stopped. No process");
      return NOT_RUNNING;
    }
    const { madeBy, version } = document.value;
    call.print(`heartbeat OK [hb ${version}] is running on ${madeBy} [${madeBy}]...`);
    return Exit.ok;
  }
  if (first === "-V") return { hb: [["version"]] };
  const instead: Readonly<Record<string, string>> = {
    "": "systemctl start hb",
    "-k": "systemctl stop hb",
    "-r": "systemctl reload hb",
    "-R": "systemctl restart hb",
    "-D": "hb check, which reports invalid and missing keys",
  };
  return fail(
    call,
    Exit.error,
    `hb runs as a systemd service; use ${own(instead, first) ?? "systemctl, and hb help"}`,
  );
}

/** The LSB exit status for a service that is not running. */
const NOT_RUNNING = 3;

/** Runs `hb convert`. Usage: haresources2cib.py [--stdout] [-c HA.CF] [HARESOURCES] */
export function haresources2cib({ args }: Call): Outcome {
  const files = args.filter((word) => !word.startsWith("-"));
  return { hb: [["convert", ...files.length === 0 ? ["/etc/ha.d"] : files]] };
}
