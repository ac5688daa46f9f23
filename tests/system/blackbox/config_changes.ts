/**
 * Changes cluster.toml on the test hosts, injects faults during the changes, and checks that all
 * hosts end with the same file.
 */
import { setConfigValueByDottedPath } from "../../../src/config/mod.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { ChangeLedger, pathOfMarker } from "../../support/lab/change_ledger.ts";
import type { ConfigChangeAction } from "./plan.ts";
import { CONFIG_PATH } from "./workload.ts";

const CONVERGENCE_LIMIT = 60_000;

const fileOf = async (host: BootedHost): Promise<string> =>
  (await host.run("cat", CONFIG_PATH)).output;

export class ConfigChanges {
  readonly #ledger = new ChangeLedger();
  #commands: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly hosts: readonly BootedHost[],
    private readonly record: (line: string) => void,
  ) {}

  /** Performs a configuration change, after waiting until all hosts have the same cluster.toml. */
  async perform(action: ConfigChangeAction, host: BootedHost): Promise<void> {
    await this.#converge();
    switch (action.kind) {
      case "concurrentSet":
        // Do not await the `hb set` commands, so that they overlap the test's next action, which
        // may be a fault.
        this.#commands = this.#setOnAllHosts();
        return;
      case "writeFailure":
        return await this.#setWhileReadOnly(host, action.directory);
      case "copyFile":
        return await this.#copyFile(action.verb);
      case "reinstall":
        return await this.#reinstall(host, action.stale);
    }
  }

  async finished(): Promise<void> {
    await this.#commands;
  }

  /**
   * Checks that all hosts have the same cluster.toml, and that it contains every accepted change
   * and no refused change. Returns a description of the problem, or null.
   */
  async divergence(): Promise<string | null> {
    await this.finished();
    return await this.#ledger.divergence(this.hosts, fileOf);
  }

  async #converge(): Promise<void> {
    let problem: string | null = null;
    const hasConverged = async (): Promise<boolean> => (problem = await this.divergence()) === null;
    await until("the files converge", CONVERGENCE_LIMIT, hasConverged, () => `${problem}`, 200);
  }

  async #set(host: BootedHost): Promise<boolean> {
    const { marker, code, output } = await this.#ledger.set(host, "--timeout", "10s");
    const ending = output.trim().split("\n").slice(-2).join(" / ");
    this.record(`${host.name}# hb set ${marker}: exit ${code} ${ending}`);
    return code === 0;
  }

  async #setOnAllHosts(): Promise<void> {
    await Promise.all(this.hosts.map((host) => this.#set(host)));
  }

  /**
   * Retries a change until it is accepted. Without this, a cluster that refuses every change would
   * pass all checks.
   */
  async #setUntilAccepted(host: BootedHost): Promise<void> {
    await until("a change is accepted", CONVERGENCE_LIMIT, () => this.#set(host), undefined, 500);
    await this.#converge();
  }

  async #setWhileReadOnly(host: BootedHost, directory: string): Promise<void> {
    await this.#shell(host, `mount -o bind,ro ${directory} ${directory}`);
    await this.#setOnAllHosts();
    await this.#shell(host, `umount --lazy ${directory}`);
    await this.#converge();
    await this.#setUntilAccepted(host);
  }

  /** Updates one host after the other, as configuration management does. */
  async #copyFile(verb: string): Promise<void> {
    const marker = this.#ledger.begin();
    for (const host of this.hosts) {
      const edited = setConfigValueByDottedPath(await fileOf(host), pathOfMarker(marker), '"yes"');
      if (!edited.ok) throw new Error(edited.problem);
      this.record(`${host.name}: ${marker} added to the file`);
      await host.write(CONFIG_PATH, edited.value, 0o640);
      await this.#shell(host, `systemctl ${verb} hb`);
      await this.#awaitMembership(host);
    }
    this.#ledger.finish(marker, "acknowledged");
  }

  /**
   * Simulates reinstalling a host by deleting hb's state. If `stale` is set, the restored
   * cluster.toml also lacks the latest change.
   */
  async #reinstall(host: BootedHost, stale: boolean): Promise<void> {
    const installed = await fileOf(host);
    if (stale) await this.#setUntilAccepted(host);
    await this.#shell(host, `systemctl stop hb && rm -rf /var/lib/hb /run/hb ${CONFIG_PATH}*`);
    await host.write(CONFIG_PATH, installed, 0o640);
    await this.#shell(host, "systemctl start hb");
    await this.#awaitMembership(host);
    if (!stale) return await this.#setUntilAccepted(host);
    if (await this.#set(host)) return;
    // hb may mistake the outdated cluster.toml for a manual edit. Fix that as an administrator
    // would: copy a peer's file and reload.
    const peer = this.hosts.find((other) => other !== host) as BootedHost;
    await host.write(CONFIG_PATH, await fileOf(peer), 0o640);
    await this.#shell(host, "systemctl reload hb");
  }

  async #awaitMembership(host: BootedHost): Promise<void> {
    await until(`${host.name} has joined`, CONVERGENCE_LIMIT, async () => {
      const nodes = (await host.status())?.snapshot.nodes;
      return nodes?.every(({ standing }) => standing === "online") ?? false;
    });
  }

  async #shell(host: BootedHost, script: string): Promise<void> {
    this.record(`${host.name}# ${script}`);
    await host.shell(script);
  }
}
