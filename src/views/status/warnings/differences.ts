/** Warnings of a firewall, a route, a site or a file that differs between the nodes. */
import { shellCommand } from "../../../base/mod.ts";
import {
  buildFirewallCmdArgv,
  firewallCmdPortArguments,
  FIREWALLD_RULE_SET_NAMES,
} from "../../../config/mod.ts";
import { type Condition, conditionOf, type NodeName } from "../../../model/mod.ts";
import type {
  ClosedPort,
  ClusterStatusSnapshot,
  FailingSite,
  FileDifference,
} from "../../../engine/node/mod.ts";
import { countWithNoun } from "../format.ts";
import { isUnfinishedComparison } from "./unfinished.ts";

/** The number of files that one warning names. */
const LISTED = 5;

export const warnOfDifferences = ({ nodes }: ClusterStatusSnapshot): readonly Condition[] =>
  nodes.flatMap(({ name, readiness }) => {
    const { closedPorts = [], differentFiles = [], missing = [], notCompared = [] } = readiness ??
      {};
    const byResource = Map.groupBy(differentFiles, ({ resource }) => resource);
    return [
      ...closedPorts.map((port) =>
        conditionOf("port_closed", describeClosedPort(name, port), {
          node: name,
          resource: port.resource,
        })
      ),
      ...(readiness?.failingSites ?? []).filter(({ isPending }) => !isPending).map((site) =>
        conditionOf("site_fails", describeSite(name, site), { node: name, resource: site.resource })
      ),
      ...(readiness?.missingRoutes ?? []).slice(0, 1).map(({ resource, better }) =>
        conditionOf(
          "route_missing",
          `Default route missing: ${better} has one for the clients of ${resource}, but ${name} ` +
            `has none, so it cannot answer clients in other subnets. Add the route on ${name}`,
          { node: name },
        )
      ),
      ...[...byResource].map(([resource, files]) =>
        conditionOf("files_differ", describeFiles(name, resource, files), { node: name, resource })
      ),
      ...(readiness?.unloadedFiles ?? []).map(({ resource, other }) =>
        conditionOf(
          "files_not_loaded",
          `Files not loaded: ${resource} has loaded its changed files on ${other}, but not on ` +
            `${name}, so it may behave differently after a failover. Run on ${name}: ` +
            `hb reload ${resource}`,
          { node: name, resource },
        )
      ),
      ...(readiness?.missedDeployments ?? []).map(({ resource, other, isPending }) =>
        isPending
          ? conditionOf(
            "deployment_pending",
            `Deployment pending: ${name} has yet to receive the files of ${resource} that ${other} ` +
              `has. If no deployment is in progress, run on ${other}: hb deploy ${resource}`,
            { node: name, resource },
          )
          : conditionOf(
            "deployment_missed",
            `Deployment missed: ${name} has older files of ${resource} than ${other}, so hb ` +
              `refuses planned moves to it. Run on ${other}: hb deploy ${resource}`,
            { node: name, resource },
          )
      ),
      // One condition for each node, because conditions with the same subject share a key.
      ...missing.length === 0 ? [] : [
        conditionOf("file_missing", `File or program missing on ${name}: ${missing.join(". ")}`, {
          node: name,
        }),
      ],
      ...notCompared.map((gap) =>
        isUnfinishedComparison(gap)
          ? conditionOf("test_unfinished", `Test not finished: ${name} cannot compare ${gap}`, {
            node: name,
          })
          : conditionOf(
            "comparison_incomplete",
            `Comparison incomplete: ${name} cannot compare ${gap}`,
            { node: name },
          )
      ),
    ];
  });

function describeSite(node: NodeName, { resource, text, better, more }: FailingSite): string {
  const others = more === 0 ? "" : `; also ${countWithNoun(more, "other site")}`;
  return `Site fails: ${resource} answers worse on ${node} than on ${better} (${text}${others}). ` +
    `Repair that on ${node}`;
}

function describeClosedPort(node: NodeName, closed: ClosedPort): string {
  const { resource, protocol, port, zone, openOn } = closed;
  const commands = FIREWALLD_RULE_SET_NAMES.map((scope) =>
    shellCommand(buildFirewallCmdArgv(scope, ...firewallCmdPortArguments("add", closed, protocol)))
  );
  return `Firewall port closed: ${resource} listens on ${port}/${protocol}, which is open on ` +
    `${openOn} but closed on ${node} (firewalld zone ${zone}), so clients cannot reach it on ` +
    `${node}. Run on ${node}: ${commands.join(" && ")}`;
}

function describeFiles(node: NodeName, resource: string, files: readonly FileDifference[]): string {
  const named = files.filter(({ path }) => path !== null);
  const parts = named.slice(0, LISTED).map(({ path, other, missingOn }) =>
    missingOn === null
      ? `${path} differs between ${other} and ${node}`
      : `${path} exists on ${missingOn === node ? other : node} but not on ${missingOn}`
  );
  const unnamed = files.find(({ path }) => path === null);
  if (unnamed !== undefined) {
    parts.push(`more files than hb can list differ between ${unnamed.other} and ${node}`);
  } else if (named.length > LISTED) {
    parts.push(`and ${countWithNoun(named.length - LISTED, "more file")}`);
  }
  // Without these options, a deployment spares a peer's own edits and additions.
  const removal = files.some(({ missingOn }) => missingOn !== null) ? " --delete" : "";
  return `Files differ: ${parts.join(", ")}. ${resource} may behave differently after a ` +
    "failover. If they must differ, add them to compare_exclude with hb config edit. Otherwise, " +
    "on the node with the correct files, run: " +
    `hb deploy ${resource} --force` + removal;
}
