/**
 * The keys and value formats of all runtime settings. Each kind of setting has a key pattern. For
 * example, the key `cleanup/db/n1` matches the pattern `cleanup/RESOURCE/NODE`, and has the value
 * `asked`.
 *
 * Keys and values are strings, so that every version of hb can store them. If a setting was written
 * by a newer hb and is not understood, the node stores and forwards it but does not act on it.
 */
import * as v from "valibot";
import {
  type BanScope,
  describeBan,
  FENCE_ACTION_SCHEMA,
  type FenceAction,
  formatMillis,
  GENERATION_SCHEMA,
  MAX_VALUE_OR_MESSAGE_LENGTH,
  type Millis,
  type NodeName,
  parseJson,
  type ResourceId,
  SERVED_DATA_SCHEMA,
  type ServedData,
  TARGET_ROLE_SCHEMA,
  type UnitName,
  type WallTime,
} from "../../model/mod.ts";
import { RuntimeSettingDefinition, type RuntimeSettingValueCodec } from "./setting_kind.ts";
import { REPLICA_RECORD, type ReplicaRecord } from "./replica_record.ts";

/**
 * The wildcard. In a key it means all resources or nodes, and in a value it lets the planner choose
 * the node.
 */
export const RUNTIME_SETTING_WILDCARD = "*" as const;
type Any = typeof RUNTIME_SETTING_WILDCARD;

const TEXT: RuntimeSettingValueCodec<string> = { write: (text) => text, read: (text) => text };
const FLAG: RuntimeSettingValueCodec<boolean> = {
  write: (on) => on ? "on" : "off",
  read: (text) => text === "on" ? true : text === "off" ? false : null,
};
const TARGET_NODE: RuntimeSettingValueCodec<NodeName | Any> = {
  write: (node) => node,
  read: (text) => text as NodeName,
};
const oneOf = <Word extends string>(words: readonly Word[]): RuntimeSettingValueCodec<Word> => ({
  write: (word) => word,
  read: (text) => words.find((word) => word === text) ?? null,
});
/** A generation number. Values outside the valid range are ignored. */
const GENERATION_CODEC: RuntimeSettingValueCodec<number> = {
  write: String,
  read: (text) => v.is(GENERATION_SCHEMA, Number(text)) ? Number(text) : null,
};

/**
 * Extends a codec so that it encodes a pair: the setting's value and a generation number. The
 * generation identifies the daemon that accepted the administrator's command. See
 * `fence_requests.ts`.
 */
const withRequester = <Value>(
  first: RuntimeSettingValueCodec<Value>,
): RuntimeSettingValueCodec<readonly [Value, number]> => ({
  write: ([value, generation]) => `${first.write(value)} ${GENERATION_CODEC.write(generation)}`,
  read: (text) => {
    const [one = "", other = ""] = text.split(" ");
    const [value, generation] = [first.read(one), GENERATION_CODEC.read(other)];
    return value === null || generation === null ? null : [value, generation];
  },
});

/**
 * The expiry of a time-limited standby, maintenance mode or ban. The value becomes "over" once the
 * time has passed.
 */
export type RuntimeSettingExpiry = "over" | {
  /** The expiry time, on the wall clock of the node that accepted the command. */
  readonly until: WallTime;
  readonly length: Millis;
  /**
   * The version of the setting that this expiry belongs to (its `SettingLogicalTimestamp.counter`).
   * If the setting is written again, the expiry no longer applies.
   */
  readonly of: number;
};

const LIFETIME: RuntimeSettingValueCodec<RuntimeSettingExpiry> = {
  write: (lifetime) =>
    lifetime === "over" ? lifetime : `${lifetime.until} ${lifetime.length} ${lifetime.of}`,
  read: (text) => {
    if (text === "over") return text;
    if (!/^\d{1,15} \d{1,15} \d{1,15}$/.test(text)) return null;
    const [until = 0, length = 0, of = 0] = text.split(" ").map(Number);
    return { until, length, of };
  },
};

/**
 * Encodes the role and nodes that a ban applies to, for example as `any on n1` or `promoted except
 * n1 n2`. While an "except" ban is being lifted, the word "ending" replaces "except". Both words
 * have the same length, so this change cannot exceed the size limit of a setting.
 */
const BAN: RuntimeSettingValueCodec<BanScope> = {
  write: ({ promoted, legacyRole, except, nodes, lifting }) =>
    [
      !promoted ? "any" : legacyRole ? "master" : "promoted",
      !except ? "on" : lifting ? "ending" : "except",
      ...nodes,
    ]
      .join(" "),
  read: (text) => {
    const [, role, where, names] = /^(any|promoted|master) (on|except|ending) (.+)$/.exec(text) ??
      [];
    if (names === undefined) return null;
    const nodes = names.split(" ") as NodeName[];
    const scope = {
      nodes,
      except: where !== "on",
      promoted: role !== "any",
      ...where === "ending" ? { lifting: true } : {},
    };
    return role === "master" ? { ...scope, legacyRole: true } : scope;
  },
};

/** The last split brain of a resource, group or clone. */
export interface SplitBrainRecord {
  readonly began: WallTime;
  readonly duration: Millis;
  /** The number of split brains since the last acknowledgement. */
  readonly count: number;
  readonly nodes: readonly NodeName[];
}

const SPLIT_BRAIN: RuntimeSettingValueCodec<SplitBrainRecord> = {
  write: ({ began, duration, count, nodes }) => [began, duration, count, ...nodes].join(" "),
  read: (text) => {
    if (!/^(\d{1,15} ){3}\S/.test(text)) return null;
    const words = text.split(" ");
    const [began = 0, duration = 0, count = 0] = words.map(Number);
    return { began, duration, count, nodes: words.slice(3) as NodeName[] };
  },
};

const TURN_PHASES = ["begin", "stop", "start", "return"] as const;

/** The progress of a rolling restart (`coordinator/rolling_restarts.ts`). */
export interface RestartTurn {
  readonly phase: typeof TURN_PHASES[number];
  readonly node: NodeName;
  readonly last: NodeName;
  /** The virtual IPs that return to `node`, as many as fit into a setting. */
  readonly units: readonly UnitName[];
}

const TURN: RuntimeSettingValueCodec<RestartTurn> = {
  write: ({ phase, node, last, units }) =>
    units.reduce(
      (text, unit) =>
        text.length + unit.length < MAX_VALUE_OR_MESSAGE_LENGTH ? `${text} ${unit}` : text,
      `${phase} ${node} ${last}`,
    ),
  read: (text) => {
    const [word = "", node, last, ...units] = text.split(" ");
    const phase = oneOf(TURN_PHASES).read(word);
    return phase && last
      ? { phase, node, last, units: units as readonly string[] } as RestartTurn
      : null;
  },
};

/** See `coordinator/lasting_moves.ts`. */
export type MoveStage =
  | { readonly stage: "requested" }
  | { readonly stage: "lasting" | "ending"; readonly to: NodeName };

const MOVE_STAGE: RuntimeSettingValueCodec<MoveStage> = {
  write: (move) => move.stage === "requested" ? move.stage : `${move.stage} ${move.to}`,
  read: (text) => {
    const [stage, to] = text.split(" ");
    if (stage === "requested") return { stage };
    return (stage === "lasting" || stage === "ending") && to ? { stage, to: to as NodeName } : null;
  },
};

/** Formats a setting's key for the log, such as `standby/n2` as `standby of n2`. */
const describeOverrideKey = (key: string): string => {
  const [kind, node = "the cluster"] = key.split("/");
  return `${kind} of ${node}`;
};

const isNow = (text: string | null): string => text === null ? "is no longer set" : `is ${text}`;

export const RUNTIME_SETTING_KINDS = {
  standby: new RuntimeSettingDefinition<[NodeName], boolean>(
    "standby/NODE",
    FLAG,
    (text, node) => `${node} is ${text === "on" ? "in standby" : "online"}`,
  ),
  move: new RuntimeSettingDefinition<[UnitName], NodeName | Any>(
    "move/UNIT",
    TARGET_NODE,
    (text, unit) =>
      text === null
        ? null
        : `move ${unit} ${text === RUNTIME_SETTING_WILDCARD ? "elsewhere" : `to ${text}`}`,
  ),
  lastingMove: new RuntimeSettingDefinition<[UnitName], MoveStage>(
    "lastingMove/UNIT",
    MOVE_STAGE,
    (text, unit) => text === null ? `${unit} follows its configured preferences` : null,
  ),
  ban: new RuntimeSettingDefinition<[string, string], BanScope>(
    "ban/RESOURCE/ID",
    BAN,
    (text, resource, id) => {
      const scope = BAN.read(text ?? "");
      if (scope?.lifting) return `lift of ban ${id} is requested`;
      return scope === null ? `ban ${id} is lifted` : describeBan(resource, scope);
    },
  ),
  cleanup: new RuntimeSettingDefinition<[ResourceId | Any, NodeName | Any], string>(
    "cleanup/RESOURCE/NODE",
    TEXT,
    (_text, resource, node) => {
      const what = resource === RUNTIME_SETTING_WILDCARD ? "everything" : resource;
      return `cleanup of ${what} on ${node === RUNTIME_SETTING_WILDCARD ? "every node" : node}`;
    },
  ),
  target: new RuntimeSettingDefinition<[string], "started" | "stopped">(
    "target/NAME",
    oneOf(TARGET_ROLE_SCHEMA.options),
    (text, name) => `${name} is ${text === "stopped" ? "disabled" : "enabled"}`,
  ),
  managed: new RuntimeSettingDefinition<[string], boolean>(
    "managed/NAME",
    FLAG,
    (text, name) => `${name} is ${text === "off" ? "unmanaged" : "managed"}`,
  ),
  /**
   * A resource restart that is in progress. The value is the node on which the resource was running
   * and will start again.
   */
  restart: new RuntimeSettingDefinition<[string], NodeName | Any>(
    "restart/NAME",
    TARGET_NODE,
    (text, name) => text === null ? null : `restart ${name}`,
  ),
  turn: new RuntimeSettingDefinition<[string], RestartTurn>("turn/NAME", TURN, (text, name) => {
    const turn = TURN.read(text ?? "");
    if (turn === null) return `the restart of ${name} has ended`;
    return turn.phase === "stop" ? `restart ${name} on ${turn.node}` : null;
  }),
  maintenance: new RuntimeSettingDefinition<[], boolean>(
    "maintenance",
    FLAG,
    (text) => `the cluster is ${text === "on" ? "" : "not "}in maintenance`,
  ),
  nodeMaintenance: new RuntimeSettingDefinition<[NodeName], boolean>(
    "maintenance/NODE",
    FLAG,
    (text, node) => `${node} is ${text === "on" ? "" : "no longer "}in maintenance`,
  ),
  /**
   * The expiry of a time-limited standby, maintenance mode or ban. The key is `lifetime/` followed
   * by the key of the setting that expires. See `time_limits.ts`.
   */
  lifetime: new RuntimeSettingDefinition<[string], RuntimeSettingExpiry>(
    "lifetime/WISH",
    LIFETIME,
    (text, key) => {
      const lifetime = text === null ? null : LIFETIME.read(text);
      if (lifetime === null) return null;
      return lifetime === "over"
        ? `${describeOverrideKey(key)} has expired`
        : `${describeOverrideKey(key)} expires after ${formatMillis(lifetime.length)}`;
    },
  ),
  fence: new RuntimeSettingDefinition<[NodeName], readonly [FenceAction, number]>(
    "fence/NODE",
    withRequester(oneOf(FENCE_ACTION_SCHEMA.options)),
    (text, node) => text === null ? null : `fence ${node} (${text.split(" ")[0]})`,
  ),
  /**
   * Records that an administrator has confirmed with `hb fence confirm` that a node is powered off.
   * The value is a pair: the generation of that node, and the generation of the daemon that
   * accepted the command.
   */
  confirmed: new RuntimeSettingDefinition<[NodeName], readonly [number, number]>(
    "confirmed/NODE",
    withRequester(GENERATION_CODEC),
    (text, node) => text === null ? null : `${node} is confirmed powered off`,
  ),
  /** A split brain that no administrator has acknowledged yet; see `split_brains.ts`. */
  splitBrain: new RuntimeSettingDefinition<[string], SplitBrainRecord>(
    "splitBrain/UNIT",
    SPLIT_BRAIN,
    (text, unit) =>
      text === null
        ? `split brain of ${
          unit === RUNTIME_SETTING_WILDCARD ? "further resources" : unit
        } is acknowledged`
        : null,
  ),
  /**
   * The resources that a node may keep running after its lease expires, for example unmanaged
   * resources. See `exemptions.ts`.
   */
  exemption: new RuntimeSettingDefinition<[NodeName, string], string>(
    "exemption/NODE/PART",
    TEXT,
    () => null,
  ),
  /** The replicas that followed a clone's primary on the node. */
  replicas: new RuntimeSettingDefinition<[UnitName, NodeName], ReplicaRecord>(
    "replicas/CLONE/NODE",
    REPLICA_RECORD,
    () => null,
  ),
  /** The term of the primary whose writes an administrator has given up. */
  dataLoss: new RuntimeSettingDefinition<[UnitName, NodeName], string>(
    "dataLoss/CLONE/NODE",
    TEXT,
    (text, clone, node) =>
      text === null ? null : `data loss is accepted to promote ${clone} on ${node}`,
  ),
  /** See `node/readiness/data_comparison.ts`. */
  servedData: new RuntimeSettingDefinition<[ResourceId], ServedData>(
    "servedData/RESOURCE",
    {
      write: (record) => JSON.stringify(record),
      read: (text) => parseJson(SERVED_DATA_SCHEMA, text),
    },
    (text, id) => {
      const node = parseJson(SERVED_DATA_SCHEMA, text ?? "")?.accepted;
      return node === undefined ? null : `data loss is accepted to start ${id} on ${node}`;
    },
  ),
  /** The node's other resources, which therefore are not new names of the exempt ones. */
  notExempt: new RuntimeSettingDefinition<[NodeName, string], string>(
    "notExempt/NODE/PART",
    TEXT,
    () => null,
  ),
  /** See `node/resources/manual_starts.ts`. */
  manualStart: new RuntimeSettingDefinition<[NodeName, string], string>(
    "manualStart/NODE/PART",
    TEXT,
    () => null,
  ),
  /** A permanent node attribute, which rules can read. */
  attribute: new RuntimeSettingDefinition<[NodeName, string], string>(
    "attribute/NODE/NAME",
    TEXT,
    (text, node, name) => `attribute ${name} of ${node} ${isNow(text)}`,
  ),
  /** A node's capacity for one kind of utilization. */
  utilization: new RuntimeSettingDefinition<[NodeName, string], string>(
    "utilization/NODE/NAME",
    TEXT,
    (text, node, name) => `utilization ${name} of ${node} ${isNow(text)}`,
  ),
  /** The replicated records of configuration changes; see `reconfiguration/records.ts`. */
  revision: new RuntimeSettingDefinition<[string], string>("revision/RECORD", TEXT, () => null),
  /** A cluster property that an agent has set. */
  property: new RuntimeSettingDefinition<[string], string>(
    "property/NAME",
    TEXT,
    (text, name) => `property ${name} ${isNow(text)}`,
  ),
};

/** Describes a changed setting for the log. Null for internal settings. */
export function describeRuntimeSettingChange(
  key: string,
  value: string | null,
  former: string | null = null,
): string | null {
  // Only maintenance_mode = true needs the setting "off", so its removal resumes maintenance.
  const resumes = key === RUNTIME_SETTING_KINDS.maintenance.keyOf([]) && former === "off";
  const text = value ?? (resumes ? "on" : null);
  for (const kind of Object.values(RUNTIME_SETTING_KINDS)) {
    const description = kind.describe(key, text);
    if (description !== undefined) return description;
  }
  // Saved state files still contain these obsolete settings.
  if (/^(given|givenText|verdict|applied|exemptionAuthor)(\/|$)/.test(key)) return null;
  return `${key} (a setting of a newer hb version) is ${text ?? "not set"}`;
}
