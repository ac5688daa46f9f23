/** A lab of systemd containers, with a client on their network. */
import type { VethLink } from "../../../src/cli/demo/lab/veth_link.ts";
import { type LabCommandResult, runLabCommand } from "../../../src/cli/demo/lab/command.ts";
import { AddressMonitor } from "./address_monitor.ts";
import type { LinuxNamespaceSet } from "../../../src/cli/demo/lab/namespace.ts";
import type { HbExecutableArgv } from "../../../src/cli/demo/lab/child_process.ts";
import { PowerSwitch, type SwitchedNode } from "./power_switch.ts";
import { LabHttpPoller } from "../../../src/cli/demo/lab/probe.ts";
import { addClientHostToLab, LabInfrastructure } from "../../../src/cli/demo/lab/site.ts";
import { BootedHost, SHARED_MOUNT } from "./booted_host.ts";

export class BootedLab {
  readonly #parts: { end(): Promise<void> }[] = [];

  private constructor(
    private readonly site: LabInfrastructure,
    /** The hosts n1, n2 and so on, already powered on. */
    readonly hosts: readonly BootedHost[],
    readonly client: LinuxNamespaceSet,
    private readonly hb: HbExecutableArgv,
  ) {}

  /**
   * Creates the lab and boots `count` hosts.
   *
   * @param hb the command that runs the lab's helper processes. hb is not installed on the hosts.
   * @throws {DemoLabError} if `bootProblem` reports a problem.
   */
  static async open(hb: HbExecutableArgv, count: number, networks = 1): Promise<BootedLab> {
    const site = await LabInfrastructure.open(networks);
    try {
      const client = await addClientHostToLab(site);
      const hosts: BootedHost[] = [];
      for (let number = 1; number <= count; number += 1) {
        hosts.push(await BootedHost.install(site, number));
      }
      await Promise.all(hosts.map((host) => host.powerOn()));
      return new BootedLab(site, hosts, client, hb);
    } catch (cause) {
      await site.close();
      throw cause;
    }
  }

  /** The directory that every host sees, read-only, at `SHARED_MOUNT`. */
  get shared(): string {
    return this.site.shared;
  }

  /** Starts a client that polls `address`, by default every 10 ms, until the lab is closed. */
  probe(address: string, interval?: number): LabHttpPoller {
    const probe = new LabHttpPoller(this.client, this.hb, address, 80, interval);
    this.#parts.push(probe);
    return probe;
  }

  /** Adds a host that only answers pings, and returns its link to each network. */
  async addPingNode(name: string, octet: number): Promise<readonly VethLink[]> {
    return (await this.site.add({ name, octet })).vethLinks;
  }

  /** Runs a shell command in the client's network namespace. */
  runOnClient(command: string): Promise<LabCommandResult> {
    return runLabCommand(this.client.enter(["sh", "-c", command]));
  }

  /** Installs a fence device that works until the lab is closed. */
  async powerSwitch(outlets: readonly SwitchedNode[]): Promise<PowerSwitch> {
    const installed = await PowerSwitch.install(outlets, this.site.shared, SHARED_MOUNT);
    this.#parts.push(installed);
    return installed;
  }

  /** Starts recording which host has which IP address, until the lab is closed. */
  monitorAddresses(): AddressMonitor {
    const addressMonitor = new AddressMonitor(this.hosts);
    this.#parts.push(addressMonitor);
    return addressMonitor;
  }

  /**
   * Kills every process in the lab, including those that the hosts started, and removes the lab's
   * files.
   */
  async close(): Promise<void> {
    await Promise.all(this.#parts.map((part) => part.end()));
    await this.site.close();
  }
}
