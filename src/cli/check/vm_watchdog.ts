/** Names the resources whose failover would wait because this host is a virtual machine. */
import type { ConfigParseResult, ConfigProblem } from "../../config/mod.ts";
import {
  type NodeName,
  resourcesHeldByVmWatchdog,
  VM_WATCHDOG_PROBLEM,
  VM_WATCHDOG_REMEDY,
} from "../../model/mod.ts";
import { joinWithAnd } from "../../views/status/mod.ts";
import type { CliIo } from "../io.ts";

export async function checkVmWatchdog(
  { config, locate }: ConfigParseResult,
  node: NodeName,
  file: string,
  io: CliIo,
): Promise<readonly ConfigProblem[]> {
  const held = config === null ? [] : resourcesHeldByVmWatchdog(config, node);
  if (held.length === 0 || !await io.isVirtualMachine()) return [];
  const message = `Failover not possible: ${joinWithAnd(held)} would wait for hb fence confirm ` +
    `${node}, because ${VM_WATCHDOG_PROBLEM}; ${VM_WATCHDOG_REMEDY}`;
  const position = locate(config?.watchdog ? ["watchdog"] : ["fence", 0]);
  return [{ severity: "warning", file, ...position, message }];
}
