/** A primary and its standby with fencing, an optional third node, and a writing client. */
import { assert, assertEquals } from "@std/assert";
import { type DemoLab, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { statusWarningsOf } from "../../../src/views/status/warnings/warnings.ts";
import { PowerSwitch } from "../../support/lab/power_switch.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { type Layout, LAYOUTS, withLayout } from "./layouts.ts";
import type { Writer } from "./writer.ts";

/** A namespace would return from fencing within a second, and reset its peer's connections. */
const BOOT_TIME = 15_000;

/** The limit allows for `wal_sender_timeout`, followed by a boot and an election. */
export const eventually = <T>(what: string, check: () => Promise<T | false> | T | false) =>
  until(what, 330_000, check, undefined, 500);

/** True if the check passes within that many milliseconds. */
export const within = (limit: number, check: () => Promise<boolean> | boolean): Promise<boolean> =>
  until("the check passes", limit, check, undefined, 1000).catch(() => false);

export async function warningsOn(node: LabNode): Promise<readonly string[]> {
  const status = await node.status();
  return status === null ? [] : statusWarningsOf(status).map(({ text }) => text);
}

export const warns = async (node: LabNode, phrase: string): Promise<boolean> =>
  (await warningsOn(node)).some((text) => text.startsWith(phrase));

export async function hb(node: LabNode, ...args: string[]): Promise<void> {
  const { code, output } = await node.hb(
    ...args,
    ...args.includes("--no-wait") ? [] : ["--timeout", "4m"],
  );
  assertEquals(code, 0, output);
}

export const numbersIn = (lines: string): readonly number[] =>
  lines.split("\n").filter((line) => line !== "").map(Number);

const hasAddress = ({ space }: LabNode): boolean =>
  Deno.readTextFileSync(`/proc/${space.pid}/net/fib_trie`).includes(`-- ${SERVICE_ADDRESS}\n`);

export type Service = "pgsql" | "redis";

/** The nodes have the roles in which the event found them. */
export type Step = (primary: LabNode, standby: LabNode, pair: Pair) => Promise<unknown> | void;

/** The actions for which each database has its own commands. */
export type Action =
  | "breakLink"
  | "restoreLink"
  | "bulkLoad"
  | "failPromotion"
  | "allowPromotion"
  | "deleteCopies"
  | "printLog";

export abstract class Pair {
  abstract readonly service: Service;
  abstract readonly port: number;
  /** The name of the server's processes. */
  abstract readonly program: string;
  abstract readonly writer: Writer;
  power!: PowerSwitch;
  /** The nodes that do not boot after fencing. */
  readonly withoutPower = new Set<LabNode>();
  /** The commands that the operator has needed in this event. */
  readonly repairs: string[] = [];
  readonly #boots = new Map<LabNode, ReturnType<typeof setTimeout>>();

  readonly nodes: readonly LabNode[];
  readonly dataNodes: readonly LabNode[];

  /** @param isModeled True if the simulator has the same cluster. */
  constructor(
    protected readonly lab: DemoLab,
    private readonly layout: Layout,
    readonly isModeled: boolean = layout === "two",
  ) {
    this.nodes = lab.nodes;
    this.dataNodes = lab.nodes.slice(0, LAYOUTS[layout].dataNodes);
  }

  abstract run(node: LabNode, action: Action): Promise<string>;

  /** True if the node's server has a link to a primary. */
  abstract isLinked(node: LabNode): Promise<boolean>;

  /** Records the node's files for `savedOn`. */
  abstract noteSaved(node: LabNode): Promise<unknown>;

  /** The numbers that were on the node's disk during this event. */
  abstract savedOn(node: LabNode): Promise<readonly number[]>;

  /** The numbers in the files that hb has set aside. */
  abstract keptOn(node: LabNode): Promise<readonly number[]>;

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
      // The test may be working on the disk of a node without power.
      crash: () => node.isOff && this.withoutPower.has(node) ? Promise.resolve() : this.crash(node),
      powerOn: () => Promise.resolve(this.withoutPower.has(node) || this.boot(node)),
    }));
    this.power = lab.attach(await PowerSwitch.install(switched, lab.directory));
    lab.attach({ end: () => Promise.resolve(this.#boots.forEach((one) => clearTimeout(one))) });
    await lab.configure(
      withLayout(configFor(this.power.command), this.layout, this.power.command).replace(
        "[cluster]",
        `$&\nkeys = "${lab.directory}/keys"`,
      ),
    );
    lab.nodes.forEach((node) => node.start());
    return this;
  }

  replicasOf(primary: LabNode): readonly LabNode[] {
    return this.dataNodes.filter((node) => node !== primary);
  }

  async crash(node: LabNode): Promise<void> {
    clearTimeout(this.#boots.get(node));
    await node.crash();
    await this.noteSaved(node);
  }

  async killServer(node: LabNode): Promise<void> {
    assert(node.killAll(this.program) > 0);
    await this.noteSaved(node);
  }

  boot(node: LabNode, takes = BOOT_TIME): void {
    clearTimeout(this.#boots.get(node));
    this.#boots.set(node, setTimeout(() => node.powerOn(), takes));
  }

  primary(): Promise<LabNode> {
    return eventually("a node has the virtual IP", () => this.dataNodes.find(hasAddress) ?? false);
  }

  /** Waits for new commits, and returns the primary and another data node. */
  async serving(): Promise<readonly [LabNode, LabNode]> {
    const wanted = this.writer.committed.length + 5;
    await eventually("the client commits", () => this.writer.committed.length >= wanted);
    const primary = await this.primary();
    return [primary, this.replicasOf(primary)[0]!];
  }

  /** Waits until all replicas follow, and returns the primary and a node that can take over. */
  async ready(
    whileUnlinked?: (replica: LabNode) => Promise<void>,
  ): Promise<readonly [LabNode, LabNode]> {
    return await eventually("a failover is possible", async () => {
      const [primary] = await this.serving();
      const replicas = this.replicasOf(primary);
      const status = await primary.status();
      if (!status?.failover?.units.every(({ state }) => state === "ready")) return false;
      const { nodes, outdatedReplicas = [] } = status.snapshot;
      const current = replicas.filter(({ name }) =>
        !outdatedReplicas.some(({ node }) => node === name)
      );
      // PostgreSQL has only one synchronous standby.
      if (this.service === "redis" && current.length < replicas.length) return false;
      if (nodes.some(({ standing }) => standing !== "online")) return false;
      for (const node of replicas) {
        if (await node.status() !== null && await this.isLinked(node)) continue;
        await whileUnlinked?.(node);
        return false;
      }
      for (const node of current) {
        if (await this.replicates(primary, node)) return [primary, node] as const;
      }
      return false;
    });
  }
}
