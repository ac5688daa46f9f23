/** Two booted hosts that run one service, with its client. */
import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { type LabCommandResult, runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { until } from "../../../src/cli/demo/lab/until.ts";
import type { AddressMonitor } from "../../support/lab/address_monitor.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { enableSsh } from "../hosts/ssh_access.ts";
import { Client } from "./client.ts";
import { unpack } from "./packages.ts";
import { processesOn } from "./processes.ts";
import type { Service } from "./service.ts";

/** The limit of each wait. Only a failing test waits for all of it. */
export const TIMEOUT_MS = 120_000;

/** A host's network namespace outlives a power loss, but a real host's network state does not. */
const RESET_NETWORK = `nft flush ruleset
for bridge in $(ip -brief link show type bridge | cut -d' ' -f1); do ip link del $bridge; done`;

const CHANGES_OF_SETUP =
  "find /etc/hb /etc/firewalld /etc/systemd/system /usr/local/bin -printf '%p %C@\\n' 2>&1 || true";

const FAILED_CHECK = /the last health check of .* run: (hb cleanup \S+ --node (\w+))/;

export const addressOf = (host: BootedHost): string => host.vethLinks[0]!.address;

export class Pair {
  readonly nodes: readonly [BootedHost, BootedHost];
  readonly client: Client;
  readonly addresses: AddressMonitor;
  /** The group that `hb setup` has created. */
  group = "";
  /** How often the administrator has had to run `hb cleanup`. */
  cleanups = 0;

  constructor(readonly lab: BootedLab, readonly service: Service) {
    this.nodes = [lab.hosts[0]!, lab.hosts[1]!];
    this.client = new Client(lab, service);
    this.addresses = lab.monitorAddresses();
  }

  /** Brings the hosts to the state before `hb setup`: the server runs on both, and hb on neither. */
  async prepare(): Promise<void> {
    await Promise.all([unpack(this.lab, this.service.packages), enableSsh(this.lab.hosts)]);
    await this.nodes[0].copy(HB[0], "/opt/hb", 0o755);
    // The lab has no name server. It also lacks the start links, so the stop links must go too, or
    // update-rc.d would refuse to enable a service.
    await this.shell("sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf; rm -f /etc/rc?.d/K*");
    await this.service.start(this);
  }

  /** Runs a script on both nodes, and fails at its first error. */
  shell(script: string): Promise<string[]> {
    return Promise.all(this.nodes.map((node) => node.shell(`set -e\n${script}`)));
  }

  async write(path: string, text: string, mode?: number): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.write(path, text, mode)));
  }

  setup(options = this.service.options): Promise<LabCommandResult> {
    const command = `/opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} ${options} --yes`;
    return this.nodes[0].run(...command.split(" "));
  }

  /** Asserts that `hb setup` fails with the message, and changes no file and no server. */
  async assertRefused(options: string, message: RegExp): Promise<void> {
    const state = async () => [await this.shell(CHANGES_OF_SETUP), this.oldestProcesses()];
    const before = await state();
    const { code, output } = await this.setup(options);
    assertNotEquals(code, 0, output);
    assertMatch(output, message);
    assertEquals(await state(), before);
  }

  /** The ID of the server's first process on each node, which changes with a restart. */
  oldestProcesses(): readonly (number | undefined)[] {
    return this.nodes.map((node) => processesOn(node, this.service.process)[0]?.pid);
  }

  /** The only node whose kernel has the virtual IP. */
  get active(): BootedHost {
    const names = this.addresses.nodesWith(SERVICE_ADDRESS);
    assertEquals(names.length, 1, `the virtual IP is on [${names}]`);
    return this.nodes.find(({ name }) => name === names[0])!;
  }

  get standby(): BootedHost {
    return this.nodes.find((node) => node !== this.active)!;
  }

  /** Runs `hb status --nagios` on the nodes that have power. */
  statuses(): Promise<LabCommandResult[]> {
    return Promise.all(
      this.nodes.filter(({ isOff }) => !isOff).map((node) => node.hb("status", "--nagios")),
    );
  }

  async awaitStatuses(
    what: string,
    test: (all: readonly LabCommandResult[]) => boolean | Promise<boolean>,
  ): Promise<void> {
    let last: LabCommandResult[] = [];
    await until(
      what,
      TIMEOUT_MS,
      async () => await test(last = await this.statuses()),
      () => last.map(({ output }) => output).join(""),
      1000,
    );
  }

  /**
   * Waits until the status is OK on both nodes, and asserts that the client agrees.
   *
   * @param suspect a node on which a single instance may have failed its check. hb cannot check a
   * stopped copy, so it warns until the administrator runs the command in the warning.
   */
  async awaitHealthy(suspect?: BootedHost): Promise<void> {
    await this.awaitStatuses("the status is OK", async (all) => {
      const [, remedy, node] = FAILED_CHECK.exec(all.map(({ output }) => output).join()) ?? [];
      if (remedy !== undefined && suspect !== undefined && suspect.name === node) {
        await suspect.shell(remedy);
        this.cleanups += 1;
      }
      return all.every(({ code }) => code === 0);
    });
    const servers = this.service.kind === "single" ? [] : this.nodes.map(addressOf);
    for (const address of [SERVICE_ADDRESS, ...servers]) {
      const { code, output } = await this.client.request(address);
      assert(code === 0, `the status is OK, but a request to ${address} fails: ${code} ${output}`);
    }
  }

  async powerOff(node: BootedHost): Promise<void> {
    await node.powerOff();
    await runOrThrow(node.space.enter(["sh", "-ec", RESET_NETWORK]));
  }
}
