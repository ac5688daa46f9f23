/** Detects that this host is a virtual machine, which its hypervisor can pause. */
import { readText } from "../../host/file/text_file.ts";
import { runHostUtility } from "../../host/process/run_tool.ts";

let detected: Promise<boolean> | undefined;

export const isVirtualMachine = (): Promise<boolean> => detected ??= detect();

/** systemd also knows aarch64's hypervisors, and that Xen's dom0 is no guest. */
async function detect(): Promise<boolean> {
  const { status } = await runHostUtility(["systemd-detect-virt", "--vm", "--quiet"], 5000);
  if (status === 0 || status === 1) return status === 0;
  const processors = await readText("/proc/cpuinfo");
  return processors.ok && /^flags\s*:.*\bhypervisor\b/m.test(processors.value);
}
