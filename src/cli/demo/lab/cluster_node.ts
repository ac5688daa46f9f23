/** What every host of a lab is asked about the cluster, whatever kind of host it is. */
import { request } from "../../../daemon/mod.ts";
import type { StatusDocument } from "../../../views/status/mod.ts";
import type { Cable } from "./cable.ts";
import type { Ended } from "./command.ts";
import type { Ground } from "./site.ts";
import { until } from "./until.ts";

export abstract class ClusterNode {
  constructor(protected readonly ground: Ground) {}

  get name(): string {
    return this.ground.name;
  }

  /** eth0 (the service's), eth1 … */
  get cables(): readonly Cable[] {
    return this.ground.cables;
  }

  /** The daemon's control socket, as this machine sees it. */
  abstract get socket(): string;

  /** A command as an administrator types it on this node. */
  abstract hb(...args: readonly string[]): Promise<Ended>;

  protected abstract log(): Promise<string>;

  async cutSilently(): Promise<void> {
    await Promise.all(this.cables.map((cable) => cable.cutSilently()));
  }

  /** All addresses but its own, as after its power was off. */
  protected async forgetAddresses(): Promise<void> {
    await Promise.all(this.cables.map((cable) => cable.forgetAddresses()));
  }

  async mendSilently(): Promise<void> {
    await Promise.all(this.cables.map((cable) => cable.mendSilently()));
  }

  /** A GET on the daemon's own socket; null: no daemon answers. */
  async get(path: string): Promise<{ readonly status: number; readonly body: string } | null> {
    const answer = await request(this.socket, "GET", path);
    return answer.ok ? answer.value : null;
  }

  /** All that the daemon knows; null: no daemon answers. */
  async status(): Promise<StatusDocument | null> {
    const answer = await this.get("/api/v1/status");
    return answer === null ? null : JSON.parse(answer.body);
  }

  /** Waits until this node's daemon says that `unit` runs on `holder` (null: nowhere). */
  async sees(unit: string, holder: string | null, bound: number): Promise<void> {
    await until(
      `${this.name} sees ${unit} on ${holder ?? "no node"}`,
      bound,
      async () => {
        const document = await this.status();
        const view = document?.snapshot.units.find(({ name }) => name === unit);
        return view !== undefined && view.holder === holder;
      },
      () => this.lastWords(),
    );
  }

  /** The end of its log and how it sees the cluster, for whoever looks at a failure. */
  async lastWords(): Promise<string> {
    const log = await this.log();
    const units = (await this.status())?.snapshot.units
      .map(({ name, holder, blocked }) => `${name} on ${holder}${blocked ? ` (${blocked})` : ""}`);
    return `\n${this.name}: ${units?.join(", ") ?? "the daemon is not responding"}\n` +
      log.split("\n").slice(-25).map((line) => `  ${this.name}| ${line}`).join("\n");
  }
}
