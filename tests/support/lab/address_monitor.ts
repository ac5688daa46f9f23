/**
 * Records which node has which IP address over time, from the kernel's notifications and without hb.
 * One socket receives those of all nodes, so their order is exact even on a busy machine.
 */
import type { LabNode } from "../../../src/cli/demo/lab/lab_node.ts";
import type { LinuxNamespaceSet } from "../../../src/cli/demo/lab/namespace.ts";
import {
  HelperProcess,
  withInheritableRealTimePriority,
} from "../../../src/cli/demo/lab/child_process.ts";
import { labNow } from "../../../src/cli/demo/lab/until.ts";
import type { DemoLab } from "../../../src/cli/demo/lab/lab.ts";

const SCRIPT = Deno.readTextFileSync(new URL("address_events.sh", import.meta.url));
const EVENT = /^\[(\S+)\] \[nsid (\d+)\] ?(Deleted )?(\d+): (\S+) +inet ([\d.]+)(\S*)/;

/** A node has gained or lost an address. */
interface Change {
  readonly at: number;
  readonly node: string;
  readonly has: boolean;
}

/** A period in which several nodes had the same address. */
export interface AddressOverlap {
  readonly from: number;
  readonly to: number;
  readonly nodes: readonly string[];
}

interface MonitoredNode extends Partial<Pick<LabNode, "powerLosses">> {
  readonly name: string;
  readonly space: LinuxNamespaceSet;
}

/** Monitors the IPv4 addresses of all nodes of a lab, except those on loopback. */
export class AddressMonitor {
  readonly #helper: HelperProcess<string>;

  constructor(private readonly nodes: readonly MonitoredNode[]) {
    this.#helper = new HelperProcess(nodes[0]!.space.enter([
      ...["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child"],
      ...withInheritableRealTimePriority(["sh", "-c", SCRIPT, "sh"]),
      ...nodes.map(({ space }) => `${space.pid}`),
    ]));
  }

  /** Returns the nodes that currently have `address`. */
  nodesWith(address: string): readonly string[] {
    const changes = this.#changesOf(address);
    return this.nodes.map(({ name }) => name)
      .filter((name) => changes.findLast(({ node }) => node === name)?.has);
  }

  /** Returns the periods in which several nodes had `address`. The last may not have ended. */
  overlaps(address: string): readonly AddressOverlap[] {
    if (this.#helper.messages.length === 0) throw new Error("The address monitor has not started");
    const changes = this.#changesOf(address).toSorted((one, other) => one.at - other.at);
    const now = labNow();
    const activeNodes = new Set<string>();
    const overlaps: AddressOverlap[] = [];
    changes.forEach(({ at, node, has }, index) => {
      if (has) activeNodes.add(node);
      else activeNodes.delete(node);
      const to = changes[index + 1]?.at ?? Math.max(now, at + 1);
      if (activeNodes.size > 1 && to > at) {
        overlaps.push({ from: at, to, nodes: [...activeNodes].sort() });
      }
    });
    return overlaps;
  }

  #changesOf(address: string): readonly Change[] {
    // A node can have the address on several interfaces, or with several prefixes.
    const copies = this.nodes.map(() => new Set<string>());
    return this.#helper.messages.flatMap((line) => {
      const match = EVENT.exec(line);
      if (match === null) throw new Error(`Cannot read the output of ip monitor: ${line}`);
      const [, time, id, isDeleted, index, device, found, prefix] = match;
      if (found !== address || device === "lo") return [];
      const [node, own] = [this.nodes[Number(id)]!, copies[Number(id)]!];
      const had = own.size > 0;
      own[isDeleted ? "delete" : "add"](`${index}${prefix}`);
      if (had === own.size > 0) return [];
      const at = millisOf(time!);
      return { at: had ? lastAlive(node, at) : at, node: node.name, has: !had };
    });
  }

  end(): Promise<void> {
    return this.#helper.end();
  }
}

/** `Date` would drop the microseconds. */
const millisOf = (time: string): number =>
  Date.parse(`${time.slice(0, 19)}Z`) + 1000 * Number(time.slice(19));

/** A power loss ends a node's addresses, however long the lab then takes to remove them. */
const lastAlive = ({ powerLosses }: MonitoredNode, at: number): number =>
  powerLosses?.find(({ from, to }) => from <= at && at <= to)?.from ?? at;

/** Records the addresses in each node's kernel until the lab is closed. */
export const monitorAddresses = (lab: DemoLab): AddressMonitor =>
  lab.attach(new AddressMonitor(lab.nodes));
