/**
 * Test fence devices of every kind. Each uses a file as its power switch, which the test can
 * inspect.
 */
import {
  asNodeName,
  type FenceAgentRef,
  type FenceDeviceConfig,
  type NodeName,
} from "../../../src/model/mod.ts";
import { fenceDevice } from "../../support/fence_device.ts";
import type { FenceAgentOperation } from "../../../src/engine/fencing/mod.ts";
import type { FenceAgentPathsAndNames } from "../../../src/daemon/fence/call.ts";

export const n2: NodeName = asNodeName("n2");
const PATH = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/**
 * Returns fence agent settings whose search paths begin with subdirectories of `dir`, so that a
 * test can supply its own agents and plugins.
 */
export const fenceHostIn = (dir: string): FenceAgentPathsAndNames => ({
  cluster: "test",
  node: asNodeName("n1"),
  path: [`${dir}/bin`, ...PATH],
  plugins: [`${dir}/plugins`, "/usr/lib/stonith/plugins/external"],
  pluginScripts: "/usr/share/cluster-glue",
});

export const fenceDeviceFor = (
  agent: FenceAgentRef,
  params: Readonly<Record<string, string>> = {},
): FenceDeviceConfig =>
  fenceDevice("power", [asNodeName("n1")], { agent, params, targets: { [n2]: "plug-7" } });

export function fenceOperationFor(
  device: FenceDeviceConfig,
  action: FenceAgentOperation["action"],
  timeout = 20_000,
): FenceAgentOperation {
  return { id: 1, device, action, target: action === "monitor" ? null : n2, timeout };
}

/** A kind of fence agent, with devices of that kind that work, fail, hang or are missing. */
export interface FenceDeviceKind {
  readonly name: string;
  /** The package that this machine lacks for the tests, or null if they can run. */
  readonly lacks: string | null;
  /** True if the device can report that a node is powered off. */
  readonly reportsPowerState: boolean;
  /** Creates a working device. The node is on unless `powerStateFile(dir)` contains `off`. */
  readonly works: (dir: string) => Promise<FenceDeviceConfig>;
  readonly fails: (dir: string) => Promise<FenceDeviceConfig>;
  /** Creates a device that blocks for longer than any test waits. */
  readonly hangs: (dir: string) => Promise<FenceDeviceConfig>;
  readonly missing: FenceDeviceConfig;
}

export const powerStateFile = (dir: string): string => `${dir}/plug-7`;

/** A script that switches the power. The action is in $1 and the plug in $2. */
const SWITCH = `
case $1 in
  off | on) echo $1 >"$state/$2" ;;
  reboot | reset) echo off >"$state/$2"; echo on >"$state/$2" ;;
  monitor) ;;
  status) [ -z "$2" ] || ! grep -qx off "$state/$2" || exit 2 ;;
  *) exit 1 ;;
esac`;
const FAILS =
  `echo "trying with \${password}"; echo "the switch \${password} is stuck" >&2; exit 1`;
const HANGS = `echo "waits for the switch"; sleep 600 & echo $! >"$state/child"; wait`;

async function script(path: string, body: string): Promise<void> {
  await Deno.mkdir(path.slice(0, path.lastIndexOf("/")), { recursive: true });
  await Deno.writeTextFile(path, `#!/bin/sh\n${body}\n`, { mode: 0o755 });
}

const exists = (path: string): Promise<boolean> => Deno.stat(path).then(() => true, () => false);

/** Devices that run a test script as their fence command. */
export const COMMAND_DEVICES: FenceDeviceKind = {
  name: "a command",
  lacks: null,
  reportsPowerState: true,
  works: (dir) => command(dir, SWITCH),
  fails: (dir) => command(dir, FAILS),
  hangs: (dir) => command(dir, HANGS),
  missing: fenceDeviceFor({ kind: "command", command: ["/no/such/switch"] }),
};

async function command(dir: string, body: string): Promise<FenceDeviceConfig> {
  await script(`${dir}/bin/switch`, body);
  return fenceDeviceFor(
    { kind: "command", command: ["switch"] },
    { state: dir, password: "sesame" },
  );
}

/**
 * Devices that run a test script as an external/ STONITH plugin. It logs errors with ha_log.sh,
 * like cluster-glue's plugins.
 */
export const STONITH_PLUGIN_DEVICES: FenceDeviceKind = {
  name: "a STONITH plugin",
  lacks: await exists("/usr/share/cluster-glue/ha_log.sh") ? null : "cluster-glue",
  reportsPowerState: false,
  works: (dir) => plugin(dir, SWITCH),
  fails: (dir) => plugin(dir, `ha_log.sh err "the switch $password is stuck"; exit 1`),
  hangs: (dir) => plugin(dir, HANGS),
  missing: fenceDeviceFor({ kind: "stonith", name: "external/nosuch" }),
};

async function plugin(dir: string, body: string): Promise<FenceDeviceConfig> {
  await script(`${dir}/plugins/switch`, body);
  return fenceDeviceFor(
    { kind: "stonith", name: "external/switch" },
    { state: dir, password: "sesame" },
  );
}

/**
 * Test devices that use fence_dummy from the fence-agents package. This agent has no outlets
 * (plugs), so its status file holds the power state of only one node.
 */
export const FENCE_AGENT_DEVICES: FenceDeviceKind = {
  name: "fence_dummy of fence-agents",
  lacks: await exists("/usr/sbin/fence_dummy") ? null : "fence-agents",
  reportsPowerState: true,
  works: async (dir) => {
    await Deno.writeTextFile(powerStateFile(dir), "on");
    return dummy({ status_file: powerStateFile(dir) });
  },
  fails: () => Promise.resolve(dummy({ type: "fail", plug: "7", power_timeout: "1" })),
  hangs: (dir) => Promise.resolve(dummy({ status_file: powerStateFile(dir), delay: "600" })),
  missing: fenceDeviceFor({ kind: "fence", name: "fence_nosuch" }),
};

const dummy = (params: Readonly<Record<string, string>>): FenceDeviceConfig =>
  fenceDeviceFor({ kind: "fence", name: "fence_dummy" }, params);
