/** `hb install`: this executable and all that a host needs beside it, in their places. */
import { type InstalledFile, TOOL_CLIENT_DIRECTORY } from "../io/mod.ts";
import { BUILD } from "./build_info.ts";
import { type Command, type Commands, CONFIG_FILE } from "./command.ts";
import { ExitCode } from "./exit_code.ts";
import { closeFirewall, openFirewall } from "./install_firewall.ts";
import { type Job, type Problem, report } from "./install_job.ts";
import { createLinks, removeLinks } from "./install_links.ts";
import { exampleAt, EXECUTABLE, supportFiles } from "./installed_files.ts";
import type { World } from "./world.ts";

const KEYS_FILE = "/etc/hb/keys";
const GROUP = "haclient";

export const install: Command = {
  name: "install",
  operands: "",
  summary: "Install hb, its systemd units and its support files",
  details:
    "hb writes and lists the files that are missing or out of date. It first backs up a text\n" +
    `file with different contents as FILE.old. It creates ${CONFIG_FILE} only if that file\n` +
    "does not exist. It does not start the daemon.\n\n" +
    "hb links itself and the emulated Pacemaker commands into /usr/sbin, except for names that\n" +
    "another program has. If firewalld runs, hb opens the port of each link in its zone.\n\n" +
    "To use one host as the witness of several clusters, run one hb@NAME service per cluster.\n" +
    "Each service reads /etc/hb/NAME.toml.",
  examples: [
    { args: "--dry-run", purpose: "Preview the installation" },
    { args: "", purpose: "Install or update hb on this host" },
  ],
  options: [
    { name: "dry-run", help: "Show the changes without making them" },
    { name: "uninstall", help: "Remove hb, but keep the configuration and state" },
  ],
  run: async (given, world, commands) => {
    if (BUILD.commit === "source") {
      world.complain("Cannot install hb from source: run deno task build, then dist/hb install");
      return ExitCode.couldNot;
    }
    const job: Job = { world, isTrial: given.flags.has("dry-run"), changed: [] };
    const problem = given.flags.has("uninstall")
      ? await takeOut(job, commands)
      : await putIn(job, commands);
    if (problem === null) return ExitCode.done;
    world.complain(problem);
    return ExitCode.couldNot;
  },
};

async function putIn(job: Job, commands: Commands): Promise<Problem> {
  const { world, isTrial, changed } = job;
  const example = exampleAt(CONFIG_FILE);
  const problem = await putFiles(job, [EXECUTABLE, ...await filesOf(job, commands)]) ??
    (await isFree(example, world) ? await putFiles(job, [example]) : null) ??
    await makeGroup(job) ?? await readUnits(job);
  if (problem !== null) return problem;
  await createLinks(job);
  const blocked = await openFirewall(job);
  if (blocked !== null || isTrial) return blocked;
  world.print([
    "",
    ...await fapolicydAdvice(world),
    ...await nextSteps(job, changed.includes(CONFIG_FILE)),
  ]);
  return null;
}

async function takeOut(job: Job, commands: Commands): Promise<Problem> {
  const { world, isTrial, changed } = job;
  const running = await world.runTool(["systemctl", "is-active", "hb", "hb@*"]);
  if (running.status === 0) {
    return "Cannot uninstall hb while it is running; first run: systemctl disable --now hb";
  }
  // First: firewalld refuses a zone that names a service without a file.
  const closed = await closeFirewall(job) ?? await removeLinks(job) ?? await removeToolClients(job);
  if (closed !== null) return closed;
  for (const file of [...await filesOf(job, commands), EXECUTABLE]) {
    const found = await world.whatIsInPlace(file);
    if (!found.ok) return `Cannot read ${file.path}: ${found.problem}`;
    if (found.value === "absent") continue;
    if (found.value === "other" && file !== EXECUTABLE) {
      world.print(`kept (locally modified): ${file.path}`);
      continue;
    }
    const problem = isTrial ? null : await world.removeFile(file.path);
    if (problem !== null) return `Cannot remove ${file.path}: ${problem}`;
    changed.push(file.path);
    report(job, "removed", file.path);
  }
  const problem = await readUnits(job);
  if (problem !== null) return problem;
  world.print(`Kept: /etc/hb, /var/lib/hb and the group ${GROUP}`);
  return null;
}

const filesOf = async ({ world }: Job, { all }: Commands): Promise<readonly InstalledFile[]> =>
  supportFiles(
    await all(),
    BUILD.version,
    async (directory) => (await world.namesIn(directory)).ok,
  );

async function isFree(file: InstalledFile, world: World): Promise<boolean> {
  const found = await world.whatIsInPlace(file);
  return found.ok && found.value === "absent";
}

async function putFiles(job: Job, files: readonly InstalledFile[]): Promise<Problem> {
  const { world, isTrial, changed } = job;
  for (const file of files) {
    const { path, text } = file;
    const found = await world.whatIsInPlace(file);
    if (!found.ok) return `Cannot read ${path}: ${found.problem}`;
    if (found.value === "same") {
      world.print(`unchanged: ${path}`);
      continue;
    }
    const isKept = found.value === "other" && text !== null;
    const problem = isTrial ? null : await (isKept ? keepOld(path, world) : null) ??
      await world.putInPlace(file);
    if (problem !== null) return `Cannot write ${path}: ${problem}`;
    changed.push(path);
    report(job, "written", isKept ? `${path} (backup: ${path}.old)` : path);
  }
  return null;
}

/** An administrator may have changed it. */
async function keepOld(path: string, world: World): Promise<Problem> {
  const old = await world.readFile(path);
  return old.ok
    ? await world.putInPlace({ path: `${path}.old`, mode: 0o644, text: old.value })
    : old.problem;
}

/** Its members command hb without being root. */
async function makeGroup(job: Job): Promise<Problem> {
  const { world, isTrial } = job;
  const isThere = (await world.runTool(["getent", "group", GROUP])).status === 0;
  if (!isThere && !isTrial) {
    const made = await world.runTool(["groupadd", "--system", GROUP]);
    if (made.status !== 0) return `Cannot create the group ${GROUP}: ${made.output}`;
  }
  if (isThere) world.print(`unchanged: group ${GROUP}`);
  else report(job, "created", `group ${GROUP}`);
  return null;
}

async function readUnits({ world, isTrial, changed }: Job): Promise<Problem> {
  if (isTrial || !changed.some((path) => path.startsWith("/etc/systemd/"))) return null;
  const { status, output } = await world.runTool(["systemctl", "daemon-reload"]);
  return status === 0 ? null : `Cannot reload the systemd units: ${output}`;
}

/** The daemon writes these scripts if /run is mounted `noexec`. */
async function removeToolClients(job: Job): Promise<Problem> {
  const names = await job.world.namesIn(TOOL_CLIENT_DIRECTORY);
  for (const name of names.ok ? names.value.filter((name) => name.startsWith("client-")) : []) {
    const path = `${TOOL_CLIENT_DIRECTORY}/${name}`;
    const problem = job.isTrial ? null : await job.world.removeFile(path);
    if (problem !== null) return `Cannot remove ${path}: ${problem}`;
    report(job, "removed", path);
  }
  return null;
}

/** fapolicyd identifies a trusted file by its size and hash, so each upgrade needs an update. */
async function fapolicydAdvice(world: World): Promise<readonly string[]> {
  if ((await world.runTool(["systemctl", "is-active", "fapolicyd"])).status !== 0) return [];
  const { path } = EXECUTABLE;
  return [
    "fapolicyd is running. Mark this executable as trusted before you start or reload hb:",
    `  fapolicyd-cli --file add ${path}; fapolicyd-cli --file update ${path}`,
    "  fapolicyd-cli --update",
  ];
}

/** What is left for the administrator, in its order. */
async function nextSteps({ world, changed }: Job, isNew: boolean): Promise<readonly string[]> {
  const isRunning = (await world.runTool(["systemctl", "is-active", "hb"])).status === 0;
  if (isRunning) {
    return changed.includes(EXECUTABLE.path)
      ? ["The daemon is still running the previous executable. To switch, run: systemctl reload hb"]
      : ["hb is running."];
  }
  const hasKeys = world.hostFacts(KEYS_FILE).keysFile.exists;
  return [
    "Next steps:",
    ...(isNew
      ? [`  edit ${CONFIG_FILE}: set the values marked (*), then copy the file to every node`]
      : []),
    ...(hasKeys ? [] : [
      `  (umask 077; hb keygen > ${KEYS_FILE})    # once, on one node; then copy it to the others`,
    ]),
    `  hb check ${CONFIG_FILE}`,
    "  systemctl enable --now hb",
  ];
}
