/** The steps of an uninstallation that concern the units which hb used to start. */
import { parseConfig } from "../../config/mod.ts";
import { shellCommand } from "../../base/mod.ts";
import { listStartGuardFiles } from "../../daemon/mod.ts";
import { DEFAULT_CONFIG_PATH } from "../command.ts";
import type { CliIo } from "../io.ts";
import { type HbInstallContext, type InstallStepErrorOrNull, removeInstalledFile } from "./job.ts";

/** The link that enables hb may remain, and nothing would permit the start of a guarded unit. */
export async function removeStartGuards(job: HbInstallContext): Promise<InstallStepErrorOrNull> {
  const { status, output } = await job.io.runTool(listStartGuardFiles(), 1024 * 1024);
  if (status !== 0) return `Cannot list the start guards: ${output}`;
  for (const path of output.split("\n").filter((line) => line.startsWith("/"))) {
    const problem = await removeInstalledFile(job, path);
    if (problem !== null) return problem;
  }
  return null;
}

/**
 * Prints the systemd services that hb managed and that are disabled at boot. Uninstalling hb leaves
 * them disabled, because another node may still be running them.
 */
export async function printServicesDisabledAtBoot(io: CliIo): Promise<void> {
  const text = await io.readFile(DEFAULT_CONFIG_PATH);
  const resources = text.ok
    ? parseConfig(text.value, DEFAULT_CONFIG_PATH).config?.resources ?? []
    : [];
  const disabled: string[] = [];
  const single: string[] = [];
  for (const { agent, stateless } of resources) {
    if (agent.class !== "systemd" && agent.class !== "lsb") continue;
    // Match any line of the output, because for an init script systemctl first prints a line about
    // systemd-sysv-install.
    const { output } = await io.runTool(["systemctl", "is-enabled", agent.type]);
    if (!/^disabled$/m.test(output)) continue;
    disabled.push(agent.type);
    if (!stateless) single.push(agent.type);
  }
  if (disabled.length === 0) return;
  io.print([
    `Managed units stay disabled: nothing starts ${disabled.join(", ")} on this host now.`,
    single.length === 0
      ? "To run them without hb, run:"
      : `To run them without hb, make sure that no other node runs ${single.join(", ")}, then run:`,
    `  systemctl enable --now ${shellCommand(disabled)}`,
  ]);
}
