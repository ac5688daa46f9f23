/**
 * Converts Corosync's timers, encryption and quorum settings. Sources: corosync.conf(5) and
 * votequorum(5).
 */
import { formatMillis } from "../../../model/mod.ts";
import type { ConfigConversionContext } from "../task.ts";
import {
  type CorosyncConf,
  type CorosyncSetting,
  findCorosyncSections,
  findCorosyncSetting,
  findNodelistEntry,
} from "./corosync.ts";
import type { PacemakerNode } from "./nodes.ts";

/** Corosync 3.1's defaults, in milliseconds. */
const DEFAULT_TOKEN = 3000;
const DEFAULT_COEFFICIENT = 650;

export function convertCorosyncSettings(
  task: ConfigConversionContext,
  corosync: CorosyncConf,
  nodes: readonly PacemakerNode[],
): void {
  convertToken(task, corosync);
  convertEncryption(task, corosync);
  convertVotes(task, corosync, nodes);
  convertQuorum(task, corosync, nodes.length);
}

/** Returns null if the setting is absent or invalid, and reports an invalid value. */
function numberOf(
  { account }: ConfigConversionContext,
  setting: CorosyncSetting | undefined,
): number | null {
  if (setting === undefined) return null;
  if (/^\d{1,10}$/.test(setting.value)) return Number(setting.value);
  account.refused(setting.statement, "the value must be a whole number");
  return null;
}

function convertToken(task: ConfigConversionContext, corosync: CorosyncConf): void {
  const token = findCorosyncSetting(corosync, "totem", "token");
  const coefficient = findCorosyncSetting(corosync, "totem", "token_coefficient");
  const origin = [token, coefficient].flatMap((setting) => setting?.statement ?? []);
  const extraNodes = Math.max(
    0,
    findCorosyncSections(corosync.root, "nodelist", "node").length - 2,
  );
  const deadtime = (numberOf(task, token) || DEFAULT_TOKEN) +
    extraNodes * (numberOf(task, coefficient) ?? DEFAULT_COEFFICIENT);
  const cluster = task.draft.table("[cluster]").set(
    "deadtime",
    formatMillis(deadtime),
    origin.length > 0 ? origin : "Corosync's default token timeout",
  );
  const keepalive = Math.floor(deadtime / 5);
  if (keepalive < 1000) cluster.set("keepalive", formatMillis(keepalive), "a fifth of deadtime");
}

function convertEncryption({ draft }: ConfigConversionContext, corosync: CorosyncConf): void {
  const setting = findCorosyncSetting(corosync, "totem", "crypto_cipher") ??
    findCorosyncSetting(corosync, "totem", "secauth");
  if (setting === undefined) return;
  const isEncrypted = !["none", "off"].includes(setting.value);
  draft.table("[cluster]").setUnless(false, "encrypt", isEncrypted, setting.statement);
}

function convertVotes(
  task: ConfigConversionContext,
  corosync: CorosyncConf,
  nodes: readonly PacemakerNode[],
): void {
  const { draft, account } = task;
  let total = 0;
  for (const node of nodes) {
    const member = findNodelistEntry(corosync, node);
    for (const key of ["name", "nodeid"]) {
      const identity = member?.get(key);
      if (identity !== undefined) account.carried(identity.statement);
    }
    const setting = member?.get("quorum_votes");
    const votes = numberOf(task, setting) ?? 1;
    total += votes;
    if (setting === undefined) continue;
    draft.tables("[[node]]").find((table) => table.get("name") === node.name)
      ?.setUnless(1, "votes", votes, setting.statement);
  }
  const expected = findCorosyncSetting(corosync, "quorum", "expected_votes");
  if (expected && numberOf(task, expected) === total) account.carried(expected.statement);
}

function convertQuorum(
  task: ConfigConversionContext,
  corosync: CorosyncConf,
  nodeCount: number,
): void {
  const cluster = task.draft.table("[cluster]");
  const twoNode = findCorosyncSetting(corosync, "quorum", "two_node");
  const provider = findCorosyncSetting(corosync, "quorum", "provider");
  if (nodeCount === 2 && findCorosyncSections(corosync.root, "quorum", "device").length === 0) {
    if (twoNode && numberOf(task, twoNode)) cluster.set("wait_for_all", true, twoNode.statement);
    else if (provider && cluster.get("no_quorum") !== "ignore") {
      task.account.left(
        provider.statement,
        "two_node is off, but hb lets either of two nodes with one vote each continue alone; " +
          "to prevent a split brain, use fencing, a witness or an [arbiter]",
      );
    }
  }
  const wait = findCorosyncSetting(corosync, "quorum", "wait_for_all");
  const value = numberOf(task, wait);
  if (wait && value !== null) cluster.set("wait_for_all", value !== 0, wait.statement);
}
