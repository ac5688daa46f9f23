/** The media of ha.cf that a network card has: ucast, bcast, mcast. */
import type { Account, Statement } from "../statement.ts";
import { type Directive, readNumber, type Settings } from "./ha_cf.ts";

export interface Medium {
  readonly kind: "bcast" | "ucast" | "mcast";
  readonly interface: string;
  /** Of ucast: the other node's name or address. */
  readonly peer: string | null;
  readonly port: number;
  /** Of mcast. */
  readonly group?: string;
  readonly ttl?: number;
  readonly statement: Statement;
}

export interface Media {
  readonly media: readonly Medium[];
  /** Those of the lines with udpport. */
  readonly ports: readonly { readonly port: number; readonly statement: Statement }[];
}

/** Heartbeat's where nothing is said (ha.cf(5)), and hb's as well. */
export const PORT = 694;

/** In the order of the file, which decides which port each has: udpport counts from its line on. */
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

/** An alias (`eth0:0`) is an address on the card, and no card. */
export const cardOf = (name: string): string => name.replace(/:.*/, "");

/** Heartbeat keeps 16 bits of it, whatever it says. */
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

/** Source: ha.cf(5), `mcast DEVICE GROUP PORT TTL LOOP`. With a ttl of 0 nobody else would hear it. */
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
