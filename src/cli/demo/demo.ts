/**
 * `hb demo`: runs a real two-node cluster in network namespaces, and measures a client's downtime
 * during failovers.
 */
import { fileURLToPath } from "node:url";
import {
  DemoLab,
  DemoLabError,
  explainWhyHostCannotRunDemo,
  findProgram,
  type HbExecutableArgv,
  labClusterToml,
  type LabHttpPoller,
  type LabNode,
  labNow,
  openSlowRequest,
  runLabChildProgram,
  sleepMillis,
  until,
} from "./lab/mod.ts";
import { BUILD } from "../build_info.ts";
import type { Command } from "../command.ts";
import { keepDemoRunning } from "./keep.ts";
import { boldRedText, boldText, DemoScreen, dimText, greenText } from "./screen.ts";
import { ExitCode } from "../exit_code.ts";

const ADDRESS = "10.77.0.200";
const CLIENT = "10.77.0.100";
const UNIT = "web";
/** The timeout of each step. From source, the first start also compiles hb on both nodes. */
const STEP_TIMEOUT = 60_000;
/**
 * The pause before and after each failure or move, in milliseconds. It lets the demo's timeline
 * show which node was responding before and after.
 */
const OBSERVATION_TIME = 1200;

export const demoCommand: Command = {
  name: "demo",
  operands: "",
  summary: "Demonstrate a two-node failover on this machine",
  details:
    "hb crashes one of two temporary nodes in network namespaces, and measures a client's\n" +
    "downtime. This requires root or unprivileged user namespaces.",
  examples: [{ args: "--keep", purpose: "Run the demo, then explore the cluster" }],
  options: [{ name: "keep", help: "Keep the cluster until Ctrl-C" }],
  run: ({ flags }) => runDemo(flags.has("keep")),
};

/**
 * Runs the demo and returns the exit status. If this process was started as one of the demo's
 * helper processes, such as its HTTP client, it runs that helper instead.
 */
async function runDemo(isKept: boolean): Promise<ExitCode> {
  if (await runLabChildProgram()) return ExitCode.done;
  const hb = hbCommand();
  const problem = await explainWhyHostCannotRunDemo([...hb, "demo", ...(isKept ? ["--keep"] : [])]);
  if (problem !== null) {
    console.error(`Cannot run the demo: ${problem}`);
    return ExitCode.couldNot;
  }
  let lab: DemoLab | null = null;
  // Catch SIGINT and SIGTERM to shut down the demo cluster in order. If this process is killed
  // instead, the process that owns the cluster's namespaces cleans up.
  const interrupted = Promise.withResolvers<"interrupted">();
  const onSignal = () => interrupted.resolve("interrupted");
  for (const signal of ["SIGINT", "SIGTERM"] as const) Deno.addSignalListener(signal, onSignal);
  try {
    const screen = new DemoScreen(6);
    introduce(screen);
    const began = labNow();
    lab = await DemoLab.open({ hb, nodes: 2 });
    const ended = await Promise.race([show(lab, screen, began), interrupted.promise]);
    if (ended === "interrupted") return ExitCode.couldNot;
    if (isKept) await keepDemoRunning(lab, screen, ADDRESS, interrupted.promise);
    return ExitCode.done;
  } catch (cause) {
    if (!(cause instanceof DemoLabError)) throw cause;
    console.error(`\nThe demo failed: ${cause.message}`);
    return ExitCode.couldNot;
  } finally {
    for (const signal of ["SIGINT", "SIGTERM"] as const) {
      Deno.removeSignalListener(signal, onSignal);
    }
    await lab?.close();
    console.log(dimText("\nCleaned up: nothing is left running."));
  }
}

/** Returns the command that runs this hb again: the executable, or Deno with the sources. */
function hbCommand(): HbExecutableArgv {
  if (BUILD.commit !== "source") return [Deno.execPath()];
  const root = fileURLToPath(new URL("../../../", import.meta.url));
  return [
    Deno.execPath(),
    "run",
    "--allow-all",
    "--quiet",
    "--config",
    `${root}deno.json`,
    `${root}main.ts`,
  ];
}

function introduce(screen: DemoScreen): void {
  screen.print(`${boldText("hb demo")}: two nodes, one virtual IP, one web server. \
Nothing on this machine is changed.

     n1 10.77.0.1 ──┐
                    ├── switch ── client: GET http://${ADDRESS}/ every 10 ms
     n2 10.77.0.2 ──┘

     The bar shows the responses: each mark is 50 ms, colored by the node that responded.
     A dot means no response. A node is declared dead after 1 s without a heartbeat (deadtime).`);
}

interface Measured {
  readonly what: string;
  readonly gap: number;
}

async function show(lab: DemoLab, screen: DemoScreen, began: number): Promise<void> {
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const measured: Measured[] = [];
  // In a user namespace, the kernel refuses a rule that changes packets.
  const canDrain = Deno.uid() === 0 && findProgram("nft") !== null;

  screen.step(
    "Create the nodes",
    "each node has its own network interface, host name, init scripts and web server",
  );
  await lab.configure(labClusterToml({
    nodes: lab.names,
    directory: lab.directory,
    // A stand-in needs a neighbor that answers.
    more: canDrain ? `[[ping]]\naddress = "${CLIENT}"\n` : "",
    groups: [{
      name: UNIT,
      address: ADDRESS,
      drain: canDrain ? "30s" : "off",
      agent: `lsb:${lab.service}`,
      more: "stateless = true",
      prefer: ["n1"],
    }],
  }));
  screen.result(
    `ready after ${seconds(labNow() - began)}; web server: ${
      lab.service === "nginx" ? "nginx" : "built-in (nginx is not installed)"
    }`,
  );

  screen.step("Start hb on both nodes", "both run the web server; the virtual IP prefers n1");
  const probe = lab.probe(ADDRESS);
  const started = labNow();
  n1.start();
  n2.start();
  await until(
    "the client receives its first response",
    STEP_TIMEOUT,
    () => probe.last !== null,
    () => n1.diagnostics(),
  );
  await n2.sees(UNIT, "n1", STEP_TIMEOUT);
  await awaitWebServers(n2);
  screen.result(`serving ${seconds((probe.answers[0]?.at ?? 0) - started)} after the start`);
  screen.command("hb status -1", (await n2.hb("status", "-1")).output);

  screen.step(
    "n1 loses power",
    canDrain
      ? "n2 stands in for new requests at once; an open connection to n1 waits for deadtime"
      : "n2 takes over after deadtime; as root with nftables, it would stand in at once",
  );
  // n1 names its stand-in after its next failover prediction.
  await sleepMillis(OBSERVATION_TIME);
  measured.push(
    await watch(screen, probe, "crash of the active node", async () => {
      await n1.crash();
      await n2.sees(UNIT, "n2", STEP_TIMEOUT);
    }),
  );

  screen.step("n1 rejoins the cluster", "the virtual IP stays on n2 (no automatic failback)");
  measured.push(
    await watch(screen, probe, "return of the crashed node", async () => {
      await n1.powerOn();
      await n1.sees(UNIT, "n2", STEP_TIMEOUT);
    }),
  );

  await awaitWebServers(n1);

  screen.step(
    "Planned move",
    canDrain
      ? "new connections go to n1, and a request that is open finishes on n2"
      : "the virtual IP moves to n1; as root with nftables, open connections would finish on n2",
  );
  const finish = await openSlowRequest(lab, ADDRESS);
  measured.push(
    await watch(screen, probe, "planned move", async () => {
      const standby = n2.hb("standby", "n2");
      await until("n1 responds", STEP_TIMEOUT, () => probe.last?.from === "n1");
      const from = await finish();
      screen.command("hb standby n2", (await standby).output);
      screen.result(`the open request ${from === null ? "was cut" : `finished on ${from}`}`);
    }),
  );
  await n2.hb("online", "n2");
  await awaitWebServers(n1);

  screen.step("The web server crashes", "kill -9 on n1; the virtual IP moves to n2's server");
  measured.push(
    await watch(screen, probe, "crash of the web server", async () => {
      const died = labNow();
      n1.killService();
      const isBack = (): boolean =>
        (probe.last?.at ?? 0) > died + 200 && probe.longestGap(labNow() - 200) < 200;
      await until("the client receives a response again", STEP_TIMEOUT, isBack, undefined, 300);
    }),
  );
  screen.command("hb status -1f", (await n2.hb("status", "-1f")).output);
  summarise(screen, measured);
}

async function awaitWebServers(node: LabNode): Promise<void> {
  const runs = async (): Promise<boolean> =>
    (await node.status())?.snapshot.units.some(({ holders }) => holders.length === 2) ?? false;
  await until("both nodes run the web server", STEP_TIMEOUT, runs, () => node.diagnostics());
}

/**
 * Triggers a failure or move with `event`, and measures the client's longest gap between responses.
 */
async function watch(
  screen: DemoScreen,
  probe: LabHttpPoller,
  what: string,
  event: () => Promise<void>,
): Promise<Measured> {
  await sleepMillis(OBSERVATION_TIME);
  const live = screen.live(() => probe.answers, labNow);
  const since = labNow();
  try {
    await event();
    await sleepMillis(OBSERVATION_TIME);
  } finally {
    live.stop();
  }
  const gap = probe.longestGap(since);
  screen.strip(probe.answers, labNow());
  screen.result(
    `longest gap between responses: ${
      gap < 100 ? greenText(millis(gap)) : boldText(millis(gap))
    }; ` +
      `active node: ${probe.last?.from ?? boldRedText("none")}`,
  );
  return { what, gap };
}

function summarise(screen: DemoScreen, measured: readonly Measured[]): void {
  screen.print(`\n${boldText("Downtime measured by the client")}`);
  const width = Math.max(...measured.map(({ what }) => what.length));
  for (const { what, gap } of measured) {
    screen.result(`${what.padEnd(width)}  ${millis(gap).padStart(8)}`);
  }
}

const seconds = (length: number): string => `${(length / 1000).toFixed(2)} s`;
const millis = (length: number): string => `${Math.round(length)} ms`;
