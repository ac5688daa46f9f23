/**
 * Runs the script on two clusters, one step at a time.
 *
 * Parts of the status are computed in the background, so no single moment is safe for a comparison.
 * A probe is therefore repeated until the clusters agree. Only a lasting difference is reported.
 */
import { DemoLab, labNow, sleepMillis, until } from "../../../../src/cli/demo/lab/mod.ts";
import type { StatusDocument } from "../../../../src/views/status/mod.ts";
import { EVENTUAL_TIMEOUT_MS } from "../../e2e/scenario.ts";
import { shell, startCluster } from "./cluster.ts";
import {
  type AcceptedDifference,
  type Difference,
  differences,
  objections,
} from "./differences.ts";
import { PROBES } from "./probes.ts";
import { SCRIPT, type Step } from "./script.ts";

export interface Comparison {
  /** The executables of the old and the new version. */
  readonly executables: readonly [string, string];
  readonly accepted: readonly AcceptedDifference[];
  /** The time for which each step repeats its probes. */
  readonly patienceMs: number;
}

/** Returns all differences, including the accepted ones. */
export async function runSideBySide(comparison: Comparison): Promise<readonly Difference[]> {
  const labs: DemoLab[] = [];
  try {
    for (const hb of comparison.executables) labs.push(await DemoLab.open({ hb: [hb], nodes: 2 }));
    await Promise.all(labs.map(startCluster));
    const found = [];
    for (const step of SCRIPT) found.push(...await compareStep(labs, step, comparison));
    return found;
  } finally {
    await Promise.all(labs.map((lab) => lab.close()));
  }
}

async function compareStep(
  labs: readonly DemoLab[],
  step: Step,
  { accepted, patienceMs }: Comparison,
): Promise<readonly Difference[]> {
  const compare = async (name: string, read: (lab: DemoLab) => Promise<unknown>) => {
    const [before, after] = await Promise.all(labs.map(read));
    return differences(step.name, name, before, after);
  };
  const found = [...await compare("exit", (lab) => perform(lab, step))];
  const deadline = labNow() + patienceMs;
  for (const probe of step.probes ?? []) {
    const expected = accepted
      .filter((one) => one.step === step.name && one.path.startsWith(`${probe}.`));
    let latest = await compare(probe, PROBES[probe]);
    while (objections(latest, expected).length > 0 && labNow() < deadline) {
      await sleepMillis(300);
      latest = await compare(probe, PROBES[probe]);
    }
    found.push(...latest);
  }
  return found;
}

/** Returns the exit status of each command, once the cluster has reached the step's state. */
async function perform(lab: DemoLab, step: Step): Promise<Readonly<Record<string, number>>> {
  await step.event?.(lab);
  const statuses: Record<string, number> = {};
  let transcript = "";
  for (const line of step.commands ?? []) {
    const { code, output } = await shell(lab, line);
    statuses[line] = code;
    transcript += `\n$ ${line}\n${output}`;
  }
  await until(
    `${lab.hb[0]} completes the step "${step.name}"`,
    EVENTUAL_TIMEOUT_MS,
    () => isComplete(lab, step),
    async () =>
      `${transcript}\n${(await shell(lab, "hb status")).output}${await lab.node(1).diagnostics()}`,
    200,
  );
  return statuses;
}

/** The API adds these fields to the document. */
interface ServedStatus extends StatusDocument {
  readonly nagios: { readonly code: number };
  readonly warnings: readonly { readonly code: string }[];
}

async function isComplete(lab: DemoLab, { active = {}, alarm }: Step): Promise<boolean> {
  const status = await lab.node(1).status() as ServedStatus | null;
  if (status === null) return false;
  if (alarm === null && status.nagios.code !== 0) return false;
  if (alarm && !status.warnings.some(({ code }) => code === alarm)) return false;
  // The failover assessment lags behind a move, and so do its alarms.
  const assessed = status.failover?.units ?? [];
  if (assessed.some(({ unit, from }) => unit in active && from !== active[unit])) return false;
  const { units } = status.snapshot;
  const instances = units.flatMap(({ resources }) => resources.flatMap(({ on }) => on));
  return instances.every(({ busy }) => busy === null) &&
    Object.entries(active)
      .every(([unit, node]) => units.find(({ name }) => name === unit)?.holder === node);
}
