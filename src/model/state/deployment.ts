/** The facts about `hb deploy` that the command and the daemon share. */
import * as v from "valibot";
import type { NodeName, ResourceId } from "../names.ts";
import {
  brandedNameSchema,
  type Infer,
  LENGTH_LIMITED_TEXT_SCHEMA,
  nameKeyedRecordSchema,
  WHOLE_NUMBER_SCHEMA,
} from "../schema.ts";

export const VERSION_VECTOR_SCHEMA = nameKeyedRecordSchema(WHOLE_NUMBER_SCHEMA);
/**
 * The stamp of the latest deployment from each node that a file or a node includes. A single number
 * could not show that two nodes have each deployed while the other was offline.
 */
export type VersionVector = Readonly<Record<string, number>>;

/** True if `one` includes a deployment that `other` lacks. Both can be ahead of each other. */
export const isAheadOf = (one: VersionVector, other: VersionVector): boolean =>
  Object.entries(one).some(([node, stamp]) => stamp > (other[node] ?? 0));

export const mergeVectors = (vectors: readonly VersionVector[]): VersionVector =>
  Object.fromEntries(
    vectors.flatMap((vector) => Object.entries(vector)).sort(([, one], [, other]) => one - other),
  );

/** The argument with which the daemon runs its own executable, to scan a resource's files. */
export const FILE_SCAN_OPTION = "--internal-file-scan";

export const STATE_DIRECTORY = "/var/lib/hb";

/** This directory exists while a node tries the files of a deployment. */
export const DEPLOYMENT_JOURNAL = `${STATE_DIRECTORY}/deploy`;

export const deploymentDirectoryOf = (resource: ResourceId, state = STATE_DIRECTORY): string =>
  `${state}/deployments/${resource}`;

/** An empty file, which a deployment leaves for the daemon if its files have passed the preflight. */
export const testedMarkOf = (resource: ResourceId, state?: string): string =>
  `${deploymentDirectoryOf(resource, state)}/tested`;

/** The small file in that directory from which the daemon reads the node's version vector. */
export const DEPLOYMENT_RECEIPT = {
  name: "received.json",
  schema: v.object({
    format: v.literal(1),
    received: VERSION_VECTOR_SCHEMA,
    /** The deployed files outside `compare`. */
    named: v.optional(v.array(v.string())),
  }),
} as const;

/**
 * The *adopted* files: those outside `compare` that the configuration named at the set-up. Each counts
 * as listed for as long as it is named, whereas `hb deploy` replaces a later one only if forced.
 */
export const ADOPTED_FILES = {
  name: "adopted.json",
  schema: v.object({ format: v.literal(1), paths: v.array(v.string()) }),
} as const;

/**
 * The hashes of a node's files when they last equalled a peer's. With them, `hb deploy` can
 * distinguish a node's own edit from one that another tool has made on both nodes.
 */
export const SHARED_FILES_SCHEMA = v.object({
  format: v.literal(1),
  received: VERSION_VECTOR_SCHEMA,
  hashes: v.array(v.tuple([v.string(), v.string()])),
  /** The values of `compare` and `compare_exclude` at that time. Absent up to 0.8.0. */
  selection: v.optional(v.tuple([v.array(v.string()), v.array(v.string())])),
});

/** In place of a hash: the path differed at the set-up. */
export const DIFFERED = "differed";

/** In place of a hash: the file was once equal, but a deployment may have changed it since. */
export const ONCE_EQUAL = "once equal";

export const sharedFilesPathOf = (resource: ResourceId, peer: NodeName, state?: string): string =>
  `${deploymentDirectoryOf(resource, state)}/shared/${peer}.json`;

export const DEPLOYMENT_REPORT_SCHEMA = v.object({
  resource: brandedNameSchema<ResourceId>(),
  by: brandedNameSchema<NodeName>(),
  isUndo: v.boolean(),
  /** The number of changed files, and the first few of them. */
  count: WHOLE_NUMBER_SCHEMA,
  paths: v.pipe(v.array(LENGTH_LIMITED_TEXT_SCHEMA), v.maxLength(3)),
  /** The step that failed. Its output is omitted, because every user can read events. */
  failed: v.nullable(v.picklist(["copy", "preflight", "reload", "health check"])),
});
/** The result of a deployment on one node. */
export interface DeploymentReport extends Infer<typeof DEPLOYMENT_REPORT_SCHEMA> {}
