/**
 * Generates `hb ban` commands, submits them as the control socket does, and checks that
 * acknowledged bans are kept and enforced.
 */
import type { Random } from "../../../src/base/mod.ts";
import {
  banAppliesToNode,
  type Instant,
  type NodeName,
  resourceHierarchyByName,
  type ResourceId,
} from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../src/engine/node/mod.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import type { Fault, ScheduledFault } from "../faults/fault.ts";
import { Violation } from "./violation.ts";

type BanCommand = AdminOrAgentRequest & { readonly kind: "ban" | "clear" };

/**
 * Generates ban commands, and sometimes the commands that clear them. Each ban has its own ID, and
 * is submitted shortly before or after one of the faults.
 */
export const generateBans = (
  random: Random,
  names: readonly NodeName[],
  faults: readonly ScheduledFault[],
): ScheduledFault[] =>
  faults.filter(() => random.chance(0.2)).flatMap((fault, index) => {
    const at = fault.at + random.pick([-500, -20, -1, 1, 300, 1500]);
    const ban = { name: random.pick(["g0", "r1_0"]), id: `ban${index}`, promoted: false };
    const ask = (after: number, request: AdminOrAgentRequest): ScheduledFault => ({
      at: at + after,
      fault: { kind: "ask", node: random.pick(names), request },
    });
    const lasts = random.chance(0.3) ? random.between(100, 3000) | 0 : undefined;
    return [
      ask(0, {
        kind: "ban",
        ...ban,
        nodes: [random.pick(names)],
        except: random.chance(0.2),
        lasts,
      }),
      ...random.chance(0.5)
        ? [ask(random.between(1, 5000), { kind: "clear", ...ban, node: null })]
        : [],
    ];
  });

/**
 * The first request ID for ban commands. It is high so that it cannot collide with the simulator's
 * other requests.
 */
const FIRST_ID = 1_000_000_000;

export class BanChecker {
  readonly #commands: { request: BanCommand; problem?: string | null }[] = [];
  /** When each node last logged a change of a runtime setting. */
  readonly #changedAt = new Map<NodeName, Instant>();

  constructor(private readonly cluster: SimulatedCluster) {
    const next = cluster.onEffect;
    cluster.onEffect = (name, effect) => {
      next(name, effect);
      if (effect.kind === "report" && effect.event.kind === "setting") {
        this.#changedAt.set(name, cluster.now);
      }
      if (effect.kind !== "reply") return;
      const command = this.#commands[effect.id - FIRST_ID];
      if (command !== undefined) command.problem = effect.problem;
    };
  }

  /** Submits a `ban` or `clear` command to its node. Returns false if `fault` is anything else. */
  submit(fault: Fault): boolean {
    if (fault.kind !== "ask") return false;
    const { node, request } = fault;
    if (request.kind !== "ban" && request.kind !== "clear") return false;
    const { cluster } = this;
    const daemon = cluster.daemons.get(node);
    if (daemon === undefined) return true;
    const id = FIRST_ID + this.#commands.push({ request }) - 1;
    cluster.note(node, `command ${JSON.stringify(request)}`);
    cluster.deliver(node, daemon, {
      kind: "request",
      id,
      request,
      confirm: true,
      wall: cluster.now,
    });
    return true;
  }

  /**
   * Throws if a resource starts on a node from which it is banned. The check is skipped for one
   * deadtime after a runtime setting changes. In that period, the node may still execute a start
   * that the DC requested before the ban.
   */
  checkStart(node: NodeName, resource: ResourceId): void {
    const { now, config } = this.cluster;
    if (this.#commands.length > 0 && now - (this.#changedAt.get(node) ?? 0) > config.deadtime) {
      this.#checkAllowed(node, resource);
    }
  }

  /**
   * Checks the bans after the cluster has recovered. A ban must exist if it was accepted, unless it
   * was cleared or has expired. A refused ban must not exist. No resource may run on a node from
   * which it is banned.
   */
  checkOutcome(): void {
    if (this.#commands.length === 0) return;
    const { cluster } = this;
    for (const [name, { node }] of cluster.daemons) {
      for (const resource of cluster.host(name).running) this.#checkAllowed(name, resource);
      const { bans = [] } = node.snapshot(cluster.now);
      for (const { request, problem } of this.#commands) {
        if (request.kind !== "ban") continue;
        const clear = this.#commands.find((one) =>
          one.request.kind === "clear" && one.request.id === request.id
        );
        const exists = bans.some(({ id }) => id === request.id);
        const expires = request.lasts !== undefined;
        if (exists && (expires || isRefusal(problem) || clear?.problem === null)) {
          throw new Violation(`${name} has the refused, lifted or expired ban ${request.id}`);
        }
        if (!exists && !expires && problem === null && (!clear || isRefusal(clear.problem))) {
          throw new Violation(`${name} has lost the acknowledged ban ${request.id}`);
        }
      }
    }
  }

  #checkAllowed(node: NodeName, resource: ResourceId): void {
    const { daemons, config, now } = this.cluster;
    const ban = daemons.get(node)?.node.snapshot(now).bans?.find((one) =>
      banAppliesToNode(one, node) &&
      resourceHierarchyByName(config).get(one.resource)?.resources.includes(resource)
    );
    if (ban !== undefined) throw new Violation(`${resource} runs on ${node} despite ${ban.id}`);
  }
}

const isRefusal = (problem: string | null | undefined): boolean =>
  problem?.includes("nothing was changed") === true;
