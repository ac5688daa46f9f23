/**
 * Simulates `hb apply`: the command that distributes a file, and the hosts' I/O that checks and
 * installs it.
 */
import { hashOfText, parseConfig, printConfig } from "../../src/config/mod.ts";
import { type ClusterConfig, later, type Millis, type NodeName } from "../../src/model/mod.ts";
import type { Effect } from "../../src/engine/node/mod.ts";
import type { Cluster, Daemon } from "./cluster.ts";
import { has } from "./files.ts";

const TEXTS = new WeakMap<ClusterConfig, string>();

export function textOf(file: ClusterConfig): string {
  const text = TEXTS.get(file) ?? printConfig(file);
  TEXTS.set(file, text);
  return text;
}

/** The interval at which the command polls for the nodes' verdicts. */
const POLL: Millis = 200;
const PATIENCE: Millis = 10_000;

export function apply(cluster: Cluster, name: NodeName, file: ClusterConfig): void {
  const text = textOf(file);
  const daemon = cluster.daemons.get(name);
  const until = later(cluster.now, PATIENCE);
  const ask = (kind: "giveFile" | "applyFile") =>
    cluster.onHost(name, 0, () => {
      if (daemon === undefined || cluster.daemons.get(name) !== daemon) return;
      cluster.give(name, daemon, {
        kind: "request",
        id: 0,
        request: { kind, text },
        wall: cluster.now,
      });
    });
  const goOn = () => {
    if (daemon === undefined || cluster.daemons.get(name) !== daemon) return;
    const { given, nodes } = daemon.node.snapshot(cluster.host(name).clock.at(cluster.now));
    const words = nodes.filter(({ because }) => because === "self" || because === "heard")
      .map((node) => given?.verdicts.find((one) => one.node === node.name)?.word);
    if (words.every((word) => word === "can")) return ask("applyFile");
    if (!words.includes("cannot") && cluster.now < until) cluster.onHost(name, POLL, goOn);
  };
  ask("giveFile");
  cluster.onHost(name, POLL, goOn);
}

const WRITE: Millis = 10;

/** Executes a `file` effect as the daemon does: stages, installs or discards a new cluster.toml. */
export function lookAtFile(
  cluster: Cluster,
  name: NodeName,
  daemon: Daemon,
  task: Effect & { kind: "file" },
): void {
  const host = cluster.host(name);
  const afterWrite = (run: () => void): void =>
    cluster.onHost(name, Math.max(WRITE, host.disk.stalledUntil - cluster.now), () => {
      if (cluster.daemons.get(name) === daemon) run();
    });
  afterWrite(() => {
    const found = hashOfText(textOf(host.file ?? cluster.config));
    const answer = (problem: string | null) =>
      cluster.give(name, daemon, { kind: "fileAnswered", problem, found });
    if (task.action === "discard") {
      host.hasStagedFile = false;
      return answer(null);
    }
    if (task.replaces?.includes(found) === false) return answer("cluster.toml has a manual edit");
    const file = cluster.files.find((one) => textOf(one) === task.text) ??
      parseConfig(task.text, "given").config;
    if (file === null || !has(file, cluster.selfOf(name))) return answer(`${name} is not in it`);
    if (host.isConfigReadOnly) return answer("Read-only file system");
    TEXTS.set(file, task.text);
    host.hasStagedFile = task.action === "stage";
    if (task.action === "stage") return answer(null);
    cluster.admin.onInstall(name, task.text, task.backup);
    host.file = file;
    // A crash or a manual edit can come between the rename and the reload.
    afterWrite(() => {
      cluster.reload(name, host.file ?? file);
      answer(null);
    });
  });
}
