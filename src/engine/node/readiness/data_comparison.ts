/**
 * Keeps a service off a node that would serve other data (`model/state/served_data.ts`).
 *
 * Comparing two reports is not enough: the result matters most when the active node is dead, and
 * the standby's daemon may have restarted since. The active node therefore stores its survey as a
 * runtime setting, the *record*, which every node saves. Each standby compares itself with that.
 *
 * Invariants
 * - The record's node is never objected to until it reboots. A restart in place thus always works,
 *   and is the way to move the data on purpose.
 * - A node with other data takes the record only if it alone runs the whole service. A unit that
 *   systemd has started at boot on a rebuilt node does not become the model.
 * - A disk is each node's *own* until two nodes have reported the same file system for it. Its UUID,
 *   and the paths and the UID on it, may then differ.
 * - Without a survey or a record, there is no objection.
 */
import {
  type ClusterConfig,
  type ClusterState,
  colocatedUnits,
  type DataMismatch,
  type DataPath,
  type DataSurvey,
  type Disk,
  errorIfRuntimeSettingsTooLarge,
  findDataMismatch,
  isBinding,
  isMember,
  isOnSharedStorage,
  isStartedAndNotStopping,
  MAX_VALUE_OR_MESSAGE_LENGTH,
  mountPointsOf,
  type NodeName,
  type NodeReport,
  REQUIRED_MOUNT,
  type ResourceConfig,
  type ResourceId,
  resourcesWithComparedData,
  type RuntimeSettingsByKey,
  type ServedData,
  type ServedDisk,
  truncateWithEllipsis,
  unitsOf,
} from "../../../model/mod.ts";
import { servedDataIn, setServedData } from "../../settings/mod.ts";
import { REASON_LIMIT } from "./findings.ts";
import type { ObservedHost } from "./host_facts.ts";

/** `pending`: the daemon's first survey has not ended. */
export type DataVerdicts = ReadonlyMap<ResourceId, DataMismatch | "pending">;

interface Context {
  readonly config: ClusterConfig;
  readonly settings: RuntimeSettingsByKey;
  /** Changes with `resources`. */
  readonly version: number;
  readonly resources: () => NodeReport["resources"];
  /** It is slow. */
  readonly nodes: () => ClusterState["nodes"];
  readonly disksOf: (node: NodeName) => readonly Disk[] | undefined;
  readonly seconds: number;
}

interface Outcome {
  readonly settings: RuntimeSettingsByKey;
  readonly verdicts: DataVerdicts;
  /** A service has started here, so its new run needs a survey. */
  readonly needsSurvey: boolean;
}

export class DataComparison {
  #host: Pick<ObservedHost, "surveys" | "disks"> = {};
  #started: ReadonlySet<ResourceId> = new Set();
  /** The inputs of the last outcome. Empty while a record waits for the state of a peer. */
  #inputs: readonly unknown[] = [];

  constructor(private readonly self: NodeName, private readonly boot: string) {}

  noteHost({ surveys, disks }: ObservedHost): void {
    this.#host = { surveys, disks };
  }

  /** Returns null if nothing has changed. */
  settle(context: Context): Outcome | null {
    const { config, version } = context;
    const { surveys, disks } = this.#host;
    const peerDisks = config.nodes.filter(({ name }) => name !== this.self)
      .map(({ name }) => context.disksOf(name));
    const inputs = [config, context.settings, version, surveys, disks, ...peerDisks];
    if (inputs.every((one, at) => one === this.#inputs[at])) return null;
    this.#inputs = inputs;
    const records = servedDataIn(context.settings);
    const verdicts = new Map<ResourceId, DataMismatch | "pending">();
    let { settings } = context;
    if (records.size === 0 && !this.#host.surveys) {
      return { settings, verdicts, needsSurvey: false };
    }
    const [resources, started] = [context.resources(), new Set<ResourceId>()];
    let nodes: ClusterState["nodes"] | undefined;
    for (const resource of resourcesWithComparedData(config)) {
      const { id } = resource;
      const [record, survey] = [records.get(id), this.#surveyOf(id)];
      const verdict = record && !this.#isExempt(record) &&
        this.#judge(resource, record, survey, this.#ownMountPoints(id, config, records), config);
      if (verdict) verdicts.set(id, verdict);
      if (survey === undefined || !isStarted(resources, id)) continue;
      if (this.#host.surveys?.has(id)) started.add(id);
      const hasOtherData = verdict && verdict !== "pending" && verdict.kind === "otherData";
      if (hasOtherData && !runsWholeService(id, config, resources)) continue;
      const served = this.#servedDisks(id, record, peerDisks.flatMap((some) => some ?? []));
      const next = this.#nextRecord(record, survey, served);
      if (next === undefined) continue;
      if (!this.#runsAlone(id, nodes ??= context.nodes())) {
        this.#inputs = [];
        continue;
      }
      const written = setServedData(settings, id, next, this.self, context.seconds);
      if (errorIfRuntimeSettingsTooLarge(written) === null) settings = written;
      verdicts.delete(id);
    }
    const needsSurvey = !started.isSubsetOf(this.#started);
    this.#started = started;
    return { settings, verdicts, needsSurvey };
  }

  #surveyOf(id: ResourceId): DataSurvey | undefined {
    const { surveys, disks = [] } = this.#host;
    const uuid = disks.find(({ resource, unit }) => resource === id && unit === null)?.uuid;
    // A mount has no edits, so another file system is another run.
    return surveys?.get(id) ?? (uuid ? { paths: [], uuid, run: uuid } : undefined);
  }

  /** The evidence of a shared disk outlasts a new file system, so that a wrong disk stays banned. */
  #servedDisks(
    id: ResourceId,
    record: ServedData | undefined,
    peers: readonly Disk[],
  ): readonly ServedDisk[] {
    const known = new Map(record?.disks.map((one) => [one.mountPoint, one]));
    for (const { resource, path: mountPoint, uuid } of this.#host.disks ?? []) {
      if (resource !== id || uuid === null) continue;
      const last = known.get(mountPoint);
      // A standby cannot read a logical volume, so only a move shows that the nodes share it.
      const hasMoved = last !== undefined && record?.node !== this.self;
      const hasDiffered = last?.hasDiffered || (hasMoved && last.uuid !== uuid);
      const isShared = last?.isShared || (hasMoved && last.uuid === uuid) ||
        peers.some((one) => one.path === mountPoint && one.uuid === uuid);
      known.set(mountPoint, { mountPoint, uuid, isShared, hasDiffered });
    }
    return [...known.values()].slice(-MAX_DISKS);
  }

  /** The disks of the resource and of its companions that are each node's own. */
  #ownMountPoints(
    id: ResourceId,
    config: ClusterConfig,
    records: ReadonlyMap<ResourceId, ServedData>,
  ): readonly string[] {
    return companionsOf(id, config).flatMap((member) =>
      records.get(member)?.disks.filter(({ mountPoint, uuid, isShared, hasDiffered }) => {
        const here = this.#host.disks?.find(({ path }) => path === mountPoint);
        // A node that lacks the mount has shown no disk of its own.
        const differs = Boolean(here?.uuid) && here?.uuid !== uuid;
        return !isShared && (hasDiffered || differs);
      }) ?? []
    ).map(({ mountPoint }) => mountPoint);
  }

  #isExempt({ node, boot, accepted }: ServedData): boolean {
    return accepted === this.self || (node === this.self && boot === this.boot);
  }

  #judge(
    { id, agent }: ResourceConfig,
    { node, started, edited, disks }: ServedData,
    survey: DataSurvey | undefined,
    own: readonly string[],
    config: ClusterConfig,
  ): DataMismatch | "pending" | null {
    if (survey === undefined) return this.#host.surveys === undefined ? "pending" : null;
    if (started.uuid && disks.every(({ isShared }) => !isShared)) return null;
    // The record may be older than the mount's resource, and a survey omits a managed mount.
    const managed = mountPointsOf(config.resources);
    const isNeeded = ({ setting, path }: DataPath): boolean =>
      setting !== REQUIRED_MOUNT || !managed.includes(path);
    const compare = (active: DataSurvey): DataMismatch | null =>
      findDataMismatch(
        active.uuid ? id : agent.type,
        {
          ...withoutDisks({ ...active, paths: active.paths.filter(isNeeded) }, own),
          node: node === this.self ? `${node} before its reboot` : node,
        },
        { ...survey, node: this.self },
      );
    const found = [started, ...edited ? [edited] : []].map(compare);
    const [first, last = null] = found;
    // A file server loads its shares without a restart, and a failover would withdraw a new one.
    if (survey.isComplete && first === null && last !== null) return { ...last, kind: "doubt" };
    if (found.includes(null)) return null;
    // The mildest result counts.
    const mismatch = found.find((one) => one?.kind !== "otherData") ?? found[0] ?? null;
    // The data may be gone: no node has the recorded state, or the disk was replaced.
    return mismatch?.kind === "otherData" && (node === this.self || started.uuid)
      ? withAcceptance(mismatch, id, this.self, config)
      : mismatch;
  }

  /** Returns undefined if the record stands, and null if the resource has no shared data. */
  #nextRecord(
    record: ServedData | undefined,
    survey: DataSurvey,
    disks: readonly ServedDisk[],
  ): ServedData | null | undefined {
    if (survey.run === undefined) return undefined;
    const [node, boot, latest] = [this.self, this.boot, essenceOf(survey)];
    const isSameRun = record?.node === node && record.boot === boot &&
      record.started.run === survey.run;
    const started = isSameRun ? record.started : latest;
    // An edit that has removed every shared path would excuse any standby.
    const isEdited = latest !== null && !isEqual(latest, started) &&
      (latest.paths.length > 0 || started?.paths.length === 0);
    const next = started && { node, boot, started, ...isEdited && { edited: latest }, disks };
    return isEqual(next, record ?? null) ? undefined : next;
  }

  #runsAlone(id: ResourceId, nodes: ClusterState["nodes"]): boolean {
    return nodes.every((node) =>
      node.name === this.self ? isMember(node) : node.departure !== undefined ||
        (node.resources !== null && (node.resources[id]?.state ?? "stopped") === "stopped")
    );
  }
}

const isEqual = (one: unknown, other: unknown): boolean =>
  JSON.stringify(one) === JSON.stringify(other);

function isStarted(resources: NodeReport["resources"], id: ResourceId): boolean {
  const report = resources[id];
  return report !== undefined && isStartedAndNotStopping(report);
}

/** The resource, and those that must run on its node. */
const companionsOf = (id: ResourceId, config: ClusterConfig): readonly ResourceId[] =>
  colocatedUnits(config, [id], "both", isBinding).filter(({ clone }) => clone === null)
    .flatMap(({ members }) => members.map((one) => one.id));

const runsWholeService = (
  id: ResourceId,
  config: ClusterConfig,
  resources: NodeReport["resources"],
): boolean => companionsOf(id, config).every((one) => isStarted(resources, one));

function withoutDisks(survey: DataSurvey, mountPoints: readonly string[]): DataSurvey {
  if (mountPoints.length === 0) return survey;
  const paths = survey.paths.filter(({ mountPoint }) => !mountPoints.includes(mountPoint));
  const usesDisk = paths.some(({ storage }) => storage === "disk");
  return { ...survey, paths, user: usesDisk ? survey.user : undefined };
}

function withAcceptance(
  { kind, text }: DataMismatch,
  id: ResourceId,
  node: NodeName,
  config: ClusterConfig,
): DataMismatch {
  const unit = unitsOf(config).find(({ members }) => members.some((one) => one.id === id));
  const remedy = `. If the former data is gone, run: hb accept-data-loss ${
    unit?.name ?? id
  } ${node}`;
  return { kind, text: truncateWithEllipsis(text, REASON_LIMIT - remedy.length) + remedy };
}

const MAX_DISKS = 8;

/** Leaves room in a setting for two surveys, the disks and the names. */
const MAX_SURVEY_LENGTH = MAX_VALUE_OR_MESSAGE_LENGTH / 3;

/**
 * Keeps what a comparison reads, in the order of the schema, or returns null if that is nothing. A
 * local path is kept beside a shared one, so that it is not taken for a standby's substitute.
 */
function essenceOf({ paths: all, user, uuid, run }: DataSurvey): DataSurvey | null {
  const shared = all.filter(isOnSharedStorage);
  if (shared.length === 0 && user === undefined && uuid === undefined) return null;
  const beside = all.filter((one) =>
    !isOnSharedStorage(one) && shared.some(({ setting }) => setting === one.setting)
  );
  let room = MAX_SURVEY_LENGTH;
  const paths = [...shared, ...beside]
    .map(({ setting, path, mountPoint, storage, written, hasNewLink }) => (
      { setting, path, mountPoint, storage, written, hasNewLink }
    ))
    .filter((one) => (room -= JSON.stringify(one).length + 1) >= 0);
  return { paths, user, uuid, run };
}
