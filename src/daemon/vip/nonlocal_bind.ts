/**
 * A stateless service also runs on the nodes that lack the virtual IP, and may bind to that address.
 * The kernel allows this only with `ip_nonlocal_bind`. hb never turns the setting off, because the
 * service needs it for each reload. It restores the setting, because `sysctl --system` can reset it
 * at any time.
 */
import {
  type ClusterConfig,
  isWitness,
  type Millis,
  type NodeName,
  statelessResourcesOf,
} from "../../model/mod.ts";
import { configuredVipAddresses } from "../../config/mod.ts";
import { PeriodicTask } from "../../host/system/periodic_task.ts";

const INTERVAL: Millis = 5000;

export class NonlocalBind {
  /** The sysctls that the configuration needs. */
  #settings: ReadonlySet<string> = new Set();
  /** The result of the last attempt for each sysctl. A repeated failure is not logged. */
  readonly #last = new Map<string, "on" | "failed">();
  readonly #task: PeriodicTask;

  constructor(
    private readonly self: NodeName,
    private readonly log: (level: "info" | "warning", text: string) => void,
    private readonly root: string = "/proc/sys",
    private readonly interval: Millis = INTERVAL,
  ) {
    this.#task = new PeriodicTask(() => {
      this.ensure();
      return this.#settings.size === 0 ? Infinity : interval;
    }, "the check of ip_nonlocal_bind");
  }

  configure(config: ClusterConfig): void {
    const isNeeded = statelessResourcesOf(config).size > 0 && !isWitness(config, this.self);
    this.#settings = new Set(
      [...isNeeded ? configuredVipAddresses(config) : []]
        .map((ip) => `net.ipv${ip.includes(":") ? 6 : 4}.ip_nonlocal_bind`),
    );
    this.ensure();
    if (isNeeded) this.#task.runAfter(this.interval);
  }

  /** Turns the needed sysctls on. Call it before a start, which cannot wait for the next check. */
  ensure(): void {
    for (const setting of this.#settings) this.#last.set(setting, this.#turnOn(setting));
  }

  close(): void {
    this.#task.close();
  }

  #turnOn(setting: string): "on" | "failed" {
    const path = `${this.root}/${setting.replaceAll(".", "/")}`;
    const last = this.#last.get(setting);
    try {
      if (Deno.readTextFileSync(path).trim() === "1") return "on";
      Deno.writeTextFileSync(path, "1");
    } catch (error) {
      if (last === "failed") return last;
      this.log(
        "warning",
        `Cannot set ${setting}: ${(error as Error).message}. A stateless service that binds to a ` +
          `virtual IP cannot start until you run: sysctl ${setting}=1`,
      );
      return "failed";
    }
    const purpose = "so that a stateless service can bind to a virtual IP";
    if (last === "on") {
      this.log(
        "warning",
        `Sysctl reset: another program turned ${setting} off. hb set it to 1 again, ${purpose}. ` +
          "Remove the setting from /etc/sysctl.conf and /etc/sysctl.d",
      );
    } else this.log("info", `Set ${setting} to 1, ${purpose}`);
    return "on";
  }
}
