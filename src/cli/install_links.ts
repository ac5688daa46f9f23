/**
 * Symlinks to hb in /usr/sbin. /usr/local is on neither RHEL's sudo path nor the PATH that the
 * kernel gives to DRBD's handlers.
 */
import { COMMAND_PATH } from "../io/mod.ts";
import { TOOL_NAMES } from "../legacy_commands/mod.ts";
import { type Job, type Problem, report } from "./install_job.ts";
import { EXECUTABLE } from "./installed_files.ts";
import type { World } from "./world.ts";

const DIRECTORY = "/usr/sbin";

/**
 * Heartbeat keeps most of its commands outside the PATH and may still be running, and scripts take
 * pacemakerd as proof that Pacemaker is installed.
 */
const NOT_LINKED = /^(cl_status|haresources2cib|hb_.*|heartbeat|pacemakerd)$/;
const NAMES: readonly string[] = ["hb", ...TOOL_NAMES.filter((name) => !NOT_LINKED.test(name))];

/** A failure is only a warning, because /usr may be read-only and the daemon needs no link. */
export async function createLinks(job: Job): Promise<void> {
  const { world, isTrial } = job;
  const linked: string[] = [];
  const taken: string[] = [];
  for (const name of NAMES) {
    const path = `${DIRECTORY}/${name}`;
    if (await isHb(path, world)) continue;
    if (await hasOtherProgram(name, world)) {
      taken.push(name);
      continue;
    }
    const problem = isTrial ? null : await world.createLink(EXECUTABLE.path, path);
    if (problem === null) linked.push(name);
    else world.complain(`warning: Cannot link ${path} to ${EXECUTABLE.path}: ${problem}`);
  }
  if (linked.length > 0) report(job, `linked in ${DIRECTORY}`, linked.join(", "));
  if (taken.length > 0) world.print(`not linked (another program exists): ${taken.join(", ")}`);
}

export async function removeLinks(job: Job): Promise<Problem> {
  const { world, isTrial } = job;
  for (const path of NAMES.map((name) => `${DIRECTORY}/${name}`)) {
    if (!await isHb(path, world)) continue;
    const problem = isTrial ? null : await world.removeFile(path);
    if (problem !== null) return `Cannot remove ${path}: ${problem}`;
    report(job, "removed", path);
  }
  return null;
}

const isHb = async (path: string, world: World): Promise<boolean> =>
  path === EXECUTABLE.path || await world.readLink(path) === EXECUTABLE.path;

/** Searches the whole PATH, because a link could hide a program in another directory. */
async function hasOtherProgram(name: string, world: World): Promise<boolean> {
  for (const directory of COMMAND_PATH) {
    const path = `${directory}/${name}`;
    const found = await world.whatIsInPlace({ path, mode: 0, text: "" });
    const exists = !found.ok || found.value !== "absent";
    if (exists && !await isHb(path, world)) return true;
  }
  return false;
}
