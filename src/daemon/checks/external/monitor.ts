/**
 * Schedules the external checks. In an external check, a standby node tests a service through its
 * virtual IP. This module provides the timers, the sockets and the access to firewalld.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import type { FirewallProtocol } from "../../../config/mod.ts";
import type { ClusterConfig, HealthCheckEndpoint, Millis, NodeName } from "../../../model/mod.ts";
import { isLocalAddress } from "../probe/local_check.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";
import { readFirewalldRules } from "../../../host/facts/firewalld.ts";
import { collectHostFacts } from "../../../host/facts/host.ts";
import { readText } from "../../../host/file/text_file.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { explainUnreachablePort } from "./firewall_advice.ts";
import { type ReachabilityCheckEngineCallbacks, ServiceReachabilityCheckRunner } from "./rounds.ts";
import { guard } from "../../../host/system/guard.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";

/**
 * How long the firewall rules are cached while a service stays unreachable from other nodes. They
 * are cached because firewall-cmd is slow.
 */
const REREAD_AFTER: Millis = 60_000;

const PART = "the external checks";

type Adviser = (endpoint: HealthCheckEndpoint) => Promise<string>;

export class ExternalCheckScheduler {
  readonly #rounds: ServiceReachabilityCheckRunner;
  readonly #closed = new AbortController();
  readonly #task = new PeriodicTask(async () => {
    await this.#rounds.run();
    return this.#rounds.pause;
  }, PART);
  #cached: { readonly expires: number; readonly adviser: Adviser } | null = null;

  constructor(
    private readonly self: NodeName,
    private config: ClusterConfig,
    engine: ReachabilityCheckEngineCallbacks,
  ) {
    this.#rounds = new ServiceReachabilityCheckRunner(self, {
      snapshot: () => engine.snapshot(),
      report: (report) => {
        if (report.unreachable.length === 0) this.#cached = null;
        engine.report(report);
      },
    }, {
      run: (check) => runHealthCheckOnce(check, { signal: this.#closed.signal }),
      advise: (endpoint) => this.#advise(endpoint),
      isLocal: isLocalAddress,
    });
  }

  configure(config: ClusterConfig): void {
    this.config = config;
    guard.run(PART, () => {
      this.#rounds.configure(config);
      this.#task.runAfter(this.#rounds.pause);
    });
  }

  close(): void {
    this.#closed.abort();
    this.#task.close();
  }

  async #advise(endpoint: HealthCheckEndpoint): Promise<string> {
    if (this.#cached === null || bootNow() > this.#cached.expires) {
      this.#cached = { expires: bootNow() + REREAD_AFTER, adviser: this.#inspectHost() };
    }
    return await this.#cached.adviser(endpoint);
  }

  #inspectHost(): Adviser {
    const { interfaces } = collectHostFacts(this.config.keysFile);
    const read = (protocol: FirewallProtocol) =>
      readFirewalldRules({
        runTool: (argv, keptBytes) => runHostUtility(argv, undefined, keptBytes),
        readFile: readText,
      }, protocol);
    const rules = new Map<FirewallProtocol, ReturnType<typeof read>>();
    return async (endpoint) => {
      const firewall = await getOrInsertComputed(rules, endpoint.protocol ?? "tcp", read);
      return explainUnreachablePort(this.self, endpoint, firewall, interfaces);
    };
  }
}
