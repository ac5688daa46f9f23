/** Reads and draws turns. The events of a turn accumulate, and are then repaired together. */
import { assert } from "@std/assert";
import { Random } from "../../../src/base/random.ts";
import { SEED } from "../../support/seed.ts";
import { EVENTS } from "./events.ts";
import { type ServerName, SERVERS } from "./servers.ts";

/** `active` is the node with the shop's virtual IP at the start of the turn. */
const TARGETS = ["active", "standby", "all"] as const;

export type Turn = readonly { readonly event: string; readonly target: typeof TARGETS[number] }[];

export const SERVER_NAMES = Object.keys(SERVERS) as readonly ServerName[];

export const nameOf = (turn: Turn): string =>
  turn.map(({ event, target }) => `${event}:${target}`).join("+");

const eventsOf = (server: ServerName): readonly string[] =>
  Object.keys(EVENTS).filter((event) => EVENTS[event]!.servers?.includes(server) ?? true);

/** Two different events, each on any target. */
function draw(server: ServerName, random: Random): Turn {
  // Another event would end the client's request, or wait for the stalled disk.
  const events = eventsOf(server).filter((event) => !EVENTS[event]!.isShared);
  const first = random.pick(events);
  const second = random.pick(events.filter((event) => event !== first));
  return [first, second].map((event) => ({ event, target: random.pick(TARGETS) }));
}

/** The event hits one node, and then both. */
const spread = (event: string): Turn =>
  EVENTS[event]!.isShared
    ? [{ event, target: "all" }]
    : [{ event, target: "active" }, { event, target: "standby" }];

/** The gate's turns: each event on one of its servers, and a random turn on each server. */
export function divide(random: Random): Map<ServerName, Turn[]> {
  const hands = new Map(SERVER_NAMES.map((server) => [server, [draw(server, random)]]));
  const choices = Object.entries(EVENTS)
    .map(([event, { servers = SERVER_NAMES, differs }]) => ({ event, servers, differs }))
    .toSorted((a, b) => a.servers.length - b.servers.length);
  for (const { event, servers, differs } of choices) {
    const all = servers.map((server) => hands.get(server)!);
    const fewest = Math.min(...all.map(({ length }) => length));
    const chosen = differs ? all : [random.pick(all.filter(({ length }) => length === fewest))];
    for (const hand of chosen) hand.push(spread(event));
  }
  return hands;
}

/** Expands `EVENT:TARGET`, several of them joined by `+`, `each`, or `COUNT[@SEED]`. */
export function expand(word: string, server: ServerName): readonly Turn[] {
  const events = eventsOf(server);
  if (word === "each") return events.map(spread);
  const [, count, seed = SEED] = /^(\d+)(?:@(\d+))?$/.exec(word) ?? [];
  if (count !== undefined) {
    const random = new Random(Number(seed));
    return Array.from({ length: Number(count) }, () => draw(server, random));
  }
  return [
    word.split("+").map((part) => {
      const [event = "", name] = part.split(":");
      const target = TARGETS.find((one) => one === name);
      assert(
        events.includes(event) && target !== undefined,
        `${server} has no event ${part}; use one of ${events.join(" ")}, with :${
          TARGETS.join(" :")
        }`,
      );
      return { event, target };
    }),
  ];
}
