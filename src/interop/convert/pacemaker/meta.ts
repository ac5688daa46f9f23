/** Converts meta attributes to keys of resources, groups, clones and [defaults]. */
import { parseOnFailKeyword, readResourceMeta } from "../../cib/mod.ts";
import { encodeMetaAttributes, hasCloneOnlyMetaAttribute } from "../../../config/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import { INFINITY, type ResourceMetaAttributes } from "../../../model/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import type { CibConversionTracker, EffectiveNvPair } from "./configuration.ts";
import {
  type SettingOmissionReason,
  unconvertedSettingReason,
  unnecessarySettingReason,
} from "../reason.ts";
import { toTomlDuration } from "./toml_values.ts";

export interface MetaAttributeOwner {
  readonly kind: "resource" | "group" | "clone" | "defaults";
  readonly promotable: boolean;
}

/** Converts `rsc_defaults` and `op_defaults` to [defaults]. */
export function convertRscAndOpDefaults(configuration: CibConversionTracker): void {
  const table = configuration.task.draft.table("[defaults]");
  const section = configuration.section("rsc_defaults");
  const pairs = configuration.pairsIn(section, "meta_attributes");
  writeMetaAttributesToTomlTable(configuration, table, pairs, {
    kind: "defaults",
    promotable: true,
  });
  for (const { element } of configuration.pairsIn(section, "instance_attributes")) {
    configuration.report(
      "left",
      element,
      "hb does not support default parameters; use a [[template]]",
    );
  }
  const operations = configuration.section("op_defaults");
  for (const { name, value, element } of configuration.pairsIn(operations, "meta_attributes")) {
    const timeout = toTomlDuration(value);
    const onFail = parseOnFailKeyword(value);
    if (name === "timeout" && timeout !== null) {
      configuration.set(table, "operation.timeout", timeout, element);
    } else if (name === "on-fail" && onFail !== null && onFail !== "ban") {
      configuration.set(table, "operation.on_fail", onFail, element);
    } else if (name === "record-pending") {
      configuration.report("needless", element, "hb always shows pending operations");
    } else {
      configuration.report(
        "left",
        element,
        `hb does not support ${name} as an operation default`,
      );
    }
  }
}

export function writeMetaAttributesToTomlTable(
  configuration: CibConversionTracker,
  table: ConvertedTomlTableBuilder,
  pairs: readonly EffectiveNvPair[],
  spec: MetaAttributeOwner,
): void {
  for (const { name, value, element } of pairs) {
    const meta = readOne(name, value);
    const reason = explain(name, meta, spec);
    if (reason !== null) {
      configuration.report(reason.outcome, element, reason.text);
      continue;
    }
    // `clone-max=0` is equivalent to stopping the clone.
    const converted: ResourceMetaAttributes = meta.cloneMax === 0
      ? { targetRole: "stopped" }
      : meta.migrationThreshold === 0
      ? { migrationThreshold: INFINITY }
      : meta.requires === "unfencing" // `requires=unfencing` becomes `fencing`, because in hb every resource waits for unfencing anyway.
      ? { requires: "fencing" }
      : meta;
    for (const [key, value] of Object.entries(encodeMetaAttributes(converted))) {
      configuration.set(table, key, value, element);
    }
  }
}

/**
 * Parses one meta attribute. Also accepts underscores, as in `target_role`, which CIBs from
 * Heartbeat's own CRM may contain.
 */
function readOne(name: string, value: string): ResourceMetaAttributes {
  const meta = readResourceMeta(new Map([[name, value]]), NO_HEALTH);
  return Object.keys(meta).length > 0
    ? meta
    : readResourceMeta(new Map([[name.replaceAll("_", "-"), value]]), NO_HEALTH);
}

/**
 * Finds the field of `ResourceMetaAttributes` that the meta attribute `name` sets, by parsing the
 * attribute with a few sample values. Every known meta attribute accepts at least one of these
 * values.
 */
const readSample = (name: string): ResourceMetaAttributes =>
  Object.assign({}, ...["quorum", "stopped", "1"].map((value) => readOne(name, value)));

export const isMetaAttribute = (name: string): boolean =>
  Object.keys(readSample(name)).length > 0 || Object.hasOwn(KNOWN, name);

/** The key of a meta attribute in cluster.toml, if it has one. */
export const tomlKeyOfMetaAttribute = (name: string): string | undefined =>
  Object.keys(encodeMetaAttributes(readSample(name)))[0];

const NO_HEALTH = { red: 0, yellow: 0, green: 0 };

/**
 * Returns the reason why a meta attribute is omitted from cluster.toml, or null if it is converted.
 */
function explain(
  name: string,
  meta: ResourceMetaAttributes,
  { kind, promotable }: MetaAttributeOwner,
): SettingOmissionReason | null {
  const [field] = Object.keys(meta);
  if (field === undefined) {
    return getOwnProperty(KNOWN, name) ??
      unnecessarySettingReason("this attribute has no effect in Pacemaker");
  }
  if (field === "restartType") {
    return meta.restartType === "restart"
      ? unconvertedSettingReason(
        "hb does not support restart-type; the kind of an [[order]] " +
          "determines whether dependent resources restart",
      )
      : unnecessarySettingReason("this is the default");
  }
  if (field === "colocated") {
    return meta.colocated
      ? unnecessarySettingReason("group members are always colocated")
      : unconvertedSettingReason(
        "group members are always colocated; replace the group with an [[order]]",
      );
  }
  if (field === "ordered" && kind === "group") {
    return meta.ordered
      ? unnecessarySettingReason("group members always start in order")
      : unconvertedSettingReason(
        "group members always start in order; replace the group with a [[colocation]]",
      );
  }
  const role = meta.targetRole;
  if (kind !== "defaults" && !promotable && (role === "promoted" || role === "unpromoted")) {
    return unnecessarySettingReason("the resource is not promotable, so this role means started");
  }
  if (kind === "clone" || !hasCloneOnlyMetaAttribute(meta)) return null;
  return kind === "defaults"
    ? unconvertedSettingReason(
      "hb does not support this setting as a default; set it in each [[clone]]",
    )
    : unnecessarySettingReason("this setting applies only to clones");
}

const GUEST = unconvertedSettingReason(
  "hb does not support guest nodes; manage the guest's services " +
    "from the host, or install hb in the guest",
);

/** Meta attributes that Pacemaker supports but `readResourceMeta` does not parse. */
const KNOWN: Readonly<Record<string, SettingOmissionReason>> = {
  "remote-node": GUEST,
  "remote-addr": GUEST,
  "remote-port": GUEST,
  "remote-connect-timeout": GUEST,
  "remote-allow-migrate": GUEST,
  "container-attribute-target": unconvertedSettingReason("hb does not support bundles"),
  container: unconvertedSettingReason(
    "hb does not support the container attribute; add an [[order]] between the two resources",
  ),
};
