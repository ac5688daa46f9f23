/** Builds fence device configurations for tests. */
import { asFenceDeviceName, type FenceDeviceConfig, type NodeName } from "../../src/model/mod.ts";

/**
 * Returns a fence device of the kind `command` that can fence all `nodes` and that all of them may
 * use. By default it has no retries, power state verification or monitor.
 */
export const fenceDevice = (
  name: string,
  nodes: readonly NodeName[],
  changes: Partial<FenceDeviceConfig> = {},
): FenceDeviceConfig => ({
  name: asFenceDeviceName(name),
  agent: { kind: "command", command: [name] },
  params: {},
  targets: Object.fromEntries(nodes.map((node) => [node, node])),
  from: nodes,
  level: 1,
  action: null,
  delay: {},
  randomDelay: 0,
  unfencing: false,
  allowSharedPlug: false,
  timeout: 20_000,
  retries: 0,
  verify: false,
  monitor: 0,
  ...changes,
});
