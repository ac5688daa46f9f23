/**
 * Runs configuration reloads one at a time. It records which files the daemon has rejected, so that
 * the status can show them.
 */
import { changedHealthChecks } from "../../config/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import { formatAbbreviatedList, type RejectedReloadFileKind } from "../../views/status/mod.ts";
import type { Logger } from "../log/log.ts";
import { workQueue } from "../../host/system/work_queue.ts";
import { notifySystemd } from "../log/systemd.ts";
import { loadConfigText, type LoadedConfigAndKeys, readConfigAndKeys } from "./cluster_files.ts";
import type { DaemonOptions } from "./paths.ts";
import { SystemdReloadResponder } from "./reload_requests.ts";

export interface ReloadableDaemon {
  logger(): Logger;
  /**
   * Replaces this process with the installed hb executable if that file was updated. Returns null
   * if there is no update, or the reason if the upgrade fails.
   */
  upgrade(beforeExec: () => void): Promise<string | null>;
  /**
   * Passes the validated configuration and keys to the engine. Returns null on success, or the
   * reason why the engine refused them.
   * @param isFile false if the text does not come from cluster.toml.
   */
  load(files: LoadedConfigAndKeys, isFile: boolean): Promise<string | null>;
}

export class ConfigReloader {
  readonly #requests: SystemdReloadResponder;
  readonly #rejected = new Set<RejectedReloadFileKind>();
  #queue: Promise<unknown> = Promise.resolve();
  #loaded: ClusterConfig | null = null;
  /** Why the latest activation failed. The engine repeats it, but the log must not. */
  #notActivated: string | null = null;

  constructor(
    private readonly options: DaemonOptions,
    runtime: string,
    private readonly target: ReloadableDaemon,
  ) {
    this.#requests = new SystemdReloadResponder(runtime, (text) => target.logger().warning(text));
  }

  get rejected(): readonly RejectedReloadFileKind[] {
    return [...this.#rejected];
  }

  /**
   * Starts accepting reload requests.
   * @param startUp reloads wait until this promise has resolved.
   */
  start({ config, isFallback }: LoadedConfigAndKeys, startUp: Promise<unknown>): void {
    if (isFallback) this.#rejected.add("configuration");
    this.#loaded = config;
    this.#queue = startUp;
    this.#requests.open();
  }

  /** Handles SIGHUP. */
  reload(): Promise<void> {
    return this.#enqueue(async () => {
      const requests = this.#requests.pending();
      const before = this.#loaded;
      if (await this.#run({ mayUpgrade: true }) !== null) this.#rejected.add("configuration");
      this.#warnOfUntriedChecks(before);
      this.#requests.answer(requests, this.#rejected.size === 0);
    });
  }

  /**
   * Reloads cluster.toml for a cluster-wide configuration change. Unlike SIGHUP, this never
   * switches to a new hb executable, because all nodes would then upgrade at the same time. A
   * failure is not shown in the status, because the caller restores the previous file.
   */
  apply(): Promise<string | null> {
    return this.#enqueue(() => this.#run({ mayUpgrade: false }));
  }

  /** Checks whether this host could use `text` as its cluster.toml. */
  async validate(text: string): Promise<string | null> {
    const files = await loadConfigText(text, this.options);
    return files.ok ? null : files.problem;
  }

  /** Activates `text` and leaves cluster.toml as it is. */
  activate(text: string): Promise<string | null> {
    return this.#enqueue(async () => {
      const files = await loadConfigText(text, this.options, "activation");
      const problem = files.ok
        ? await workQueue.run("change", () => this.target.load(files.value, false))
        : files.problem;
      this.logActivation(problem);
      return problem;
    });
  }

  /** Logs the result of activating a revision without its file. */
  logActivation(problem: string | null): void {
    const logger = this.target.logger();
    if (problem === null) {
      logger.info(`Configuration activated without the file: ${this.options.config} is unchanged`);
    } else if (problem !== this.#notActivated) {
      logger.warning(`Configuration not activated: ${problem}`);
    }
    this.#notActivated = problem;
  }

  /**
   * Warns that the health checks that a reload has changed are untested. A reload does not test
   * them, because each node reloads on its own. One node could not reject the file for the whole
   * cluster.
   */
  #warnOfUntriedChecks(before: ClusterConfig | null): void {
    const changed = before && this.#loaded ? changedHealthChecks(before, this.#loaded) : [];
    if (changed.length === 0) return;
    this.target.logger().warning(
      `Health check not tried: the reload changed the check of ${
        formatAbbreviatedList(changed.map(({ resource }) => resource))
      }, ` +
        "which only warns until it has passed once. See the result in hb status. To " +
        "try a file before you copy it, run: hb apply FILE --dry-run",
    );
  }

  #enqueue<Value>(task: () => Promise<Value>): Promise<Value> {
    return this.#queue = this.#queue.then(task, task);
  }

  /** @returns null if the configuration was loaded, else the problem. */
  async #run({ mayUpgrade }: { readonly mayUpgrade: boolean }): Promise<string | null> {
    notifySystemd("RELOADING");
    this.target.logger().reopen();
    if (mayUpgrade) await this.#upgrade();
    const problem = await this.#load();
    if (problem === null) this.#rejected.delete("configuration");
    notifySystemd("READY");
    return problem;
  }

  async #upgrade(): Promise<void> {
    let isClosed = false;
    const problem = await this.target.upgrade(() => {
      this.#requests.close();
      isClosed = true;
    });
    if (isClosed) this.#requests.open();
    if (problem === null) return void this.#rejected.delete("executable");
    this.#rejected.add("executable");
    this.target.logger().error(`New executable not loaded: ${problem}; the old one keeps running`);
  }

  async #load(): Promise<string | null> {
    const { config: path, node } = this.options;
    const files = await readConfigAndKeys(path, node, "reload");
    // Parsing a large file is slow. Apply the configuration in a separate task, so that a heartbeat
    // can be sent between parsing and applying.
    if (files.ok) {
      const problem = await workQueue.run("change", () => this.target.load(files.value, true));
      if (problem === null) this.#loaded = files.value.config;
      return problem;
    }
    const logger = this.target.logger();
    for (const problem of files.problem) logger.error(problem);
    logger.error(
      `Reload refused: ${path} has errors, so the active configuration is unchanged. Fix the ` +
        "errors above, run hb check, then reload again",
    );
    return files.problem.join("; ");
  }
}
