/**
 * Collects each agent's default timeouts and capabilities, which the code calls its traits. They
 * come from OCF meta-data, from systemd's unit properties or from the text of an init script.
 *
 * These queries can be slow, because a host is busiest when it boots. hb does not wait for a slow
 * query, but lets it continue in the background. Until it ends, hb uses the values that it last
 * saved for the agent. If there are none, it uses long timeouts, so that no action times out too
 * early. Failed queries are repeated.
 */
import {
  AGENT_TIMEOUT_WITHOUT_METADATA,
  AGENT_TRAITS_WITHOUT_METADATA,
  type AgentExecutionEnvironment,
  agentInvocationOf,
  agentProvidesMetadata,
  type AgentTraits,
  agentTraitsFromInitScript,
  agentTraitsFromMetadata,
  type AgentTraitsMap,
  createOneOffOperation,
  METADATA_QUERY_TIMEOUT,
  parseMetadataQueryOutcome,
} from "../../engine/executor/mod.ts";
import {
  formatAgentRef,
  formatMillis,
  isInProcessAgent,
  type Millis,
  type ResourceConfig,
} from "../../model/mod.ts";
import { readText } from "../../host/file/text_file.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { runAgentMetadataOrValidation } from "./run_agent.ts";
import { areSameAgentTraits, readSavedAgentTraits, saveAgentTraits } from "./saved_traits.ts";
import { clearInterval, setInterval } from "../../host/system/timers.ts";

/**
 * The maximum number of agent meta-data queries that run concurrently. It is low, because agents
 * are shell scripts and the host is busy at startup.
 */
const MAX_CONCURRENT_QUERIES = 4;

interface Timing {
  /** How long `load` waits for the agents' meta-data before it uses fallback timeouts. */
  readonly wait: Millis;
  /**
   * The interval at which failed meta-data queries are retried. The properties of systemd units are
   * reread at the same interval, because the unit files may have been edited.
   */
  readonly repeat: Millis;
}

/** A larger init script is an installer or a binary, which names no PID file. */
const MAX_SCRIPT_MIB = 1;

const NONE: AgentTraits = { timeouts: {}, reload: null };

export class AgentTraitsCache {
  /**
   * The default timeouts and capabilities of each agent, by name. An entry is kept after its agent
   * leaves the configuration, because the agent's resources may still have to be stopped.
   */
  readonly #traits = new Map<string, AgentTraits>();
  /** Each agent's last valid meta-data, which is also saved on disk. */
  readonly #saved = new Map<string, AgentTraits>();
  /**
   * The warning that was logged for each agent whose last meta-data query failed or did not finish
   * in time.
   */
  readonly #failed = new Map<string, string>();
  /**
   * Resolves when the latest read or write of the meta-data cache file ends. The next access waits
   * for this promise, so that accesses never overlap.
   */
  #disk: Promise<void> | null = null;
  #timer: ReturnType<typeof setInterval> | undefined;
  #isLoading = false;
  #isClosed = false;

  /**
   * @param changed is called if an agent's meta-data changes after `load` has returned. It receives
   * the meta-data of all agents.
   */
  constructor(
    private readonly stateDirectory: string,
    private readonly changed: (agents: AgentTraitsMap) => void,
    private readonly warn: (text: string) => void,
    private readonly timing: Timing = { wait: 5000, repeat: 60_000 },
  ) {}

  /**
   * Returns the default timeouts and capabilities of the resources' agents. Each agent is queried
   * once.
   */
  async load(
    resources: readonly ResourceConfig[],
    host: AgentExecutionEnvironment,
  ): Promise<AgentTraitsMap> {
    this.#isLoading = true;
    if (this.#disk === null) await (this.#disk = this.#restore());
    const external = resources.filter(({ agent }) => !isInProcessAgent(agent));
    const distinct = [...new Map(external.map((each) => [nameOf(each), each])).values()];
    const pending = new Set(distinct);
    await awaitWithTimeout(this.timing.wait, this.#queryAll(pending, host));
    const problem = `no response within ${formatMillis(this.timing.wait)}`;
    for (const resource of pending) {
      if (agentProvidesMetadata(resource.agent)) this.#fallBack(nameOf(resource), problem, true);
    }
    this.#repeat(distinct, host);
    this.#isLoading = false;
    return new Map(this.#traits);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#timer);
    await this.#disk;
  }

  async #restore(): Promise<void> {
    for (const [name, traits] of await readSavedAgentTraits(this.stateDirectory)) {
      this.#saved.set(name, traits);
      this.#traits.set(name, traits);
    }
  }

  #repeat(resources: readonly ResourceConfig[], host: AgentExecutionEnvironment): void {
    clearInterval(this.#timer);
    if (this.#isClosed) return;
    let pending = new Set<ResourceConfig>();
    this.#timer = setInterval(() => {
      if (pending.size > 0) return;
      pending = new Set(
        resources.filter((each) =>
          each.agent.class === "systemd" || this.#failed.has(nameOf(each))
        ),
      );
      void this.#queryAll(pending, host);
    }, this.timing.repeat);
  }

  /**
   * Queries the meta-data of each resource's agent, and removes the resource from `pending` when
   * its query has ended.
   */
  async #queryAll(pending: Set<ResourceConfig>, host: AgentExecutionEnvironment): Promise<void> {
    const queue = [...pending].values();
    const work = async (): Promise<void> => {
      for (const resource of queue) {
        await this.#query(resource, host);
        pending.delete(resource);
      }
    };
    await Promise.all(Array.from({ length: MAX_CONCURRENT_QUERIES }, work));
  }

  async #query(resource: ResourceConfig, host: AgentExecutionEnvironment): Promise<void> {
    const name = nameOf(resource);
    const outcome = await runAgentMetadataOrValidation(
      resource,
      "meta-data",
      host,
      METADATA_QUERY_TIMEOUT,
    );
    if (this.#isClosed) return;
    if (outcome === null) return this.#use(name, await readScript(resource, host));
    const metadata = parseMetadataQueryOutcome(resource.agent, outcome);
    if (!metadata.ok) {
      // If an OCF agent exited without printing valid meta-data, assume that it has none and use
      // hb's default timeouts. After any other failure, use long timeouts until a query succeeds.
      // In both cases, saved meta-data from an earlier query takes precedence.
      const hasNone = outcome.kind === "exited" && resource.agent.class === "ocf";
      return this.#fallBack(name, metadata.problem, !hasNone);
    }
    const traits = agentTraitsFromMetadata(metadata.value);
    this.#failed.delete(name);
    this.#save(name, traits);
    this.#use(name, traits);
  }

  #fallBack(name: string, problem: string, isProvisional: boolean): void {
    const saved = this.#saved.get(name);
    const [traits, timeouts]: [AgentTraits, string] = saved !== undefined
      ? [saved, "its last known timeouts"]
      : isProvisional
      ? [
        { ...AGENT_TRAITS_WITHOUT_METADATA, problem },
        `timeouts of ${formatMillis(AGENT_TIMEOUT_WITHOUT_METADATA)}`,
      ]
      : [NONE, "the default timeouts"];
    const warning = `Agent meta-data unavailable: ${name}: ${problem}. Using ${timeouts} for ` +
      `actions without a configured timeout, and retrying every ${
        formatMillis(this.timing.repeat)
      }`;
    if (this.#failed.get(name) !== warning) this.warn(warning);
    this.#failed.set(name, warning);
    this.#use(name, traits);
  }

  #use(name: string, traits: AgentTraits): void {
    if (areSameAgentTraits(this.#traits.get(name), traits)) return;
    this.#traits.set(name, traits);
    if (!this.#isLoading) this.changed(new Map(this.#traits));
  }

  #save(name: string, traits: AgentTraits): void {
    if (areSameAgentTraits(this.#saved.get(name), traits)) return;
    this.#saved.set(name, traits);
    this.#disk = Promise.resolve(this.#disk)
      .then(() => saveAgentTraits(this.stateDirectory, this.#saved))
      .catch(({ message }: Error) => this.warn(`Cannot save agent meta-data: ${message}`));
  }
}

const nameOf = ({ agent }: ResourceConfig): string => formatAgentRef(agent);

async function readScript(
  resource: ResourceConfig,
  host: AgentExecutionEnvironment,
): Promise<AgentTraits> {
  const monitor = createOneOffOperation(resource, "monitor", METADATA_QUERY_TIMEOUT);
  for (const path of agentInvocationOf(monitor, host)?.programs ?? []) {
    const text = await readText(path, MAX_SCRIPT_MIB);
    if (text.ok) return agentTraitsFromInitScript(text.value);
  }
  return NONE;
}
