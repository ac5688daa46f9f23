/**
 * The load on a shared disk: a client that writes throughout the test, and the users and jobs of
 * the current round. Its checks return a description of the problem, or null.
 */
import { type LabHttpPoller, labNow } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import {
  type DiskUser,
  hasUser,
  isMirrorErased,
  type SharedDisk,
  startUser,
  stopUser,
} from "../../support/lab/shared_disk.ts";
import { lostWrites } from "./checker.ts";
import type { LoadAction } from "./plan.ts";
import { jobUnit, RECORDS_PATH } from "./workload.ts";

/** The client counts as served if its last response is at most this many milliseconds old. */
const FRESH = 1000;

export class DiskLoad {
  readonly #users = new Map<DiskUser, BootedHost>();
  readonly #jobs = new Set<string>();

  constructor(
    private readonly hosts: readonly BootedHost[],
    readonly disk: SharedDisk,
    private readonly client: LabHttpPoller,
    private readonly record: (line: string) => void,
  ) {}

  async perform({ kind, name }: LoadAction, host: BootedHost): Promise<void> {
    if (kind === "user") {
      this.record(`${host.name}: ${name} opens the disk`);
      this.#users.set(name, host);
      return await startUser(host, name);
    }
    this.#jobs.add(jobUnit(name));
    await this.#onAllHosts(`systemctl enable --now ${jobUnit(name)}`);
  }

  /** Ends the users and jobs. The cluster must have recovered while they were still present. */
  async end(): Promise<void> {
    for (const unit of this.#jobs) await this.#onAllHosts(`systemctl disable --now ${unit}`);
    for (const [user, host] of this.#users) await stopUser(host, user);
    this.#jobs.clear();
    this.#users.clear();
  }

  outage(): string | null {
    const isServed = labNow() - (this.client.last?.at ?? -Infinity) < FRESH;
    return isServed ? null : "the client's writes are not acknowledged";
  }

  /** Checks the mirrors, and that the active host has every acknowledged write. */
  async dataLoss(active: BootedHost): Promise<string | null> {
    for (const host of this.hosts) {
      if (await isMirrorErased(host)) return `Mirror erased: ${host.name} ran it without the disk`;
    }
    const acknowledged = this.client.answers.map(({ from }) => from);
    this.record(`checking ${acknowledged.length} acknowledged writes on ${active.name}`);
    return lostWrites(acknowledged, await active.shell(`cat ${RECORDS_PATH}`));
  }

  async endedContainer(): Promise<string | null> {
    const host = this.#users.get("container");
    if (host === undefined || await hasUser(host, "container")) return null;
    return `Idle container ended: it no longer runs on ${host.name}`;
  }

  async #onAllHosts(script: string): Promise<void> {
    this.record(`all hosts# ${script}`);
    await Promise.all(this.hosts.map((host) => host.shell(script)));
  }
}
