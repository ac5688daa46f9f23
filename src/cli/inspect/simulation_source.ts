/** Loads the cluster for `hb simulate` and `hb explain`, and applies the what-if options to it. */
import { type CibProblem, parseIsoDateTime, readCib } from "../../interop/cib/mod.ts";
import { findClosestSpelling, ok, refuse, type Result, type TextLines } from "../../base/mod.ts";
import { spellNodeName, stripInstanceSuffix } from "../../model/mod.ts";
import type { SimulatedEvent } from "../../engine/scheduler/mod.ts";
import {
  namesOf,
  type Scene,
  simulatePacemakerCluster,
  type Simulation,
} from "../../views/simulation/mod.ts";
import {
  readSimulatedCluster,
  type SimulatedCluster,
  simulatedClusterFromState,
} from "./cluster_source.ts";
import type { CommandOption, ParsedArgs } from "../command.ts";
import { failWithBadConfigExitCode } from "../config_file.ts";
import {
  type CommandFailure,
  fetchDaemonStatus,
  fetchPlannerClusterState,
} from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { parseSavedStatusJson } from "./state_file.ts";
import type { CliIo } from "../io.ts";

/** The options that select the cluster state to simulate. */
export const SIMULATION_SOURCE_OPTIONS: readonly CommandOption[] = [
  {
    name: "state",
    value: "STATE",
    help: "Read saved hb status --json output",
  },
  {
    name: "cib",
    value: "FILE",
    help: "Read a Pacemaker CIB with status (XML or .bz2; - for standard input)",
  },
  {
    name: "at",
    value: "TIME",
    help: "Evaluate the CIB at TIME (ISO 8601; default: its own time, or now)",
  },
];

/** The what-if options, which modify the cluster state before the simulation. */
export const SIMULATED_EVENT_OPTIONS: readonly CommandOption[] = [
  { name: "node-down", value: "NODE", many: true, help: "Assume that NODE has failed" },
  { name: "node-up", value: "NODE", many: true, help: "Assume that NODE is online" },
  { name: "node-standby", value: "NODE", many: true, help: "Assume that NODE is in standby" },
  {
    name: "fail",
    value: "RESOURCE@NODE",
    many: true,
    help: "Assume that RESOURCE has failed on NODE",
  },
];

/**
 * The size limit in MiB for reading a CIB. A CIB with 10,000 resources on 32 nodes and its full
 * history has 60 MiB.
 */
export const MAX_CIB_MIB = 128;

export interface PreparedSimulation {
  readonly simulate: () => Simulation;
  /**
   * A line for the output that states which time the simulation assumes. Null if it assumes the
   * current time.
   */
  readonly date: string | null;
}

/**
 * Loads the input of a simulation. With `--cib`, that is a Pacemaker CIB file. Otherwise it is the
 * hb configuration and state from `cluster`. Fails if neither is given.
 */
export async function prepareSimulation(
  given: ParsedArgs,
  io: CliIo,
  cluster: SimulationConfigSource | null,
): Promise<Result<PreparedSimulation, CommandFailure<TextLines>>> {
  const at = given.values.get("at");
  const moment = at === undefined ? null : parseIsoDateTime(at);
  if (at !== undefined && moment === null) {
    return wrong(`Invalid time ${at}: use the format 2026-01-31 12:00:00`);
  }
  const file = given.values.get("cib");
  if (file === undefined) {
    return cluster === null
      ? wrong("Cannot simulate: specify a cluster.toml, or a Pacemaker CIB with --cib FILE")
      : await readOwn(cluster, given, io);
  }
  const text = await io.readFile(file === "-" ? "/dev/stdin" : file, MAX_CIB_MIB);
  if (!text.ok) return failWithBadConfigExitCode(`Cannot read ${file}: ${text.problem}`);
  const read = readCib(text.value, moment === null ? { now: io.wallClock() } : { at: moment });
  if (!read.ok) return failWithBadConfigExitCode(problemLines(file, read.problem));
  const { supposing, warnings, scene } = read.value;
  if (warnings.length > 0) io.printError(problemLines(file, warnings));
  const supposed = suppose({
    scene,
    simulate: (events) => simulatePacemakerCluster(events.length === 0 ? scene : supposing(events)),
  }, given);
  if (!supposed.ok) return supposed;
  return ok({ simulate: supposed.value, date: dateText(at, text.value) });
}

export interface SimulationConfigSource {
  readonly file: string;
  /** If true and --state is not set, the cluster state comes from the local daemon. */
  readonly running: boolean;
}

async function readOwn(
  { file, running }: SimulationConfigSource,
  given: ParsedArgs,
  io: CliIo,
): Promise<Result<PreparedSimulation, CommandFailure<TextLines>>> {
  const cluster = running && !given.values.has("state")
    ? await fetchCluster(file, given, io)
    : await readSavedCluster(file, given, io);
  if (!cluster.ok) return cluster;
  const supposed = suppose(cluster.value, given);
  return supposed.ok ? ok({ simulate: supposed.value, date: null }) : supposed;
}

/**
 * Fetches the cluster state for the simulation from the running daemon's scheduler. In Heartbeat 3
 * mode the daemon runs no scheduler. The state is then built from the daemon's status and the
 * configuration in `file`.
 */
async function fetchCluster(
  file: string,
  given: ParsedArgs,
  io: CliIo,
): Promise<Result<SimulatedCluster, CommandFailure<TextLines>>> {
  const state = await fetchPlannerClusterState(given, io);
  if (!state.ok) return state;
  if (state.value !== null) return ok(simulatedClusterFromState(state.value));
  const document = await fetchDaemonStatus(given, io);
  if (!document.ok) return document;
  return await readSimulatedCluster(file, document.value, io);
}

/**
 * Builds the simulated cluster from a cluster.toml and the saved status that --state names. Without
 * --state, all nodes are online and no resource runs.
 */
async function readSavedCluster(
  file: string,
  given: ParsedArgs,
  io: CliIo,
): Promise<Result<SimulatedCluster, CommandFailure<TextLines>>> {
  const state = given.values.get("state");
  const text = state === undefined
    ? null
    : await io.readFile(state === "-" ? "/dev/stdin" : state, MAX_CIB_MIB);
  if (text?.ok === false) return failWithBadConfigExitCode(`Cannot read ${state}: ${text.problem}`);
  const document = text === null ? null : parseSavedStatusJson(text.value);
  if (text !== null && document === null) {
    return failWithBadConfigExitCode(
      `Cannot use ${state} as the cluster state: expected the output of hb status --json`,
    );
  }
  return await readSimulatedCluster(file, document, io);
}

const wrong = (text: string) => refuse({ text, code: ExitCode.usage });

/** Only this many CIB problems of one kind are printed in full. */
const FEW = 3;
const MAX_NAMES = 10;

/**
 * Formats the problems in a CIB, one per line. If many problems are alike, only the first few are
 * shown in full. One more line names the objects that the others affect.
 */
function problemLines(file: string, problems: readonly CibProblem[]): readonly string[] {
  const kinds = Map.groupBy(problems, kindOf);
  return [...kinds.values()].flatMap((alike) => {
    const first = alike.slice(0, FEW).map((one) => `${file}: ${sentenceOf(one)}`);
    const more = alike.slice(FEW).map(({ where }) => where.split(" ").at(-1));
    if (more.length === 0) return first;
    const names = more.slice(0, MAX_NAMES).join(", ");
    const rest = more.length > MAX_NAMES ? ", …" : "";
    return [...first, `${file}: and ${more.length} more like these: ${names}${rest}`];
  });
}

/**
 * Formats a CIB problem with its location as a prefix. A text that starts with a capital letter is
 * already a complete sentence, and gets no prefix.
 */
const sentenceOf = ({ where, text }: CibProblem): string =>
  /^[A-Z]/.test(text) ? text : `${where} ${text}`;

const kindOf = ({ kind, text }: CibProblem): string => kind ?? text;

/**
 * Returns crm_simulate's notice about the effective time, or null if the simulation uses the
 * current time.
 */
function dateText(at: string | undefined, xml: string): string | null {
  if (at !== undefined) return `Setting effective cluster time: ${at}`;
  const found = /<cib\b[^>]*\sexecution-date="(\d+)"/.exec(xml)?.[1];
  if (found === undefined || found === "0") return null;
  const moment = new Date(Number(found) * 1000);
  if (Number.isNaN(moment.getTime())) return null;
  const date = moment.toISOString();
  return `Using the original execution date of: ${date.replace("T", " ").replace(".000", "")}`;
}

function suppose(
  { scene, simulate }: SimulatedCluster,
  given: ParsedArgs,
): Result<PreparedSimulation["simulate"], CommandFailure<TextLines>> {
  const events: SimulatedEvent[] = [];
  for (const kind of ["down", "up", "standby"] as const) {
    for (const typed of given.lists.get(`node-${kind}`) ?? []) {
      const node = spellNodeName(typed, scene.problem.hosts);
      const problem = unknownNodeError(scene, node);
      if (problem !== null) return wrong(`Cannot simulate --node-${kind} ${node}: ${problem}`);
      events.push({ kind, node });
    }
  }
  for (const what of given.lists.get("fail") ?? []) {
    const [resource = "", typed = ""] = what.split("@");
    const node = spellNodeName(typed, scene.problem.hosts);
    const problem = unknownNodeError(scene, node);
    if (problem !== null) return wrong(`Cannot simulate --fail ${what}: ${problem}`);
    const running = runningId(scene, resource, node);
    if (running === undefined) {
      return wrong(`Cannot simulate --fail ${what}: ${resource} does not run on ${node}`);
    }
    events.push({ kind: "failed", resource: running, node });
  }
  return ok(() => simulate(events));
}

/**
 * The id under which the resource runs on `node`. For a name such as `db:0`, it also tries `db`,
 * because anonymous clone instances are recorded without a number.
 */
function runningId({ problem }: Scene, resource: string, node: string): string | undefined {
  const { sightings } = problem.hosts.find(({ name }) => name === node) ?? {};
  return [resource, stripInstanceSuffix(resource)].find((id) =>
    ["started", "promoted"].includes(sightings?.get(id)?.state ?? "stopped")
  );
}

/** Returns an error message with a suggestion if the node does not exist, and null otherwise. */
export function unknownNodeError({ nodes }: Scene, name: string): string | null {
  const names = [...nodes.keys()];
  if (names.includes(name)) return null;
  const meant = findClosestSpelling(name, names);
  const question = meant === null ? `the nodes are ${names.join(", ")}` : `did you mean ${meant}?`;
  return `there is no node ${JSON.stringify(name)}; ${question}`;
}

/** Returns the error message for an unknown resource, with the closest name as a suggestion. */
export function unknownResourceError({ instances }: Simulation, name: string): string {
  const meant = findClosestSpelling(name, [...new Set(instances.flatMap(namesOf))]);
  return `there is no such resource${meant === null ? "" : `; did you mean ${meant}?`}`;
}
