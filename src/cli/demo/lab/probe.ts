/** An HTTP client that polls an address, and records which node responded and when. */
import type { LinuxNamespaceSet } from "./namespace.ts";
import {
  type HbExecutableArgv,
  HelperProcess,
  printJsonLineForParent,
  readChildProcessArguments,
  realTimeHelperCommandLine,
} from "./child_process.ts";
import { DemoLabError } from "./command.ts";
import { labNow, sleepMillis } from "./until.ts";

/** The default interval, and the resolution of a measured gap. It takes a tenth of a core. */
const INTERVAL = 10;
/** The timeout of one request. */
const REQUEST_TIMEOUT = 250;

/**
 * If a timer fires more than this many milliseconds late, the HTTP client counts as stalled, for
 * example by a busy hypervisor. The client sends no requests during a stall, so that time does not
 * count as downtime.
 */
const STALL_THRESHOLD = 100;

export interface HttpPollSample {
  /** The arrival time of the response, on `labNow`'s clock. */
  readonly at: number;
  /** The name of the responding node, taken from the response body. */
  readonly from: string;
  /**
   * The total time in milliseconds that the polling client was stalled before this response. A busy
   * hypervisor can cause such stalls.
   */
  readonly stalledFor: number;
}

/** The helper process that polls the address until it is killed. */
export async function runHttpPollerProcess(): Promise<void> {
  const [address = "", port = "80", interval = INTERVAL] = readChildProcessArguments();
  let next = labNow();
  let before = 0;
  const stalledFor = () => {
    const late = labNow() - next;
    return before + (late > STALL_THRESHOLD ? late : 0);
  };
  while (true) {
    fetchPage(address, Number(port)).then(
      (from) => from !== "" && printJsonLineForParent({ from, stalledFor: stalledFor() }),
      // A failed request needs no report, because it shows as a gap between responses.
      () => {},
    );
    next += Number(interval);
    await sleepMillis(Math.max(0, next - labNow()));
    const all = stalledFor();
    if (all > before) [before, next] = [all, labNow()];
  }
}

/**
 * Sends one request on a new connection. Returns the body, or an empty string if the status is not
 * 200.
 */
async function fetchPage(hostname: string, port: number): Promise<string> {
  const signal = AbortSignal.timeout(REQUEST_TIMEOUT);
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
    // The connection was already closed when its response was read to the end.
  }
}

/** The lab's handle on a running HTTP client. */
export class LabHttpPoller {
  readonly #part: HelperProcess<HttpPollSample>;

  constructor(
    client: LinuxNamespaceSet,
    hb: HbExecutableArgv,
    address: string,
    port = 80,
    private readonly interval = INTERVAL,
  ) {
    this.#part = new HelperProcess(
      client.enter(realTimeHelperCommandLine(hb, "probe", [address, `${port}`, `${interval}`])),
    );
  }

  /** All responses, in order of arrival. */
  get answers(): readonly HttpPollSample[] {
    return this.#part.messages;
  }

  get last(): HttpPollSample | null {
    return this.answers.at(-1) ?? null;
  }

  /**
   * Returns the longest gap between two responses since the time `since`, including the current gap
   * after the last response. Time in which the client itself was stalled does not count.
   */
  longestGap(since: number): number {
    if (this.interval > INTERVAL) throw new DemoLabError("This client polls too rarely for a gap");
    const now = labNow();
    const { answers } = this;
    const from = answers.findIndex(({ at }) => at >= since);
    const relevant = from < 0 ? answers.slice(-1) : answers.slice(Math.max(0, from - 1));
    const asked = relevant.map(({ at, stalledFor }) => at - stalledFor);
    const moments = [...asked, now - (relevant.at(-1)?.stalledFor ?? 0)];
    return moments.reduce(
      (longest, at, index) => Math.max(longest, at - (moments[index - 1] ?? at)),
      0,
    );
  }

  /**
   * Returns the time of the first response from `node` after `since`, or null if there is none yet.
   */
  firstFrom(node: string, since: number): number | null {
    return this.answers.find(({ at, from }) => at >= since && from === node)?.at ?? null;
  }

  end(): Promise<void> {
    return this.#part.end();
  }
}

export { INTERVAL as PROBE_INTERVAL };
