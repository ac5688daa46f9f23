/**
 * A requirement is a file or program that a configuration key needs on a host. `hb check`, a reload
 * and each node's readiness verification all read this one table. Resource agents are not in it,
 * because only systemd knows its units (`agent_files.ts`).
 */
import {
  type ClusterConfig,
  type FenceAgentRef,
  FILE_SYSTEM_AGENT,
  isWitness,
  mayDrain,
  mountPointOf,
  NFT_PATHS,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  SENDMAIL_PATH,
} from "../../model/mod.ts";
import type { TomlPath } from "../toml/tree.ts";
import type { HostFileLookup } from "./agent_files.ts";

export interface Requirement {
  readonly key: TomlPath;
  /** Any one of these suffices. A name without a slash is a program on the PATH. */
  readonly names: readonly string[];
  /** Reports the absence, with its consequence and the remedy. */
  readonly message: string;
  /** Advice is a warning that `hb check --strict` accepts, because hb 0.4.0 did not give it. */
  readonly severity: "error" | "warning" | "advice";
  /** Set if another condition reports the absence, so that the status need not repeat it. */
  readonly hasOwnCondition?: true;
  readonly resource?: ResourceId;
  /** A path in `compare`. It is no fault if no node has it, as after the removal of a site. */
  readonly comparedPath?: string;
}

export function requirementsOf(config: ClusterConfig, node: NodeName): readonly Requirement[] {
  return [
    ...ofCluster(config, node),
    ...ofFencing(config, node),
    ...ofIntegrations(config, node),
    ...(isWitness(config, node) ? [] : config.resources).flatMap((resource, index) =>
      [...ofResource(resource)].map((one): Requirement => ({
        ...one,
        key: ["resource", index, ...one.key],
        resource: resource.id,
      }))
    ),
  ];
}

function* ofCluster(
  { links, arbiter, status: { tls, tokenFile }, heartbeat }: ClusterConfig,
  node: NodeName,
): Iterable<Requirement> {
  for (const [index, link] of links.entries()) {
    const device = link.kind === "serial" ? link.devices[node] : undefined;
    if (device === undefined) continue;
    const message = `Cannot use link ${link.name}: this host has no ${device}`;
    yield { ...needs("error", ["link", index], device, message), hasOwnCondition: true };
  }
  for (const [key, file] of arbiter === null ? [] : arbiterFiles(arbiter)) {
    yield needs("error", ["arbiter", key], file, `Cannot use ${key} = "${file}": ${COPY_FILE}`);
  }
  const files = [["tls", tls?.certificate], ["tls", tls?.key], ["token_file", tokenFile]] as const;
  for (const [key, file] of files) {
    if (file === undefined) continue;
    yield needs("error", ["status", key], file, `Cannot use ${file} in [status]: ${COPY_FILE}`);
  }
  if (heartbeat !== null) {
    const message = `Cannot use authkeys = "${heartbeat.authkeys}": there is no such file; ` +
      "copy it from a node that runs Heartbeat";
    yield needs("error", ["compat", "authkeys"], heartbeat.authkeys, message);
  }
}

function* ofFencing(
  { fencing: { devices, panic }, watchdog }: ClusterConfig,
  node: NodeName,
): Iterable<Requirement> {
  for (const [index, { name, agent, from }] of devices.entries()) {
    const names = fenceAgentNames(agent);
    if (names.length === 0 || !from.includes(node)) continue;
    yield {
      severity: "warning",
      key: ["fence", index, "agent"],
      names,
      message: `Fence device ${name} cannot be used on this host: ${explainAbsent(agent, names)}`,
      hasOwnCondition: true,
    };
  }
  if (typeof panic !== "string") {
    const lead = "Panic command missing, so this host cannot fence itself";
    yield runs("warning", ["fencing", "panic", 0], panic, lead);
  }
  if (watchdog !== null) {
    const { device } = watchdog;
    const message = `Watchdog device missing: ${device} does not exist; load its driver at ` +
      "boot. A virtual machine needs its hypervisor's fence agent instead (hb fence add --help). " +
      "A physical host without watchdog hardware can use softdog: echo softdog > " +
      "/etc/modules-load.d/watchdog.conf";
    yield { ...needs("warning", ["watchdog", "device"], device, message), hasOwnCondition: true };
  }
}

function* ofIntegrations(config: ClusterConfig, node: NodeName): Iterable<Requirement> {
  for (const [index, { name, command }] of config.runs.entries()) {
    const lead = `${name} cannot run on this host`;
    yield { ...runs("warning", ["run", index, "command"], command, lead), hasOwnCondition: true };
  }
  for (const [index, { command, nodes }] of config.notifyScripts.entries()) {
    if (nodes.length > 0 && !nodes.includes(node)) continue;
    const lead = "Notify script cannot run on this host";
    yield runs("warning", ["notify", index, "command"], command, lead);
  }
  for (const [index, { name, command, mail }] of config.alerts.entries()) {
    if (command !== null) {
      const lead = `Alert ${name} cannot run on this host`;
      yield runs("advice", ["alert", index, "command"], [command], lead);
    }
    if (mail !== null) {
      const message = `Alert ${name} cannot send mail from this host: ${SENDMAIL_PATH} does not ` +
        "exist; install a mail server such as postfix";
      yield needs("warning", ["alert", index, "mail"], SENDMAIL_PATH, message);
    }
  }
}

function* ofResource(resource: ResourceConfig): Iterable<Requirement> {
  const { id, preflight, onDrain, check, compare = [] } = resource;
  if (preflight !== undefined) {
    const lead = `The preflight of ${id} cannot run on this host`;
    yield { ...runs("advice", ["preflight"], preflight, lead), hasOwnCondition: true };
  }
  if (onDrain !== undefined) {
    yield runs("advice", ["on_drain"], onDrain, `The on_drain command of ${id} cannot run`);
  }
  const lead = `The check of ${id} cannot run on this host`;
  if (check?.command !== undefined) yield runs("advice", ["check", "command"], check.command, lead);
  if (check?.caFile !== undefined) {
    yield needs("advice", ["check", "ca_file"], check.caFile, `${lead}: ${absent(check.caFile)}`);
  }
  for (const [index, path] of compare.entries()) {
    const isPattern = /[*?[]/.test(path);
    const why = isPattern
      ? `cannot find ${path}; compare takes no patterns, so list the directory`
      : `cannot find ${path}; correct the name, or on a node that has it run: hb deploy ${id} --force`;
    yield {
      ...needs("advice", ["compare", index], path, `Files of ${id} are not compared: ${why}`),
      ...!isPattern && { comparedPath: path },
    };
  }
  if (mayDrain(resource)) {
    yield {
      severity: "advice",
      key: ["params", "drain"],
      names: NFT_PATHS,
      message: `Moving ${id} resets its connections: drain needs nft; install nftables`,
    };
  }
}

const COPY_FILE = "there is no such file; copy it to this host";

const absent = (name: string): string =>
  `cannot find ${name}; copy it to this host, or correct the name`;

const needs = (
  severity: Requirement["severity"],
  key: TomlPath,
  name: string,
  message: string,
): Requirement => ({ severity, key, names: [name], message });

/** The message names only the program, because its arguments may contain a password. */
const runs = (
  severity: Requirement["severity"],
  key: TomlPath,
  [program = ""]: readonly string[],
  lead: string,
): Requirement => needs(severity, key, program, `${lead}: ${absent(program)}`);

/** Returns the arbiter's files with their keys. */
export const arbiterFiles = (
  { passwordFile, caFile, certFile, keyFile }: NonNullable<ClusterConfig["arbiter"]>,
): readonly (readonly [key: string, file: string])[] =>
  Object.entries({
    password_file: passwordFile,
    ca_file: caFile,
    cert_file: certFile,
    key_file: keyFile,
  }).flatMap(([key, file]) => file === null ? [] : [[key, file] as const]);

const GLUE = ["/usr/lib", "/usr/lib64"].map((folder) => `${folder}/stonith/plugins`);

/** Returns the names under which a fence device's program may exist, or none if it runs none. */
export function fenceAgentNames(agent: FenceAgentRef): readonly string[] {
  switch (agent.kind) {
    case "fence":
      return [agent.name];
    case "stonith":
      return agent.name.startsWith("external/")
        ? GLUE.map((folder) => `${folder}/${agent.name}`)
        : ["stonith"];
    case "command":
      return [agent.command[0] ?? ""];
    case "manual":
    case "watchdog":
      return [];
  }
}

function explainAbsent({ kind }: FenceAgentRef, [name = ""]: readonly string[]): string {
  if (kind === "command") return absent(name);
  if (kind === "fence") {
    return `cannot find ${name}; correct the name, or install it (RHEL, with the High ` +
      `Availability Add-On: dnf install /usr/sbin/${name}; Debian: apt install fence-agents)`;
  }
  return name === "stonith"
    ? "cannot find the stonith command; install cluster-glue"
    : `cannot find ${name}; install cluster-glue, or correct the name`;
}

/** Resolves a program that the configuration names to its path, or to null if it does not exist. */
export const resolveProgramPath = (program: string, host: HostFileLookup): string | null => {
  if (!program.includes("/")) return host.commandPath(program);
  return host.fileExists(program) ? program : null;
};

/**
 * Returns the requirements that the host lacks. A resource's file may be on storage that the cluster
 * mounts, and is then not required of a standby.
 */
export function missingRequirements(
  requirements: readonly Requirement[],
  resources: readonly ResourceConfig[],
  host: HostFileLookup,
): readonly Requirement[] {
  const mounts = resources.filter(({ agent }) => FILE_SYSTEM_AGENT.test(agent.type))
    .map((one) => mountPointOf(one)?.replace(/\/*$/, "/"));
  const mayBeMounted = (path: string): boolean =>
    path.startsWith("/") && NFT_PATHS.every((nft) => nft !== path) &&
    mounts.some((mount) =>
      // Only the kernel knows the mount points of ZFS, and only on the active node.
      mount === undefined ||
      [path, host.followLinks?.(path) ?? path].some((one) => `${one}/`.startsWith(mount))
    );
  return requirements.filter(({ names, resource }) =>
    names.every((name) => resolveProgramPath(name, host) === null) &&
    !(resource !== undefined && names.some(mayBeMounted))
  );
}
