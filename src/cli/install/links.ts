/**
 * Creates symlinks to hb in /usr/sbin, because /usr/local is not always on the PATH. It is missing
 * under sudo on RHEL, and in the handlers that DRBD starts from the kernel.
 */
import { CHILD_PROCESS_PATH_DIRS } from "../../host/mod.ts";
import { IMITATED_TOOL_NAMES } from "../../interop/tools/mod.ts";
import {
  type HbInstallContext,
  type InstallStepErrorOrNull,
  pathExistsOrIsUnreadable,
  printAndRecordInstallChange,
  removeInstalledFile,
} from "./job.ts";
import { RPM_DEB_INSTALL_LAYOUT } from "./installed_files.ts";

const DIRECTORY = "/usr/sbin";

/**
 * Matches the imitated commands that get no symlink:
 * - Heartbeat's commands, because Heartbeat may still be running and keeps most of them outside the
 *   PATH.
 * - pacemakerd, because scripts would conclude from it that Pacemaker is installed.
 */
const NOT_LINKED = /^(cl_status|haresources2cib|hb_.*|heartbeat|pacemakerd)$/;
const NAMES: readonly string[] = [
  "hb",
  ...IMITATED_TOOL_NAMES.filter((name) => !NOT_LINKED.test(name)),
];

/**
 * Creates symlinks to hb in /usr/sbin for hb itself and the emulated commands. A failure is only a
 * warning, because /usr may be read-only and the daemon does not need the symlinks.
 */
export async function createCommandSymlinks(job: HbInstallContext): Promise<void> {
  const { io, isTrial, layout: { executable } } = job;
  const linked: string[] = [];
  const taken: string[] = [];
  for (const name of NAMES) {
    if (name === "hb" && job.layout === RPM_DEB_INSTALL_LAYOUT) continue;
    const path = `${DIRECTORY}/${name}`;
    if (await isHb(path, job)) continue;
    if (await hasOtherProgram(name, job)) {
      taken.push(name);
      continue;
    }
    const problem = isTrial ? null : await io.createLink(executable, path);
    if (problem === null) linked.push(name);
    else io.printError(`warning: Cannot link ${path} to ${executable}: ${problem}`);
  }
  if (linked.length > 0) {
    printAndRecordInstallChange(job, `linked in ${DIRECTORY}`, linked.join(", "));
  }
  if (taken.length > 0) io.print(`not linked (another program exists): ${taken.join(", ")}`);
}

export async function removeCommandSymlinks(
  job: HbInstallContext,
): Promise<InstallStepErrorOrNull> {
  for (const path of NAMES.map((name) => `${DIRECTORY}/${name}`)) {
    if (!await isHb(path, job)) continue;
    const problem = await removeInstalledFile(job, path);
    if (problem !== null) return problem;
  }
  return null;
}

const isHb = async (
  path: string,
  { io, layout: { executable } }: HbInstallContext,
): Promise<boolean> => path === executable || await io.readLink(path) === executable;

/**
 * True if the PATH contains a program with this name that is not hb. A new symlink in /usr/sbin
 * could hide that program.
 */
async function hasOtherProgram(name: string, job: HbInstallContext): Promise<boolean> {
  for (const directory of CHILD_PROCESS_PATH_DIRS) {
    const path = `${directory}/${name}`;
    if (await pathExistsOrIsUnreadable(path, job.io) && !await isHb(path, job)) return true;
  }
  return false;
}
