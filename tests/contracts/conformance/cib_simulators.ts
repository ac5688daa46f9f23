/**
 * Three interchangeable ways to simulate a CIB: hb's modules, hb's executable and Pacemaker's
 * crm_simulate.
 */
import { parseIsoDateTime, readCib } from "../../../src/interop/cib/mod.ts";
import {
  renderSimulationLines,
  simulatePacemakerCluster,
} from "../../../src/views/simulation/mod.ts";

/** The output of a simulation, or the reason why it produced none. */
export type SimulationOutput =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "none"; readonly why: string };

/**
 * Simulates the CIB in `file`. `now` overrides the time of the simulation; if it is null, the CIB
 * determines the time.
 */
export type CibSimulator = (file: string, now: string | null) => Promise<SimulationOutput>;

export const simulateInProcess: CibSimulator = async (file, now) => {
  const at = now === null ? null : parseIsoDateTime(now);
  const settings = at === null ? { now: Math.floor(Date.now() / 1000) } : { at };
  const text = await Deno.readTextFile(file);
  try {
    const read = readCib(text, settings);
    if (!read.ok) return { kind: "none", why: read.problem.map(({ text }) => text).join("; ") };
    return {
      kind: "text",
      text: renderSimulationLines(simulatePacemakerCluster(read.value.scene)).join("\n"),
    };
  } catch (error) {
    return { kind: "none", why: (error as Error).stack ?? String(error) };
  }
};

/**
 * Returns a simulator that runs hb as a process. `command` starts hb, for example the path of its
 * executable.
 */
export const executableSimulator =
  (command: readonly [string, ...string[]]): CibSimulator => async (file, now) =>
    await runSimulator([
      ...command,
      "simulate",
      "--cib",
      file,
      ...(now === null ? [] : ["--at", now]),
    ]);

export const runCrmSimulate: CibSimulator = async (file, now) =>
  await runSimulator(["crm_simulate", "-x", file, "-S", ...(now === null ? [] : ["-t", now])]);

/**
 * Runs a simulator process. If the plan has a cycle, crm_simulate fails and prints only part of it,
 * so that output is discarded.
 */
async function runSimulator(
  [program, ...args]: readonly [string, ...string[]],
): Promise<SimulationOutput> {
  const command = new Deno.Command(program, { args, stdin: "null", env: { LC_ALL: "C" } });
  const { code, stdout, stderr } = await command.output();
  const complaints = new TextDecoder().decode(stderr);
  if (code === 0 && !complaints.includes("Transition failed")) {
    return { kind: "text", text: new TextDecoder().decode(stdout) };
  }
  return { kind: "none", why: complaints.trim().split("\n").at(-1) || `exit status ${code}` };
}
