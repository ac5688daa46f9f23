/**
 * Forwards a TCP port on the host to an address inside the lab, so that the user's browser can
 * reach it.
 */
import type { LinuxNamespaceSet } from "./namespace.ts";
import {
  type HbExecutableArgv,
  HelperProcess,
  labHelperCommandLine,
  printJsonLineForParent,
  readChildProcessArguments,
} from "./child_process.ts";

/**
 * The helper process inside the lab, which forwards connections from the Unix socket to the target
 * address.
 */
export async function runPortForwarder(): Promise<void> {
  const [path = "", hostname = "", port = "80"] = readChildProcessArguments();
  const listener = Deno.listen({ transport: "unix", path });
  printJsonLineForParent({ listening: true });
  for await (const visitor of listener) {
    join(visitor, () => Deno.connect({ hostname, port: Number(port) }));
  }
}

/**
 * A port forwarder into the lab. Its two halves communicate over a Unix socket, which works across
 * network namespaces.
 */
export class PortForwarder {
  readonly #part: HelperProcess<unknown>;
  readonly #listener: Deno.TcpListener;

  /**
   * Listens on 127.0.0.1 of the host. Uses the port `wanted` if it is free, and any free port
   * otherwise.
   */
  constructor(
    space: LinuxNamespaceSet,
    hb: HbExecutableArgv,
    path: string,
    to: { readonly hostname: string; readonly port: number },
    wanted: number,
  ) {
    this.#part = new HelperProcess(
      space.enter(labHelperCommandLine(hb, "relay", [path, to.hostname, String(to.port)])),
    );
    this.#listener = listenNear(wanted);
    this.#accept(path);
  }

  get url(): string {
    return `http://127.0.0.1:${this.#listener.addr.port}/`;
  }

  async end(): Promise<void> {
    this.#listener.close();
    await this.#part.end();
  }

  async #accept(path: string): Promise<void> {
    // The loop ends when the listener is closed.
    for await (const visitor of this.#listener) {
      join(visitor, () => Deno.connect({ transport: "unix", path }));
    }
  }
}

function listenNear(port: number): Deno.TcpListener {
  try {
    return Deno.listen({ hostname: "127.0.0.1", port });
  } catch {
    return Deno.listen({ hostname: "127.0.0.1", port: 0 });
  }
}

/** Copies data in both directions until the connections close. */
async function join(visitor: Deno.Conn, connect: () => Promise<Deno.Conn>): Promise<void> {
  try {
    const host = await connect();
    await Promise.all([
      visitor.readable.pipeTo(host.writable),
      host.readable.pipeTo(visitor.writable),
    ]);
  } catch {
    // One side disconnected. The browser shows the error or retries.
    try {
      visitor.close();
    } catch {
      // `pipeTo` has already closed the connection.
    }
  }
}
