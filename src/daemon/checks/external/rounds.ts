/**
 * Periodically runs the external checks, and passes changed results to the engine. In an external
 * check, a node that does not run a service tests it through its virtual IP.
 */
import type {
  ClusterConfig,
  Millis,
  NodeName,
  StandbyHealthCheckReport,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { ServiceReachabilityCheck, type ServiceReachabilityCheckIo } from "./external_check.ts";
import { servicesToHealthCheckViaVip } from "../../../config/mod.ts";
import { nodeRunningServiceAndVip } from "./targets.ts";

/**
 * The minimum time between two rounds of testing services through their virtual IPs. Each round
 * copies the engine's state, and that cost grows with the number of resources.
 */
const MIN_PAUSE: Millis = 2000;
const CONCURRENCY = 8;
/**
 * The maximum number of failed service checks (made through virtual IPs) in this node's report to
 * the DC. Every report repeats the list, so it must stay short.
 */
const MAX_REPORTED = 16;

export interface ReachabilityCheckEngineCallbacks {
  snapshot(): ClusterStatusSnapshot;
  report(report: StandbyHealthCheckReport): void;
}

export class ServiceReachabilityCheckRunner {
  #checks: readonly ServiceReachabilityCheck[] = [];
  #count = 0;
  #reported: string = JSON.stringify(this.#results());

  constructor(
    private readonly self: NodeName,
    private readonly engine: ReachabilityCheckEngineCallbacks,
    private readonly host: ServiceReachabilityCheckIo,
  ) {}

  /**
   * The time between two rounds of the checks that test services through their virtual IPs. It is
   * infinite if there are no checks.
   */
  get pause(): Millis {
    return Math.max(
      MIN_PAUSE,
      Math.min(...this.#checks.map(({ target }) => target.check.interval)),
    );
  }

  /** Loads the checks of a new configuration. An unchanged check keeps its results. */
  configure(config: ClusterConfig): void {
    const known = new Map(this.#checks.map((check) => [JSON.stringify(check.target), check]));
    this.#checks = servicesToHealthCheckViaVip(config, this.self).map((target) =>
      known.get(JSON.stringify(target)) ??
        new ServiceReachabilityCheck(target, this.self, this.host)
    );
    this.#publish();
  }

  async run(): Promise<void> {
    const { nodes, units } = this.engine.snapshot();
    const views = new Map(units.flatMap(({ resources }) => resources).map((one) => [one.id, one]));
    const [round, pause] = [this.#count++, this.pause];
    const due = this.#checks.filter(({ target }) =>
      round % Math.ceil(target.check.interval / pause) === 0
    ).values();
    await Promise.all(Array.from({ length: CONCURRENCY }, async () => {
      for (const check of due) {
        await check.update(nodeRunningServiceAndVip(check.target, views), nodes);
      }
    }));
    this.#publish();
  }

  #results(): StandbyHealthCheckReport {
    return {
      failures: this.#checks.flatMap(({ failure }) => failure ?? []).slice(0, MAX_REPORTED),
      unreachable: this.#checks.flatMap(({ unreachable }) => unreachable ?? []).slice(
        0,
        MAX_REPORTED,
      ),
    };
  }

  #publish(): void {
    const results = this.#results();
    const text = JSON.stringify(results);
    if (text === this.#reported) return;
    this.#reported = text;
    this.engine.report(results);
  }
}
