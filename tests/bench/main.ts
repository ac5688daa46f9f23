/**
 * `deno task bench` measures the built executable, and asserts nothing. Its subcommands are:
 * - `side-by-side [ROUNDS]` compares a move and a crash with other cluster managers.
 * - `incidents [OPTIONS]` compares the downtime in incidents with keepalived and Pacemaker.
 * - `stack [ROUNDS]` compares a move and a power loss of a database's stack with Pacemaker.
 * - `idle [MINUTES [EXECUTABLE]]` compares the cost of an idle cluster with keepalived's.
 * - `costs [EXECUTABLE]` measures each command and request at two sizes, beside its floor.
 * - `setup-floor [EXECUTABLE]` does the same for `hb setup`, on booted hosts.
 * - `large-deploy [EXECUTABLE]` deploys one edit beside 20, 200 and 2,000 TLS sites.
 * - `deploy-floor` compares the cost of a deployment with that of rsync, a test and a reload.
 * - `large-site [EXECUTABLE]` measures the heartbeat's delay beside thousands of compared files.
 * - `baseline EXECUTABLE [ROUNDS]` compares with another hb on booted hosts.
 * - `virtual-ips [COUNT...]` moves many virtual IPs with hb and with keepalived.
 * - `cold-starts [STARTS [NODES [DEADTIME]]]` counts nodes falsely declared dead at 1,000
 *   resources.
 * - `scheduler [ROUNDS]` times the plans of large clusters.
 * - `engine` times the engine's part of a move and a failover in the simulator.
 * - `memory [MINUTES]` samples the memory of two busy daemons. `memory-uncompiled` does the same
 *   with the bundle of dist/hb, on the Deno that runs this task.
 */
import { fileURLToPath } from "node:url";
import { explainWhyHostCannotRunDemo, type HbExecutableArgv } from "../../src/cli/demo/lab/mod.ts";
import { LAUNCHER, prepareUncompiled } from "../../tools/uncompiled.ts";
import { compareWithBaseline } from "./against_baseline.ts";
import { measureCosts } from "./costs/costs.ts";
import { compareSetupWithFloor } from "./costs/setup.ts";
import { measureEngine } from "./engine_time.ts";
import { compareDeployWithFloor } from "./deploy_floor.ts";
import { compareIdleCost } from "./idle.ts";
import { compareIncidents } from "./incidents/compare.ts";
import { measureLargeDeploy } from "./large_deploy.ts";
import { measureLargeSite } from "./large_site.ts";
import { measureScheduler, measureSimulateCommand } from "./scheduler.ts";
import { measureMemory } from "./memory.ts";
import { compareSideBySide } from "./side_by_side.ts";
import { compareStack } from "./stack.ts";
import { printTable } from "./table.ts";
import { compareVirtualIps, countStartsWithFalseNodeDeaths } from "./virtual_ips.ts";

const HB: HbExecutableArgv = [fileURLToPath(new URL("../../dist/hb", import.meta.url))];
const ROUNDS = 5;
/**
 * Benchmarks on booted hosts run fewer rounds, because each round boots and installs four hosts.
 */
const BOOTED_ROUNDS = 3;
const MEMORY_MINUTES = 3;
const IDLE_MINUTES = 5;

const problem = await explainWhyHostCannotRunDemo();
if (problem !== null) {
  console.error(`Cannot measure: ${problem}.`);
  Deno.exit(1);
}
const [first, second, third = BOOTED_ROUNDS] = Deno.args;
if (first === "incidents") {
  await compareIncidents(HB, Deno.args.slice(1));
  Deno.exit(0);
}
if (first === "stack") {
  await compareStack(HB, Number(second ?? BOOTED_ROUNDS));
  Deno.exit(0);
}
if (first === "idle" && Number(second ?? IDLE_MINUTES) > 0) {
  await compareIdleCost(HB, Number(second ?? IDLE_MINUTES), Deno.args[2]);
  Deno.exit(0);
}
if (first === "costs" || first === "setup-floor") {
  const measure = first === "costs" ? measureCosts : compareSetupWithFloor;
  await measure(second === undefined ? HB : [Deno.realPathSync(second)]);
  Deno.exit(0);
}
if (first === "large-deploy") {
  await measureLargeDeploy(HB, second);
  Deno.exit(0);
}
if (first === "deploy-floor") {
  await compareDeployWithFloor(HB);
  Deno.exit(0);
}
if (first === "large-site") {
  await measureLargeSite(HB, second);
  Deno.exit(0);
}
if (first === "baseline" && second !== undefined && Number(third) >= 1) {
  await compareWithBaseline(HB, second, Number(third), note);
  Deno.exit(0);
}
if (first === "engine") {
  measureEngine();
  Deno.exit(0);
}
if (first === "side-by-side") {
  await compareSideBySide(HB, Number(second ?? ROUNDS), note);
  Deno.exit(0);
}
const sizes = Deno.args.slice(1).map(Number);
if (first === "virtual-ips" && sizes.every((size) => Number.isInteger(size) && size > 1)) {
  await compareVirtualIps(HB, sizes.length > 0 ? sizes : [100, 1000]);
  Deno.exit(0);
}
if (first === "cold-starts") {
  const [, starts = "20", nodes = "3", deadtime = "1s"] = Deno.args;
  if (Number(starts) >= 1 && Number(nodes) >= 2) {
    await countStartsWithFalseNodeDeaths(HB, Number(starts), Number(nodes), deadtime);
    Deno.exit(0);
  }
}
const isUncompiled = first === "memory-uncompiled";
if ((first === "memory" || isUncompiled) && Number(second ?? MEMORY_MINUTES) > 0) {
  if (isUncompiled) await prepareUncompiled();
  await measureMemory(isUncompiled ? [LAUNCHER] : HB, Number(second ?? MEMORY_MINUTES));
  Deno.exit(0);
}
const rounds = Number(second ?? ROUNDS);
if (first === "scheduler" && rounds >= 1) {
  printTable([...measureScheduler(rounds), ...measureSimulateCommand(HB, rounds)], rounds);
  Deno.exit(0);
}
console.error(
  "Usage: deno task bench {incidents [OPTIONS] | {side-by-side|stack} [ROUNDS] | " +
    "idle [MINUTES [EXECUTABLE]] | " +
    "{costs|setup-floor|large-site|large-deploy} [EXECUTABLE] | " +
    "{memory|memory-uncompiled} [MINUTES] | virtual-ips [COUNT...] | " +
    "cold-starts [STARTS [NODES [DEADTIME]]] | baseline EXECUTABLE [ROUNDS] | " +
    "deploy-floor | scheduler [ROUNDS] | engine}",
);
Deno.exit(2);

/** Shows progress on stderr. On a terminal, each message replaces the previous one. */
function note(text: string): void {
  if (Deno.stderr.isTerminal()) {
    Deno.stderr.writeSync(new TextEncoder().encode(`\r\x1b[2K${text}`));
  } else if (text !== "") console.error(text);
}
