/** Two lab nodes with fencing, a replicated database and a writing client. */
import { type DemoLab, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { statusWarningsOf } from "../../../src/views/status/warnings/warnings.ts";
import { type AddressMonitor, monitorAddresses } from "../../support/lab/address_monitor.ts";
import { PowerSwitch } from "../../support/lab/power_switch.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { Writer } from "./writer.ts";

/** A namespace would return from fencing within a second, and reset its peer's connections. */
const BOOT_TIME = 15_000;

export const eventually = <T>(what: string, check: () => Promise<T | false> | T | false) =>
  until(what, 240_000, check, undefined, 500);

export async function warns(node: LabNode, phrase: string): Promise<boolean> {
  const status = await node.status();
  return status !== null && statusWarningsOf(status).some(({ text }) => text.startsWith(phrase));
}

export abstract class Pair {
  /** The name of the server's processes. */
  abstract readonly program: string;
  abstract readonly writer: Writer;
  power!: PowerSwitch;
  readonly addresses: AddressMonitor;
  /** The nodes that do not boot after fencing. */
  readonly withoutPower = new Set<LabNode>();
  readonly #boots = new Map<LabNode, ReturnType<typeof setTimeout>>();

  constructor(protected readonly lab: DemoLab) {
    this.addresses = monitorAddresses(lab);
  }

  /** True if the database itself shows that the other node can take over. */
  abstract replicates(primary: LabNode, other: LabNode): Promise<boolean>;

  /** The numbers in the node's running server. */
  abstract storedOn(node: LabNode): Promise<readonly number[]>;

  /** Starts hb with the configuration, which is a function of the fence command. */
  protected async start(configFor: (fenceCommand: string) => string): Promise<this> {
    const { lab } = this;
    const switched = lab.nodes.map((node) => ({
      name: node.name,
      get isOff() {
        return node.isOff;
      },
      crash: () => this.crash(node),
      powerOn: () => Promise.resolve(this.withoutPower.has(node) || this.boot(node)),
    }));
    this.power = lab.attach(await PowerSwitch.install(switched, lab.directory));
    lab.attach({ end: () => Promise.resolve(this.#boots.forEach((one) => clearTimeout(one))) });
    await lab.configure(
      configFor(this.power.command).replace("[cluster]", `$&\nkeys = "${lab.directory}/keys"`),
    );
    lab.nodes.forEach((node) => node.start());
    return this;
  }

  crash(node: LabNode): Promise<unknown> {
    clearTimeout(this.#boots.get(node));
    return node.crash();
  }

  boot(node: LabNode, takes = BOOT_TIME): void {
    clearTimeout(this.#boots.get(node));
    this.#boots.set(node, setTimeout(() => node.powerOn(), takes));
  }

  /** Waits for new commits, and returns the primary and the other node. */
  async serving(): Promise<readonly [LabNode, LabNode]> {
    const wanted = this.writer.committed.length + 5;
    await eventually("the client commits", () => this.writer.committed.length >= wanted);
    const [n1, n2] = [this.lab.node(1), this.lab.node(2)];
    return this.addresses.nodesWith(SERVICE_ADDRESS).includes("n1") ? [n1, n2] : [n2, n1];
  }

  /** Waits until both the database and hb are ready for a failover. */
  async ready(): Promise<readonly [LabNode, LabNode]> {
    return await eventually("a failover is possible", async () => {
      const [primary, other] = await this.serving();
      const status = await primary.status();
      const isReady = status?.failover?.units.every(({ state }) => state === "ready") &&
        status.snapshot.outdatedReplicas === undefined && await other.status() !== null;
      return isReady === true && await this.replicates(primary, other) && [primary, other] as const;
    });
  }
}
