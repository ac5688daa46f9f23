/** Heartbeat's own commands: hb_standby, hb_takeover, heartbeat and haresources2cib. */
import { own } from "../../base/mod.ts";
import { type ClusterConfig, type NodeName, unitsOf } from "../../model/mod.ts";
import type { Snapshot, UnitView } from "../../engine/node/mod.ts";
import { holderOf } from "../../views/status/mod.ts";
import { type Call, Exit, fail, type Outcome, withConfig, withStatus } from "./tool.ts";

/**
 * Heartbeat's words for a unit on its holder. local: haresources assigns it to that node. foreign:
 * to the other one. A unit that prefers no node is local.
 */
type Belonging = "local" | "foreign";

export interface Holding {
  readonly unit: UnitView;
  readonly holder: NodeName;
  readonly belonging: Belonging;
}

/** Units with their holders. Heartbeat has no clones, so they are left out. */
export function holdingsOf(snapshot: Snapshot, config: ClusterConfig): readonly Holding[] {
  const preferred = new Map(unitsOf(config).map(({ name, prefer }) => [name, prefer[0]]));
  return snapshot.units.flatMap((unit) => {
    const holder = unit.clone === null ? holderOf(unit, snapshot) : null;
    if (holder === null) return [];
    const at = preferred.get(unit.name) ?? holder;
    return [{ unit, holder, belonging: at === holder ? "local" : "foreign" }];
  });
}

/** Moves units away from this node once. Unlike after `hb standby` they may come back. */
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

/** `-s` tells whether the daemon runs. To start and stop it is for systemd. */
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

/** LSB: the status of a service that does not run. */
const NOT_RUNNING = 3;

/** haresources2cib.py [--stdout] [-c HA.CF] [HARESOURCES] */
export function haresources2cib({ args }: Call): Outcome {
  const files = args.filter((word) => !word.startsWith("-"));
  return { hb: [["convert", ...files.length === 0 ? ["/etc/ha.d"] : files]] };
}
