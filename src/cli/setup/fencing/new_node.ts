/** Prepares the fencing of a host that joins a running cluster. */
import {
  type ClusterConfig,
  type NodeName,
  powerFenceDevicesOf,
  usesSbdFenceAgent,
} from "../../../model/mod.ts";
import type { CliIo } from "../../io.ts";
import { abortProcedure } from "../../ssh/failure.ts";
import type { RootShellHost } from "../../ssh/host.ts";
import type { ProcedureStep } from "../../ssh/procedure.ts";
import { PASSWORD_FILE } from "./method.ts";

/** A device that still switches the replaced machine would report every fencing as done. */
export async function requirePoweredOn(
  host: RootShellHost,
  config: ClusterConfig,
  self: NodeName,
  io: CliIo,
): Promise<void> {
  const own = powerFenceDevicesOf(config.fencing, host.name);
  for (const level of Map.groupBy(own, (device) => device.level).values()) {
    const areOff = await Promise.all(level.map(async (device) => {
      const { verify, from, timeout } = device;
      if (!verify || usesSbdFenceAgent(device) || !from.includes(self)) return false;
      const query = { id: 0, device, action: "status", target: host.name, timeout } as const;
      return (await io.runFence(query, config.name)).kind === "isOff";
    }));
    if (areOff.includes(false)) continue;
    const { name } = level[0]!;
    host.fail(
      `Wrong fence target: ${name} reports this running host as off. Give that device the new ` +
        "machine or controller with: hb config edit",
    );
  }
}

/** Without the file that `hb setup --fencing` wrote, the new node could fence no peer. */
export async function planFencePassword(
  host: RootShellHost,
  { fencing }: ClusterConfig,
  io: CliIo,
): Promise<readonly ProcedureStep[]> {
  if (!fencing.devices.some(({ params }) => params["password_script"]?.includes(PASSWORD_FILE))) {
    return [];
  }
  const [own, theirs] = [await io.readFile(PASSWORD_FILE), await host.read(PASSWORD_FILE)];
  if (!own.ok && theirs === null) {
    abortProcedure(`Cannot read ${PASSWORD_FILE}: ${own.problem}. Run the command on another node`);
  }
  return !own.ok || own.value === theirs ? [] : [{
    where: host.name,
    what: `write ${PASSWORD_FILE}`,
    run: () => host.write(PASSWORD_FILE, own.value, "600"),
  }];
}
