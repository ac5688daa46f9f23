/** Checks `[[fence]]` devices that revoke storage access. */
import { usesScsiReservations } from "../../model/mod.ts";
import { fencePlugsByTargetNode } from "../build/fencing.ts";
import type { ParsedFenceDeviceTable } from "../schema/fence_schema.ts";
import type { TomlPath } from "../toml/tree.ts";
import type { ConfigValidationContext } from "./checking.ts";

export function checkUnfencing(
  checking: ConfigValidationContext,
  path: TomlPath,
  device: ParsedFenceDeviceTable,
): void {
  const { agent, unfencing, action, params } = device;
  if (agent === undefined || !(unfencing || usesScsiReservations(agent))) return;
  const refuse = (keys: TomlPath, message: string): void =>
    checking.error([...path, ...keys], message);
  if (action === "reboot") {
    refuse(
      ["action"],
      'Cannot use action = "reboot": a device with unfencing only revokes access; remove action',
    );
  }
  if (agent.kind !== "fence" && agent.kind !== "command") {
    refuse(
      ["unfencing"],
      'Cannot use unfencing = true: it requires a fence_NAME agent or agent = "command"',
    );
  }
  if (agent.kind !== "fence" || !usesScsiReservations(agent)) return;
  if (unfencing === false) {
    refuse(
      ["unfencing"],
      `Cannot use unfencing = false: ${agent.name} requires it; remove the key`,
    );
  }
  if (params !== undefined && !("devices" in params)) {
    refuse(
      ["agent"],
      `Cannot use agent = "${agent.name}": the shared disks are missing; add params = ` +
        '{ devices = "/dev/disk/by-id/…" }',
    );
  }
  const isMultipath = agent.name === "fence_mpath";
  if (params !== undefined && "key" in params) {
    const remedy = isMultipath ? SET_KEYS : "remove it, and hb generates the keys";
    refuse(["params", "key"], `Cannot use params.key: each node needs its own key; ${remedy}`);
  }
  const problem = isMultipath ? multipathKeyProblem(device) : null;
  if (problem !== null) {
    refuse([device.nodes ? "nodes" : "agent"], `Cannot use fence_mpath: ${problem}; ${SET_KEYS}`);
  }
}

const SET_KEYS = "copy each node's reservation_key from /etc/multipath.conf, as in " +
  'nodes = { node1 = "1", node2 = "2" }';

/**
 * Validates the format of the reservation keys for fence_mpath. The agent compares keys as text. If
 * a key had another format, the agent would not find it and would report the node as already
 * fenced.
 */
function multipathKeyProblem(device: ParsedFenceDeviceTable): string | null {
  if (device.nodes === undefined) return null;
  if (device.nodes?.kind !== "plugs") return "the nodes have no reservation keys";
  const keys = Object.values(fencePlugsByTargetNode(device, [])).filter((key) => key !== undefined);
  const invalid = keys.find((key) => !/^[1-9a-f][0-9a-f]{0,15}$/.test(key));
  if (invalid !== undefined) {
    return `the key "${invalid}" must be 1 to 16 lower-case hexadecimal digits, without 0x or ` +
      "leading zeros";
  }
  return new Set(keys).size < keys.length ? "two nodes have the same key" : null;
}
