/**
 * The events that each service meets, and the rules that hold for all of them:
 * - The client is served again, and every acknowledged request is stored.
 * - The virtual IP is never on two nodes, and a single instance never runs twice.
 * - The status is not OK while a fault lasts, once hb has had the time to detect it.
 * - The status is OK after the recovery. A single instance may need `hb cleanup` for that.
 */
import { assert, assertEquals } from "@std/assert";
import { labNow, sleepMillis, until } from "../../../src/cli/demo/lab/until.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "../hosts/expect_exit.ts";
import { addressOf, type Pair, TIMEOUT_MS } from "./pair.ts";
import { processesOn, runsTwiceDuring } from "./processes.ts";

const DETECTION_SECONDS = 15;

/** The client keeps running this long after a recovery, to notice a failback or a late restart. */
const AFTERMATH_MS = 5000;

export const EVENTS = {
  "move": move,
  "killed": kill,
  "frozen": freeze,
  "power loss": losePower,
} satisfies Record<string, (pair: Pair) => Promise<void>>;

export type EventName = keyof typeof EVENTS;

export async function setUp(pair: Pair): Promise<void> {
  const { service } = pair;
  await service.beforeSetup?.(pair);
  const before = pair.oldestProcesses();
  assert(!before.includes(undefined), "the server does not run on both nodes");
  const isRepeated = (await pair.nodes[0].status()) !== null;
  const { code, output } = await pair.setup();
  console.log(output);
  assertEquals(code, 0);
  assert(await pair.client.isServed(), "hb setup has succeeded, but the client is not served");
  pair.group = /hb drill (\S+)/.exec(output)?.[1] ?? "";
  await pair.awaitHealthy();
  // After a failed attempt, the health check has already decided where the virtual IP is.
  const { active } = pair;
  if (!isRepeated) assertEquals(active.name, "n1");
  if (service.kind !== "single") assertEquals(pair.oldestProcesses(), before, "a server restarted");
  await service.afterSetup?.(pair);
}

/** Plays an event on a healthy pair, and returns the client's downtime in seconds. */
export async function play(pair: Pair, event: EventName): Promise<number> {
  const { service, client } = pair;
  const mayFailCheck = service.kind === "single" && (event === "killed" || event === "frozen");
  const suspect = mayFailCheck ? pair.active : undefined;
  let downtime = 0;
  const run = async (): Promise<void> => {
    downtime = await client.measure(async () => {
      await EVENTS[event](pair);
      const { active } = pair;
      await pair.awaitHealthy(suspect);
      await sleepMillis(AFTERMATH_MS);
      await pair.awaitHealthy(suspect);
      if (service.kind === "replicated") assertEquals(pair.active.name, active.name, "a failback");
    });
  };
  if (service.kind !== "single") await run();
  else assert(!await runsTwiceDuring(pair.nodes, service.process, run), "the server ran twice");
  assertEquals(pair.addresses.overlaps(SERVICE_ADDRESS), []);
  let lost: readonly number[] = [];
  await until(
    "every acknowledged request is stored",
    TIMEOUT_MS,
    async () => (lost = await client.lost()).length === 0,
    () => `Missing: ${lost}`,
    1000,
  );
  return downtime;
}

async function move(pair: Pair): Promise<void> {
  const { service, standby } = pair;
  const before = pair.oldestProcesses();
  const command = () => expectExit(standby.hb("move", pair.group, standby.name), 0);
  await (service.aroundMove?.(pair, command) ?? command());
  assertEquals(pair.active.name, standby.name);
  if (service.kind !== "single") assertEquals(pair.oldestProcesses(), before, "a server restarted");
}

async function kill(pair: Pair): Promise<void> {
  const { active } = pair;
  await signal(pair, active, "KILL");
  await awaitRecovery(pair, active);
}

async function freeze(pair: Pair): Promise<void> {
  const { active, service } = pair;
  const before = pair.oldestProcesses();
  await signal(pair, active, "STOP");
  if (service.kind !== "replicated") {
    await awaitRecovery(pair, active);
    // Without SIGCONT, the stop would wait for a timeout and kill the server.
    if (service.unit !== undefined) await active.shell(`journalctl -u ${service.unit} -g SIGCONT`);
    return;
  }
  await awaitRecovery(pair, active, () => signal(pair, active, "CONT"));
  assertEquals(pair.oldestProcesses(), before, "hb restarted a server that it does not manage");
}

async function losePower(pair: Pair): Promise<void> {
  const { active } = pair;
  await pair.powerOff(active);
  await awaitRecovery(pair, active, () => active.powerOn());
}

/** Signals all of the server's processes on a node, and waits for the effect. */
async function signal(pair: Pair, node: BootedHost, name: "KILL" | "STOP" | "CONT"): Promise<void> {
  const { unit, process } = pair.service;
  const pids = processesOn(node, process).map(({ pid }) => pid);
  assert(pids.length > 0, `${process} does not run on ${node.name}`);
  // systemctl fails if a process exits before its signal, so the effect is checked instead.
  const { output } =
    await (unit === undefined
      ? node.run("kill", `-${name}`, ...pids.map(String))
      : node.run("systemctl", "kill", `--signal=${name}`, unit));
  await until(`SIG${name} has reached ${process}`, TIMEOUT_MS, () => {
    const left = processesOn(node, process).filter(({ pid }) => pids.includes(pid));
    if (name === "KILL") return left.length === 0;
    return left.some(({ isFrozen }) => isFrozen) === (name === "STOP");
  }, () => output);
}

/**
 * Waits until the fault on `victim` has ended, and compares the status with the client meanwhile.
 *
 * @param repair ends a fault that hb cannot end. The administrator runs it when the other node
 * serves the client, and the status has reported the fault.
 */
async function awaitRecovery(
  pair: Pair,
  victim: BootedHost,
  repair?: () => Promise<void>,
): Promise<void> {
  const { client, service } = pair;
  const deadline = labNow() + (service.detection ?? DETECTION_SECONDS) * 1000;
  const holders = () => pair.addresses.nodesWith(SERVICE_ADDRESS);
  const otherHolder = () => holders().find((name) => name !== victim.name);
  const isVictimHealthy = async () =>
    service.kind === "single" || await client.isServed(addressOf(victim));
  let movedTo: string | undefined;
  let lines = "";
  const hasRecovered = async (): Promise<boolean> => {
    movedTo ??= otherHolder();
    const mustKnow = movedTo !== undefined || labNow() > deadline;
    // The requests follow the status, so a fault that they find had not ended before the status.
    const statuses = await pair.statuses();
    lines = statuses.map(({ output }) => output).join("");
    const isServed = await client.isServed();
    if (isServed && repair === undefined && await isVictimHealthy()) return true;
    const isReported = statuses.every(({ code }) => code === 1 || code === 2);
    assert(isReported || !mustKnow, `the status hides the fault on ${victim.name}:\n${lines}`);
    return isServed && isReported && repair !== undefined;
  };
  await until("the cluster has recovered", TIMEOUT_MS, hasRecovered, () => lines, 500);
  movedTo ??= otherHolder();
  if (repair !== undefined) {
    await repair();
    await until(`${victim.name} serves again`, TIMEOUT_MS, isVictimHealthy, undefined, 500);
  }
  if (service.kind === "replicated" && movedTo !== undefined) {
    assertEquals(holders(), [movedTo], "a failback");
  }
}
