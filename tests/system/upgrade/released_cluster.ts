/** A cluster of booted hosts that runs a release, and the steps that upgrade it. */
import { assert, assertEquals } from "@std/assert";
import { setConfigValueByDottedPath } from "../../../src/config/mod.ts";
import { type LabHttpPoller, until } from "../../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../../tools/command.ts";
import { CONFIG_PATH } from "../blackbox/workload.ts";
import { watchService } from "../e2e/continuity.ts";
import {
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  RELAXED,
  SERVICE_ADDRESS,
} from "../e2e/scenario.ts";
import { setUpWebCluster } from "../hosts/host_scenario.ts";
import { eventuallyMatches } from "../../support/eventually.ts";
import { type BootedHost, bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { ChangeLedger, pathOfMarker } from "../../support/lab/change_ledger.ts";
import { underLoad } from "./load.ts";
import { NEW, OLD, upgradeTest } from "./options.ts";

const problem = await bootProblem();
if (problem !== null) exitWithError(`Cannot boot hosts: ${problem}`);

export const fileOf = (host: BootedHost): Promise<string> => host.shell(`cat ${CONFIG_PATH}`);

export async function eventually(
  what: string,
  obstacle: () => Promise<string | null>,
): Promise<void> {
  let last: string | null = null;
  await until(
    what,
    EVENTUAL_TIMEOUT_MS,
    async () => (last = await obstacle()) === null,
    () => `${last}`,
  );
}

export const awaitState = (host: BootedHost, unit: string, state: string): Promise<unknown> =>
  eventuallyMatches(() => host.shell(`systemctl show -P SubState ${unit}`), new RegExp(state));

/** Adds a resource for each name, and waits until it runs on n1. Each must run once. */
export async function addJobs(hosts: Hosts, jobs: readonly string[]): Promise<void> {
  const [n1] = hosts;
  for (const job of jobs) {
    for (const host of hosts) {
      await host.write(`/etc/systemd/system/${job}.service`, "[Service]\nExecStart=sleep 1d\n");
    }
  }
  const tables = jobs.map((job) =>
    `\n[[resource]]\nname = "${job}"\nagent = "systemd:${job}"\nprefer = ["n1"]\n`
  );
  await n1.write("/root/new.toml", await fileOf(n1) + tables.join(""), 0o600);
  await n1.shell("hb apply /root/new.toml");
  for (const job of jobs) await awaitState(n1, job, "running");
}

export async function install(host: BootedHost, executable: string): Promise<void> {
  await host.copy(executable, "/root/hb", 0o755);
  await host.shell("/root/hb check && /root/hb install && rm /root/hb");
}

/**
 * Performs an administrator's actions in the upgrade tests. After each action, it checks that the
 * cluster has kept its state.
 */
export class Administrator {
  readonly ledger = new ChangeLedger();

  constructor(private online: readonly BootedHost[]) {}

  async replace(executable: string, ...hosts: readonly BootedHost[]): Promise<void> {
    for (const host of hosts) {
      await install(host, executable);
      await host.shell("systemctl reload hb");
      const compare = "cmp /usr/local/bin/hb /proc/$(systemctl show -p MainPID --value hb)/exe";
      await eventually(`${host.name} runs ${executable}`, async () => {
        const { code, output } = await host.run("sh", "-c", compare);
        return code === 0 ? null : output;
      });
      await this.verify();
    }
  }

  async apply(host: BootedHost): Promise<void> {
    const marker = this.ledger.begin();
    const edited = setConfigValueByDottedPath(await fileOf(host), pathOfMarker(marker), '"yes"');
    assert(edited.ok);
    await host.write("/root/new.toml", edited.value, 0o600);
    await host.shell("hb apply /root/new.toml");
    this.ledger.finish(marker, "acknowledged");
    await this.verify();
  }

  async stop(host: BootedHost): Promise<void> {
    await host.shell("systemctl stop hb");
    this.online = this.online.filter((other) => other !== host);
    await this.verify();
  }

  async start(host: BootedHost): Promise<void> {
    await host.shell("systemctl start hb");
    this.online = [...this.online, host];
    await this.verify();
  }

  async verify(): Promise<void> {
    for (const host of this.online) {
      await eventually(`${host.name} has the runtime settings`, () => this.#lostState(host));
      await host.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    }
    await eventually("the files converge", () => this.ledger.divergence(this.online, fileOf));
  }

  async #lostState(host: BootedHost): Promise<string | null> {
    const nodes = (await host.status())?.snapshot.nodes ?? [];
    const [, n2, n3] = nodes;
    const online = nodes.filter(({ because }) => because === "self" || because === "heard");
    const isKept = online.length === this.online.length &&
      n2?.attributes.permanent["site"] === "north" && n3?.standby === true;
    return isKept ? null : JSON.stringify(nodes);
  }
}

export type Hosts = readonly [BootedHost, BootedHost, BootedHost];
type Sequel = (client: LabHttpPoller) => Promise<void>;

/**
 * Defines a test that begins with a release on three hosts. The test body, `play`, must not
 * interrupt the service on n1 or lose a request, but can return further steps that do.
 */
export function fromRelease(
  name: string,
  play: (admin: Administrator, hosts: Hosts) => Promise<void | Sequel>,
  executable: string = OLD,
): void {
  upgradeTest(name, async () => {
    const lab = await BootedLab.open([NEW], 3);
    const hosts = lab.hosts as Hosts;
    const [n1] = hosts;
    try {
      const addressMonitor = lab.monitorAddresses();
      await setUpWebCluster(
        hosts,
        { deadtime: "10s", initdead: "20s", defaults: 'monitor = "5s"' },
        executable,
      );
      await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
      await n1.shell("hb attribute n2 site north && hb standby n3");
      const admin = new Administrator(hosts);
      await admin.verify();
      const probe = lab.probe(SERVICE_ADDRESS, RELAXED);
      const assertUndisturbed = await watchService(n1, { probe, addressMonitor });
      const sequel = await underLoad(lab, "n1", () => play(admin, hosts));
      await assertUndisturbed();
      await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
      await sequel?.(probe);
      assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
    } catch (cause) {
      for (const host of hosts) console.error(await host.diagnostics());
      throw cause;
    } finally {
      await lab.close();
    }
  });
}
