/**
 * `deno task bench incidents`: measures a client's downtime during common incidents. It compares
 * keepalived, Pacemaker, and an hb cluster built by `hb setup`. See tests/bench/README.md.
 */
import { parseArgs } from "node:util";
import { findProgram, type HbExecutableArgv, sleepMillis } from "../../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../../tools/command.ts";
import { bootProblem } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { type ClusterManager, clusterManagers } from "./clusters.ts";
import { DISTURBANCES } from "./disturbances.ts";
import { applies, FAILURES, type Incident } from "./incidents.ts";
import { PROXIES, type Proxy } from "./proxies.ts";
import { cellOf, printResults, type Result } from "./results.ts";
import { resetCluster, setUpCluster, Trial } from "./trial.ts";

const USAGE = "Usage: deno task bench incidents [--only INCIDENT,...] [--with MANAGER,...] " +
  "[--proxy NAME] [--hb EXECUTABLE] [--baseline EXECUTABLE] " +
  "[--rounds N] [--alone] [--limit SECONDS] [--journals DIRECTORY]";

/** Milliseconds between the starts of two clusters, so that they do not compete for processors. */
const START_SPACING = 400;
/** The same for clusters that boot or take turns. */
const BOOT_SPACING = 4000;

interface Options {
  readonly hb: HbExecutableArgv;
  readonly incidents: readonly Incident[];
  readonly managers: readonly ClusterManager[];
  readonly proxy: Proxy;
  readonly rounds: number;
  /** Only one pair of hosts runs at a time. */
  readonly isAlone: boolean;
  readonly limit: number;
  readonly journals: string;
}

/** A pair of hosts that runs one round of all incidents for one manager. */
interface Lane {
  readonly manager: ClusterManager;
  readonly round: number;
  /** Null before the first trial and after a benchmark error. */
  lab: BootedLab | null;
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
  const { incidents, managers, rounds, journals } = options;
  await Deno.mkdir(journals, { recursive: true });
  console.error(`Journals: ${journals}\nResults: failed time, moves/stops/cut connections`);
  const lanes = Array.from({ length: rounds }).flatMap((_, index) =>
    managers.map((manager): Lane => ({ manager, round: index + 1, lab: null }))
  );
  for (const group of options.isAlone ? lanes.map((lane) => [lane]) : [lanes]) {
    for (const incident of incidents) {
      const own = group.filter(({ manager }) => applies(incident, manager));
      results.push(...await runIncident(incident, own, options));
    }
    await Promise.all(group.map(({ lab }) => lab?.close()));
  }
  printResults(results, incidents, managers);
}

/**
 * Runs the incident in all lanes concurrently. All lanes finish each step together, so that the
 * load of a set-up never distorts a measurement.
 */
async function runIncident(
  incident: Incident,
  lanes: readonly Lane[],
  { hb, proxy, rounds, limit, journals }: Options,
): Promise<readonly Result[]> {
  const outcomes = new Map<Lane, Result["outcome"]>();
  const trials = new Map<Lane, Trial>();
  const nameOf = ({ round, manager }: Lane): string => `${incident.name}-${round}-${manager.name}`;
  const step = (spacing: number, work: (lane: Lane) => Promise<unknown>): Promise<unknown> =>
    Promise.all(
      lanes.filter((lane) => !outcomes.has(lane)).map(async (lane, index) => {
        await sleepMillis(index * spacing);
        await work(lane).catch((cause: Error) => {
          console.error(`${nameOf(lane)}: benchmark error: ${cause.message}`);
          outcomes.set(lane, null);
        });
      }),
    );

  await step(lanes.some(({ lab }) => lab === null) ? BOOT_SPACING : 0, async (lane) => {
    if (lane.lab === null) {
      lane.lab = await BootedLab.open(hb, 2);
      await setUpCluster(lane.lab, lane.manager, proxy);
    }
    await resetCluster(lane.lab, lane.manager, incident, proxy);
    await Promise.all(lane.lab.hosts.map((host) => host.shell(`logger ${nameOf(lane)}`)));
  });
  await step(
    START_SPACING,
    async (lane) => trials.set(lane, await Trial.start(lane.lab!, lane.manager, incident, proxy)),
  );
  await step(incident.takesTurns ? BOOT_SPACING : 0, async (lane) => {
    const outcome = await trials.get(lane)!.measure((lane.round - 0.5) / rounds, limit);
    outcomes.set(lane, outcome);
    const time = new Date(outcome.faultAt).toISOString().slice(11);
    console.error(`${time} ${nameOf(lane)}: ${cellOf([outcome])}`);
  });
  return await Promise.all(lanes.map(async (lane) => {
    const outcome = outcomes.get(lane) ?? null;
    if (lane.lab !== null) await saveJournals(lane.lab, journals, nameOf(lane));
    if (outcome === null) {
      await lane.lab?.close();
      lane.lab = null;
    }
    return { incident, manager: lane.manager, outcome };
  }));
}

/** Saves each journal from the line that names the trial, or all of it if the set-up failed. */
async function saveJournals(lab: BootedLab, directory: string, trial: string): Promise<void> {
  for (const host of lab.hosts) {
    const journal = await host.journal();
    const own = journal.slice(Math.max(0, journal.indexOf(trial)));
    await Deno.writeTextFile(`${directory}/${trial}-${host.name}.log`, own);
  }
}

function readOptions([built]: HbExecutableArgv, args: readonly string[]): Options {
  try {
    const text = { type: "string" } as const;
    const { values } = parseArgs({
      args: [...args],
      options: {
        only: text,
        with: text,
        proxy: text,
        hb: text,
        baseline: text,
        rounds: text,
        alone: { type: "boolean" },
        limit: text,
        journals: text,
      },
    });
    const executable = Deno.realPathSync(values.hb ?? built);
    const [rounds, limit] = [Number(values.rounds ?? 1), Number(values.limit ?? 60)];
    if (!Number.isInteger(rounds) || rounds < 1 || !(limit > 0)) {
      throw new Error("--rounds and --limit need a positive number");
    }
    const proxy = select(PROXIES, values.proxy ?? "nginx")[0]!;
    const baseline = values.baseline && Deno.realPathSync(values.baseline);
    const usual = `hb,hb-single,keepalived,none${baseline ? ",baseline" : ""}`;
    return {
      proxy,
      hb: [executable],
      incidents: select([...DISTURBANCES, ...FAILURES], values.only),
      managers: select(clusterManagers(executable, proxy.name, baseline), values.with ?? usual),
      rounds,
      isAlone: values.alone ?? false,
      limit: limit * 1000,
      journals: values.journals ?? `.cache/incidents/${new Date().toISOString().slice(0, 19)}`,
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
