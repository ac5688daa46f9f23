/** Derives a node's differences from the observations of all nodes. The result has no digests. */
import type {
  ClusterConfig,
  FirewallVerdict,
  Flaw,
  NodeName,
  Observations,
  ResourceId,
  UnequalFiles,
  WidePrefix,
} from "../../../model/mod.ts";
import {
  compareNamed,
  type FileDifference,
  findFileDifferences,
  findMissedDeployments,
} from "./file_comparison.ts";
import { type FailingSite, findFailingSites } from "./sites.ts";

export interface ClosedPort extends Omit<FirewallVerdict, "closedIn"> {
  /** The firewalld zone. */
  readonly zone: string;
  /** A node whose firewall admits the port. */
  readonly openOn: NodeName;
}

/** Each list is absent if it is empty. */
export interface NodeDifferences {
  readonly closedPorts?: readonly ClosedPort[];
  readonly failingSites?: readonly FailingSite[];
  /** The node `better` has a default route for the clients of this virtual IP. */
  readonly missingRoutes?: readonly { readonly resource: ResourceId; readonly better: NodeName }[];
  /** A difference between two nodes is listed under the later one. */
  readonly differentFiles?: readonly FileDifference[];
  /** The node `other` has received a deployment that this node lacks. */
  readonly missedDeployments?: readonly {
    readonly resource: ResourceId;
    readonly other: NodeName;
    /** The deployment may still be in progress. */
    readonly isPending?: true;
  }[];
  /** The nodes have the same files, but only the server on `other` has loaded them. */
  readonly unloadedFiles?: readonly { readonly resource: ResourceId; readonly other: NodeName }[];
  /** Describes each file or program that a key needs and the node lacks. */
  readonly missing?: readonly string[];
  /** The paths in `compare` that the node lacks. */
  readonly absentPaths?: readonly string[];
  readonly widePrefixes?: readonly WidePrefix[];
  /** Describes what the node could not compare. */
  readonly notCompared?: readonly string[];
}

/** The differences with which the node would serve worse than another. */
export function flawsAmong(
  node: NodeName,
  all: ReadonlyMap<NodeName, Observations>,
): readonly Flaw[] {
  const { closedPorts = [], missedDeployments = [], failingSites = [], missingRoutes = [] } =
    differencesOf(node, all);
  return [
    ...closedPorts.map(({ resource, port, protocol, openOn }): Flaw => (
      { kind: "portClosed", resource, node, detail: `${port}/${protocol}`, better: openOn }
    )),
    ...missedDeployments.map(({ resource, other, isPending }): Flaw => (
      { kind: isPending ? "deploymentPending" : "deploymentMissed", resource, node, better: other }
    )),
    ...failingSites.map(({ resource, text: detail, better, isPending }): Flaw => (
      { kind: isPending ? "sitePending" : "siteFails", resource, node, detail, better }
    )),
    ...missingRoutes.map((one): Flaw => ({ kind: "routeMissing", node, ...one })),
  ];
}

/** The gaps that stand for all files of a resource, or of the node. */
const FAILED_SCAN = /^(the|ports and) files\b/;

/**
 * Compares the node's files with those of each other node. A node that cannot read its own files is
 * no model for the others, because they would wait for ever. Hashes from before the node joined
 * prove no equality.
 */
export function unequalFilesOf(
  node: NodeName,
  generation: number | undefined,
  all: ReadonlyMap<NodeName, Observations>,
  { nodes, resources }: ClusterConfig,
): readonly UnequalFiles[] {
  const own = all.get(node);
  return resources.filter(({ compare }) => compare !== undefined).flatMap(({ id: resource }) =>
    nodes.filter(({ name }) => name !== node).flatMap(({ name: other }): UnequalFiles | [] => {
      const peer = all.get(other);
      const [ours, theirs] = [own, peer]
        .map((one) => one?.files.find((files) => files.resource === resource));
      const isStale = peer?.scannedAfter !== undefined && peer.scannedAfter[node] !== generation;
      const ifStale: UnequalFiles | [] = isStale ? { resource, other, state: "unknown" } : [];
      if (theirs === undefined && peer?.gaps.some((gap) => FAILED_SCAN.test(gap))) return ifStale;
      if (ours === undefined || ours.basis !== theirs?.basis) {
        return { resource, other, state: "unknown" };
      }
      const differs = ours.buckets.join() !== theirs.buckets.join() ||
        compareNamed(resource, own?.namedFiles, peer?.namedFiles) === "different";
      return differs ? { resource, other, state: "different" } : ifStale;
    })
  );
}

/** @param all the observations of the nodes, in the order of the configuration. */
export function differencesOf(
  node: NodeName,
  all: ReadonlyMap<NodeName, Observations>,
): NodeDifferences {
  const own = all.get(node);
  if (own === undefined) return {};
  const nodes = [...all];
  const closedPorts = own.firewall.flatMap(({ closedIn: zone, resource, protocol, port }) => {
    if (zone === null) return [];
    const [openOn] =
      nodes.find(([, { firewall }]) =>
        firewall.some((one) =>
          one.closedIn === null && one.resource === resource && one.protocol === protocol &&
          one.port === port
        )
      ) ?? [];
    return openOn === undefined ? [] : [{ resource, protocol, port, zone, openOn }];
  });
  const earlier = nodes.slice(0, nodes.findIndex(([name]) => name === node));
  const differentFiles = [
    ...findFileDifferences(node, own.files, earlier.map(([name, { files }]) => [name, files])),
    // Without its name, hb cannot tell whether a named file may differ.
    ...findFileDifferences(
      node,
      own.namedFiles ?? [],
      earlier.map(([name, { namedFiles = [] }]) => [name, namedFiles]),
    ).filter(({ path }) => path !== null),
  ];
  const isPending = (id: ResourceId): boolean =>
    own.files.some((one) => one.resource === id && !one.isBehind && one.differing.length === 0);
  const missedDeployments = nodes.flatMap(([other, { files, namedFiles }]) =>
    findMissedDeployments(
      own.files,
      files,
      ({ resource }) => compareNamed(resource, own.namedFiles, namedFiles) === "different",
    ).map((resource) => ({
      resource,
      other,
      ...isPending(resource) && { isPending: true as const },
    }))
  ).filter((one, at, all) => all.findIndex(({ resource }) => resource === one.resource) === at);
  const unloadedFiles = own.files.filter(({ load }) => load === "outdated").flatMap(
    ({ resource, buckets }) =>
      nodes.filter(([, { files, namedFiles }]) =>
        compareNamed(resource, own.namedFiles, namedFiles) === "same" &&
        files.some((one) =>
          one.resource === resource && one.load === "current" &&
          one.buckets.join() === buckets.join()
        )
      ).slice(0, 1).map(([other]) => ({ resource, other })),
  );
  const failingSites = findFailingSites(own, all);
  const missingRoutes = (own.routes ?? []).filter((one) => !one.isPresent).flatMap(({ resource }) =>
    nodes.filter(([, { routes }]) =>
      routes?.some((one) => one.resource === resource && one.isPresent)
    )
      .slice(0, 1).map(([better]) => ({ resource, better }))
  );
  return {
    ...failingSites.length > 0 && { failingSites },
    ...missingRoutes.length > 0 && { missingRoutes },
    ...unloadedFiles.length > 0 && { unloadedFiles },
    ...missedDeployments.length > 0 && { missedDeployments },
    ...closedPorts.length > 0 && { closedPorts },
    ...differentFiles.length > 0 && { differentFiles },
    ...own.missing && { missing: own.missing },
    ...own.absentPaths && { absentPaths: own.absentPaths },
    ...own.widePrefixes && { widePrefixes: own.widePrefixes },
    ...own.gaps.length > 0 && { notCompared: own.gaps },
  };
}
