/** Runs a single-member etcd on a lab node that is not part of the cluster. */
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { withInheritableRealTimePriority } from "../../../src/cli/demo/lab/child_process.ts";
import { spawnEtcd } from "../../support/etcd_process.ts";

export class Etcd {
  readonly url: string;
  readonly #host: LabNode;
  #process: Deno.ChildProcess | null = null;

  /** etcd will listen on the address of the host's last network interface. */
  constructor(host: LabNode) {
    this.#host = host;
    this.url = `http://${host.vethLinks.at(-1)?.address}:2379`;
  }

  start(): void {
    this.#process = spawnEtcd({
      dataDirectory: `${this.#host.directory}/etcd`,
      clientUrl: this.url,
      // Run etcd at real-time priority. Otherwise a busy machine could delay its replies beyond the
      // arbiter's timeout.
      wrap: (command) => this.#host.space.enter(withInheritableRealTimePriority(command)),
    });
  }

  async kill(): Promise<void> {
    this.#host.killAll("etcd");
    await this.#process?.status;
  }

  signal(signal: Deno.Signal): void {
    for (const pid of this.#host.processes("etcd")) Deno.kill(pid, signal);
  }

  /** Returns the key's value, or an empty string if the key does not exist. */
  async valueOf(key: string): Promise<string> {
    const get = `ETCDCTL_API=3 etcdctl --endpoints=${this.url} get ${key} --print-value-only`;
    return (await this.#host.shell(get)).trim();
  }
}
