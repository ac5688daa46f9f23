/** The two nodes of the PostgreSQL guide in network namespaces, with a client that inserts rows. */
import { assertEquals } from "@std/assert";
import { dirname } from "node:path";
import { type DemoLab, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { statusWarningsOf } from "../../../src/views/status/warnings/warnings.ts";
import { type AddressMonitor, monitorAddresses } from "../../support/lab/address_monitor.ts";
import { PowerSwitch, type SwitchedNode } from "../../support/lab/power_switch.ts";
import { RowWriter } from "../e2e/postgres.ts";
import { HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { ADMIT_CLIENT, CREATE_TABLE, guideConfig, STEPS } from "./guide_steps.ts";

/** Gives a node the private files that Debian's package would create. */
const INSTALL = `
for directory in /var/lib /var/log /etc/postgresql; do mount -t tmpfs -o mode=755 none $directory; done
mount -t tmpfs none /dev/shm
install -d -o postgres -g postgres /var/lib/postgresql /run/postgresql
pg_createcluster 15 main -- --no-sync`;

export const follow = (node: LabNode, step: string): Promise<string> =>
  node.shell(`set -e; PATH=${dirname(HB[0])}:$PATH\n${STEPS.variables}${step}`);

export const eventually = <T>(what: string, check: () => Promise<T | false> | T | false) =>
  until(what, 240_000, check, undefined, 500);

export async function warns(node: LabNode, phrase: string): Promise<boolean> {
  const status = await node.status();
  return status !== null && statusWarningsOf(status).some(({ text }) => text.startsWith(phrase));
}

/** A namespace would return from fencing within a second, and reset its peer's connections. */
const BOOT_TIME = 15_000;

const withBootTime = (node: LabNode): SwitchedNode => ({
  name: node.name,
  get isOff() {
    return node.isOff;
  },
  crash: () => node.crash(),
  powerOn: () => Promise.resolve(setTimeout(() => node.powerOn(), BOOT_TIME)),
});

export class Pair {
  readonly writer: RowWriter;
  readonly addresses: AddressMonitor;

  private constructor(private readonly lab: DemoLab, readonly power: PowerSwitch) {
    this.writer = new RowWriter(lab, 200);
    this.addresses = monitorAddresses(lab);
  }

  /** Follows the guide's set-up, without the commands that need systemd or SSH. */
  static async start(lab: DemoLab): Promise<Pair> {
    const configure = STEPS.configure.replace(/^(systemctl|\.\/hb|firewall-cmd) .*\n/gm, "");
    await Promise.all(
      lab.nodes.map((node) => follow(node, [INSTALL, configure, ADMIT_CLIENT].join("\n"))),
    );
    await follow(lab.node(1), `${STEPS.createUser}${CREATE_TABLE}`);
    await follow(lab.node(2), STEPS.copy.replace("-h n1", "-h 10.77.0.1"));
    await follow(lab.node(1), STEPS.share.replace(/\n.*/s, ""));
    const power = lab.attach(await PowerSwitch.install(lab.nodes.map(withBootTime), lab.directory));
    await lab.configure(
      guideConfig(power.command).replace("[cluster]", `$&\nkeys = "${lab.directory}/keys"`),
    );
    const pair = new Pair(lab, power);
    lab.nodes.forEach((node) => node.start());
    return pair;
  }

  /** Waits for new commits, and returns the primary and the other node. */
  async serving(): Promise<readonly [LabNode, LabNode]> {
    const wanted = this.writer.committed.length + 5;
    await eventually("the client commits", () => this.writer.committed.length >= wanted);
    assertEquals(await this.writer.lost(), [], "acknowledged rows are missing");
    const [n1, n2] = [this.lab.node(1), this.lab.node(2)];
    return this.addresses.nodesWith(SERVICE_ADDRESS).includes("n1") ? [n1, n2] : [n2, n1];
  }

  /** Waits for a synchronous standby, and runs `hb rejoin` if the status requests it. */
  async restore(): Promise<readonly [LabNode, LabNode]> {
    const [primary, other] = await this.serving();
    await eventually("the standby is synchronous", async () => {
      if (await warns(other, "Former primary not rejoined")) await follow(other, STEPS.rewind);
      const status = await primary.status();
      const standby = status?.snapshot.nodes.find(({ name }) => name as string === other.name);
      const query = "as_postgres psql -Atc 'select sync_state from pg_stat_replication'";
      return standby?.attributes.transient["postgresql-status"] === "HS:sync" &&
        !await warns(primary, "Failover not possible") && await follow(primary, query) === "sync\n";
    });
    return await this.serving();
  }
}
