/** Works out what a deployment or an undo would change on each node. */
import { NO_PREFLIGHT_RESULT, type ResourceId } from "../../model/mod.ts";
import { formatAbbreviatedList } from "../../views/status/mod.ts";
import { formatEventTime } from "../inspect/event_file.ts";
import type { CliIo } from "../io.ts";
import { abortProcedure, runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { NodePlan } from "./draft.ts";
import { differsFromBase } from "./edits.ts";
import { settleAccess } from "./exposure.ts";
import { readEntries, withParents } from "./file_tree.ts";
import { listLineages, targetOf } from "./lineage.ts";
import { mayHaveLoaded } from "./loaded.ts";
import { planMerge } from "./merge.ts";
import {
  copiesRootOf,
  type DeploymentRecord,
  readAttempts,
  readRecord,
  type Revision,
} from "./record.ts";
import type { Service } from "./service.ts";
import { readNodeFiles, surveyNodes } from "./survey.ts";
import { runTrial, type Trial } from "./trial.ts";
import { entryToUndo, planUndo } from "./undo.ts";
import type { Exception, Options } from "./verdict.ts";

export interface Proposal {
  readonly stamp: number;
  readonly plans: readonly NodePlan[];
  /** Describes the files that are left behind. hb deploys the others, but reports no success. */
  readonly problems: readonly string[];
  /** Describes the files that two nodes have changed differently. hb then deploys nothing. */
  readonly conflicts: readonly string[];
  /** Clients may depend on this node's edits, so only its own rejection sets them aside. */
  readonly mayBeLoaded: boolean;
  /** Absent if the test was confined for a preview, which can hide an error. */
  readonly trial?: Trial;
}

type Propose = (
  own: RootShellHost,
  others: readonly RootShellHost[],
  service: Service,
  options: Options & {
    /** No question lies between the test and the reload, so this test can be the node's only one. */
    readonly willReload: boolean;
  },
  io: CliIo,
) => Promise<Proposal>;

export const proposeDeployment: Propose = async (own, others, service, options, io) => {
  const { resource, config } = service;
  const survey = await surveyNodes(own, others, resource, config);
  const { source, peers } = survey;
  io.print(`Deploying ${formatAbbreviatedList(survey.paths)}`);
  for (const line of survey.skipped) io.print(line);
  for (const warning of survey.warnings) io.printError(`Warning: ${warning}`);
  const trial = await runTrial(own, service, io, options.willReload);
  if (trial.doubt?.startsWith(NO_PREFLIGHT_RESULT)) io.printError(`Warning: ${trial.doubt}`);
  const stamp = nextStamp([source, ...peers].map(({ record }) => record), source.attempts, io);
  const merged = planMerge(source, peers, stamp, options);
  const plans = await settleAccess([own, ...others], merged, own.name);
  const edits = plans.find(({ node }) => node.name === own.name)?.edits ?? [];
  const mayBeLoaded = await mayHaveLoaded(own, service, source, edits);
  const describe = (why: Exception, title: string, remedy: string): readonly string[] =>
    plans.flatMap(({ node: { name }, kept }) =>
      problemOf(
        `${title} ${name}`,
        [...kept.keys()].filter((path) => kept.get(path) === why),
        remedy,
      )
    );
  const conflicts = describe(
    "conflict",
    `Conflicting changes on ${own.name} and`,
    `Merge the two versions on one node, and run there: hb deploy ${resource.id} --force`,
  );
  const newer = describe(
    "newer",
    "Newer files on",
    `To keep them, run hb deploy ${resource.id} there. To replace them, add --force`,
  );
  const issued = describe(
    "issued",
    "A real certificate on",
    `This node has only a generated one. Run hb deploy ${resource.id} there`,
  );
  const unlisted = describe(
    "unlisted",
    "Files outside compare differ on",
    "The configuration names them. Add them to compare or compare_exclude, or add --force",
  );
  const untrusted = problemOf(
    "Files outside compare differ",
    survey.untrusted,
    "A file that another user can change names them. Add them to compare or compare_exclude",
  );
  const problems = [...newer, ...issued, ...unlisted, ...untrusted];
  return { stamp, plans, problems, conflicts, mayBeLoaded, ...options.willReload && { trial } };
};

export const proposeUndo: Propose = async (own, others, { resource, config }, options, io) => {
  const hosts = [own, ...others];
  const read = await runAllOrAbort(
    hosts,
    async (host) => ({ host, record: await readRecord(host, resource.id) }),
  );
  const records = read.map(({ record }) => record);
  const last = entryToUndo(records);
  if (!last.ok) return abortProcedure(whyNoUndo(last.problem, resource.id));
  const revision = last.value;
  io.print(`Undoing the deployment ${nameOf(revision)}`);
  const nodes = await runAllOrAbort(read, async ({ host, record }) => {
    const paths = [...Object.keys(revision.before), ...await listLineages(host, revision)];
    const entries = await readEntries(host, withParents(paths));
    return readNodeFiles(host, entries, record, resource, config);
  });
  const stamp = nextStamp(records, await readAttempts(own, resource.id), io);
  const plans = planUndo(revision, nodes, own.name, stamp);
  const edited = plans.flatMap(({ node, changes }) =>
    problemOf(
      `Newer files on ${node.name}`,
      changes.map(({ path }) => path)
        .filter((path) => path in revision.before && differsFromBase(node, path)),
      "They were edited after the deployment. To replace them, add --force",
    )
  );
  if (edited.length > 0 && !options.isForced) abortProcedure(edited.join("\n"));
  await runAllOrAbort(
    [...plans.entries()],
    ([at, plan]) => refuseBrokenLinks(hosts[at] as RootShellHost, plan),
  );
  const origin = others.find(({ name }) => name === revision.by) ?? own;
  const settled = await settleAccess(hosts, plans, origin.name);
  return { stamp, plans: settled, problems: [], conflicts: [], mayBeLoaded: false };
};

/** The old target of a link is no part of a deployment, and may have been pruned since. */
async function refuseBrokenLinks(host: RootShellHost, { changes }: NodePlan): Promise<void> {
  const created = new Set(changes.flatMap(({ wanted }) => wanted?.path ?? []));
  const links = changes.flatMap(({ old, wanted }) => old && wanted?.type === "l" ? [wanted] : []);
  const targets = links.map(targetOf).filter((path) => !created.has(path));
  const missing = new Set(targets).difference(await readEntries(host, targets));
  if (missing.size === 0) return;
  host.fail(`the undo would link to files that are gone: ${formatAbbreviatedList([...missing])}`);
}

const nameOf = ({ by, stamp }: Revision): string =>
  `from ${by} at ${formatEventTime(stamp * 1000).slice(0, 19)}`;

const whyNoUndo = (last: Revision | null, id: ResourceId): string =>
  last === null
    ? `There is no recorded deployment of ${id} to undo`
    : `The last deployment, ${nameOf(last)}, cannot be undone. Another tool has changed its ` +
      "files, or they have differed since the set-up. Edit them, and deploy again. Each node " +
      `keeps the files that hb has replaced in ${copiesRootOf(id)}`;

const problemOf = (title: string, paths: readonly string[], remedy: string): readonly string[] =>
  paths.length === 0 ? [] : [`${title}: ${formatAbbreviatedList(paths)}. ${remedy}`];

function nextStamp(
  records: readonly DeploymentRecord[],
  attempts: readonly number[],
  io: CliIo,
): number {
  const vectors = records.flatMap(({ received, versions }) => [
    received,
    ...Object.values(versions).map(({ vector }) => vector),
  ]);
  const known = new Set([...attempts, ...vectors.flatMap((vector) => Object.values(vector))]);
  return Math.max(io.wallClock(), Math.max(...known) + 1);
}
