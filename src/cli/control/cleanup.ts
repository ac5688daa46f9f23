/** `hb cleanup`: clears fail counts, so that the actions that they blocked are retried. */
import { type NodeName, type ResourceId, spellNodeName } from "../../model/mod.ts";
import { allReportedResources, type StatusDocument, upNodeNames } from "../../views/status/mod.ts";
import type { Command } from "../command.ts";
import {
  AWAIT_REQUEST_CLI_OPTIONS,
  type ControlRequestProgress,
  statusDependentCommand,
} from "./await_effect.ts";
import { resolveResourceOperand } from "../target.ts";

export const cleanupCommand: Command = {
  name: "cleanup",
  operands: "[RESOURCE]",
  summary: "Clear failures so that a resource can run where it failed",
  details: "The default is all resources on all nodes.",
  examples: [{ args: "nginx --node node1", purpose: "Clear the failures of nginx on node1" }],
  options: [
    { name: "node", value: "NODE", help: "Clear only the failures on NODE" },
    ...AWAIT_REQUEST_CLI_OPTIONS,
  ],
  run: statusDependentCommand(({ operands: [resource = null], values }, before) => {
    const typed = values.get("node") ?? null;
    const node = typed && spellNodeName(typed, before.snapshot.nodes);
    const failed = failuresOf(resource, node, before);
    const summary = failed.length === 0
      ? "no failures were recorded; cleanup requested anyway"
      : `cleared the failures of ${failed.map(describePlace).join(", ")}`;
    return {
      what: `clean up ${resource ?? "all resources"}`,
      path: "/control/cleanup",
      body: { resource, node },
      isLocal: node === before.madeBy,
      asked: `cleanup requested for ${resource ?? "all resources"}`,
      judge: (document) => judgeCleanup(resource, node, summary, document),
    };
  }),
};

function judgeCleanup(
  resource: string | null,
  node: string | null,
  summary: string,
  document: StatusDocument,
): ControlRequestProgress {
  const up = upNodeNames(document.snapshot);
  const more = document.snapshot.nodes.filter(({ name }) =>
    !up.has(name) && name === (node ?? name)
  )
    .flatMap(({ name, mayRun = [] }) => [
      `${name} is unreachable and clears its failures when it rejoins`,
      ...mayRun.length === 0 ? [] : [
        `Resources may still run on ${name}. If you are sure that it is powered off, run: ` +
        `hb fence confirm ${name}`,
      ],
    ]);
  const left = failuresOf(resource, node, document);
  return left.length === 0
    ? { kind: "done", text: summary, more }
    : { kind: "waiting", what: `failures remain for ${left.map(describePlace).join(", ")}` };
}

type Place = ReturnType<typeof allReportedResources>[number];

/**
 * Returns the failed resources that match `resource` and `node`. Unreachable nodes are skipped,
 * because they cannot clear their failures until they rejoin.
 */
function failuresOf(
  resource: string | null,
  node: string | null,
  document: StatusDocument,
): readonly Place[] {
  const { snapshot } = document;
  const selected = resolveResourceOperand(resource ?? "", document)?.resources ?? [];
  const up = upNodeNames(snapshot);
  return allReportedResources(snapshot).filter(({ resource: one, here }) =>
    up.has(here.node) && (here.failcount > 0 || here.state === "stopFailed") &&
    (node === null || here.node === node as NodeName) &&
    (resource === null || one.id === resource as ResourceId || selected.includes(one))
  );
}

const describePlace = ({ resource, here }: Place): string => `${resource.id} on ${here.node}`;
