/**
 * `deno task bench overload [MINUTES]` runs short deadtimes on an overloaded host. It counts how
 * often a live node is declared dead, and measures the client's downtime.
 */
import { fileURLToPath } from "node:url";
import {
  DemoLab,
  type HbExecutableArgv,
  labClusterToml,
  labNow,
  sleepMillis,
  until,
} from "../../src/cli/demo/lab/mod.ts";
import { CPU_HOG_SCRIPT, DIE_WITH_PARENT_ARGS, withBackgroundLoad } from "./hogs.ts";

const ADDRESS = "10.77.0.200";

interface Trial {
  readonly what: string;
  readonly keepalive: string;
  readonly deadtime: string;
  /** Endless shell commands that generate load. `$ROOM` is their scratch directory. */
  readonly hogs: readonly string[];
  readonly minutes: number;
}

const DISK = "while :; do dd if=/dev/zero of=$ROOM/hog bs=1M count=512 conv=fsync; done";
/** Drops the page cache every second, to imitate a host that is short of memory. */
const DROP_CACHES = "while sleep 1; do echo 1 >/proc/sys/vm/drop_caches; done";

const TRIALS: readonly Trial[] = [
  {
    what: "4 busy processes, a busy disk, no file kept in memory",
    keepalive: "100ms",
    deadtime: "400ms",
    hogs: [CPU_HOG_SCRIPT, CPU_HOG_SCRIPT, CPU_HOG_SCRIPT, CPU_HOG_SCRIPT, DISK, DROP_CACHES],
    minutes: 5,
  },
  {
    what: "2 busy processes",
    keepalive: "20ms",
    deadtime: "100ms",
    hogs: [CPU_HOG_SCRIPT, CPU_HOG_SCRIPT],
    minutes: 10,
  },
];

/**
 * @param length The duration of each load scenario in minutes, or null for the scenario's default.
 */
export async function measureOverload(hb: HbExecutableArgv, length: number | null): Promise<void> {
  for (const trial of TRIALS) {
    const { what, keepalive, deadtime } = trial;
    const minutes = length ?? trial.minutes;
    console.log(`\n${keepalive} and ${deadtime}, ${what}, ${minutes} minutes:`);
    console.log(`  ${await tryOut(hb, trial, minutes * 60_000)}`);
  }
}

async function tryOut(
  hb: HbExecutableArgv,
  { keepalive, deadtime, hogs }: Trial,
  length: number,
): Promise<string> {
  const lab = await DemoLab.open({ hb, nodes: 2 });
  try {
    const groups = [{ name: "web", address: ADDRESS, agent: `lsb:${lab.service}`, prefer: ["n1"] }];
    await lab.configure(
      labClusterToml({ nodes: lab.names, directory: lab.directory, keepalive, deadtime, groups }),
    );
    return await withBackgroundLoad(hogs, () => watch(lab, length), lab.directory);
  } finally {
    await lab.close();
  }
}

async function watch(lab: DemoLab, length: number): Promise<string> {
  lab.nodes.forEach((node) => node.start());
  await Promise.all(lab.nodes.map((node) => node.sees("web", "n1", 60_000)));
  const probe = lab.probe(ADDRESS);
  await until("the client gets a response", 60_000, () => probe.last !== null);
  const control = startControl();
  const began = labNow();
  await sleepMillis(length);
  control.kill("SIGTERM");
  const longestStall = Number(new TextDecoder().decode((await control.output()).stdout));
  const statuses = await Promise.all(lab.nodes.map((node) => node.status()));
  const falseDeaths = statuses.flatMap((document) =>
    document?.events.filter(({ event }) => event.kind === "peerDead") ?? []
  );
  const peers = statuses.flatMap((document) => document?.snapshot.nodes ?? []);
  const worst = Math.max(...peers.map(({ worstSilence }) => worstSilence));
  const late = Math.max(
    ...statuses.map((document) => document?.snapshot.pace.worstLateness ?? NaN),
  );
  return `${falseDeaths.length} false deaths, worst silence ${Math.round(worst)} ms, ` +
    `a daemon late by ${Math.round(late)} ms, the client waited ` +
    `${Math.round(probe.longestGap(began))} ms at most; ` +
    `the machine itself stalled for ${Math.round(longestStall)} ms`;
}

function startControl(): Deno.ChildProcess {
  const script = fileURLToPath(new URL("./standstill.ts", import.meta.url));
  const args = [...DIE_WITH_PARENT_ARGS, Deno.execPath(), "run", "--no-check", "-A", script];
  return new Deno.Command("setpriv", { args, stdout: "piped" }).spawn();
}
