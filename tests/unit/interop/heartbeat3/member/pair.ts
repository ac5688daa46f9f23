/**
 * Simulates two members of a Heartbeat 3 cluster in one process. The test controls the network, the
 * agents and the power.
 */
import { TWO_NODES } from "../../../../support/cluster_config.ts";
import { Heartbeat3MemberEngine } from "../../../../../src/interop/heartbeat3/member/mod.ts";
import { parseConfig } from "../../../../../src/config/mod.ts";
import type { ParsedAuthkeysFile } from "../../../../../src/interop/heartbeat3/protocol/mod.ts";
import {
  asInstant,
  asNodeName,
  type ClusterConfig,
  type ClusterKey,
  type Event,
  type Instant,
  type Millis,
  type NodeName,
  unitsOf,
} from "../../../../../src/model/mod.ts";
import type {
  AdminOrAgentRequest,
  Effect,
  EngineInput,
} from "../../../../../src/engine/node/mod.ts";

export const HEARTBEAT_KEYS: ParsedAuthkeysFile = {
  signs: 1,
  keys: new Map([[1, { method: "sha1", secret: "s" }]]),
};
export const [N1, N2] = [asNodeName("n1"), asNodeName("n2")];

/** The key for hb's native protocol. */
export const NATIVE_KEY: ClusterKey = { id: "1", secret: new Uint8Array(16) };

const WALL = 1_800_000_000_000;
const NETWORK_DELAY: Millis = 1;
const AGENT_TIME: Millis = 50;

const VIP = 'agent = "hb:vip"\nparams = { address = "10.0.0.1/24", interface = "eth0" }';

export interface PairOptions {
  readonly autoFailback?: boolean;
  readonly legacy?: boolean;
}

/** Returns a configuration with three groups: `a` and `c` prefer n1, and `b` prefers n2. */
export function pairConfig({ autoFailback = false, legacy = false }: PairOptions): ClusterConfig {
  const group = (name: string, prefer: string) =>
    `[[group]]\nname = "${name}"\nprefer = ["${prefer}"]\nmembers = ["${name}1", "${name}2"]\n` +
    `[[resource]]\nname = "${name}1"\n${
      name === "a" ? VIP : `agent = "heartbeat:Dummy::${name}"`
    }\n` +
    `[[resource]]\nname = "${name}2"\nagent = "lsb:${name}"\n`;
  const { config, problems } = parseConfig(
    `[cluster]
name = "t"
keepalive = "200ms"
deadtime = "1s"
initdead = "3s"
auto_failback = ${autoFailback}
${TWO_NODES}${group("a", "n1")}${group("b", "n2")}${group("c", "n1")}
[compat]
heartbeat3 = true
legacy_failback = ${legacy}
`,
    "f",
  );
  if (config === null) throw new Error(problems.map(({ message }) => message).join("\n"));
  return config;
}

interface Host {
  member: Heartbeat3MemberEngine | null;
  generation: number;
  /** The resources that run on this host, whichever daemon started them. */
  readonly runs: Set<string>;
  readonly events: Event[];
  readonly ended: (number | string)[];
  /** When this host last sent gratuitous ARP for its virtual IP. */
  announcedAt: Instant | null;
}

interface ScheduledEvent {
  readonly at: Instant;
  readonly act: () => void;
}

export class HeartbeatPair {
  now = asInstant(1000);
  readonly hosts: Readonly<Record<string, Host>>;
  isCut = false;
  /** Called once for each datagram. Returns true to drop it. */
  isLost: () => boolean = () => false;
  /** The operations that fail, as node, action and resource: `n1 stop a2`. */
  readonly failing = new Set<string>();
  /**
   * The detected split brains. One is recorded if both hosts run the same resource after the
   * network has been healthy for twice the deadtime.
   */
  readonly splitBrains: string[] = [];
  #connectedSince = asInstant(0);
  #due: ScheduledEvent[] = [];

  constructor(readonly config: ClusterConfig) {
    const host = (): Host => ({
      member: null,
      generation: 0,
      runs: new Set(),
      events: [],
      ended: [],
      announcedAt: null,
    });
    this.hosts = { n1: host(), n2: host() };
  }

  host(name: NodeName): Host {
    return this.hosts[name] as Host;
  }

  start(self: NodeName): void {
    const host = this.host(self);
    host.generation += 1;
    host.member = new Heartbeat3MemberEngine({
      config: this.config,
      self,
      generation: host.generation,
      heartbeatGeneration: host.generation,
      authkeys: HEARTBEAT_KEYS,
      keys: [NATIVE_KEY],
      release: { version: "1", lowest: 1, highest: 1 },
      wall: WALL,
      now: this.now,
    });
    this.deliver(self, { kind: "agents", agents: new Map() });
  }

  /** Kills only the daemon. Its resources keep running. */
  kill(self: NodeName): void {
    this.host(self).member = null;
  }

  crash(self: NodeName): void {
    this.kill(self);
    this.host(self).runs.clear();
  }

  cut(isCut: boolean): void {
    this.isCut = isCut;
    this.#connectedSince = this.now;
  }

  deliver(self: NodeName, input: EngineInput): void {
    const { member } = this.host(self);
    if (member === null) return;
    for (const effect of member.step(input, this.now)) this.#carryOut(self, member, effect);
  }

  /** Submits a request. Returns null if it is accepted, and otherwise the reason. */
  ask(self: NodeName, request: AdminOrAgentRequest): string | null {
    const effects = this.host(self).member?.step(
      { kind: "request", id: 1, request, wall: WALL },
      this.now,
    ) ?? [];
    let answer: string | null = "nobody answers";
    for (const effect of effects) {
      if (effect.kind === "reply") answer = effect.problem;
      this.#carryOut(self, this.host(self).member as Heartbeat3MemberEngine, effect);
    }
    return answer;
  }

  run(length: Millis): void {
    const end = this.now + length;
    for (let steps = 0;; steps++) {
      if (steps > 20 * length + 10_000) {
        const parts = [N1, N2].map((name) => this.host(name).member?.nextPart);
        throw new Error(`endless loop, caused by ${parts.join(" and ")}`);
      }
      const wakes = [N1, N2].flatMap((name): ScheduledEvent[] => {
        const at = this.host(name).member?.deadline();
        return at === undefined ? [] : [{ at, act: () => this.deliver(name, { kind: "wake" }) }];
      });
      const [next] = [...this.#due, ...wakes].toSorted((one, other) => one.at - other.at);
      if (next === undefined || next.at > end) break;
      this.#due = this.#due.filter((due) => due !== next);
      this.now = asInstant(Math.max(this.now, next.at));
      next.act();
      this.#checkSplitBrain();
    }
    this.now = asInstant(end);
  }

  /**
   * Maps each group to the nodes that run all its members: `n1`, `n2`, `n1 n2` or an empty string.
   */
  activeNodes(): Readonly<Record<string, string>> {
    return Object.fromEntries(
      unitsOf(this.config).map(({ name, members }) => [
        name,
        [N1, N2].filter((host) => members.every(({ id }) => this.host(host).runs.has(id))).join(
          " ",
        ),
      ]),
    );
  }

  #checkSplitBrain(): void {
    if (this.isCut || this.now - this.#connectedSince < 2000) return;
    for (const id of this.host(N1).runs) {
      if (this.host(N2).runs.has(id)) this.splitBrains.push(`${id} at ${this.now}`);
    }
  }

  #carryOut(self: NodeName, member: Heartbeat3MemberEngine, effect: Effect): void {
    const host = this.host(self);
    const after = (length: Millis, act: () => void) =>
      void this.#due.push({ at: asInstant(this.now + length), act });
    switch (effect.kind) {
      case "send": {
        if (this.isCut || this.isLost()) return;
        const to = self === N1 ? N2 : N1;
        const { datagram: bytes } = effect;
        const input = { kind: "datagram", link: "bcast:eth0", bytes } as EngineInput;
        return after(NETWORK_DELAY, () => this.isCut ? undefined : this.deliver(to, input));
      }
      case "runAgent": {
        const { id, action, resource } = effect.operation;
        return after(AGENT_TIME, () => {
          // Skip the action if the daemon that started the agent has been killed since.
          if (host.member !== member) return;
          const status = this.#act(self, action, resource.id);
          const output = host.runs.has(resource.id) ? "running" : "stopped";
          const outcome = { kind: "exited", status, output, notes: [] } as const;
          this.deliver(self, {
            kind: "agentFinished",
            operation: id,
            outcome,
            wall: WALL,
            took: AGENT_TIME,
          });
        });
      }
      case "report":
        host.events.push(effect.event);
        return;
      case "exit":
        host.ended.push(effect.code);
        host.member = null;
    }
  }

  /**
   * Simulates an agent action and returns its exit status. Heartbeat resource scripts use the LSB
   * exit codes, but report whether they are running in their output.
   */
  #act(self: NodeName, action: string, id: string): number {
    if (this.failing.has(`${self} ${action} ${id}`)) return 1;
    const { runs } = this.host(self);
    if (action === "start") runs.add(id);
    if (action === "stop") runs.delete(id);
    if (action === "announce") this.host(self).announcedAt = this.now;
    const isQuestion = action === "probe" || action === "monitor";
    // A monitor of a stopped resource exits with "not running". Resource a1 (hb:vip) uses the OCF
    // code, 7. The other resources use the LSB code, 3.
    return isQuestion && !runs.has(id) ? id === "a1" ? 7 : 3 : 0;
  }
}
