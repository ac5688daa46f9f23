/** An administrator who knows only what `hb status` prints. */
import { assert } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { eventually, type Pair, warningsOn, within } from "./pair.ts";

/** A command counts only if two readings name it, because hb may still be at work. */
const BETWEEN_READINGS = 8000;

const commandsIn = (text: string): readonly string[] =>
  [...text.matchAll(/run: hb ([\w -]*\w)/g)].map(([, command]) => command!);

const isQuery = (command: string): boolean => command.startsWith("explain");

/** The status, and the explanations to which it refers if it names no other command. */
async function readStatus(node: LabNode): Promise<string> {
  let { output } = await node.hb("status");
  const named = commandsIn(output);
  if (!named.every(isQuery)) return output;
  for (const query of new Set(named)) output += (await node.hb(...query.split(" "))).output;
  return output;
}

const adviceOn = async (node: LabNode): Promise<readonly string[]> =>
  commandsIn(await readStatus(node)).filter((command) => !isQuery(command));

function noteRepair(node: LabNode, pair: Pair, command: string, failure: string | null): void {
  const line = `${node.name}# hb ${command}`;
  pair.repairs.push(failure === null ? line : `${line} (failed)`);
  if (failure !== null) console.log(`  ${line}\n${failure}`);
}

/** The command that the operator may use besides `hb cleanup`. */
type Remedy = "accept-data-loss" | "rejoin";

/** The named commands that give up no data of the node `best`, and interrupt no rejoin. */
function safeCommandsIn(status: string, best: LabNode, remedy: Remedy): readonly string[] {
  if (status.includes("auto_rejoin: running")) return [];
  const cleanups = status.match(/(?<=: hb )cleanup( [a-z][\w-]*)?( --node \w+)?/g) ?? [];
  const [pattern, command] = remedy === "rejoin"
    ? [/hb rejoin postgresql.*--base-backup/, "rejoin postgresql --base-backup"]
    : [
      new RegExp(`hb accept-data-loss db-cluster (${best.name}|NODE)`),
      `accept-data-loss db-cluster ${best.name} --yes`,
    ];
  return pattern.test(status) ? [command, ...cleanups] : cleanups;
}

/** Runs the safe commands that the status names, each at most twice, until the goal is reached. */
export async function repairUntil(
  goal: Promise<unknown>,
  pair: Pair,
  best: LabNode,
  remedy: Remedy,
): Promise<void> {
  let hasEnded = false;
  void Promise.allSettled([goal]).then(() => hasEnded = true);
  const tried: string[] = [];
  const triesOf = (command: string): number => tried.filter((one) => one === command).length;
  let earlier: readonly string[] = [];
  do {
    const advice = safeCommandsIn(await readStatus(best), best, remedy);
    const [command] = advice.filter((one) => earlier.includes(one) && triesOf(one) < 2)
      .sort((one, other) => triesOf(one) - triesOf(other));
    earlier = command === undefined ? advice : [];
    if (command === undefined || hasEnded) continue;
    tried.push(command);
    const node = command.startsWith("rejoin") ? pair.replicasOf(best)[0]! : best;
    const { code, output } = await node.hb(...command.split(" "));
    noteRepair(node, pair, command, code === 0 ? null : output);
  } while (!await within(BETWEEN_READINGS, () => hasEnded));
  await goal;
}

/** Runs the commands that the node's status names, until the client commits again. */
export async function followAdvice(node: LabNode, pair: Pair): Promise<void> {
  const wanted = pair.writer.committed.length + 5;
  let earlier: readonly string[] = [];
  await eventually("the advice of hb status leads to a primary", async () => {
    await delay(BETWEEN_READINGS);
    if (pair.writer.committed.length >= wanted) return true;
    const advice = await adviceOn(node);
    const command = advice.find((one) => earlier.includes(one));
    earlier = command === undefined ? advice : [];
    if (command === undefined) return false;
    const args = command.split(" ");
    const confirmed = pair.nodes.filter(({ name }) => args[0] === "fence" && args.includes(name));
    assert(confirmed.every(({ isOff }) => isOff), `hb ${command} names a running node`);
    const { code, output } = await node.hb(...args, ...args[0] === "cleanup" ? [] : ["--yes"]);
    noteRepair(node, pair, command, code === 0 ? null : output);
    return false;
  });
}

/**
 * The asynchronous standby of three nodes may have unacknowledged WAL that the promoted standby
 * lacks. It then cannot follow, and hb rewinds only former primaries by itself.
 */
export async function rejoinIfAhead(node: LabNode, pair: Pair): Promise<void> {
  const advice = new RegExp(
    `^Replication broken: \\w+ on ${node.name} .*: hb (rejoin [\\w -]+)`,
    "m",
  );
  const command = advice.exec((await warningsOn(node)).join("\n"))?.[1];
  if (command === undefined || pair.dataNodes.length < 3) return;
  if (!(await pair.run(node, "printLog")).slice(-1000).includes("forked off")) return;
  const { code, output } = await node.hb(...command.split(" "));
  noteRepair(node, pair, command, null);
  assert(code === 0, output);
}
