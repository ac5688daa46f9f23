/**
 * The base class of lab nodes: status queries and link faults that are the same for all kinds of
 * host.
 */
import { sendControlRequest } from "../../../daemon/mod.ts";
import type { StatusDocument } from "../../../views/status/mod.ts";
import type { VethLink } from "./veth_link.ts";
import type { LabCommandResult } from "./command.ts";
import type { DemoLabHost } from "./site.ts";
import { until } from "./until.ts";

export abstract class LabClusterNode {
  constructor(protected readonly labHost: DemoLabHost) {}

  get name(): string {
    return this.labHost.name;
  }

  /** The node's veth links: eth0, which also carries client traffic, then eth1 and so on. */
  get vethLinks(): readonly VethLink[] {
    return this.labHost.vethLinks;
  }

  /** The path of the daemon's control socket, as seen from outside the node's namespaces. */
  abstract get socket(): string;

  /** Runs an hb command on this node. */
  abstract hb(...args: readonly string[]): Promise<LabCommandResult>;

  protected abstract log(): Promise<string>;

  async disconnectSilently(): Promise<void> {
    await Promise.all(this.vethLinks.map((link) => link.disconnectSilently()));
  }

  /** Removes all IP addresses except the node's static ones, as a power loss would. */
  protected async removeAddedAddresses(): Promise<void> {
    await Promise.all(this.vethLinks.map((link) => link.removeAddedAddresses()));
  }

  async reconnectSilently(): Promise<void> {
    await Promise.all(this.vethLinks.map((link) => link.reconnectSilently()));
  }

  /** Sends a GET request to the control socket. Returns null if the daemon does not respond. */
  async get(path: string): Promise<{ readonly status: number; readonly body: string } | null> {
    const answer = await sendControlRequest(this.socket, "GET", path);
    return answer.ok ? answer.value : null;
  }

  /** Returns the daemon's status, or null if the daemon does not respond. */
  async status(): Promise<StatusDocument | null> {
    const answer = await this.get("/api/v1/status");
    return answer === null ? null : JSON.parse(answer.body);
  }

  /**
   * Waits until this node's status shows the resource, group or clone `unit` running on the node
   * `activeNode`. If `activeNode` is null, waits until it runs nowhere.
   */
  async sees(unit: string, activeNode: string | null, bound: number): Promise<void> {
    await until(
      `${this.name} sees ${unit} on ${activeNode ?? "no node"}`,
      bound,
      async () => {
        const document = await this.status();
        const view = document?.snapshot.units.find(({ name }) => name === unit);
        return view !== undefined && view.holder === activeNode;
      },
      () => this.diagnostics(),
    );
  }

  /**
   * Returns text for failure messages: where each resource runs according to this node, and the end
   * of its log.
   */
  async diagnostics(): Promise<string> {
    const log = await this.log();
    const units = (await this.status())?.snapshot.units
      .map(({ name, holder, blocked }) => `${name} on ${holder}${blocked ? ` (${blocked})` : ""}`);
    return `\n${this.name}: ${units?.join(", ") ?? "the daemon is not responding"}\n` +
      log.split("\n").slice(-25).map((line) => `  ${this.name}| ${line}`).join("\n");
  }
}
