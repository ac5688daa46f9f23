/** Parses the network media of ha.cf: ucast, bcast and mcast. */
import type { SourceStatement, StatementConversionTracker } from "../statement.ts";
import { type HaCfDirective, type HaCfDirectiveLookup, readUnsignedInteger } from "./ha_cf.ts";

export interface HeartbeatMedium {
  readonly kind: "bcast" | "ucast" | "mcast";
  readonly interface: string;
  /** The peer's name or address for ucast, otherwise null. */
  readonly peer: string | null;
  readonly port: number;
  /** The multicast group, for mcast only. */
  readonly group?: string;
  readonly ttl?: number;
  readonly statement: SourceStatement;
}

export interface HaCfMediaAndUdpPorts {
  readonly media: readonly HeartbeatMedium[];
  /** The ports of all `udpport` lines, in file order. */
  readonly ports: readonly { readonly port: number; readonly statement: SourceStatement }[];
}

/** The default UDP port of both Heartbeat (see ha.cf(5)) and hb. */
export const DEFAULT_UDP_PORT = 694;

/**
 * Reads the link directives of ha.cf, such as `bcast` and `ucast`. They are read in file order,
 * because `udpport` applies only to the lines after it.
 */
export function readHeartbeatMedia(settings: HaCfDirectiveLookup): HaCfMediaAndUdpPorts {
  const { account } = settings;
  const ports: HaCfMediaAndUdpPorts["ports"][number][] = [];
  let port = DEFAULT_UDP_PORT;
  const media = settings.all(
    "bcast",
    "udp",
    "ucast",
    "mcast",
    "mcast6",
    "udpport",
    ...UNSUPPORTED_MEDIA,
  )
    .flatMap((directive): readonly HeartbeatMedium[] => {
      const { name, values, statement } = directive;
      switch (name) {
        case "udpport": {
          const parsed = readPort(directive, account);
          if (parsed === null) return [];
          port = parsed;
          ports.push({ port, statement });
          return [];
        }
        case "bcast":
        case "udp":
          if (values.some((interfaceName) => interfaceName.includes(","))) {
            account.refused(statement, "Heartbeat requires spaces between interfaces, not commas");
          }
          return values.flatMap((interfaceName) => interfaceName.split(",")).filter(Boolean).map((
            interfaceName,
          ) => ({
            kind: "bcast",
            interface: stripInterfaceAlias(interfaceName),
            peer: null,
            port,
            statement,
          }));
        case "ucast":
          return readUcast(directive, port, account);
        case "mcast":
        case "mcast6":
          return readMcast(directive, port);
        default:
          account.left(
            statement,
            "hb does not support this link type; add a [[link]] with kind = " +
              '"bcast" on a second network interface instead',
          );
          return [];
      }
    });
  return { media, ports };
}

const UNSUPPORTED_MEDIA = ["ucast6", "tipc", "rds"] as const;

/**
 * Strips the suffix of an alias such as `eth0:0`, which labels an address and is not an interface.
 */
export const stripInterfaceAlias = (name: string): string => name.replace(/:.*/, "");

/** Parses `udpport`. Heartbeat truncates a larger number to 16 bits. */
function readPort(
  { values, statement }: HaCfDirective,
  account: StatementConversionTracker,
): number | null {
  const parsed = readUnsignedInteger(values.at(-1) ?? "");
  if (parsed === null || parsed === 0) {
    account.refused(statement, "Heartbeat would not start: the port must be between 1 and 65535");
    return null;
  }
  if (parsed <= 65535) return parsed;
  const port = parsed % 65536 || DEFAULT_UDP_PORT;
  account.refused(
    statement,
    `the port exceeds 65535; Heartbeat actually uses port ${port}, and so does the new file`,
  );
  return port;
}

function readUcast(
  { values: [interfaceName = "", peer, ...more], statement }: HaCfDirective,
  port: number,
  account: StatementConversionTracker,
): readonly HeartbeatMedium[] {
  if (peer === undefined) {
    account.refused(statement, "the peer address is missing; expected ucast INTERFACE ADDRESS");
    return [];
  }
  if (more.length > 0) {
    account.refused(statement, `unexpected "${more.join(" ")}" after ucast INTERFACE ADDRESS`);
  }
  return [{ kind: "ucast", interface: stripInterfaceAlias(interfaceName), peer, port, statement }];
}

/**
 * Parses `mcast DEVICE GROUP PORT TTL LOOP` (see ha.cf(5)). A TTL of 0 becomes 1, because packets
 * would not leave the host.
 */
function readMcast(
  { values: [interfaceName = "", group = "", port, ttl = "1"], statement }: HaCfDirective,
  usual: number,
): readonly HeartbeatMedium[] {
  const parsed = readUnsignedInteger(port ?? "") ?? 0;
  return [{
    kind: "mcast",
    interface: stripInterfaceAlias(interfaceName),
    peer: null,
    group,
    ttl: Math.max(1, readUnsignedInteger(ttl) ?? 1),
    port: parsed >= 1 && parsed <= 65535 ? parsed : usual,
    statement,
  }];
}
