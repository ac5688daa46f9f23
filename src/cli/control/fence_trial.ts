/**
 * `hb fence test`: checks that this host can reach a fence device and that the device knows its
 * target nodes.
 */
import type { FenceAgentOperation, FenceAgentResult } from "../../engine/fencing/mod.ts";
import {
  type ClusterConfig,
  type FenceDeviceConfig,
  type Millis,
  type NodeName,
  reasonToRefuseFencing,
} from "../../model/mod.ts";
import { readAndParseConfigFile } from "../config_file.ts";
import { printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { hasCallableFenceAgent } from "./fence_effect.ts";
import { formatAlignedTable } from "../help/help.ts";
import type { CliIo } from "../io.ts";

interface Row {
  readonly step: string;
  readonly took: Millis;
  readonly output: string;
  readonly wrong: boolean;
}

export async function testFenceDevice(name: string, file: string, io: CliIo): Promise<ExitCode> {
  const config = await readAndParseConfigFile(file, io);
  if (!config.ok) return printCommandFailure(config.problem, io);
  const { devices } = config.value.fencing;
  const device = devices.find((each) => each.name as string === name);
  if (device === undefined) {
    const names = devices.map((each) => each.name).join(", ") || "none";
    io.printError(
      `Cannot test ${name}: ${file} has no such [[fence]] device; configured devices: ${names}`,
    );
    return ExitCode.couldNot;
  }
  if (!hasCallableFenceAgent(device)) {
    io.printError(
      `Cannot test ${name}: a ${device.agent.kind} device has no fence agent to call`,
    );
    return ExitCode.couldNot;
  }
  const rows: Row[] = [...await checkMetadata(device, io)];
  for (const operation of operationsOf(device)) {
    rows.push(await runStep(operation, config.value, io));
  }
  const table = rows.map(({ step, took, output }) => [step, `${Math.round(took)} ms`, output]);
  io.print(formatAlignedTable([["STEP", "TIME", "RESULT"], ...table]));
  const wrong = rows.filter((row) => row.wrong).length;
  if (wrong === 0) return ExitCode.done;
  io.printError(`${wrong} of ${rows.length} steps failed`);
  return ExitCode.couldNot;
}

/**
 * Tests the fence agent's metadata query. Returns no table row if it succeeds. If it fails, returns
 * one row with the error and a note that hb assumes the standard fence agent interface.
 */
async function checkMetadata(
  { agent, timeout }: FenceDeviceConfig,
  io: CliIo,
): Promise<readonly Row[]> {
  if (agent.kind !== "fence") return [];
  const start = io.now();
  const metadata = await io.queryFenceMetadata(agent.name, timeout);
  if (metadata.ok) return [];
  const warning = `${metadata.problem}; assuming the standard fence agent interface`;
  return [{ step: "metadata", took: io.now() - start, output: warning, wrong: false }];
}

/**
 * Returns the operations with which to test a fence device. A STONITH plugin gets only a `monitor`
 * operation, because such plugins cannot query a node's power state.
 */
function operationsOf(device: FenceDeviceConfig): readonly FenceAgentOperation[] {
  const { timeout } = device;
  const monitor: FenceAgentOperation = { id: 0, device, action: "monitor", target: null, timeout };
  if (device.agent.kind === "stonith") return [monitor];
  const targets = Object.keys(device.targets) as NodeName[];
  return [
    // Skip the `monitor` action if the device uses unfencing, because the daemon never monitors
    // such a device. With fence_scsi, `monitor` fails until the node is unfenced.
    ...device.unfencing ? [] : [monitor],
    ...targets.map((target, index): FenceAgentOperation => ({
      ...{ id: index + 1, device, target, timeout },
      action: "status",
    })),
  ];
}

async function runStep(
  operation: FenceAgentOperation,
  config: ClusterConfig,
  io: CliIo,
): Promise<Row> {
  const start = io.now();
  const { action, device, target } = operation;
  const refusal = target === null
    ? null
    : reasonToRefuseFencing(config.fencing, device.name, target);
  const outcome: FenceAgentResult = refusal === null
    ? await io.runFence(operation, config.name)
    : { kind: "failed", why: refusal };
  return {
    step: target === null ? action : `${action} of ${target}`,
    took: io.now() - start,
    output: describeOutcome(operation, outcome),
    wrong: outcome.kind === "failed",
  };
}

function describeOutcome(
  { action, device }: FenceAgentOperation,
  outcome: FenceAgentResult,
): string {
  switch (outcome.kind) {
    case "done":
      if (device.unfencing) return "has storage access";
      return action === "status" ? "powered on" : "ok";
    case "isOff":
      return device.unfencing ? "no storage access" : "powered off";
    case "failed":
      return `failed: ${outcome.why}`;
  }
}
