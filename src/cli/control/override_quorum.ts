/**
 * `hb fence confirm --override-quorum`: lets a partition that has no majority run the resources.
 */
import type { TextLines } from "../../base/mod.ts";
import { type NodeName, spellNodeName } from "../../model/mod.ts";
import {
  describeMissingQuorum,
  quorumOverrideCommand,
  type StatusDocument,
} from "../../views/status/mod.ts";
import {
  type ControlRequestProgress,
  parseTimeoutOption,
  sendControlRequestAndAwaitEffect,
} from "./await_effect.ts";
import type { ParsedArgs } from "../command.ts";
import { fetchDaemonStatus, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { trackFenceConfirmProgress } from "./fence_effect.ts";
import { formatDurationAsMsOrSeconds } from "../format.ts";
import { hasTargetRoleStopped, startRequestProgressOf } from "./start_stop.ts";
import type { CliIo } from "../io.ts";
import { outdatedReplicaNotes } from "./outdated_replicas.ts";

export async function overrideQuorum(
  typed: readonly string[],
  given: ParsedArgs,
  io: CliIo,
): Promise<ExitCode> {
  if (parseTimeoutOption(given, io) === null) return ExitCode.usage;
  const before = await fetchDaemonStatus(given, io);
  if (!before.ok) return printCommandFailure(before.problem, io);
  const nodes = [...new Set(typed.map((name) => spellNodeName(name, before.value.snapshot.nodes)))];
  const { node: self, quorum: { overrideDelay }, units } = before.value.snapshot;
  if (!given.flags.has("yes")) {
    io.printError([
      "Cannot override quorum: --yes is required",
      "The resources start in this partition. If one of the named nodes still runs them, two nodes",
      "will write to the same disks and use the same virtual IPs (split brain).",
      ...risks(self),
      "Check the console of each node or disconnect its power, then run:",
      `  ${quorumOverrideCommand(nodes)} --yes`,
      ...outdatedReplicaNotes(before.value),
    ]);
    return ExitCode.usage;
  }
  if (overrideDelay !== undefined) {
    io.print(
      `hb has just started; listening for heartbeats for ${
        formatDurationAsMsOrSeconds(overrideDelay)
      }`,
    );
    await io.pause(overrideDelay);
  }
  const order = {
    what: "override quorum",
    path: "/control/override-quorum",
    body: { nodes },
    asked: `submitted the confirmation for ${nodes.join(", ")} and the quorum override`,
    isLocal: true,
    affects: units.map(({ name }) => name),
    judge: (document: StatusDocument) => judgeOverride(nodes, document),
  };
  const code = await sendControlRequestAndAwaitEffect(order, given, io);
  const after = await fetchDaemonStatus(given, io);
  const override = after.ok ? after.value.snapshot.quorum.override : undefined;
  if (override !== undefined) {
    io.printError([
      `Warning: quorum is overridden until a majority is online, or until ${override.proxy} reboots.`,
      ...risks(override.proxy),
    ]);
  }
  return code;
}

const risks = (proxy: NodeName): TextLines => [
  `Start the confirmed nodes only if they can reach ${proxy}. Otherwise they can form a majority and`,
  `start the resources too. If they have recorded that ${proxy} was shut down, they do not fence it.`,
  `${proxy} may lack configuration changes, bans and replicated data from the time when it was down.`,
];

/**
 * Returns the progress of a quorum override, based on the cluster status. The override is complete
 * when:
 * - the partition has quorum;
 * - `nodes` are confirmed as powered off;
 * - the resources have started.
 */
function judgeOverride(
  nodes: readonly NodeName[],
  document: StatusDocument,
): ControlRequestProgress {
  const { snapshot } = document;
  const confirmed = trackFenceConfirmProgress(nodes)(document);
  if (confirmed.kind === "failed") return confirmed;
  const isolated = describeMissingQuorum(snapshot);
  if (isolated !== null) return { kind: "waiting", what: isolated };
  if (confirmed.kind === "waiting") return confirmed;
  const text = `${confirmed.text}, and this partition has quorum`;
  // Resources that wait for a second confirmation will not start.
  if (confirmed.more?.length) return { ...confirmed, text };
  const more = [];
  for (const unit of snapshot.units) {
    const { name, resources, lacks } = unit;
    if (lacks !== null || hasTargetRoleStopped({ name, unit, resources })) continue;
    const started = startRequestProgressOf(name, document);
    if (started.kind === "done") more.push(started.text, ...started.more ?? []);
    else {
      const why = started.kind === "waiting" ? started.what : started.text;
      return {
        kind: "waiting",
        what: `this partition has quorum, but ${name} is not running (${why})`,
      };
    }
  }
  return { kind: "done", text, more };
}
