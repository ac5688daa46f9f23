/** Names the fencing methods that fit the hosts. */
import type { ClusterConfig } from "../../../model/mod.ts";
import { runAllOrAbort } from "../../ssh/failure.ts";
import type { RootShellHost } from "../../ssh/host.ts";
import type { Method } from "./method.ts";
import { METHODS } from "./methods.ts";
import { readKeys, sharedDisksOf } from "./scsi.ts";

export async function fittingMethods(
  config: ClusterConfig,
  hosts: readonly RootShellHost[],
): Promise<readonly Method[]> {
  const reserves = sharedDisksOf(config).map(readKeys).join(" && ") || "false";
  // It prints, for example, `kvm QEMU SeaBIOS +reservations`.
  const describe = `systemd-detect-virt || true
cat /sys/class/dmi/id/sys_vendor /sys/class/dmi/id/bios_vendor || true
if [ -e /dev/ipmi0 ]; then echo +ipmi; fi
if { ${reserves}; } >/dev/null; then echo +reservations; fi`;
  const descriptions = await runAllOrAbort(
    hosts,
    async (host) => (await host.shell.run(describe)).stdout.replaceAll("\n", " "),
  );
  return Object.values(METHODS).filter(({ fits }) => descriptions.every((one) => fits.test(one)));
}
