/**
 * Checks that this host has the programs, files and devices that the configuration needs for
 * fencing, the watchdog, the arbiter and other integrations.
 */
import {
  type ArbiterConfig,
  type ClusterConfig,
  type FenceAgentRef,
  type FenceDeviceConfig,
  type Heartbeat3CompatConfig,
  type HttpStatusEndpointConfig,
  type NodeName,
  SENDMAIL_PATH,
} from "../../model/mod.ts";
import type { HostFileLookup } from "./agent_files.ts";
import {
  explainExposedSecretFile,
  type HbProcessUidAndGid,
  isReadableByOthers,
  type PathPermissions,
} from "./path_trust.ts";
import type { TomlPath } from "../toml/tree.ts";

/** Gives access to the local host's file ownership and permissions, so that hb can check them. */
export interface HostFilePermissionLookup extends HostFileLookup {
  /**
   * Returns the owner and permissions of each component of a path, from the root directory to the
   * file. The list is empty if the file is missing or was not examined.
   */
  readonly wayTo: (path: string) => readonly PathPermissions[];
  /** The user that hb runs as. */
  readonly self: HbProcessUidAndGid;
}

export interface HostPrerequisiteProblem {
  readonly severity: "error" | "warning";
  readonly path: TomlPath;
  readonly message: string;
}

export function checkHostPrerequisites(
  config: ClusterConfig,
  node: NodeName,
  host: HostFilePermissionLookup,
): readonly HostPrerequisiteProblem[] {
  const { fencing: { devices, panic }, watchdog, arbiter, heartbeat } = config;
  return [
    ...devices.flatMap((device, index) => checkDevice(device, index, node, host)),
    ...typeof panic === "string" ? [] : checkPanic(panic, host),
    ...watchdog === null || host.fileExists(watchdog.device) ? [] : [
      hostPrerequisiteWarning(
        ["watchdog", "device"],
        `Watchdog device missing: ${watchdog.device} does not exist; load its driver at ` +
          "boot or, without watchdog hardware, use softdog: echo softdog > " +
          "/etc/modules-load.d/watchdog.conf",
      ),
    ],
    ...arbiter === null ? [] : checkArbiter(arbiter, host),
    ...checkStatus(config.status, host),
    ...heartbeat === null ? [] : checkAuthkeys(heartbeat, host),
    ...config.runs.flatMap(({ name, command: [program = ""] }, index) => {
      const absent = explainProgram(program, host);
      const message = `${name} cannot run on this host: ${absent}`;
      return absent === null ? [] : [hostPrerequisiteWarning(["run", index, "command"], message)];
    }),
    ...config.notifyScripts.flatMap(({ command: [program = ""], nodes }, index) => {
      const absent = nodes.length === 0 || nodes.includes(node)
        ? explainProgram(program, host)
        : null;
      const message = `Notify script cannot run on this host: ${absent}`;
      return absent === null
        ? []
        : [hostPrerequisiteWarning(["notify", index, "command"], message)];
    }),
    ...config.alerts.flatMap(({ name, mail }, index) =>
      mail === null || host.fileExists(SENDMAIL_PATH) ? [] : [hostPrerequisiteWarning(
        ["alert", index, "mail"],
        `Alert ${name} cannot send mail from this host: ${SENDMAIL_PATH} does not exist; ` +
          "install a mail server such as postfix",
      )]
    ),
  ];
}

function checkDevice(
  { name, agent, from }: FenceDeviceConfig,
  index: number,
  node: NodeName,
  host: HostFilePermissionLookup,
): readonly HostPrerequisiteProblem[] {
  const absent = from.includes(node) ? explainAbsent(agent, host) : null;
  return absent === null ? [] : [
    hostPrerequisiteWarning(
      ["fence", index, "agent"],
      `Fence device ${name} cannot be used on this host: ${absent}`,
    ),
  ];
}

const GLUE = ["/usr/lib", "/usr/lib64"].map((folder) => `${folder}/stonith/plugins`);

/**
 * Returns the path of the program that a fence device runs on this host. Null if the device runs no
 * program or the program is missing.
 */
export function fenceAgentPath(agent: FenceAgentRef, host: HostFileLookup): string | null {
  switch (agent.kind) {
    case "fence":
      return host.commandPath(agent.name);
    case "stonith":
      return agent.name.startsWith("external/")
        ? GLUE.map((folder) => `${folder}/${agent.name}`).find(host.fileExists) ?? null
        : host.commandPath("stonith");
    case "command":
      return resolveProgramPath(agent.command[0] ?? "", host);
    case "manual":
    case "watchdog":
      return null;
  }
}

/** Returns the reason why this host cannot run the device's agent, or null if it can. */
function explainAbsent(agent: FenceAgentRef, host: HostFileLookup): string | null {
  if (agent.kind === "manual" || agent.kind === "watchdog") return null;
  if (agent.kind === "command") return explainProgram(agent.command[0] ?? "", host);
  if (fenceAgentPath(agent, host) !== null) return null;
  if (agent.kind === "fence") {
    return `cannot find ${agent.name}; correct the name, or install it (RHEL, with the High ` +
      `Availability Add-On: dnf install /usr/sbin/${agent.name}; Debian: apt install fence-agents)`;
  }
  return agent.name.startsWith("external/")
    ? `cannot find ${GLUE[0]}/${agent.name}; install cluster-glue, or correct the name`
    : "cannot find the stonith command; install cluster-glue";
}

/** Resolves a program that the configuration names to its path, or to null if it does not exist. */
export const resolveProgramPath = (program: string, host: HostFileLookup): string | null => {
  if (!program.includes("/")) return host.commandPath(program);
  return host.fileExists(program) ? program : null;
};

const explainProgram = (program: string, host: HostFileLookup): string | null =>
  resolveProgramPath(program, host) === null
    ? `cannot find ${program}; copy it to this host, or correct the name`
    : null;

function checkPanic(
  panic: readonly string[],
  host: HostFilePermissionLookup,
): readonly HostPrerequisiteProblem[] {
  const absent = explainProgram(panic[0] ?? "", host);
  return absent === null ? [] : [
    hostPrerequisiteWarning(
      ["fencing", "panic", 0],
      `Panic command missing, so this host cannot fence itself: ${absent}`,
    ),
  ];
}

function checkArbiter(
  arbiter: ArbiterConfig,
  host: HostFilePermissionLookup,
): readonly HostPrerequisiteProblem[] {
  const { passwordFile, caFile, certFile, keyFile } = arbiter;
  const files = {
    password_file: passwordFile,
    ca_file: caFile,
    cert_file: certFile,
    key_file: keyFile,
  };
  return Object.entries(files).flatMap(([key, file]): readonly HostPrerequisiteProblem[] => {
    const path = ["arbiter", key];
    if (file === null) return [];
    if (!host.fileExists(file)) {
      const message = `Cannot use ${key} = "${file}": there is no such file; copy it to this host`;
      return [{ severity: "error", path, message }];
    }
    const isSecret = key === "password_file" || key === "key_file";
    return isSecret && isReadableByOthers(host.wayTo(file), host.self)
      ? [hostPrerequisiteWarning(path, `Non-root users can read ${file}: chmod 600 ${file}`)]
      : [];
  });
}

function checkStatus(
  { tls, tokenFile }: HttpStatusEndpointConfig,
  host: HostFilePermissionLookup,
): readonly HostPrerequisiteProblem[] {
  const files = [
    ...tls === undefined ? [] : [["tls", tls.certificate], ["tls", tls.key]] as const,
    ...tokenFile === undefined ? [] : [["token_file", tokenFile]] as const,
  ];
  return files.flatMap(([key, file]): readonly HostPrerequisiteProblem[] => {
    const path = ["status", key];
    const found = host.wayTo(file).at(-1);
    const why = !host.fileExists(file)
      ? "there is no such file; copy it to this host"
      : key === "token_file"
      ? explainExposedSecretFile(file, found?.mode ?? null, found?.uid ?? null)
      : null;
    if (why !== null) {
      return [{ severity: "error", path, message: `Cannot use ${file} in [status]: ${why}` }];
    }
    return file === tls?.key && isReadableByOthers(host.wayTo(file), host.self)
      ? [hostPrerequisiteWarning(path, `Non-root users can read ${file}: chmod 600 ${file}`)]
      : [];
  });
}

/**
 * Rejects an authkeys file that is missing or that other users can read, as Heartbeat does
 * (authkeys(5)).
 */
function checkAuthkeys(
  { authkeys }: Heartbeat3CompatConfig,
  host: HostFilePermissionLookup,
): readonly HostPrerequisiteProblem[] {
  const why = !host.fileExists(authkeys)
    ? "there is no such file; copy it from a node that runs Heartbeat"
    : isReadableByOthers(host.wayTo(authkeys), host.self)
    ? `non-root users can read it; chmod 600 ${authkeys}`
    : null;
  const message = `Cannot use authkeys = "${authkeys}": ${why}`;
  return why === null ? [] : [{ severity: "error", path: ["compat", "authkeys"], message }];
}

export const hostPrerequisiteWarning = (
  path: TomlPath,
  message: string,
): HostPrerequisiteProblem => ({
  severity: "warning",
  path,
  message,
});
