/** `hb agent`: lists, describes and tests the resource agents on this host. */
import {
  type AgentExecutionEnvironment,
  createOneOffOperation as asked,
  interpretAgentOutcome,
  OCF,
} from "../../engine/executor/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  type AgentAction,
  asNodeName,
  asResourceId,
  formatAgentRef,
  INFINITY,
  isPgsql,
  isVirtualIp,
  type Millis,
  parseAgentRef,
  pgsqlServerOf,
  type ResourceConfig,
} from "../../model/mod.ts";
import { parseDurationMillis, VIP_PARAMS } from "../../config/mod.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { ExitCode, printUsageError } from "../exit_code.ts";
import { formatAlignedTable, wrapWords } from "../help/help.ts";
import type { CliIo } from "../io.ts";

/** Pacemaker's default operation timeout. */
const DEFAULT_TIMEOUT = "20s";

/** The time for an agent's background helpers, such as send_arp, to exit after the cycle. */
const EXIT_GRACE: Millis = 5000;

export const agentCommand: Command = {
  name: "agent",
  operands: "WHAT [AGENT…]",
  summary: "List, describe or test the resource agents on this host",
  details: "WHAT is one of:\n" +
    "  list                          List the installed agents (systemd units also work).\n" +
    "  meta AGENT                    Show the metadata of hb:vip or an OCF agent.\n" +
    "  validate AGENT [NAME=VALUE…]  Check that an OCF agent accepts the parameters on this host.\n" +
    "  test AGENT [NAME=VALUE…]      Validate the parameters, if supported, and run a probe.\n\n" +
    "Write AGENT as in cluster.toml. test --cycle really starts and stops the resource twice,\n" +
    "and refuses one that is running. It fails if a process survives the stops, but does not\n" +
    "end it.",
  examples: [
    { args: "meta ocf:heartbeat:Filesystem", purpose: "Show the parameters of an agent" },
    { args: "test systemd:nginx --cycle", purpose: "Check that nginx starts and stops correctly" },
  ],
  options: [
    { name: "cycle", help: "With test: also start and stop the resource" },
    {
      name: "timeout",
      value: "TIME",
      help: `Timeout for each step (default: ${DEFAULT_TIMEOUT})`,
    },
  ],
  run: async (given, io) => {
    if (given.operands[0] === "list") return await list(io);
    const trial = readTrial(given, io);
    if (!trial.ok) return printUsageError("agent", trial.problem, io);
    if (given.operands[0] === "meta") return await showMetadata(trial.value, io);
    const isTest = given.operands[0] === "test";
    const cycle = isTest && given.flags.has("cycle");
    const result = await withSpareConfig(
      trial.value.resource,
      cycle,
      io,
      (resource) =>
        isTest
          ? testAgent({ ...trial.value, resource }, cycle, io)
          : validate({ ...trial.value, resource: withHostChecks(resource) }, io),
    );
    if (!result.ok) {
      io.printError(`Cannot copy the server's configuration: ${result.problem}`);
      return ExitCode.couldNot;
    }
    const rows = result.value;
    if (rows.length === 0) {
      io.printError("Cannot validate the parameters: only OCF agents support validation");
      return ExitCode.couldNot;
    }
    const table = rows.map(({ step, status, meaning, took, wrong }) => [
      step,
      status === null ? "-" : String(status),
      `${Math.round(took)} ms`,
      `${meaning}${wrong === null ? "" : `  ← ${wrong}`}`,
    ]);
    io.print(formatAlignedTable([["STEP", "STATUS", "TIME", "MEANING"], ...table]));
    const wrong = rows.filter((row) => row.wrong !== null).length;
    if (wrong === 0) return ExitCode.done;
    io.printError(`${wrong} of ${rows.length} steps failed`);
    return ExitCode.couldNot;
  },
};

interface Trial {
  readonly resource: ResourceConfig;
  readonly host: AgentExecutionEnvironment;
  readonly timeout: Millis;
}

interface Row {
  readonly step: string;
  readonly status: number | null;
  readonly meaning: string;
  readonly took: Millis;
  /** The reason why the step failed, or null if it passed. */
  readonly wrong: string | null;
}

function readTrial(given: ParsedArgs, io: CliIo): Result<Trial, string> {
  const [verb, name = "", ...params] = given.operands;
  if (verb !== "test" && verb !== "meta" && verb !== "validate") {
    return refuse(`unknown subcommand ${verb}; expected test, validate, meta or list`);
  }
  const ref = parseAgentRef(name);
  if (!ref.ok) return refuse(`${JSON.stringify(name)} is not a valid agent: ${ref.problem}`);
  const odd = params.find((param) => !/^[^=]+=/.test(param));
  if (odd !== undefined) return refuse(`${JSON.stringify(odd)} is not of the form NAME=VALUE`);
  const timeout = parseDurationMillis(given.values.get("timeout") ?? DEFAULT_TIMEOUT);
  if (timeout === null) return refuse("--timeout requires a duration with a unit, e.g. 20s");
  const values = Object.fromEntries(params.map((param) => {
    const at = param.indexOf("=");
    return [param.slice(0, at), param.slice(at + 1)];
  }));
  const host = io.agentHost(asNodeName(io.hostname()));
  return ok({ resource: resourceConfigForAgentTest(ref.value, values), host, timeout });
}

/**
 * Builds a resource configuration with default settings, so that a command can call an agent
 * directly, without the daemon.
 */
export const resourceConfigForAgentTest = (
  agent: ResourceConfig["agent"],
  params: ResourceConfig["params"],
): ResourceConfig => ({
  id: asResourceId("test"),
  agent,
  params,
  prefer: [],
  monitors: [],
  timeouts: {},
  onFail: {},
  meta: {},
  utilization: {},
  migrationThreshold: INFINITY,
  failureTimeout: 0,
  stickiness: 0,
});

/** Without level 10, the validation of an OCF 1.1 agent may skip whatever depends on the host. */
export const withHostChecks = (resource: ResourceConfig): ResourceConfig => ({
  ...resource,
  params: { OCF_CHECK_LEVEL: "10", ...resource.params },
});

/**
 * Every action of `pgsql` makes this file include others, which only its start creates. PostgreSQL
 * could then neither start nor reload without hb.
 */
export const pgsqlConfigOf = ({ params }: ResourceConfig): string =>
  params["config"] || `${pgsqlServerOf(params).data}/postgresql.conf`;

/** Gives `pgsql` a copy of `pgsqlConfigOf`, unless the server will start with that file. */
async function withSpareConfig(
  resource: ResourceConfig,
  cycle: boolean,
  io: CliIo,
  run: (resource: ResourceConfig) => Promise<readonly Row[]>,
): Promise<Result<readonly Row[], string>> {
  // The agent starts a replicating server only in a clone.
  const starts = cycle && !resource.params["rep_mode"]?.endsWith("sync");
  const text = isPgsql(resource.agent) && !starts && await io.readOldFile(pgsqlConfigOf(resource));
  if (!text || !text.ok) return ok(await run(resource));
  const copy = await io.createDraft("postgresql.conf", text.value);
  if (!copy.ok) return copy;
  const params = { ...resource.params, config: copy.value.path };
  return ok(await run({ ...resource, params }).finally(copy.value.remove));
}

async function list(io: CliIo): Promise<ExitCode> {
  io.print(["hb:vip", "ocf:hb:check", ...await installedAgents(io)]);
  return ExitCode.done;
}

/** Lists the installed OCF, LSB and Heartbeat agents in the notation of cluster.toml. */
export async function installedAgents(io: CliIo): Promise<readonly string[]> {
  const { ocfRoot, initDir, heartbeatDir } = io.agentHost(asNodeName(io.hostname()));
  const namesIn = async (directory: string) => {
    const names = await io.namesIn(directory);
    return names.ok ? names.value.filter((name) => /^\w[\w-]*$/.test(name)).toSorted() : [];
  };
  const ocf = `${ocfRoot}/resource.d`;
  const agents: string[] = [];
  for (const provider of await namesIn(ocf)) {
    const names = await namesIn(`${ocf}/${provider}`);
    agents.push(...names.map((name) => `ocf:${provider}:${name}`));
  }
  agents.push(...(await namesIn(initDir)).map((name) => `lsb:${name}`));
  agents.push(...(await namesIn(heartbeatDir)).map((name) => `heartbeat:${name}`));
  return agents;
}

async function showMetadata({ resource, host, timeout }: Trial, io: CliIo): Promise<ExitCode> {
  if (isVirtualIp(resource.agent)) {
    io.print(["hb:vip: manages one or more virtual IP addresses", ""]);
    for (const [name, { help }] of Object.entries(VIP_PARAMS)) {
      io.print([`  ${name}`, ...wrapWords(help.split(" "), "      ")]);
    }
    return ExitCode.done;
  }
  const outcome = resource.agent.class === "ocf"
    ? await io.queryAgent(resource, "meta-data", host, timeout)
    : null;
  if (outcome?.kind === "exited" && outcome.status === 0) {
    io.print(outcome.output.trimEnd().split("\n"));
    return ExitCode.done;
  }
  const why = outcome === null
    ? "only hb:vip and OCF agents provide metadata"
    : interpretAgentOutcome(resource.agent, "start", outcome).reason ||
      "the agent returned no metadata";
  io.printError(`Cannot show the metadata of ${formatAgentRef(resource.agent)}: ${why}`);
  return ExitCode.couldNot;
}

/** One step of `--cycle`: its label, the agent action and the expected result. */
type Step = readonly [step: string, action: AgentAction, expected: "running" | "stopped" | "done"];

/**
 * The actions that `hb agent` runs with `--cycle`, and their expected results. Source: the test for
 * init scripts in Pacemaker Administration, "LSB compliance".
 */
const CYCLE: readonly Step[] = [
  ["start", "start", "done"],
  ["monitor", "monitor", "running"],
  ["start again", "start", "done"],
  ["monitor", "monitor", "running"],
  ["stop", "stop", "done"],
  ["monitor", "probe", "stopped"],
  ["stop again", "stop", "done"],
  ["monitor", "probe", "stopped"],
];

async function testAgent(trial: Trial, cycle: boolean, io: CliIo): Promise<readonly Row[]> {
  const validated = await validate(trial, io);
  const { row, verdict, hard } = await runStep(["probe", "probe", "stopped"], trial, io);
  const rows = (wrong: string | null): readonly Row[] => [...validated, { ...row, wrong }];
  if (hard) return rows("the resource cannot run on this host");
  if (!cycle) return rows(verdict === "running" ? null : row.wrong);
  if (verdict === "running") {
    return rows("cycle skipped because it would stop the running resource");
  }
  if (row.wrong !== null) return rows(row.wrong);
  const steps: Row[] = [];
  const mark = io.randomBytes(16).join("-");
  for (const step of CYCLE) steps.push((await runStep(step, trial, io, mark)).row);
  return [...rows(null), ...steps, ...await checkSurvivors(mark, io)];
}

/**
 * Returns a failed step if processes outlive the cycle. The agent's own status cannot reveal them:
 * a second start may have overwritten the PID file of the first.
 */
async function checkSurvivors(mark: string, io: CliIo): Promise<readonly Row[]> {
  const start = io.now();
  let pids = await io.findProcesses(mark);
  while (pids.length > 0 && io.now() - start < EXIT_GRACE) {
    await io.pause(EXIT_GRACE / 10);
    pids = await io.findProcesses(mark);
  }
  if (pids.length === 0) return [];
  const named = await Promise.all(pids.map(async (pid) => {
    const name = await io.readFile(`/proc/${pid}/comm`);
    return name.ok ? `${name.value.trim()} (PID ${pid})` : `PID ${pid}`;
  }));
  return [{
    step: "processes",
    status: null,
    meaning: `still running: ${named.join(", ")}`,
    took: io.now() - start,
    wrong: "expected: none; the service could run on two nodes",
  }];
}

async function validate(
  { resource, host, timeout }: Trial,
  io: CliIo,
): Promise<readonly Row[]> {
  const start = io.now();
  const outcome = await io.queryAgent(resource, "validate-all", host, timeout);
  if (outcome === null) return [];
  const { status, text, reason, verdict } = interpretAgentOutcome(resource.agent, "start", outcome);
  // In the OCF resource agent API 1.1, validate-all is optional and status 3 means "unimplemented".
  const isLacking = status === OCF.unimplemented;
  const wrong = verdict === "done" || isLacking ? null : "parameter validation failed";
  const meaning = reason === "" ? text : `${text} (${reason})`;
  return [{ step: "validate", status, meaning, took: io.now() - start, wrong }];
}

async function runStep([step, action, expected]: Step, trial: Trial, io: CliIo, mark?: string) {
  const { resource, host, timeout } = trial;
  const operation = asked(resource, action, timeout);
  const start = io.now();
  const meaning = interpretAgentOutcome(
    resource.agent,
    action,
    await io.runOperation(operation, host, action === "start" ? { sparedMark: mark } : {}),
  );
  const { status, text, reason, verdict, severity } = meaning;
  const row: Row = {
    step,
    status,
    meaning: reason === "" ? text : `${text} (${reason})`,
    took: io.now() - start,
    wrong: verdict === expected ? null : `expected: ${EXPECTED_TEXT[expected]}`,
  };
  return { row, verdict, hard: severity === "hard" || severity === "fatal" };
}

const EXPECTED_TEXT = { running: "ok (running)", stopped: "not running", done: "ok" } as const;
