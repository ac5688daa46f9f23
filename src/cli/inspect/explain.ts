/**
 * `hb explain`: shows why a resource is placed on its node, and what must change for it to run on
 * another.
 */
import { formatScore, type ResourceRole, spellNodeName } from "../../model/mod.ts";
import {
  explainPlacement as explainResource,
  type NodePlacementAssessment,
  type PlacementExplanation,
} from "../../views/simulation/mod.ts";
import { type Command, DEFAULT_CONFIG_PATH } from "../command.ts";
import { CONTROL_SOCKET_OPTION, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { jsonLines } from "../format.ts";
import {
  prepareSimulation,
  SIMULATED_EVENT_OPTIONS,
  SIMULATION_SOURCE_OPTIONS,
  unknownNodeError,
  unknownResourceError,
} from "./simulation_source.ts";

export const explainCommand: Command = {
  name: "explain",
  operands: "RESOURCE [NODE]",
  summary: "Explain why a resource is placed on a node",
  details: "hb shows each node's score, and what must change for the resource to run elsewhere.",
  examples: [
    { args: "web --node-down node1", purpose: "Show where web would run if node1 failed" },
  ],
  options: [
    {
      name: "config",
      value: "FILE",
      help: `Configuration file for --state (default: ${DEFAULT_CONFIG_PATH})`,
    },
    CONTROL_SOCKET_OPTION,
    ...SIMULATION_SOURCE_OPTIONS,
    ...SIMULATED_EVENT_OPTIONS,
    { name: "json", help: "Print the explanation as JSON" },
  ],
  run: async (given, io) => {
    const [resource = "", typed] = given.operands;
    const file = given.values.get("config") ?? DEFAULT_CONFIG_PATH;
    const source = await prepareSimulation(given, io, { file, running: true });
    if (!source.ok) return printCommandFailure(source.problem, io);
    const simulation = source.value.simulate();
    const node = typed && spellNodeName(typed, simulation.scene.problem.hosts);
    const nodeError = node === undefined ? null : unknownNodeError(simulation.scene, node);
    const found = explainResource(simulation, resource);
    const problem = found.length === 0 ? unknownResourceError(simulation, resource) : nodeError;
    if (problem !== null) {
      io.printError(`Cannot explain ${resource}: ${problem}`);
      return ExitCode.usage;
    }
    const asked = found.map((one) => ({
      ...one,
      places: one.places.filter((place) => node === undefined || place.node === node),
    }));
    io.print(
      given.flags.has("json")
        ? jsonLines(asked)
        : asked.flatMap((one, index) => [...index === 0 ? [] : [""], ...linesOf(one)]),
    );
    return ExitCode.done;
  },
};

const linesOf = (one: PlacementExplanation): readonly string[] => [
  `${one.resource}: ${nowText(one)}; ${nextText(one)}`,
  ...one.remarks.map((remark) => `  ${remark}`),
  ...one.places.flatMap(placeLines),
  ...one.blocked.map(({ action, because }) =>
    `  cannot ${action}${because === "" ? "" : `: ${because}`}`
  ),
];

const roleText = (role: ResourceRole): string => role === "unknown" ? "not probed yet" : role;

const nowText = ({ role, runsOn }: PlacementExplanation): string =>
  runsOn.length === 0 ? roleText(role) : `${roleText(role)} on ${runsOn.join(", ")}`;

function nextText({ change, node, nextRole, because, runsOn }: PlacementExplanation): string {
  const why = because === null ? "" : ` (${because})`;
  if (change === null) return runsOn.includes(node ?? "") ? "stays there" : "no change planned";
  if (node === null || nextRole === "stopped") return `will be stopped${why}`;
  return `${change.toLowerCase()}: will be ${roleText(nextRole)} on ${node}${why}`;
}

function placeLines(
  { node, chosen, score, parts, against, takes }: NodePlacementAssessment,
): readonly string[] {
  const named = parts.map((part) => `      ${formatScore(part.score).padStart(9)}  ${part.name}`);
  return [
    `  ${chosen ? "→" : " "} ${node}: ${formatScore(score)}${
      chosen
        ? ""
        : `; not chosen: ${against.join("; ") || "the resource is not placed on any node"}`
    }`,
    ...named,
    ...(takes.length === 0 ? [] : [`      requires: ${takes.join("; ")}`]),
  ];
}
