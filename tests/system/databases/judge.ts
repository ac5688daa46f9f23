/** Plays events, and judges each by the rows on every node. */
import { assert, assertEquals } from "@std/assert";
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { replaySequence } from "../../sim/enumeration/explore.ts";
import type { Event } from "./events.ts";
import { rejoinIfAhead } from "./operator.ts";
import { type Pair, warningsOn, within } from "./pair.ts";
import { parseEvent } from "./sequence.ts";
import type { State } from "./states.ts";
import { lostRows, type Rows, rowsOn, violation, type Violations } from "./verdicts.ts";

const MINUTE = 60_000;

/** @param copied The rows of the replicas that outlived the primary. */
function judgeLoss({ service }: Pair, { risks }: Event, lost: Rows, copied: Rows): Violations {
  const mayLose = risks === "consent" || (service === "redis" && risks !== undefined);
  return violation("acknowledged writes lost", mayLose ? lost.intersection(copied) : lost);
}

/** All nodes return from a power loss, so the best dump must win. The model has no positions. */
const comparesDumps = ({ service }: Pair, { steps = "" }: Event): boolean =>
  service === "redis" && steps.includes("power-loss");

/** A write that the service has lost must remain on a disk that had it. */
async function judgeFiles(pair: Pair, lost: Rows, mustServe: boolean): Promise<Violations> {
  if (lost.size === 0) return [];
  const saved = await rowsOn(pair.dataNodes, (node) => pair.savedOn(node));
  if (mustServe) return violation("saved writes not served", lost.intersection(saved));
  const kept = await rowsOn(pair.dataNodes, (node) => pair.keptOn(node));
  return violation("saved writes erased", lost.intersection(saved).difference(kept));
}

/** Every replica must receive the primary's rows, and have no others. */
async function judgeReplica(pair: Pair, primary: LabNode, replica: LabNode): Promise<Violations> {
  const read = async (node: LabNode): Promise<Rows> => new Set(await pair.storedOn(node));
  const wanted = await read(primary);
  await within(MINUTE, async () => wanted.isSubsetOf(await read(replica)));
  const rows = await read(replica);
  // A standby can show a commit before its primary does.
  await pair.serving();
  return [
    ...violation(`rows missing on ${replica.name}`, wanted.difference(rows)),
    ...violation(`rows only on ${replica.name}`, rows.difference(await read(primary))),
  ];
}

function judgeModel(pair: Pair, event: Event, moved: boolean, lost: Rows): Violations {
  const { steps, risks } = event;
  if (steps === undefined || !pair.isModeled) return [];
  const { violation, outcome } = replaySequence(`${pair.service}-two-fenced/${steps}`);
  // The model has no replication lag.
  const hasLost = lost.size > (risks === "lag" ? 5 : 0);
  // After a power loss, the bytes that were in flight decide which copy is ahead.
  const agrees = violation === null &&
    (steps.includes("power-loss") || moved === (outcome.primary !== "n1")) &&
    hasLost === outcome.lostWrites > 0;
  return agrees ? [] : [`the model differs: ${JSON.stringify({ violation, outcome, moved })}`];
}

async function* playFault(
  event: Event,
  states: readonly State[],
  [primary, standby]: readonly [LabNode, LabNode],
  pair: Pair,
): AsyncGenerator<string> {
  for (const { begin, warning, isSilent } of states) {
    const limit = isSilent && pair.service === "pgsql" ? 3 * MINUTE : MINUTE;
    await begin(primary, standby, pair);
    const isShown = async () => (await warningsOn(primary)).some((text) => warning?.test(text));
    if (warning && !await within(limit, isShown)) yield "no warning of broken replication";
  }
  await Promise.all(pair.dataNodes.map((node) => pair.noteSaved(node)));
  await event.fault(primary, standby, pair);
  const survivors = pair.service === "redis" && event.risks === "lag"
    ? pair.replicasOf(primary).filter((node) => node.processes(pair.program).length > 0)
    : [];
  const copied = await rowsOn(survivors, (node) => pair.storedOn(node));
  await event.repair?.(primary, standby, pair);
  await pair.serving();
  const lost = await lostRows(pair);
  yield* judgeLoss(pair, event, lost, copied);
  for (const { end } of [event, ...states]) await end?.(primary, standby, pair);
  const [next] = await pair.ready((node) => rejoinIfAhead(node, pair));
  yield* violation("writes lost in the rejoin", (await lostRows(pair)).difference(lost));
  yield* await judgeFiles(
    pair,
    lost,
    states.length === 0 && pair.isModeled && comparesDumps(pair, event),
  );
  if (states.length === 0) yield* judgeModel(pair, event, next !== primary, lost);
}

const takeRepairs = ({ repairs }: Pair): string =>
  `operator: ${repairs.splice(0).join("; ") || "none"}`;

/** Yields the violations. A cluster that does not recover ends the test. */
async function* play(pair: Pair, name: string): AsyncGenerator<string> {
  const { writer } = pair;
  const { states, event } = parseEvent(name);
  assert([...states, event].every(({ only = pair.service }) => only === pair.service), name);
  const roles = await pair.ready();
  const began = performance.now();
  writer.takeLongestGap();
  yield* "fault" in event ? playFault(event, states, roles, pair) : event.play(...roles, pair);
  const lost = await lostRows(pair);
  const next = await pair.primary();
  for (const node of pair.replicasOf(next)) yield* await judgeReplica(pair, next, node);
  await Promise.all(pair.dataNodes.map((node) => pair.run(node, "deleteCopies")));
  writer.committed = writer.committed.filter((one) => !lost.has(one));
  const stall = (writer.takeLongestGap() / 1000).toFixed(1);
  const time = new Date().toISOString().slice(11, 19);
  const took = ((performance.now() - began) / 1000).toFixed(0);
  console.log(
    `${time} ${name}: stall ${stall} s, ${lost.size} lost, primary ${next.name}, ` +
      `took ${took} s, ${takeRepairs(pair)}`,
  );
}

async function keepLogs(pair: Pair): Promise<string> {
  const directory = await Deno.makeTempDir({ prefix: "hb-database-year-" });
  for (const node of pair.nodes) {
    const path = `${directory}/${node.name}`;
    await Deno.copyFile(node.logFile, `${path}.log`);
    await Deno.writeTextFile(`${path}.status`, (await node.hb("status", "-A")).output);
    await Deno.writeTextFile(`${path}.server`, await pair.run(node, "printLog").catch(String));
  }
  return directory;
}

export async function playEvents(pair: Pair, names: readonly string[]): Promise<void> {
  const violations: string[] = [];
  const report = async (name: string, text: string): Promise<void> => {
    violations.push(`${name}: ${text}`);
    console.log(`VIOLATION in ${name}: ${text} (logs in ${await keepLogs(pair)})`);
  };
  try {
    for (const [index, name] of names.entries()) {
      try {
        for await (const text of play(pair, name)) await report(name, text);
      } catch (error) {
        await report(name, `${error} (${takeRepairs(pair)})`);
        console.log(`Not played: ${names.slice(index + 1).join(" ") || "none"}`);
        throw error;
      }
    }
  } finally {
    await pair.writer.stop();
  }
  assertEquals(violations, []);
  console.log(`${pair.service}: ${pair.writer.committed.length} acknowledged writes are present`);
}
