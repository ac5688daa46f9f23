/** The client: asks the address for its page every 10 ms, and knows who answered when. */
import type { Namespace } from "./namespace.ts";
import { type HbCommand, partArguments, PartProcess, promptPart, tell } from "./part.ts";
import { labNow, pause } from "./until.ts";

const INTERVAL = 10;
/** An answer later than this after its question counts as none. */
const PATIENCE = 250;

/**
 * A client that comes so much later than it wanted to stood still itself, as a virtual machine does whose
 * host is busy. It asked nothing meanwhile, so it has missed nothing.
 */
const STANDSTILL = 100;

export interface Answer {
  /** When the answer was there, on `labNow`'s clock. */
  readonly at: number;
  /** The node's name, as its page says it. */
  readonly from: string;
  /** For how long the client itself had stood still by then, in all. */
  readonly stood: number;
}

/** The part itself: runs until it is killed. */
export async function playProbe(): Promise<void> {
  const [address = "", port = "80"] = partArguments();
  let next = labNow();
  let before = 0;
  const stood = () => {
    const late = labNow() - next;
    return before + (late > STANDSTILL ? late : 0);
  };
  while (true) {
    ask(address, Number(port)).then(
      (from) => from !== "" && tell({ from, stood: stood() }),
      // Refused, unreachable, too late: an answer that is missing shows as a gap.
      () => {},
    );
    next += INTERVAL;
    await pause(Math.max(0, next - labNow()));
    const all = stood();
    if (all > before) [before, next] = [all, labNow()];
  }
}

/** One request on a connection of its own, as a browser that has never been here makes it. */
async function ask(hostname: string, port: number): Promise<string> {
  const signal = AbortSignal.timeout(PATIENCE);
  const connection = await Deno.connect({ hostname, port, signal });
  signal.addEventListener("abort", () => quietly(() => connection.close()));
  try {
    await connection.write(new TextEncoder().encode("GET / HTTP/1.0\r\n\r\n"));
    const text = await new Response(connection.readable).text();
    return text.startsWith("HTTP/1.") && text.includes(" 200 ")
      ? (text.split("\r\n\r\n")[1] ?? "").trim()
      : "";
  } finally {
    quietly(() => connection.close());
  }
}

function quietly(close: () => void): void {
  try {
    close();
  } catch {
    // Reading to the end has closed it already.
  }
}

/** A running client. */
export class Probe {
  readonly #part: PartProcess<Answer>;

  constructor(client: Namespace, hb: HbCommand, address: string, port = 80) {
    this.#part = new PartProcess(
      client.enter(promptPart(hb, "probe", [address, String(port)])),
    );
  }

  /** In the order in which they came. */
  get answers(): readonly Answer[] {
    return this.#part.told;
  }

  get last(): Answer | null {
    return this.answers.at(-1) ?? null;
  }

  /**
   * The longest time between two answers of which the later came after `since`, until now; without that for
   * which the client itself stood still.
   */
  longestGap(since: number): number {
    const now = labNow();
    const { answers } = this;
    const from = answers.findIndex(({ at }) => at >= since);
    const relevant = from < 0 ? answers.slice(-1) : answers.slice(Math.max(0, from - 1));
    const asked = relevant.map(({ at, stood }) => at - stood);
    const moments = [...asked, now - (relevant.at(-1)?.stood ?? 0)];
    return moments.reduce(
      (longest, at, index) => Math.max(longest, at - (moments[index - 1] ?? at)),
      0,
    );
  }

  /** When `node` first answered after `since`; null: not yet. */
  firstFrom(node: string, since: number): number | null {
    return this.answers.find(({ at, from }) => at >= since && from === node)?.at ?? null;
  }

  end(): Promise<void> {
    return this.#part.end();
  }
}

export { INTERVAL as PROBE_INTERVAL };
