/** Performs this node's automatic duties (`engine/node/replicas/duties.ts`), one at a time. */
import type { PgsqlDuty } from "../../../engine/node/mod.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import {
  dataStatusName,
  DISCONNECTED_MARK,
  isPgsql,
  type Millis,
  type ResourceId,
} from "../../../model/mod.ts";
import { AutoRejoin, type AutoRejoinHost } from "./auto_rejoin.ts";
import type { LocalPgsql } from "./local_pgsql.ts";
import { RestartDuty } from "./restart_duty.ts";

const POLL: Millis = 1000;
/** Commits wait for these duties. */
const URGENT: readonly PgsqlDuty["kind"][] = ["reconnect", "detach"];
const REPEAT: Millis = 250;
/** The score that the agent gives to the winner of its own election. */
const ELECTED = "1000";

export interface DutyHost extends AutoRejoinHost {
  readonly pgsql: (id: ResourceId) => LocalPgsql | undefined;
}

export class DutyRunner {
  readonly #task = new PeriodicTask(() => this.#poll(), "the duties of PostgreSQL");
  readonly #rejoin: AutoRejoin;
  #detachProblem: string | null = null;

  constructor(socket: string, private readonly daemon: DutyHost) {
    this.#rejoin = new AutoRejoin(socket, daemon);
  }

  /** Call this at the start, and after each change of the configuration. */
  configure(): void {
    this.#task.runAfter(POLL);
  }

  close(): void {
    this.#task.close();
  }

  async #poll(): Promise<Millis> {
    const { clones, resources } = this.daemon.config();
    const isOn = clones.some(({ meta }) => meta.promotable) &&
      resources.some(({ agent }) => isPgsql(agent));
    const { node, duties: all = [] } = isOn ? this.daemon.snapshot() : {};
    const duties = all.filter((duty) => duty.node === node && duty.isAutomatic);
    this.#rejoin.forgetAllBut(duties);
    // The next duty needs a new snapshot.
    for (const duty of duties) {
      if (await this.#perform(duty)) return URGENT.includes(duty.kind) ? REPEAT : POLL;
    }
    return isOn ? POLL : Infinity;
  }

  /** Returns false if the duty must wait. */
  async #perform(duty: PgsqlDuty): Promise<boolean> {
    const { daemon } = this;
    const { resource: id, node } = duty;
    const server = daemon.pgsql(id);
    switch (duty.kind) {
      case "elect": {
        daemon.log("info", `Standby elected: ${id} on ${node} has the data of every node`);
        const name = `master-${id}`;
        daemon.request({ kind: "attribute", node, scope: "reboot", name, value: ELECTED });
        return true;
      }
      case "detach":
        if (server) await this.#detach(duty, server);
        return true;
      case "restart":
        if (server) await new RestartDuty(id, daemon).perform(server);
        return true;
      case "cancel":
        await new RestartDuty(id, daemon).cancel(duty.reason);
        return true;
      case "reconnect":
        await server?.reconnect();
        return true;
      default:
        return await this.#rejoin.attempt(duty);
    }
  }

  /** The engine stores the mark only once that is safe, as it does for the agent. */
  async #detach(
    { resource: id, standby: node }: PgsqlDuty & { readonly kind: "detach" },
    server: LocalPgsql,
  ): Promise<void> {
    if (!server.hasDisconnected(node)) {
      const mark = { name: dataStatusName(id), value: DISCONNECTED_MARK, fromAgent: true };
      return this.daemon.request({ kind: "attribute", node, scope: "forever", ...mark });
    }
    const problem = await server.release(node);
    if (problem === null) {
      this.daemon.log("info", `Commits released: ${id} commits without ${node}`);
    } else if (problem !== this.#detachProblem) {
      this.daemon.log("warning", `Commits not released: ${id} waits for ${node}: ${problem}`);
    }
    this.#detachProblem = problem;
  }
}
