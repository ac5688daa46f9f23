/** The pcs commands that act on the running cluster instead of editing its configuration. */
import {
  parseNameValueWords,
  type PcsCommandLine,
  type PcsSubcommand,
  type PcsSyntax,
  throwPcsError,
} from "../../convert/mod.ts";
import { type Millis, stripInstanceSuffix } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { clearMovesAndBans } from "../ban.ts";
import {
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  ToolExitStatus,
  withClusterStatus,
} from "../tool.ts";
import { runPcsCibPush, runPcsClusterCib } from "./batch.ts";
import { PCS_STATUS_COMMANDS } from "./status.ts";

export interface PcsRuntimeCommand extends PcsSyntax {
  /**
   * True if the command implements `--wait` itself, using the `timeout` that `run` receives. If
   * absent, `--wait` has its default meaning: wait until the cluster is idle.
   */
  readonly waitsItself?: true;
  readonly run: (
    command: PcsSubcommand<PcsSyntax>,
    call: ImitatedToolInvocation,
    timeout: Millis | null,
  ) => ImitatedToolOutcome | Promise<ImitatedToolOutcome>;
}

type Commands = readonly (readonly string[])[];

const byHb = (usage: string, commands: (line: PcsCommandLine) => Commands): PcsRuntimeCommand => ({
  usage,
  run: (line) => ({ hb: commands(line) }),
});

const withSnapshot = (
  usage: string,
  commands: (line: PcsCommandLine, snapshot: ClusterStatusSnapshot) => Commands,
): PcsRuntimeCommand => ({
  usage,
  run: (line, call) =>
    withClusterStatus(call, ({ snapshot }) => ({ hb: commands(line, snapshot) })),
});

const unitOf = (id: string | undefined, { units }: ClusterStatusSnapshot) =>
  units.find(({ name, clone, resources }) =>
    [name, clone?.of, ...resources.flatMap(({ id }) => [id, stripInstanceSuffix(id)])].includes(id)
  ) ?? throwPcsError(`resource '${id}' does not exist`);

/**
 * Builds a command that runs `hb VERB` for each resource. It checks all names first, so that a typo
 * changes nothing.
 */
const forResources = (verb: string): PcsRuntimeCommand =>
  withSnapshot("RESOURCE… [--wait]", ({ words }, snapshot) => {
    words.forEach((id) => unitOf(id, snapshot));
    return words.map((id) => [verb, id]);
  });

function checkNodes(names: readonly string[], { nodes }: ClusterStatusSnapshot): void {
  const unknown = names.find((word) => nodes.every(({ name }) => name !== word));
  if (unknown !== undefined) throwPcsError(`node '${unknown}' does not exist`);
}

const forNodes = (...verb: readonly string[]): PcsRuntimeCommand =>
  withSnapshot(
    `[NODE…] [--all]${verb[0] === "standby" ? " [--force]" : ""} [--wait]`,
    ({ words, options }, snapshot) => {
      if (options.has("--all") && words.length > 0) throwPcsError("specify either nodes or --all");
      checkNodes(words, snapshot);
      const all: readonly string[] = snapshot.nodes.filter(({ witness }) => !witness)
        .map(({ name }) => name);
      const nodes = options.has("--all") ? all : words.length > 0 ? words : [snapshot.node];
      // Naming every node implies `--force`, because the services are then meant to stop.
      const isForced = options.has("--force") || options.has("--all") ||
        all.every((name) => words.includes(name));
      const force = verb[0] === "standby" && isForced ? ["--force"] : [];
      // Pass `--no-wait` for every node but the last. Otherwise, the first node's resources could
      // move to a node that is about to enter standby too.
      return nodes.map((
        node,
        at,
      ) => [...verb, node, ...force, ...at < nodes.length - 1 ? ["--no-wait"] : []]);
    },
  );

const nodeValues = (kind: "permanent" | "utilization"): PcsRuntimeCommand => ({
  usage: "[NODE] [NAME=VALUE…] [--name NAME]",
  run: ({ words: [node, ...rest], options }, call) =>
    withClusterStatus(call, ({ snapshot }) => {
      checkNodes(node === undefined ? [] : [node], snapshot);
      if (node !== undefined && rest.length > 0) {
        if (options.has("--name")) throwPcsError("--name applies only to the listing");
        const command = ["attribute", ...kind === "utilization" ? ["--utilization"] : []];
        return {
          hb: [...parseNameValueWords(rest)].map(([name, value]) =>
            value === ""
              ? [...command, "--delete", "--", node, name]
              : [...command, "--", node, name, value]
          ),
        };
      }
      call.print(kind === "permanent" ? "Node Attributes:" : "Node Utilization:");
      for (const { name, attributes } of snapshot.nodes) {
        const pairs = Object.entries(attributes[kind]).filter(([key]) =>
          key === (options.get("--name") ?? key)
        );
        if (pairs.length === 0 || name !== (node ?? name)) continue;
        call.print(` ${name}: ${pairs.map((pair) => pair.join("=")).join(" ")}`);
      }
      return ToolExitStatus.ok;
    }),
});

function splitOperands(
  words: readonly string[],
  key: string,
): readonly [names: readonly string[], value: string | undefined] {
  const names = words.filter((word) => !word.includes("="));
  return [names, parseNameValueWords(words.filter((word) => word.includes("=")), [key]).get(key)];
}

const onFailures = (verb: string): PcsRuntimeCommand =>
  byHb("[RESOURCE] [node=NODE] [--node NODE]", ({ words, options }) => {
    const [names, node = options.get("--node") ?? names[1]] = splitOperands(words, "node");
    return [[verb, ...names.slice(0, 1), ...node === undefined ? [] : ["--node", node]]];
  });

/**
 * Converts an ISO 8601 duration to seconds. Months and years are rejected, because they have no
 * fixed length.
 */
function lifetimeOf(duration: string): string {
  const [, ...parts] =
    /^P?(?:(\d+)W)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)S)?)?$/.exec(duration) ?? [];
  const seconds = [604_800, 86_400, 3600, 60, 1].reduce(
    (sum, unit, at) => sum + unit * Number(parts[at] ?? 0),
    0,
  );
  return seconds > 0
    ? `${seconds}s`
    : throwPcsError("invalid lifetime; use a duration such as PT30M or P2D");
}

const forwardedFlags = (
  options: PcsCommandLine["options"],
  ...flags: readonly string[]
): readonly string[] => flags.filter((flag) => options.has(flag));

export const PCS_RUNTIME_COMMANDS: Readonly<Record<string, PcsRuntimeCommand>> = {
  ...PCS_STATUS_COMMANDS,
  "cluster verify": byHb("", () => [["check"]]),
  "cluster cib": {
    usage: "[FILE] [scope=SECTION] [--config] [--show-secrets]",
    run: runPcsClusterCib,
  },
  "cluster cib-push": {
    usage: "FILE [diff-against=FILE] [--config] [--force] [--wait]",
    run: runPcsCibPush,
  },
  "resource enable": forResources("start"),
  "resource disable": forResources("stop"),
  "resource restart": forResources("restart"),
  "resource manage": forResources("manage"),
  "resource unmanage": forResources("unmanage"),
  "resource move": withSnapshot(
    "RESOURCE [NODE…] [--promoted] [--autodelete] [--force] [--wait]",
    ({ words, options }, snapshot) => {
      const [names, lifetime] = splitOperands(words, "lifetime");
      if (lifetime !== undefined) {
        throwPcsError(
          "a move leaves no constraint that could expire; use pcs resource ban with lifetime=",
        );
      }
      if (options.has("--promoted") && !unitOf(names[0], snapshot).clone?.promotable) {
        throwPcsError(
          "--promoted requires a promotable clone",
        );
      }
      return [["move", ...names, ...forwardedFlags(options, "--force")]];
    },
  ),
  "resource ban": byHb(
    "RESOURCE [NODE] [lifetime=DURATION] [--promoted] [--force] [--wait]",
    (line) => {
      const [names, lifetime] = splitOperands(line.words, "lifetime");
      return [[
        "ban",
        ...names,
        ...lifetime === undefined ? [] : ["--for", lifetimeOf(lifetime)],
        ...forwardedFlags(line.options, "--promoted", "--force"),
      ]];
    },
  ),
  "resource clear": {
    usage: "RESOURCE [NODE] [--promoted] [--wait]",
    run: ({ words: [name = "", node], options }, call) =>
      clearMovesAndBans(name, node, options.has("--promoted"), call),
  },
  "resource cleanup|refresh": onFailures("cleanup"),
  "resource failcount reset": onFailures("cleanup"),
  "resource failcount show": onFailures("failcount"),
  "node|cluster standby": forNodes("standby"),
  "node|cluster unstandby": forNodes("online"),
  "node maintenance": forNodes("maintenance", "on"),
  "node unmaintenance": forNodes("maintenance", "off"),
  "node attribute": nodeValues("permanent"),
  "node utilization": nodeValues("utilization"),
  // As in pcs, `quorum unblock` only ends the wait that wait_for_all imposes. It does not give
  // quorum to a minority.
  "quorum unblock": withSnapshot("[--force]", ({ options }, { quorum: { waitsFor } }) => {
    if (waitsFor.length === 0) {
      throwPcsError("cluster is not waiting for nodes to establish quorum");
    }
    return [["fence", "confirm", ...waitsFor, ...options.has("--force") ? ["--yes"] : []]];
  }),
  "stonith confirm": byHb(
    "NODE [--force]",
    (
      { words, options },
    ) => [["fence", "confirm", ...words, ...options.has("--force") ? ["--yes"] : []]],
  ),
  "stonith fence": byHb(
    "NODE [--off]",
    (
      { words, options },
    ) => [["fence", ...words, ...options.has("--off") ? ["--action", "off"] : []]],
  ),
};
