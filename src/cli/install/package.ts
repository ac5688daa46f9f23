/** The steps of `hb install` on a host that has the RPM or the deb. */
import type { FileToInstall } from "../../host/mod.ts";
import {
  backUpFile,
  type HbInstallContext,
  type InstallStepErrorOrNull,
  pathExistsOrIsUnreadable,
  printAndRecordInstallChange,
  removeInstalledFile,
} from "./job.ts";
import {
  INSTALLED_EXECUTABLE,
  resourcesTargetUnitPath,
  RPM_DEB_INSTALL_LAYOUT,
  UNPACKAGED_INSTALL_LAYOUT,
} from "./installed_files.ts";
import type { CliIo } from "../io.ts";

export const isHbPackageInstalled = async (io: CliIo): Promise<boolean> =>
  await pathExistsOrIsUnreadable(RPM_DEB_INSTALL_LAYOUT.executable, io) &&
  await pathExistsOrIsUnreadable(resourcesTargetUnitPath(RPM_DEB_INSTALL_LAYOUT), io);

/**
 * Returns an error if `hb install` would interfere with an installed RPM or deb of hb. It must not
 * uninstall the package, or install an executable that differs from the packaged one.
 */
export async function describePackageConflict(
  io: CliIo,
  isRemoval: boolean,
): Promise<InstallStepErrorOrNull> {
  const path = RPM_DEB_INSTALL_LAYOUT.executable;
  if (isRemoval) {
    return `Cannot uninstall hb: ${path} belongs to a package; run dnf remove hb or apt remove hb`;
  }
  const found = await io.whatIsInPlace({ ...INSTALLED_EXECUTABLE, path });
  if (!found.ok) return `Cannot read ${path}: ${found.problem}`;
  if (found.value === "same") return null;
  return `Cannot install this executable: it would hide ${path}, which belongs to a package; ` +
    "upgrade the hb package, or remove it first";
}

/**
 * Removes the files that `hb install` created before the RPM or deb was installed, because they
 * would hide the package's files.
 *
 * The old executable becomes a symlink to the packaged one. The old path must keep working: a
 * running daemon executes it on reload, and systemd drop-ins and scripts may use it. The steps are
 * ordered so that a failed run can be repeated.
 */
export async function replaceStandaloneInstall(
  job: HbInstallContext,
  files: readonly FileToInstall[],
): Promise<InstallStepErrorOrNull> {
  const { io } = job;
  const [old, target] = [
    UNPACKAGED_INSTALL_LAYOUT.executable,
    resourcesTargetUnitPath(UNPACKAGED_INSTALL_LAYOUT),
  ];
  if (!await pathExistsOrIsUnreadable(old, io) || await isRedirected(io)) return null;
  if (!await pathExistsOrIsUnreadable(target, io)) {
    io.printError(
      `warning: ${old} hides ${RPM_DEB_INSTALL_LAYOUT.executable}; remove or rename it`,
    );
    return null;
  }
  // Keep the firewalld service file, because firewalld may drop the service from its zones if the
  // file disappears.
  const obsolete = files.filter(({ path }) =>
    isUnit(path) || path.startsWith(UNPACKAGED_INSTALL_LAYOUT.share)
  );
  return await removeFiles(job, obsolete.filter(({ path }) => path !== target)) ??
    await redirectLinks(job, "/usr/sbin", old, RPM_DEB_INSTALL_LAYOUT.executable) ??
    await redirect(job, old, RPM_DEB_INSTALL_LAYOUT.executable) ??
    await removeFiles(job, obsolete.filter(({ path }) => path === target));
}

/** Removes the symlink from /usr/local/bin/hb to the packaged /usr/bin/hb, if it exists. */
export const removeSymlinkToPackagedHb = async (
  job: HbInstallContext,
): Promise<InstallStepErrorOrNull> =>
  await isRedirected(job.io)
    ? await removeInstalledFile(job, UNPACKAGED_INSTALL_LAYOUT.executable)
    : null;

const isRedirected = async (io: CliIo): Promise<boolean> =>
  await io.readLink(UNPACKAGED_INSTALL_LAYOUT.executable) === RPM_DEB_INSTALL_LAYOUT.executable;

const isUnit = (path: string): boolean => path.startsWith(UNPACKAGED_INSTALL_LAYOUT.units);

async function removeFiles(
  job: HbInstallContext,
  files: readonly FileToInstall[],
): Promise<InstallStepErrorOrNull> {
  for (const file of files) {
    const { path } = file;
    // Skip missing files and symlinks. A masked systemd unit is a symlink, and must stay masked.
    if (
      !await pathExistsOrIsUnreadable(path, job.io) || await job.io.readLink(path) !== null
    ) {
      continue;
    }
    const problem = (isUnit(path) ? await preserveUnit(job, file) : null) ??
      await removeInstalledFile(job, path);
    if (problem !== null) return problem;
  }
  return null;
}

/**
 * Prepares to remove a systemd unit file that the package replaces. It backs up a modified file,
 * and points the symlinks that enable the unit at the packaged file.
 */
async function preserveUnit(
  job: HbInstallContext,
  file: FileToInstall,
): Promise<InstallStepErrorOrNull> {
  const { path } = file;
  const found = await job.io.whatIsInPlace(file);
  if (!found.ok || found.value !== "same") {
    const problem = job.isTrial ? null : await backUpFile(path, job.io);
    if (problem !== null) return `Cannot back up ${path}: ${problem}`;
    printAndRecordInstallChange(job, "saved", `${path}.old`);
  }
  const packaged = path.replace(UNPACKAGED_INSTALL_LAYOUT.units, RPM_DEB_INSTALL_LAYOUT.units);
  return await redirectLinks(job, UNPACKAGED_INSTALL_LAYOUT.units, path, packaged);
}

/** Changes every symlink below `directory` that points to `from` so that it points to `to`. */
async function redirectLinks(
  job: HbInstallContext,
  directory: string,
  from: string,
  to: string,
): Promise<InstallStepErrorOrNull> {
  if (job.isTrial) return null;
  const { status, output } = await job.io.runTool(
    ["find", `${directory}/`, "-lname", from, "-exec", "sh", "-ec", RELINK, to, "{}", "+"],
  );
  return status === 0 ? null : `Cannot update the links to ${from}: ${output}`;
}

async function redirect(
  job: HbInstallContext,
  path: string,
  to: string,
): Promise<InstallStepErrorOrNull> {
  if (!job.isTrial) {
    const { status, output } = await job.io.runTool(["sh", "-ec", RELINK, to, path]);
    if (status !== 0) return `Cannot link ${path} to ${to}: ${output}`;
  }
  job.changed.push(path);
  printAndRecordInstallChange(job, "replaced", `${path} (by a link to ${to})`);
  return null;
}

/** Atomically replaces each argument with a symlink to $0. */
const RELINK = 'for path; do ln -sfT "$0" "$path.hb-new"; mv -fT "$path.hb-new" "$path"; done';
