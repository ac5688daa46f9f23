/**
 * Measures the event loop's worst delay while it spawns many agents concurrently. Run it as a
 * separate process with the V8 flags of dist/hb. It prints the delay and the total duration in
 * milliseconds.
 */
import { runProgram } from "../../src/host/process/program.ts";
import { enableRealtimePriority } from "../../src/host/system/realtime.ts";

const AGENTS = 200;
const BEAT = 5;

enableRealtimePriority();
let worst = 0;
let due = performance.now() + BEAT;
let stolenBefore = stolen();
let timer = setTimeout(beat, BEAT);

function beat(): void {
  const now = performance.now();
  const stolenNow = stolen();
  if (stolenNow === stolenBefore) worst = Math.max(worst, now - due);
  stolenBefore = stolenNow;
  due = now + BEAT;
  timer = setTimeout(beat, BEAT);
}

/**
 * Returns the CPU steal time from /proc/stat, in ticks of 10 ms. That is the time for which the
 * hypervisor ran other guests; see proc(5).
 */
function stolen(): number {
  const [, , , , , , , , steal] = Deno.readTextFileSync("/proc/stat").split(/\s+/, 9);
  return Number(steal);
}

const agent = { programs: ["/bin/true"], args: [], env: { PATH: "/usr/bin:/bin" } } as const;
const all = async () => {
  const begun = performance.now();
  const outcomes = await Promise.all(
    Array.from({ length: AGENTS }, () => runProgram(agent, { timeout: 60_000 })),
  );
  const bad = outcomes.filter((outcome) => outcome.kind !== "exited" || outcome.status !== 0);
  if (bad.length > 0) throw new Error(`${bad.length} agents did not run`);
  return performance.now() - begun;
};
// Warm up first, because a long-running daemon has already compiled this code.
await all();
worst = 0;
const took = await all();
clearTimeout(timer);
console.log(JSON.stringify({ worst, took }));
