/**
 * A node's record of a resource's deployments. It contains private keys, so only root can read it.
 *
 * A *stamp* identifies a deployment: its time in seconds, raised above all known stamps.
 */
import { dirname, resolve } from "node:path";
import * as v from "valibot";
import {
  DEPLOYMENT_RECEIPT,
  deploymentDirectoryOf,
  type Infer,
  parseJson,
  type ResourceConfig,
  type ResourceId,
  VERSION_VECTOR_SCHEMA,
} from "../../model/mod.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import { prefixesOf } from "../../files/paths/mod.ts";
import { ENTRY_SCHEMA } from "./file_tree.ts";
import { isNumbered } from "../../files/mod.ts";

export const KEPT_REVISIONS = 5;
/** Older revisions are dropped beyond this size, because every deployment transfers the record. */
const MAX_REVISION_BYTES = 16 * 2 ** 20;

const VERSION = v.object({ entry: v.nullable(ENTRY_SCHEMA), vector: VERSION_VECTOR_SCHEMA });
/** A file as it was last deployed. A null entry remembers its removal. */
export interface Version extends Infer<typeof VERSION> {}

const REVISION = v.object({
  stamp: v.number(),
  by: v.string(),
  before: v.record(v.string(), v.nullable(ENTRY_SCHEMA)),
  isUndone: v.boolean(),
});
/**
 * An entry of the history, which is the same on all nodes: a deployment that has changed a base.
 * `before` has the files that its undo restores, and omits those of other tools.
 */
export interface Revision extends Infer<typeof REVISION> {}

export const RECORD_SCHEMA = v.object({
  format: v.literal(1),
  /** The deployments of which this node has all files. */
  received: VERSION_VECTOR_SCHEMA,
  versions: v.record(v.string(), VERSION),
  /** Newest first. */
  revisions: v.array(REVISION),
});
export interface DeploymentRecord extends Infer<typeof RECORD_SCHEMA> {}

/** Holds the files that the last deployments replaced, in one directory for each stamp. */
export const copiesRootOf = (id: ResourceId): string => `${deploymentDirectoryOf(id)}/replaced`;

export async function readRecord(host: RootShellHost, id: ResourceId): Promise<DeploymentRecord> {
  const path = `${deploymentDirectoryOf(id)}/record.json`;
  const text = await host.read(path);
  if (text === null) return { format: 1, received: {}, versions: {}, revisions: [] };
  return parseJson(RECORD_SCHEMA, text) ?? host.fail(
    `${path} is damaged, or comes from a newer hb. Upgrade hb, or remove the file to discard ` +
      "this node's record of deployments",
  );
}

export async function writeRecord(
  host: RootShellHost,
  { id, compare = [] }: ResourceConfig,
  record: DeploymentRecord,
): Promise<void> {
  const [directory, { format, received }] = [deploymentDirectoryOf(id), record];
  await host.run(sh`umask 077; mkdir -p ${directory}`);
  await host.write(`${directory}/record.json`, JSON.stringify(record), "600");
  const roots = new Set(compare.map((root) => resolve(root)));
  const named = Object.entries(record.versions).flatMap(([path, { entry }]) =>
    entry === null || ["/", ...prefixesOf(path)].some((one) => roots.has(one)) ? [] : path
  );
  const receipt = JSON.stringify({ format, received, ...named.length > 0 && { named } });
  await host.write(`${directory}/${DEPLOYMENT_RECEIPT.name}`, receipt, "600");
}

/**
 * Returns the stamps of the last deployments that began on this host. After one that ended halfway,
 * a peer has versions that this node's record lacks, although they came from here.
 */
export const readAttempts = async (
  host: RootShellHost,
  id: ResourceId,
): Promise<readonly number[]> =>
  (await host.read(`${deploymentDirectoryOf(id)}/attempts`))?.split(" ").map(Number) ?? [];

export async function noteAttempt(
  host: RootShellHost,
  id: ResourceId,
  stamp: number,
): Promise<void> {
  const stamps = [...await readAttempts(host, id), stamp].slice(-100);
  await host.run(sh`umask 077; mkdir -p ${deploymentDirectoryOf(id)}`);
  await host.write(`${deploymentDirectoryOf(id)}/attempts`, stamps.join(" "), "600");
}

/** Drops certbot's superseded files, except those that an undo would change or link to. */
export function withoutSuperseded(
  record: DeploymentRecord,
  isCurrent: (path: string) => boolean,
): DeploymentRecord {
  const needed = new Set(
    record.revisions.flatMap(({ before }) => Object.entries(before)).flatMap(([path, entry]) =>
      entry?.type === "l" ? [path, resolve(dirname(path), entry.content)] : [path]
    ),
  );
  const versions = Object.entries(record.versions).filter(([path, { entry }]) =>
    entry === null || !isNumbered(path) || isCurrent(path) || needed.has(path)
  );
  return { ...record, versions: Object.fromEntries(versions) };
}

const byPathCount = (one: Revision, other: Revision): number =>
  Object.keys(one.before).length - Object.keys(other.before).length;

/** Returns the last few revisions. A copy that is undone or has lost paths is the later one. */
export function mergeRevisions(revisions: readonly Revision[]): readonly Revision[] {
  let room = MAX_REVISION_BYTES;
  return [...Map.groupBy(revisions, ({ stamp, by }) => `${stamp} ${by}`).values()]
    .flatMap((copies) =>
      copies.find(({ isUndone }) => isUndone) ?? copies.toSorted(byPathCount).slice(0, 1)
    )
    .sort((one, other) => other.stamp - one.stamp).slice(0, KEPT_REVISIONS)
    .filter((revision, at) => (room -= JSON.stringify(revision).length) >= 0 || at === 0);
}
