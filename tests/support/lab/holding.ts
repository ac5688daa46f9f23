/** Which node has which address, and when. Asked of each node's kernel, not of hb. */
import type { Namespace } from "../../../src/cli/demo/lab/namespace.ts";
import {
  HelperProcess,
  reportToLab,
  withRealTimePriority,
} from "../../../src/cli/demo/lab/part.ts";
import { labNow, pause } from "../../../src/cli/demo/lab/until.ts";
import type { Lab } from "../../../src/cli/demo/lab/lab.ts";
import { scriptCommand } from "./script_command.ts";

const INTERVAL = 10;

/** One change of a node's addresses, between the last look and this one. */
interface Addresses {
  readonly at: number;
  readonly lastLook: number;
  readonly addresses: readonly string[];
}

/** The part itself: tells the node's addresses whenever they have changed. */
async function playHolding(): Promise<void> {
  let before = "none yet";
  let lastLook = labNow();
  while (true) {
    const look = labNow();
    const addresses = Deno.networkInterfaces()
      .filter(({ family, name }) => family === "IPv4" && name !== "lo")
      .map(({ address }) => address);
    const now = addresses.join(" ");
    if (now !== before) reportToLab({ addresses, lastLook });
    before = now;
    lastLook = look;
    await pause(INTERVAL);
  }
}

/** A time in which several nodes had the same address at once. */
export interface Overlap {
  readonly from: number;
  readonly to: number;
  readonly nodes: readonly string[];
}

/** Watches all nodes of a lab. */
export class Holding {
  readonly #parts: ReadonlyMap<string, HelperProcess<Addresses>>;

  constructor(nodes: readonly { name: string; space: Namespace }[]) {
    this.#parts = new Map(
      nodes.map(({ name, space }) => [
        name,
        new HelperProcess<Addresses>(
          space.enter(withRealTimePriority(scriptCommand(import.meta.url))),
        ),
      ]),
    );
  }

  get pids(): readonly number[] {
    return [...this.#parts.values()].map(({ pid }) => pid);
  }

  /** Nodes that have `address` now. */
  holders(address: string): readonly string[] {
    return [...this.#parts]
      .filter(([, { told }]) => told.at(-1)?.addresses.includes(address))
      .map(([name]) => name);
  }

  /**
   * When more than one node had `address`, as far as that was seen: an address moves faster than anybody
   * looks. The last may still go on.
   */
  overlaps(address: string): readonly Overlap[] {
    const now = labNow();
    const changes = [...this.#parts].flatMap(([node, { told }]) =>
      told.map(({ at, lastLook, addresses }, index) => {
        const has = addresses.includes(address);
        // Seen at one look only, it was there for no time that is known.
        const seenUntil = Math.max(lastLook, told[index - 1]?.at ?? 0);
        return { at: has ? at : seenUntil, node, has };
      })
    ).sort((one, other) => one.at - other.at);
    const holders = new Set<string>();
    const overlaps: Overlap[] = [];
    changes.forEach(({ at, node, has }, index) => {
      if (has) holders.add(node);
      else holders.delete(node);
      const to = changes[index + 1]?.at ?? now;
      if (holders.size > 1 && to > at) overlaps.push({ from: at, to, nodes: [...holders].sort() });
    });
    return overlaps;
  }

  async end(): Promise<void> {
    await Promise.all([...this.#parts.values()].map((part) => part.end()));
  }
}

/** Records the addresses in each node's kernel until the lab is closed. */
export function watchHolding(lab: Lab): Holding {
  const holding = lab.attach(new Holding(lab.nodes));
  for (const { spared } of lab.nodes) holding.pids.forEach((pid) => spared.add(pid));
  return holding;
}

if (import.meta.main) await playHolding();
