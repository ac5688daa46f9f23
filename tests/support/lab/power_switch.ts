/**
 * A fence device that powers lab nodes off and on. Nodes call it as a command (`[[fence]] agent =
 * "command"`). It uses a Unix socket, so a network partition does not affect it; a test sets
 * `behaviour` to make it fail.
 */
import { DemoLabError } from "../../../src/cli/demo/lab/command.ts";
import { labNow } from "../../../src/cli/demo/lab/until.ts";
import type { DemoLab } from "../../../src/cli/demo/lab/lab.ts";

/** The way in which the power switch responds to calls. */
export type SwitchBehaviour = "works" | "fails" | "hangs";

export interface SwitchCall {
  readonly at: number;
  readonly action: string;
  readonly node: string;
}

/** The operations that the power switch needs from a node. */
export interface SwitchedNode {
  readonly name: string;
  readonly isOff: boolean;
  crash(): Promise<unknown>;
  powerOn(): Promise<unknown>;
}

const DONE = 0;
const FAILED = 1;
const IS_OFF = 2;

/**
 * Returns the fence command that nodes call. It sends its arguments to the power switch's socket
 * and exits with the status in the reply. It is in Perl because a container may not have Deno, but
 * every Debian system has perl-base.
 */
const clientScript = (socket: string): string => `#!/usr/bin/perl
use IO::Socket::UNIX;
my $switch = IO::Socket::UNIX->new(Peer => '${socket}') or exit ${FAILED};
print $switch "@ARGV\\n";
exit(<$switch> // ${FAILED});
`;

export class PowerSwitch {
  /** All calls in order of arrival, including those that failed. */
  readonly calls: SwitchCall[] = [];
  behaviour: SwitchBehaviour = "works";
  /** The milliseconds for which a rebooted node stays silent. Another reboot starts them again. */
  bootTime = 0;
  readonly #boots = new Map<SwitchedNode, ReturnType<typeof setTimeout>>();
  readonly #visitors = new Set<Deno.UnixConn>();

  private constructor(
    private readonly nodes: readonly SwitchedNode[],
    /** The path of the fence command, which takes an action and a node name. */
    readonly command: string,
    private readonly listener: Deno.UnixListener,
  ) {
    void this.#serve();
  }

  /**
   * Creates the socket and the fence command in the directory `room`, which the nodes see as
   * `mountPoint`.
   */
  static async install(
    nodes: readonly SwitchedNode[],
    directory: string,
    mountPoint: string = directory,
  ): Promise<PowerSwitch> {
    const path = `${directory}/power.sock`;
    const script = clientScript(`${mountPoint}/power.sock`);
    await Deno.writeTextFile(`${directory}/power`, script, { mode: 0o755 });
    return new PowerSwitch(nodes, `${mountPoint}/power`, Deno.listen({ transport: "unix", path }));
  }

  end(): Promise<void> {
    this.listener.close();
    this.#boots.forEach((timer) => clearTimeout(timer));
    this.#visitors.forEach((visitor) => visitor.close());
    return Promise.resolve();
  }

  async #serve(): Promise<void> {
    for await (const visitor of this.listener) void this.#answer(visitor as Deno.UnixConn);
  }

  async #answer(visitor: Deno.UnixConn): Promise<void> {
    this.#visitors.add(visitor);
    try {
      const asked = new Uint8Array(256);
      const length = await visitor.read(asked) ?? 0;
      const [action = "", node = ""] = new TextDecoder().decode(asked.subarray(0, length))
        .trim().split(" ");
      this.calls.push({ at: labNow(), action, node });
      if (this.behaviour === "hangs") return;
      const status = this.behaviour === "fails" ? FAILED : await this.#carryOut(action, node);
      this.#visitors.delete(visitor);
      await visitor.write(new TextEncoder().encode(String(status)));
      visitor.close();
    } catch {
      // The caller was killed, possibly by the fencing that it requested.
    }
  }

  async #carryOut(action: string, name: string): Promise<number> {
    if (action === "monitor") return DONE;
    const node = this.nodes.find((each) => each.name === name);
    if (node === undefined) throw new DemoLabError(`Cannot switch ${name}: there is no such node`);
    const { isOff } = node;
    switch (action) {
      case "status":
        return isOff ? IS_OFF : DONE;
      case "off":
        await node.crash();
        return DONE;
      case "on":
        if (isOff) await node.powerOn();
        return DONE;
      case "reboot":
        clearTimeout(this.#boots.get(node));
        await node.crash();
        clearTimeout(this.#boots.get(node));
        if (this.bootTime === 0) await node.powerOn();
        else this.#boots.set(node, setTimeout(() => node.powerOn(), this.bootTime));
        return DONE;
    }
    return FAILED;
  }
}

/** Installs a fence device for all nodes until the lab is closed. */
export const installPowerSwitch = async (lab: DemoLab): Promise<PowerSwitch> =>
  lab.attach(await PowerSwitch.install(lab.nodes, lab.directory));
