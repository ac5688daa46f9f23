/** Gets a plan from this checkout, and from a released executable. */
import {
  buildSimulationResultJson,
  simulateHbCluster,
} from "../../../../src/views/simulation/mod.ts";
import { type Planner, readPlan } from "./plan.ts";

export const currentPlanner: Planner = (state) =>
  Promise.resolve(readPlan(buildSimulationResultJson(simulateHbCluster(state)), state));

/** Runs `hb simulate running` against a stand-in for the control socket that serves the state. */
export const plannerOf = (executable: string): Planner => async (state) => {
  const directory = await Deno.makeTempDir();
  const path = `${directory}/hb.sock`;
  const server = Deno.serve({ path, onListen() {} }, () => Response.json({ picture: state }));
  try {
    const args = ["simulate", "running", "--json", "--socket", path];
    const { stdout, stderr } = await new Deno.Command(executable, { args }).output();
    // An ordering cycle fails the command, but still prints the plan.
    const text = new TextDecoder().decode(stdout.length > 0 ? stdout : stderr);
    if (stdout.length === 0) throw new Error(`${executable} printed no plan: ${text}`);
    return readPlan(JSON.parse(text), state);
  } finally {
    await server.shutdown();
    await Deno.remove(directory, { recursive: true });
  }
};
