/**
 * Simulates `hb apply`. This covers both the command, which distributes a cluster.toml, and each
 * host's validation and installation of the file.
 */
import { formatConfigAsToml, hashOfConfigText, parseConfig } from "../../../src/config/mod.ts";
import type { ClusterConfig, Millis, NodeName } from "../../../src/model/mod.ts";
import type { Effect } from "../../../src/engine/node/mod.ts";
import type { SimulatedCluster, SimulatedDaemon } from "./cluster.ts";
import { hasNode } from "../generate/config_files.ts";

const TEXTS = new WeakMap<ClusterConfig, string>();

export function configTextOf(file: ClusterConfig): string {
  const text = TEXTS.get(file) ?? formatConfigAsToml(file);
  TEXTS.set(file, text);
  return text;
}

/** Sends the request of `hb apply`, which replaces the file that the node has. */
export function applyConfigFile(
  cluster: SimulatedCluster,
  name: NodeName,
  file: ClusterConfig,
): void {
  cluster.onHost(name, 0, () => {
    const daemon = cluster.daemons.get(name);
    if (daemon === undefined) return;
    const request = applyRequest(cluster.host(name).file ?? cluster.config, file);
    cluster.deliver(name, daemon, { kind: "request", id: 0, request, wall: cluster.now });
  });
}

export const applyRequest = (current: ClusterConfig, file: ClusterConfig) => ({
  kind: "changeConfig" as const,
  id: "apply",
  text: configTextOf(file),
  base: hashOfConfigText(configTextOf(current)),
  what: "apply",
  login: null,
  force: false,
  withoutQuorum: false,
});

const WRITE: Millis = 10;

/**
 * Executes a `file` effect as the daemon does: writes a new cluster.toml to a temporary file,
 * installs that file, discards it, or activates a text without writing it.
 */
export function executeFileEffect(
  cluster: SimulatedCluster,
  name: NodeName,
  daemon: SimulatedDaemon,
  task: Effect & { kind: "file" },
): void {
  const host = cluster.host(name);
  const afterWrite = (run: () => void): void =>
    cluster.onHost(name, Math.max(WRITE, host.disk.stalledUntil - cluster.now), () => {
      if (cluster.daemons.get(name) === daemon) run();
    });
  afterWrite(() => {
    const found = hashOfConfigText(configTextOf(host.file ?? cluster.config));
    const answer = (problem: string | null) =>
      cluster.deliver(name, daemon, { kind: "fileAnswered", problem, found });
    if (task.action === "discard") {
      host.hasStagedFile = false;
      return answer(null);
    }
    if (task.action !== "activate" && task.replaces?.includes(found) === false) {
      return answer("cluster.toml has a manual edit");
    }
    const file = configOfText(task.text, [host.file, ...cluster.files]);
    if (file === null || !hasNode(file, cluster.nodeNameOf(name))) {
      return answer(`${name} is not in it`);
    }
    if (host.rejectsConfig) return answer("the interface does not exist");
    TEXTS.set(file, task.text);
    if (task.action === "activate") {
      cluster.reconfigure(name, file, null);
      return answer(null);
    }
    if (host.isConfigReadOnly) return answer("Read-only file system");
    host.hasStagedFile = task.action === "stage";
    if (task.action === "stage") return answer(null);
    cluster.admin.onInstall(name, task.text, task.backup);
    host.file = file;
    // Delay the reload, so that the simulation can crash the node or edit cluster.toml after the
    // file is installed but before it is loaded.
    afterWrite(() => {
      cluster.reload(name, host.file ?? file);
      answer(null);
    });
  });
}

export const configOfText = (text: string, known: readonly (ClusterConfig | null)[]) =>
  known.find((one) => one && configTextOf(one) === text) ?? parseConfig(text, "given").config;
