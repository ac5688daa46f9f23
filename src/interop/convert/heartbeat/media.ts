/** Parses the network media of ha.cf: ucast, bcast and mcast. */
import type { Account, Statement } from "../statement.ts";
import { type Directive, readNumber, type Settings } from "./ha_cf.ts";

export interface Medium {
  readonly kind: "bcast" | "ucast" | "mcast";
  readonly interface: string;
  /** The peer's name or address for ucast, otherwise null. */
  readonly peer: string | null;
  readonly port: number;
  /** The multicast group, for mcast only. */
  readonly group?: string;
  readonly ttl?: number;
  readonly statement: Statement;
}

export interface Media {
  readonly media: readonly Medium[];
  /** The ports of all `udpport` lines, in file order. */
  readonly ports: readonly { readonly port: number; readonly statement: Statement }[];
}

/** The default UDP port of both Heartbeat (see ha.cf(5)) and hb. */
export const PORT = 694;

/** Reads the media in file order, because `udpport` applies only to the lines after it. */
export function readMedia(settings: Settings): Media {
  const { account } = settings;
  const ports: Media["ports"][number][] = [];
  let port = PORT;
  const media = settings.all("bcast", "udp", "ucast", "mcast", "mcast6", "udpport", ...NONE_HERE)
    .flatMap((directive): readonly Medium[] => {
      const { name, values, statement } = directive;
      switch (name) {
        case "udpport": {
          const said = readPort(directive, account);
          if (said === null) return [];
          port = said;
          ports.push({ port, statement });
          return [];
        }
        case "bcast":
        case "udp":
          if (values.some((card) => card.includes(","))) {
            account.refused(statement, "Heartbeat requires spaces between interfaces, not commas");
          }
          return values.flatMap((card) => card.split(",")).filter(Boolean).map((card) => ({
            kind: "bcast",
            interface: cardOf(card),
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

const NONE_HERE = ["ucast6", "tipc", "rds"] as const;

/**
 * Strips the suffix of an alias such as `eth0:0`, which labels an address and is not an interface.
 */
export const cardOf = (name: string): string => name.replace(/:.*/, "");

/** Parses `udpport`. Heartbeat truncates a larger number to 16 bits. */
function readPort({ values, statement }: Directive, account: Account): number | null {
  const said = readNumber(values.at(-1) ?? "");
  if (said === null || said === 0) {
    account.refused(statement, "Heartbeat would not start: the port must be between 1 and 65535");
    return null;
  }
  if (said <= 65535) return said;
  const port = said % 65536 || PORT;
  account.refused(
    statement,
    `the port exceeds 65535; Heartbeat actually uses port ${port}, and so does the new file`,
  );
  return port;
}

function readUcast(
  { values: [card = "", peer, ...more], statement }: Directive,
  port: number,
  account: Account,
): readonly Medium[] {
  if (peer === undefined) {
    account.refused(statement, "the peer address is missing; expected ucast INTERFACE ADDRESS");
    return [];
  }
  if (more.length > 0) {
    account.refused(statement, `unexpected "${more.join(" ")}" after ucast INTERFACE ADDRESS`);
  }
  return [{ kind: "ucast", interface: cardOf(card), peer, port, statement }];
}

/**
 * Parses `mcast DEVICE GROUP PORT TTL LOOP` (see ha.cf(5)). A TTL of 0 becomes 1, because packets
 * would not leave the host.
 */
function readMcast(
  { values: [card = "", group = "", port, ttl = "1"], statement }: Directive,
  usual: number,
): readonly Medium[] {
  const said = readNumber(port ?? "") ?? 0;
  return [{
    kind: "mcast",
    interface: cardOf(card),
    peer: null,
    group,
    ttl: Math.max(1, readNumber(ttl) ?? 1),
    port: said >= 1 && said <= 65535 ? said : usual,
    statement,
  }];
}
