/** Four booted hosts with the same sites: a pair under hb, and a plain pair without a manager. */
import { assert } from "@std/assert";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { DISK_DEVICE, SharedDisk } from "../../support/lab/shared_disk.ts";
import { enableSsh } from "../hosts/ssh_access.ts";
import { unpack } from "../services/packages.ts";
import { addressOf } from "../services/pair.ts";
import { LOGS, type Server, type Site, SITES } from "./servers.ts";

/** The sites that clients got at one moment. */
export interface Sample {
  readonly hb: readonly Site[];
  /** By the index of the plain host. */
  readonly plain: readonly (readonly Site[])[];
}

export const SITE_NAMES = Object.keys(SITES) as readonly Site[];

export class Pairs {
  readonly nodes: readonly BootedHost[];
  /** Each plain host meets the events of the node with the same index. */
  readonly plain: readonly BootedHost[];
  readonly #disks: SharedDisk[] = [];

  constructor(private readonly lab: BootedLab, private readonly server: Server) {
    this.nodes = lab.hosts.slice(0, 2);
    this.plain = lab.hosts.slice(2);
  }

  async create(executable: string): Promise<void> {
    const { packages, files, start, setUp } = this.server;
    await Promise.all([unpack(this.lab, packages), enableSsh(this.nodes)]);
    await Promise.all(this.lab.hosts.map(async (host) => {
      for (const [path, text] of Object.entries(files)) await host.write(path, text);
      const disk = await SharedDisk.create();
      this.#disks.push(disk);
      await disk.attach(host);
      await host.shell(`mkdir -p ${LOGS}; mount ${DISK_DEVICE} ${LOGS}`);
      // The lab has no name server and no start links. No event concerns the firewall.
      await host.shell(`set -e
        sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf; rm -f /etc/rc?.d/K*
        systemctl disable --now firewalld
        ${start}`);
    }));
    await this.nodes[0]!.copy(executable, "/opt/hb", 0o755);
    await this.nodes[0]!.shell(`set -e\n${setUp}`);
  }

  /** A host cannot end while its disk is frozen. */
  async close(): Promise<void> {
    await Promise.allSettled(
      this.lab.hosts.map((host) => host.run("fsfreeze", "--unfreeze", LOGS)),
    );
    await this.lab.close();
    for (const disk of this.#disks) await disk[Symbol.asyncDispose]();
  }

  /** The index of the node that has the shop's virtual IP, or 0 if neither has it. */
  async active(): Promise<number> {
    return await this.nodes[1]!.shell(`ip -brief address show to ${SITES.shop}`) === "" ? 0 : 1;
  }

  /** Runs a script on some nodes and their plain hosts concurrently. Only hb may make it fail. */
  async run(
    label: string,
    script: string,
    indexes: readonly number[],
    mustPass = false,
  ): Promise<void> {
    const { unit, file, listener } = this.server;
    const text = `set -e; unit=${unit} file=${file} listener='${listener}'
      logger -t event ${label}\n${script}`;
    await Promise.all(indexes.flatMap((at) => [
      this.plain[at]!.shell(text),
      this.nodes[at]!.run("sh", "-c", text).then(({ code, output }) => {
        assert(code === 0 || !mustPass, `hb has made ${label} fail: ${output}`);
        if (code !== 0) console.log(`  ${label} fails on ${this.nodes[at]!.name}: ${output}`);
      }),
    ]));
  }

  /** Requests each site from its virtual IP and from both plain hosts. */
  async sample(): Promise<Sample> {
    const requests = SITE_NAMES.flatMap((site) =>
      [SITES[site], ...this.plain.map(addressOf)].map((address) => ({ site, address }))
    );
    const lines = (await this.lab.runOnClient(this.server.visit(requests))).output.split("\n");
    const served = requests.filter((_, at) => lines.includes(String(at)));
    const sitesAt = (...addresses: readonly string[]): readonly Site[] =>
      served.filter(({ address }) => addresses.includes(address)).map(({ site }) => site);
    return {
      hb: sitesAt(...Object.values(SITES)),
      plain: this.plain.map((host) => sitesAt(addressOf(host))),
    };
  }
}
