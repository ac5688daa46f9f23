/** Reloads this node's instance of a service, and finds out whether the server has loaded its files. */
import {
  actionTimeoutOf,
  createOneOffOperation,
  interpretAgentOutcome,
} from "../../engine/executor/mod.ts";
import { readWorkers, type Workers } from "../../host/mod.ts";
import {
  formatAgentRef,
  formatMillis,
  type Millis,
  type NodeName,
  type ResourceConfig,
} from "../../model/mod.ts";
import type { UnescapedCliIo } from "../io.ts";

/**
 * - `unverified`: the agent has succeeded, and hb has no other evidence.
 * - `rejected`: the server has ended, or has kept its old configuration.
 * - `failed`: the agent has failed, perhaps because it cannot reload at all.
 */
export type Reload =
  | { readonly kind: "loaded" }
  | { readonly kind: "unverified" | "rejected" | "failed"; readonly why: string };

const POLL: Millis = 200;
/** A new worker of HAProxy 3.1 reads the files itself, and retries a port for 2 s before it exits. */
const SURVIVAL: Millis = 3000;
/** A master that waits this long for signals has finished. The reload's signal may come late. */
const IDLE: Millis = 10_000;
/** The wait for a master that is still reading its files, unless `timeouts` allows more. */
const LIMIT: Millis = 60_000;

const AWAITS_CLIENTS = /ep_?poll/;

export async function reloadAndVerify(
  resource: ResourceConfig,
  node: NodeName,
  io: UnescapedCliIo,
): Promise<Reload> {
  const { agent } = resource;
  const before = await readWorkers(agent, io.runTool);
  const timeout = actionTimeoutOf(resource, "reload", new Map());
  const operation = createOneOffOperation(resource, "reload", timeout);
  const outcome = await io.runOperation(operation, io.agentHost(node));
  const { verdict, text, reason } = interpretAgentOutcome(agent, "reload", outcome);
  if (verdict !== "done") {
    const isGone = typeof before !== "string" &&
      hasEnded(before, await readWorkers(agent, io.runTool));
    return {
      kind: isGone ? "rejected" : "failed",
      why: `${formatAgentRef(agent)} reported: ${reason || text}`,
    };
  }
  return typeof before === "string" || before.pool === undefined
    ? { kind: "unverified", why: "it has no workers that hb recognizes" }
    : await awaitNewWorker(resource, before, Math.max(timeout, LIMIT), io);
}

const hasEnded = (before: Workers, now: Workers | "stopped" | "unknown"): boolean =>
  now === "stopped" || (now !== "unknown" && now.invocation !== before.invocation);

async function awaitNewWorker(
  { agent }: ResourceConfig,
  before: Workers,
  limit: Millis,
  io: UnescapedCliIo,
): Promise<Reload> {
  const rejected = (what: string): Reload => ({
    kind: "rejected",
    why: `the server ${what}; see its error log, or run: journalctl -u ${agent.type}`,
  });
  const old = new Set(before.workers.map(({ pid }) => pid));
  const firstSeen = new Map<number, Millis>();
  let busyAt = io.now();
  for (const end = io.now() + limit; io.now() < end; await io.pause(POLL)) {
    const [server, now] = [await readWorkers(agent, io.runTool), io.now()];
    if (hasEnded(before, server)) return rejected("ended during the reload");
    if (typeof server === "string") continue;
    const fresh = server.workers.filter(({ pid }) => !old.has(pid));
    for (const { pid, channel } of fresh) {
      const since = firstSeen.get(pid) ?? now;
      if (AWAITS_CLIENTS.test(channel) || now - since >= SURVIVAL) return { kind: "loaded" };
      firstSeen.set(pid, since);
    }
    // httpd blocks no signal while it reads its files, and exits if it rejects them.
    if (fresh.length > 0 || !server.isIdle || before.pool === "elastic") busyAt = now;
    if (now - busyAt >= IDLE) return rejected("rejected the files and kept its old workers");
  }
  return { kind: "unverified", why: `it has started no new worker within ${formatMillis(limit)}` };
}

export const describeUnverified = (name: string, why: string): string =>
  `hb cannot verify that ${name} has loaded its files, because ${why}`;
