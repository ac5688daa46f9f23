/**
 * `deno task bench incidents`: measures a client's downtime during common incidents. It compares
 * keepalived, Pacemaker, and an hb cluster built by `hb setup`. See docs/reference/benchmarks.md.
 */
import { parseArgs } from "node:util";
import { findProgram, type HbExecutableArgv, sleepMillis } from "../../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../../tools/command.ts";
import { bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { type Incident, INCIDENTS, type RunningTwoNodeCluster } from "./incidents.ts";
import { type ClusterManager, clusterManagers } from "./clusters.ts";
import { CLIENT_START_TIME, measureDowntime, setUpTwoNodeCluster } from "./trial.ts";

const USAGE = "Usage: deno task bench incidents [--only INCIDENT,...] [--with MANAGER,...] " +
  "[--hb EXECUTABLE] [--rounds N] [--limit SECONDS] [--journals DIRECTORY]";

/**
 * If an incident's outage lasts at least this many milliseconds, the benchmark runs other incidents
 * while it waits.
 */
const LONG_OUTAGE = 60_000;

interface Options {
  readonly hb: HbExecutableArgv;
  readonly incidents: readonly Incident[];
  readonly managers: readonly ClusterManager[];
  readonly rounds: number;
  readonly limit: number;
  readonly journals: string | null;
}

interface Result {
  readonly incident: Incident;
  readonly manager: ClusterManager;
  /**
   * The downtime in milliseconds. `error` means that the benchmark itself failed, which proves
   * nothing about the manager.
   */
  readonly downtime: number | "not recovered" | "error";
}

export async function compareIncidents(
  hb: HbExecutableArgv,
  args: readonly string[],
): Promise<void> {
  const options = readOptions(hb, args);
  const problem = await bootProblem();
  if (problem !== null) exitWithError(`Cannot boot hosts: ${problem}`);
  const missing = options.managers.flatMap(({ needs }) => needs).find((name) => !findProgram(name));
  if (missing !== undefined) {
    exitWithError(`Install ${missing}, or select other managers with --with`);
  }
  const results: Result[] = [];
  const runInTurn = async (incidents: readonly Incident[]): Promise<void> => {
    for (let round = 1; round <= options.rounds; round += 1) {
      for (const incident of incidents) {
        results.push(...await runIncident(incident, round, options));
      }
    }
  };
  await Promise.all([
    runInTurn(options.incidents.filter(isLong)),
    runInTurn(options.incidents.filter((incident) => !isLong(incident))),
  ]);
  printResults(results, options);
}

const isLong = ({ outage }: Incident): boolean => (outage?.duration ?? 0) >= LONG_OUTAGE;

const applies = (incident: Incident, manager: ClusterManager): boolean =>
  manager.checksHttp || !incident.needsHttpCheck;

let lastTurn: Promise<unknown> = Promise.resolve();

/**
 * Runs `work` after the work of all earlier calls has finished. This keeps the booting of hosts,
 * which uses every processor, from distorting another incident's measurement.
 */
function exclusively<Value>(work: () => Promise<Value>): Promise<Value> {
  const turn = lastTurn.then(work);
  lastTurn = turn.catch(() => {});
  return turn;
}

/**
 * Runs one incident against all cluster managers concurrently, so that the machine's load affects
 * them equally.
 */
async function runIncident(
  incident: Incident,
  round: number,
  { hb, managers, limit, journals }: Options,
): Promise<readonly Result[]> {
  const { name, begin, outage } = incident;
  const results: Result[] = [];
  const labs = new Map<ClusterManager, BootedLab>();
  let pairs: RunningTwoNodeCluster[] = [];
  const record = (manager: ClusterManager, downtime: Result["downtime"]): void => {
    results.push({ incident, manager, downtime });
    console.error(`${name}, round ${round}, ${manager.title}: ${cellOf([downtime], limit)}`);
  };
  const fail = (manager: ClusterManager, cause: Error): void => {
    console.error(cause.message);
    record(manager, "error");
    pairs = pairs.filter((pair) => pair.manager !== manager);
  };
  const forAllPairs = (step: (pair: RunningTwoNodeCluster) => Promise<unknown>): Promise<unknown> =>
    Promise.all(pairs.map((pair) => step(pair).catch((cause) => fail(pair.manager, cause))));
  const start = async (): Promise<void> => {
    await Promise.all(
      managers.filter((one) => applies(incident, one)).map(async (manager) => {
        try {
          const lab = await BootedLab.open(hb, 2);
          labs.set(manager, lab);
          const pair = await setUpTwoNodeCluster(lab, manager, incident);
          pairs.push(pair);
        } catch (cause) {
          fail(manager, cause as Error);
        }
      }),
    );
    if (outage !== undefined) await forAllPairs(begin);
  };
  const waitForOutage = (): Promise<void> =>
    sleepMillis(outage ? outage.duration - CLIENT_START_TIME : 0);
  const finish = async (): Promise<void> => {
    await forAllPairs(async (pair) => {
      const downtime = await measureDowntime(pair, () => (outage?.end ?? begin)(pair), limit);
      record(pair.manager, downtime ?? "not recovered");
    });
    await Promise.all([...labs].map(async ([manager, lab]) => {
      if (journals !== null) await saveJournals(lab, journals, `${name}-${round}-${manager.name}`);
      await lab.close();
    }));
  };
  if (isLong(incident)) {
    await exclusively(start).then(waitForOutage).then(() => exclusively(finish));
  } else await exclusively(() => start().then(waitForOutage).then(finish));
  return results;
}

async function saveJournals(lab: BootedLab, directory: string, prefix: string): Promise<void> {
  await Deno.mkdir(directory, { recursive: true });
  for (const host of lab.hosts) {
    await Deno.writeTextFile(`${directory}/${prefix}-${host.name}.log`, await host.journal());
  }
}

function printResults(
  results: readonly Result[],
  { incidents, managers, rounds, limit }: Options,
): void {
  const row = (cells: readonly string[]): void => console.log(`| ${cells.join(" | ")} |`);
  console.log(`\nClient downtime${rounds > 1 ? `: median (range) of ${rounds} rounds` : ""}\n`);
  row(["Incident", ...managers.map(({ title }) => title)]);
  row(["---", ...managers.map(() => "---")]);
  for (const incident of incidents) {
    row([
      incident.title,
      ...managers.map((manager) => {
        if (!applies(incident, manager)) return "not run: no HTTP check";
        const own = results.filter((one) => one.incident === incident && one.manager === manager);
        return cellOf(own.map(({ downtime }) => downtime), limit);
      }),
    ]);
  }
}

function cellOf(downtimes: readonly Result["downtime"][], limit: number): string {
  const seconds = downtimes.filter((one) => typeof one === "number").toSorted((a, b) => a - b)
    .map((millis) => (millis / 1000).toFixed(1));
  const range = seconds.length > 1 ? ` (${seconds[0]}–${seconds.at(-1)})` : "";
  const failures = (kind: Result["downtime"], text: string): readonly string[] => {
    const count = downtimes.filter((one) => one === kind).length;
    if (count === 0) return [];
    return [
      count === downtimes.length ? text : `${text} in ${count} of ${downtimes.length} rounds`,
    ];
  };
  return [
    ...seconds.length > 0 ? [`${seconds[Math.floor(seconds.length / 2)]} s${range}`] : [],
    ...failures("not recovered", `not recovered after ${limit / 1000} s`),
    ...failures("error", "benchmark error"),
  ].join("; ");
}

function readOptions([built]: HbExecutableArgv, args: readonly string[]): Options {
  try {
    const text = { type: "string" } as const;
    const { values } = parseArgs({
      args: [...args],
      options: { only: text, with: text, hb: text, rounds: text, limit: text, journals: text },
    });
    const executable = Deno.realPathSync(values.hb ?? built);
    const [rounds, limit] = [Number(values.rounds ?? 1), Number(values.limit ?? 60)];
    if (!Number.isInteger(rounds) || rounds < 1 || !(limit > 0)) {
      throw new Error("--rounds and --limit need a positive number");
    }
    return {
      hb: [executable],
      incidents: select(INCIDENTS, values.only),
      managers: select(clusterManagers(executable), values.with),
      rounds,
      limit: limit * 1000,
      journals: values.journals ?? null,
    };
  } catch (cause) {
    exitWithError(`${(cause as Error).message}\n${USAGE}`);
  }
}

function select<Item extends { readonly name: string }>(
  all: readonly Item[],
  list: string | undefined,
): readonly Item[] {
  const known = all.map(({ name }) => name);
  const names = list?.split(",") ?? known;
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`Unknown name ${unknown}; use ${known.join(", ")}`);
  return all.filter(({ name }) => names.includes(name));
}
