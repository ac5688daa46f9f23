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
 * - Without a survey or a record, there is no objection.
 */
import {
  type ClusterConfig,
  type ClusterState,
  colocatedUnits,
  type DataMismatch,
  type DataSurvey,
  errorIfRuntimeSettingsTooLarge,
  findDataMismatch,
  isBinding,
  isMember,
  isOnSharedStorage,
  isStartedAndNotStopping,
  MAX_VALUE_OR_MESSAGE_LENGTH,
  type NodeName,
  type NodeReport,
  type ResourceConfig,
  type ResourceId,
  resourcesWithComparedData,
  type RuntimeSettingsByKey,
  type ServedData,
} from "../../../model/mod.ts";
import { servedDataIn, setServedData } from "../../settings/mod.ts";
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
    const inputs = [config, context.settings, version, this.#host.surveys, this.#host.disks];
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
      const verdict = record && !this.#isExempt(record) && this.#judge(resource, record, survey);
      if (verdict) verdicts.set(id, verdict);
      if (survey === undefined || !isStarted(resources, id)) continue;
      if (this.#host.surveys?.has(id)) started.add(id);
      const hasOtherData = verdict && verdict !== "pending" && verdict.kind === "otherData";
      if (hasOtherData && !runsWholeService(id, config, resources)) continue;
      const next = this.#nextRecord(record, survey);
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

  #isExempt({ node, boot, accepted }: ServedData): boolean {
    return accepted === this.self || (node === this.self && boot === this.boot);
  }

  #judge(
    { id, agent }: ResourceConfig,
    { node, started, edited }: ServedData,
    survey: DataSurvey | undefined,
  ): DataMismatch | "pending" | null {
    if (survey === undefined) return this.#host.surveys === undefined ? "pending" : null;
    const compare = (active: DataSurvey): DataMismatch | null =>
      findDataMismatch(
        active.uuid ? id : agent.type,
        { ...active, node: node === this.self ? `${node} before its reboot` : node },
        { ...survey, node: this.self },
      );
    const found = [started, ...edited ? [edited] : []].map(compare);
    // The mildest result counts.
    return found.includes(null)
      ? null
      : found.find((one) => one?.kind !== "otherData") ?? found[0] ?? null;
  }

  /** Returns undefined if the record stands, and null if the resource has no shared data. */
  #nextRecord(record: ServedData | undefined, survey: DataSurvey): ServedData | null | undefined {
    if (survey.run === undefined) return undefined;
    const [node, boot, latest] = [this.self, this.boot, essenceOf(survey)];
    const isSameRun = record?.node === node && record.boot === boot &&
      record.started.run === survey.run;
    const started = isSameRun ? record.started : latest;
    // An edit that has removed every shared path would excuse any standby.
    const isEdited = latest !== null && !isEqual(latest, started) &&
      (latest.paths.length > 0 || started?.paths.length === 0);
    const next = started && { node, boot, started, ...isEdited && { edited: latest } };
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

const runsWholeService = (
  id: ResourceId,
  config: ClusterConfig,
  resources: NodeReport["resources"],
): boolean =>
  colocatedUnits(config, [id], "both", isBinding).filter(({ clone }) => clone === null)
    .every(({ members }) => members.every((one) => isStarted(resources, one.id)));

/** Leaves room in a setting for two surveys and the names. */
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
    .map(({ setting, path, mountPoint, storage }) => ({ setting, path, mountPoint, storage }))
    .filter((one) => (room -= JSON.stringify(one).length + 1) >= 0);
  return { paths, user, uuid, run };
}
