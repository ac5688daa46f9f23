/** Takes this node's turn in a restart that keeps the roles, and passes the turn on. */
import type { AdminOrAgentRequest, ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import {
  type Millis,
  type NodeName,
  type ResourceId,
  RESTART,
  restartAttributeName,
} from "../../../model/mod.ts";
import { sleep } from "../probe.ts";
import type { LocalPgsql } from "./local_pgsql.ts";

/** The time for which a waiting `hb restart` can read the reason for a failure. */
const FAILURE_SHOWN: Millis = 3000;
/** The engine needs a step to see a new sample. */
const STEP: Millis = 100;

export interface RestartHost {
  readonly snapshot: () => ClusterStatusSnapshot;
  readonly request: (request: AdminOrAgentRequest) => void;
  readonly log: (level: "info" | "warning", text: string) => void;
}

export class RestartDuty {
  constructor(private readonly id: ResourceId, private readonly daemon: RestartHost) {}

  async perform(server: LocalPgsql): Promise<void> {
    const { id, daemon } = this;
    // The files may have been edited since the last sample, which can change the order.
    await server.watch.refresh();
    await sleep(STEP);
    const { node, duties = [] } = daemon.snapshot();
    const duty = duties.find((one) => one.node === node && one.resource === id);
    if (duty?.kind !== "restart") return;
    this.#set(node, RESTART.running);
    daemon.log("info", `Database restarting: ${id} keeps its role, as hb restart has requested`);
    const problem = await server.restart();
    if (problem !== null) return await this.cancel(problem);
    this.#set(node, null);
  }

  /** The servers that have not had their turn keep running. */
  async cancel(problem: string): Promise<void> {
    const reason = problem.replaceAll(/\s+/g, " ").slice(0, 500);
    const { node, nodes } = this.daemon.snapshot();
    this.daemon.log("warning", `Database restart failed: ${this.id}: ${reason}`);
    for (const { name } of nodes) this.#set(name, name === node ? reason : null);
    await sleep(FAILURE_SHOWN);
    const own = this.daemon.snapshot().nodes.find(({ name }) => name === node);
    if (own?.attributes.transient[restartAttributeName(this.id)] === reason) this.#set(node, null);
  }

  #set(node: NodeName, value: string | null): void {
    const name = restartAttributeName(this.id);
    this.daemon.request({ kind: "attribute", node, scope: "reboot", name, value });
  }
}
