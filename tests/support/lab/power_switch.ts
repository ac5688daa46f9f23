/**
 * The lab's power switch: a fence device that really switches nodes off and on, as a command that
 * nodes call (`[[fence]] agent = "command"`). It works over a socket file, for no cut cable may stop
 * it unless a test says so.
 */
import { LabProblem } from "../../../src/cli/demo/lab/command.ts";
import { labNow } from "../../../src/cli/demo/lab/until.ts";
import type { Lab } from "../../../src/cli/demo/lab/lab.ts";

/** How it takes a call. */
export type SwitchBehaviour = "works" | "fails" | "hangs";

export interface SwitchCall {
  readonly at: number;
  readonly action: string;
  readonly node: string;
}

/** A node as the switch controls it. */
export interface Outlet {
  readonly name: string;
  readonly isOff: boolean;
  crash(): Promise<unknown>;
  powerOn(): Promise<unknown>;
}

const DONE = 0;
const FAILED = 1;
const IS_OFF = 2;

/**
 * The command that nodes call. It exits with the switch's answer. A booted host may not have Deno,
 * but every Debian system has perl-base.
 */
const clientScript = (socket: string): string =>
  `#!/usr/bin/perl
use IO::Socket::UNIX;
my $switch = IO::Socket::UNIX->new(Peer => '${socket}') or exit ${FAILED};
print $switch "@ARGV\\n";
exit(<$switch> // ${FAILED});
`;

export class PowerSwitch {
  /** In the order in which they came; whatever became of them. */
  readonly calls: SwitchCall[] = [];
  behaviour: SwitchBehaviour = "works";
  readonly #visitors = new Set<Deno.UnixConn>();

  private constructor(
    private readonly nodes: readonly Outlet[],
    /** What a node is to call, with an action and a node's name. */
    readonly command: string,
    private readonly listener: Deno.UnixListener,
  ) {
    void this.#serve();
  }

  /** Its files are in `room`, which the nodes see as `mountPoint`. */
  static async install(
    nodes: readonly Outlet[],
    room: string,
    mountPoint: string = room,
  ): Promise<PowerSwitch> {
    const path = `${room}/power.sock`;
    const script = clientScript(`${mountPoint}/power.sock`);
    await Deno.writeTextFile(`${room}/power`, script, { mode: 0o755 });
    return new PowerSwitch(nodes, `${mountPoint}/power`, Deno.listen({ transport: "unix", path }));
  }

  end(): Promise<void> {
    this.listener.close();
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
      // Whoever called it has been ended, perhaps by the call itself.
    }
  }

  async #carryOut(action: string, name: string): Promise<number> {
    if (action === "monitor") return DONE;
    const node = this.nodes.find((each) => each.name === name);
    if (node === undefined) throw new LabProblem(`Cannot switch ${name}: there is no such node`);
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
        await node.crash();
        await node.powerOn();
        return DONE;
    }
    return FAILED;
  }
}

/** Installs a fence device for all nodes until the lab is closed. */
export const installPowerSwitch = async (lab: Lab): Promise<PowerSwitch> =>
  lab.attach(await PowerSwitch.install(lab.nodes, lab.room));
