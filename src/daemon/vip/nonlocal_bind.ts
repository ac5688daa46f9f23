/**
 * A stateless service also runs on the nodes that lack the virtual IP, and may bind to that address.
 * The kernel allows this only with `ip_nonlocal_bind`. hb never turns the setting off, because the
 * service needs it for each reload.
 */
import {
  type ClusterConfig,
  isWitness,
  type NodeName,
  statelessResourcesOf,
} from "../../model/mod.ts";
import { configuredVipAddresses } from "../../config/mod.ts";

export function allowNonlocalBind(
  config: ClusterConfig,
  self: NodeName,
  log: (level: "info" | "warning", text: string) => void,
): void {
  if (statelessResourcesOf(config).size === 0 || isWitness(config, self)) return;
  const families = [...configuredVipAddresses(config)].map((ip) => ip.includes(":") ? 6 : 4);
  for (const family of new Set(families)) {
    const setting = `net.ipv${family}.ip_nonlocal_bind`;
    const path = `/proc/sys/${setting.replaceAll(".", "/")}`;
    try {
      if (Deno.readTextFileSync(path).trim() === "1") continue;
      Deno.writeTextFileSync(path, "1");
      log("info", `Set ${setting} to 1, so that a stateless service can bind to a virtual IP`);
    } catch (error) {
      log(
        "warning",
        `Cannot set ${setting}: ${(error as Error).message}. A stateless service that binds to a ` +
          `virtual IP cannot start until you run: sysctl ${setting}=1`,
      );
    }
  }
}
