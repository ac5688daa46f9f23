/** Finds and tests the devices of a fencing method, and writes them into a configuration. */
import {
  composeTomlEdits,
  insertTomlItem,
  readTomlValue,
  setTomlValue,
  type TomlTable,
  unsetTomlValue,
} from "../../../config/mod.ts";
import { type ClusterConfig, isTwoNodeCluster } from "../../../model/mod.ts";
import type { CliIo } from "../../io.ts";
import {
  abortProcedure,
  parseConfigOrAbort,
  runAllOrAbort,
  unwrapOrAbort,
} from "../../ssh/failure.ts";
import { type RootShellHost, sh } from "../../ssh/host.ts";
import type { ProcedureStep } from "../../ssh/procedure.ts";
import { Obstacles } from "../obstacles.ts";
import { callAgent } from "./agent.ts";
import { type Device, type Method, PASSWORD_FILE } from "./method.ts";
import type { DeviceChoice } from "./options.ts";

export interface Protection {
  /** The configuration with the choice. */
  readonly text: string;
  /** Lines for the plan. */
  readonly notes: readonly string[];
  /** They run once hb and cluster.toml are on the hosts, and before any service stops. */
  readonly steps: readonly ProcedureStep[];
}

/** Changes no host, and aborts with every obstacle. */
export async function planDevices(
  text: string,
  choice: DeviceChoice,
  connected: readonly RootShellHost[],
  io: CliIo,
): Promise<Protection> {
  const { method, endpoints, machines, isInsecure } = choice;
  const config = parseConfigOrAbort(text);
  const hosts = config.nodes.filter(({ witness }) => !witness).map(({ name }) =>
    connected.find((host) => host.name === name) ??
      abortProcedure(`Cannot test the fence device from ${name}: add that host to the command.`)
  );
  const stated = new Map([...machines].map(([node, machine]) => [
    hosts.find(({ name }) => name === node)?.name ??
      abortProcedure(`--fence-machine: ${node} is not a node that runs resources.`),
    machine,
  ]));
  let asked: Promise<string> | undefined;
  const password = (): Promise<string> => asked ??= readPassword(choice, io);

  const obstacles = new Obstacles();
  await obstacles.attempt(() => runAllOrAbort(hosts, (host) => requirePrograms(host, method)));
  const { devices, notes, steps = [] } = await obstacles.require(() =>
    method.find({ config, hosts, endpoints, stated, isInsecure, password })
  );
  obstacles.abortIfAny();
  const secret = await asked;
  // A disk has no power state. Its method has read the keys instead.
  const switches = devices.filter(({ params }) => "ip" in params);
  await runAllOrAbort(hosts, async (host) => {
    for (const { params, plugs } of switches.filter(({ from }) => from.includes(host))) {
      for (const plug of Object.values(plugs)) {
        const query = { ...params, ...plug === null ? {} : { plug }, action: "status" };
        await callAgent(host, method.agent, query, secret);
      }
    }
  });
  const writes = await runAllOrAbort(
    hosts,
    async (host): Promise<readonly ProcedureStep[]> =>
      secret === undefined || await host.read(PASSWORD_FILE) === `${secret}\n` ? [] : [{
        where: host.name,
        what: `write ${PASSWORD_FILE}`,
        run: () => host.write(PASSWORD_FILE, `${secret}\n`, "600"),
      }],
  );
  const tables = devices.map((device) => tableOf(device, method, config));
  return { text: withDevices(text, tables, method), notes, steps: [...writes.flat(), ...steps] };
}

async function readPassword({ passwordFile, endpoints }: DeviceChoice, io: CliIo): Promise<string> {
  if (passwordFile === undefined) {
    const { user, host } = endpoints[0]!;
    return io.promptSecret(`Password of ${user} on ${host || "the management controllers"}:`) ||
      abortProcedure(
        "No fence password: type it on a terminal, or add --fence-password-file FILE.",
      );
  }
  const text = await io.readFile(passwordFile);
  if (!text.ok) abortProcedure(`Cannot read ${passwordFile}: ${text.problem}`);
  // The agents strip it too.
  return /^.+$/.exec(text.value.trim())?.[0] ??
    abortProcedure(`${passwordFile} must contain only the password, on one line.`);
}

const requirePrograms = (host: RootShellHost, { programs }: Method): Promise<unknown> =>
  runAllOrAbort(Object.entries(programs), async ([program, [rhel, debian]]) => {
    if (await host.succeeds(sh`command -v ${program}`)) return;
    const onRhel = rhel === null
      ? "install it from the source of ClusterLabs' fence-agents"
      : `dnf install ${rhel}`;
    host.fail(`${program} is not installed. RHEL: ${onRhel}. Debian: apt install ${debian}`);
  });

function tableOf(
  { name, params, plugs, from }: Device,
  { agent }: Method,
  { nodes }: ClusterConfig,
): TomlTable {
  const named = Object.entries(plugs).flatMap(([node, plug]) =>
    plug ? [[node, plug] as const] : []
  );
  // hb distrusts a plug with another node's name, but this mapping has been checked.
  const isCrossed = named.some(([node, plug]) =>
    plug !== node && nodes.some(({ name }) => name === plug)
  );
  return {
    name,
    agent,
    nodes: named.length > 0 ? Object.fromEntries(named) : Object.keys(plugs),
    ...from.length < nodes.length ? { from: from.map(({ name }) => name) } : {},
    ...isCrossed ? { allow_shared_plug: true } : {},
    params,
  };
}

/** Replaces the manual devices. A text that has the devices stays as it is, so a set-up resumes. */
function withDevices(text: string, tables: readonly TomlTable[], { raceSeconds }: Method): string {
  const config = parseConfigOrAbort(text);
  const { devices, priorityDelay } = config.fencing;
  const delay = ["fencing", "priority_delay"];
  // If both nodes send their command before either loses power, both stay off.
  const races = isTwoNodeCluster(config) && readTomlValue(text, delay) === undefined &&
    priorityDelay < raceSeconds * 1000;
  const edited = unwrapOrAbort(
    composeTomlEdits([
      ...devices.map(() => unsetTomlValue(["fence", 0])),
      ...races ? [setTomlValue(delay, `${raceSeconds}s`)] : [],
      ...tables.map((table) => insertTomlItem(["fence"], table)),
    ])(text),
  );
  const real = devices.filter(({ agent }) => agent.kind !== "manual");
  if (real.length === 0) return edited;
  const isSame =
    JSON.stringify(real) === JSON.stringify(parseConfigOrAbort(edited).fencing.devices);
  return isSame ? text : abortProcedure(
    `Fencing exists: cluster.toml has other devices (${
      real.map(({ name }) => name).join(", ")
    }). ` +
      "Omit --fencing to keep them.",
  );
}
