/**
 * Finds the listening TCP and UDP sockets of a host, and the systemd units that hold them.
 *
 * Child processes read /proc, because a busy proxy has many thousands of sockets and descriptors.
 */
import { getOrInsertComputed, ok, refuse, type Result } from "../../base/mod.ts";
import { canonicalIpv6, type FirewallProtocol } from "../../config/mod.ts";
import { parseSystemdUnitProperties, unitListOf } from "../../engine/executor/mod.ts";
import { runForParsing, type RunUtility } from "../system/utility.ts";
import { flatMapInSlices } from "../system/slices.ts";

export interface ListeningSocket {
  readonly protocol: FirewallProtocol;
  /** The bound address. The wildcards are `0.0.0.0` and `::`. */
  readonly address: string;
  readonly port: number;
  readonly inode: string;
}

/** A process that has a socket open. */
export interface SocketHolder {
  readonly pid: number;
  readonly command: string;
  /** The systemd service or scope that contains the process, or "". */
  readonly unit: string;
}

/** The units that are related to a managed unit. */
export interface UnitFamily {
  /** The unit under its real name, its parts, and the service of a socket unit. */
  readonly members: readonly string[];
  /** The units that systemd stops when it starts this unit. */
  readonly conflicts: readonly string[];
  /** True if systemd itself may listen for the unit. */
  readonly hasSocketUnit: boolean;
}

// The kernel lists listening TCP sockets (state 0A) first, so awk never reads the connections.
// State 07 is an unconnected UDP socket. A host without IPv6 lacks two of the tables.
// Ports have four hexadecimal digits, so they compare as text.
const LIST_SOCKETS = `BEGIN {
  file = "/proc/sys/net/ipv4/ip_local_port_range"
  if ((getline < file) <= 0) { print "cannot read " file; exit 1 }
  low = sprintf(":%04X", $1); high = sprintf(":%04X", $2)
  for (i = 1; i <= split("tcp tcp6 udp udp6", tables); i++) {
    file = "/proc/net/" tables[i]
    protocol = substr(tables[i], 1, 3)
    while ((status = (getline < file)) > 0) {
      port = substr($2, length($2) - 4)
      if (protocol == "tcp" ? $4 == "0A" : /:0000 07 / && (port < low || port > high)) {
        print protocol, $2, $10
      } else if (protocol == "tcp" && $4 != "st") break
    }
    if (status < 0 && protocol == tables[i]) { print "cannot read " file; exit 1 }
  }
}`;

/** Lists the listening sockets. A UDP socket on an ephemeral port is a client's, and is omitted. */
export async function readListeningSockets(
  run: RunUtility,
): Promise<Result<readonly ListeningSocket[], string>> {
  const { status, output } = await runForParsing(run, ["awk", LIST_SOCKETS]);
  const lines = output.split("\n");
  if (status !== 0) return refuse(`cannot list the sockets: ${lines.at(-1)}`);
  const addresses = new Map<string, string>();
  const decode = (line: string): readonly ListeningSocket[] => {
    const [protocol, hex = "", port = "", inode] = line.split(/[ :]/);
    if (inode === undefined || (protocol !== "tcp" && protocol !== "udp")) return [];
    const address = getOrInsertComputed(addresses, hex, () => decodeAddress(hex));
    return [{ protocol, address, port: parseInt(port, 16), inode }];
  };
  return ok(await flatMapInSlices(lines, decode));
}

/** The kernel prints an address as 32-bit words, which are little-endian on hb's processors. */
function decodeAddress(hex: string): string {
  const bytes = (hex.match(/.{8}/g) ?? []).flatMap((word) => word.match(/../g)?.reverse() ?? []);
  const isIpv4 = bytes.length === 4 || bytes.join("").startsWith(`${"0".repeat(20)}FFFF`);
  return isIpv4
    ? bytes.slice(-4).map((byte) => parseInt(byte, 16)).join(".")
    : canonicalIpv6(bytes.join("").replaceAll(/(.{4})(?!$)/g, "$1:").toLowerCase());
}

// Prints the first three holders of each socket: systemd, a main process and a worker suffice.
// It joins the paths in both cgroup hierarchies, because either can exist unused.
// find fails whenever a process exits meanwhile, so its status means nothing.
const LIST_HOLDERS = `command -v find >/dev/null || { echo find is not installed; exit 1; }
cd /proc || exit
find [0-9]*/fd -maxdepth 1 -lname 'socket:*' -printf '%l %h\\n' 2>/dev/null | grep -F "$1" |
  sort -u -k1,1 -k2,2n | while read -r socket directory; do
  [ "$socket" = "$last" ] || last=$socket count=0
  [ $((count += 1)) -le 3 ] || continue
  pid=\${directory%/fd} group=
  { read -r name <$pid/comm && while IFS=: read -r _ controller path; do
    case $controller in name=systemd | '') group=$group$path ;; esac
  done <$pid/cgroup; } 2>/dev/null && printf '%s\\t%s\\t%s\\t%s\\n' "$socket" $pid "$group" "$name"
done; true`;

/** Returns the holders of each socket by its inode. A socket of the kernel has none. */
export async function findSocketHolders(
  sockets: readonly Pick<ListeningSocket, "inode">[],
  run: RunUtility,
): Promise<Result<ReadonlyMap<string, readonly SocketHolder[]>, string>> {
  const holders = new Map(sockets.map(({ inode }): [string, SocketHolder[]] => [inode, []]));
  if (holders.size === 0) return ok(holders);
  const patterns = [...holders.keys()].map((inode) => `[${inode}]`).join("\n");
  const { status, output } = await runForParsing(run, ["sh", "-c", LIST_HOLDERS, "sh", patterns]);
  if (status !== 0) return refuse(`cannot find the processes that listen: ${output}`);
  for (const match of output.matchAll(/^socket:\[(\d+)\]\t(\d+)\t(.*?)\t(.*)$/gm)) {
    const [, inode = "", pid, group = "", command = ""] = match;
    const unit = group.split("/").find((name) => /\.(service|scope)$/.test(name)) ?? "";
    holders.get(inode)?.push({ pid: Number(pid), command, unit });
  }
  return ok(holders);
}

/** Returns the family of each unit, in the order of `units`. */
export async function readUnitFamilies(
  units: readonly string[],
  run: RunUtility,
): Promise<Result<readonly UnitFamily[], string>> {
  const properties = "--property=Id,ConsistsOf,Triggers,TriggeredBy,Conflicts,ConflictedBy";
  const { status, output } = await runForParsing(run, [
    "systemctl",
    "show",
    properties,
    "--",
    ...units,
  ]);
  const paragraphs = output.split("\n\n");
  if (status !== 0 || paragraphs.length !== units.length) {
    return refuse(`systemctl show failed: ${output.split("\n").at(-1)}`);
  }
  return ok(paragraphs.map((text) => {
    const unit = parseSystemdUnitProperties(text);
    const list = (...names: readonly string[]): readonly string[] =>
      names.flatMap((name) => unitListOf(unit, name));
    return {
      members: list("Id", "ConsistsOf", "Triggers"),
      conflicts: list("Conflicts", "ConflictedBy"),
      hasSocketUnit: list("Id", "ConsistsOf", "TriggeredBy").some((one) => one.endsWith(".socket")),
    };
  }));
}

export const isLoopback = (address: string): boolean =>
  address.startsWith("127.") || address === "::1";

/** Returns the sockets on which a running unit listens, by default without loopback's. */
export async function findUnitPorts(
  unit: string,
  run: RunUtility,
  { withLoopback = false }: { readonly withLoopback?: boolean } = {},
): Promise<Result<readonly ListeningSocket[], string>> {
  const families = await readUnitFamilies([unit], run);
  if (!families.ok) return families;
  const sockets = await readListeningSockets(run);
  if (!sockets.ok) return sockets;
  const reachable = sockets.value.filter(({ address }) => withLoopback || !isLoopback(address));
  const holders = await findSocketHolders(reachable, run);
  if (!holders.ok) return holders;
  const members = families.value[0]?.members ?? [];
  return ok(
    reachable.filter(({ inode }) =>
      holders.value.get(inode)?.some((holder) => members.includes(holder.unit))
    ),
  );
}
