/** Captures UDP datagrams and sends arbitrary ones, from lab hosts outside the cluster. */
import type { LinuxNamespaceSet } from "../../../src/cli/demo/lab/namespace.ts";
import { HelperProcess, printJsonLineForParent } from "../../../src/cli/demo/lab/child_process.ts";
import { scriptCommand } from "./script_command.ts";

/**
 * Runs in a child process. Listens on a UDP port and passes every datagram to the parent process,
 * until it is killed.
 */
async function playListener(port: string): Promise<void> {
  const socket = Deno.listenDatagram({
    transport: "udp",
    hostname: "0.0.0.0",
    port: Number(port),
    reuseAddress: true,
  });
  printJsonLineForParent({ listening: true });
  for await (const [bytes] of socket) printJsonLineForParent({ bytes: toHex(bytes) });
}

/**
 * Runs in a child process. Decodes each hexadecimal line of standard input, and sends it as one
 * datagram.
 */
async function playSender(port: string, hostname: string): Promise<void> {
  const socket = Deno.listenDatagram({ transport: "udp", hostname: "0.0.0.0", port: 0 });
  let rest = "";
  let sent = 0;
  for await (const text of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      await socket.send(fromHex(line), { transport: "udp", hostname, port: Number(port) });
      sent += 1;
    }
  }
  printJsonLineForParent({ sent });
}

/** Records the datagrams that arrive at `port` in the namespace `space` until `end` is called. */
export class DatagramRecorder {
  readonly #part: HelperProcess<
    { readonly at: number; readonly bytes?: string; readonly listening?: boolean }
  >;

  constructor(space: LinuxNamespaceSet, port: number) {
    this.#part = new HelperProcess(space.enter(scriptCommand(import.meta.url, String(port))));
  }

  get pid(): number {
    return this.#part.pid;
  }

  get listening(): boolean {
    return this.#part.messages.length > 0;
  }

  get datagrams(): readonly Uint8Array[] {
    return this.#part.messages.flatMap(({ bytes }) => bytes === undefined ? [] : [fromHex(bytes)]);
  }

  /** Returns the arrival time of the first datagram after `moment`, or null if there is none. */
  firstAfter(moment: number): number | null {
    return this.#part.messages.find(({ at, bytes }) => bytes !== undefined && at > moment)?.at ??
      null;
  }

  end(): Promise<void> {
    return this.#part.end();
  }
}

/**
 * Sends `datagrams` from the namespace `space` to `address`, and waits until the last one is sent.
 */
export async function sendDatagrams(
  space: LinuxNamespaceSet,
  address: string,
  port: number,
  datagrams: Iterable<Uint8Array>,
): Promise<void> {
  const part = new HelperProcess(
    space.enter(scriptCommand(import.meta.url, String(port), address)),
  );
  await part.write([...datagrams].map((bytes) => `${toHex(bytes)}\n`).join(""));
  await part.ended();
}

const toHex = (bytes: Uint8Array): string =>
  [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");

const fromHex = (hex: string): Uint8Array =>
  Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));

if (import.meta.main) {
  const [port = "", destination] = Deno.args;
  await (destination === undefined ? playListener(port) : playSender(port, destination));
}
