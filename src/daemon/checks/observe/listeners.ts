/**
 * Assigns this host's listening sockets to resources.
 *
 * Listing the sockets is cheap, but finding their processes reads every descriptor on the host. The
 * result is therefore cached, and a routine scan skips a socket until it has seen it twice.
 */
import { ok, type Result } from "../../../base/mod.ts";
import type { Listener } from "../../../engine/node/mod.ts";
import {
  fullSystemdUnitName,
  type Instant,
  type Millis,
  millisBetween,
  type ResourceConfig,
  type ResourceId,
} from "../../../model/mod.ts";
import { listDualStackListeners } from "../../../host/net/connections.ts";
import {
  findSocketHolders,
  isLoopback,
  type ListeningSocket,
  readListeningSockets,
  readUnitFamilies,
  type SocketHolder,
  type UnitFamily,
} from "../../../host/net/listeners.ts";
import { flatMapInSlices } from "../../../host/system/slices.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import { PREFLIGHT_UNIT_PREFIX } from "../probe/preflight_unit.ts";

/** A socket can change hands, for example when systemd activates its service. */
const REREAD_AFTER: Millis = 600_000;
/** The units of agents and preflights. `nginx -t` briefly binds the service's ports. */
const OWN_UNIT = new RegExp(`^(hb\\.service$|${PREFLIGHT_UNIT_PREFIX})`);

type Families = readonly (readonly [ResourceId, UnitFamily])[];

/** Lists a dual-stack wildcard once for each family, if the kernel can confirm that it is one. */
async function withIpv4Wildcards(
  sockets: readonly ListeningSocket[],
): Promise<readonly ListeningSocket[]> {
  if (!sockets.some(({ address }) => address === "::")) return sockets;
  const dualStack = await listDualStackListeners();
  if (!dualStack.ok) return sockets;
  return await flatMapInSlices(
    sockets,
    (socket) =>
      socket.address === "::" && dualStack.value.has(socket.inode)
        ? [socket, { ...socket, address: "0.0.0.0" }]
        : [socket],
  );
}

export class ListenerScanner {
  readonly #units: readonly (readonly [ResourceId, string])[];
  #previous: ReadonlySet<string> = new Set();
  #holders: ReadonlyMap<string, readonly SocketHolder[]> = new Map();
  #families: Families = [];
  #readAt: Instant | null = null;
  /** True if the last scan saw a socket for the first time. */
  hasNewSocket = false;

  constructor(resources: readonly ResourceConfig[], private readonly run: RunUtility) {
    this.#units = resources.flatMap(({ id, agent }) =>
      agent.class === "systemd" ? [[id, fullSystemdUnitName(agent.type)] as const] : []
    );
  }

  /** @param isThorough identifies the process of a new socket immediately. */
  async scan(isThorough: boolean, now: Instant): Promise<Result<readonly Listener[], string>> {
    if (this.#units.length === 0) return ok([]);
    const listed = await readListeningSockets(this.run);
    if (!listed.ok) return listed;
    const previous = this.#previous;
    this.#previous = new Set(listed.value.map(({ inode }) => inode));
    // UDP clients such as resolvers open new sockets all the time.
    this.hasNewSocket = listed.value.some(({ inode, protocol }) =>
      protocol === "tcp" && !previous.has(inode)
    );
    const sockets = listed.value.filter(({ inode }) => isThorough || previous.has(inode));
    const isStale = this.#readAt === null || millisBetween(this.#readAt, now) > REREAD_AFTER;
    if (isStale || sockets.some(({ inode }) => !this.#holders.has(inode))) {
      const families = await readUnitFamilies(this.#units.map(([, unit]) => unit), this.run);
      if (!families.ok) return families;
      const holders = await findSocketHolders(sockets, this.run);
      if (!holders.ok) return holders;
      this.#families = this.#units.flatMap(([id], at) => {
        const family = families.value[at];
        return family === undefined ? [] : [[id, family] as const];
      });
      [this.#holders, this.#readAt] = [holders.value, now];
    }
    const byMember = Map.groupBy(
      this.#families.flatMap(([id, { members }]) => members.map((unit) => ({ id, unit }))),
      ({ unit }) => unit,
    );
    return ok(
      await flatMapInSlices(await withIpv4Wildcards(sockets), (socket) => {
        const holders = this.#holders.get(socket.inode) ?? [];
        const owners = new Set(
          holders.flatMap(({ unit }) => byMember.get(unit) ?? []).map(({ id }) => id),
        );
        return [this.#describe(socket, holders, [...owners], previous.has(socket.inode))];
      }),
    );
  }

  #describe(
    { protocol, address, port }: ListeningSocket,
    holders: readonly SocketHolder[],
    owners: readonly ResourceId[],
    isLasting: boolean,
  ): Listener {
    const isActivated = holders.some(({ pid }) => pid === 1);
    const isOurs = owners.length > 0 || holders.some(({ unit }) => OWN_UNIT.test(unit));
    const holder = isOurs ? undefined : holders.find(({ pid }) => pid !== 1) ?? holders[0];
    return {
      protocol,
      address,
      port,
      owners: isLasting && !isLoopback(address) ? owners : [],
      isActivated,
      occupant: holder === undefined
        ? null
        : `${holder.command} (PID ${holder.pid}${holder.unit && ` in ${holder.unit}`})`,
      yieldsTo: holder === undefined ? [] : this.#families
        .filter(([, { conflicts, hasSocketUnit }]) =>
          conflicts.includes(holder.unit) ||
          (isActivated && (hasSocketUnit || conflicts.some((unit) => unit.endsWith(".socket"))))
        ).map(([id]) => id),
    };
  }
}
