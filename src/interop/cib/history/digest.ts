/**
 * Detects whether an operation ran with the currently configured parameters. Pacemaker's history
 * has two MD5 digests for this: one of all parameters, and one of those whose change requires a
 * restart.
 */
import { createHash } from "node:crypto";
import { getOrInsertComputed } from "../../../base/mod.ts";
import type { Millis } from "../../../model/mod.ts";
import { elementAtPath } from "../element.ts";
import type { CibNode } from "../node.ts";
import { mergeNvSets, type NvPairs } from "../nvpairs.ts";
import { effectiveOperationSettings, parseOperationTimeout } from "../operation.ts";
import type { CibReadContext } from "../reading.ts";
import { type CibPrimitive, effectiveResourceParams } from "../primitive.ts";
import type { OperationHistoryEntry } from "./entry.ts";

/**
 * The result of comparing an operation's recorded parameter digests with the configuration.
 * `restart` means that the change requires a restart. `other` means that a reload can apply the
 * change, or that the history entry has no digest.
 */
export type ParamDigestComparisonResult = "same" | "other" | "restart";

/** The parameters that an agent receives for an operation, and their digest. */
interface DigestedParams {
  readonly params: NvPairs;
  readonly sum: string;
}

/** The cached digests of one operation that appears in the history. */
interface CachedOperation {
  readonly task: string;
  readonly interval: Millis;
  /**
   * The operation's parameters and their digest, keyed by node name. Only CIB rules can make the
   * parameters differ between nodes. Without rules, the map has a single entry with the key "".
   */
  readonly paramsByNode: Map<string, DigestedParams>;
  /**
   * Maps each node to whether the operation has an `op-restart-digest` there. As in Pacemaker, the
   * value is taken from the first history entry that is compared, and is reused for later entries.
   */
  readonly hasRestartDigest: Map<string, boolean>;
}

export class OperationDigestComparer {
  /** Caches the digests, so that each is computed once per operation. */
  readonly #recorded = new Map<CibPrimitive, CachedOperation[]>();
  readonly #ruled = new Map<CibPrimitive, boolean>();

  constructor(readonly reading: CibReadContext) {}

  /**
   * Compares the parameter digests of an operation history entry with the current configuration.
   *
   * @param expired true if the entry is a failure whose failure-timeout has passed. Its
   * `op-restart-digest` then counts as changed, so that the operation is scheduled again.
   */
  compare(
    primitive: CibPrimitive,
    entry: OperationHistoryEntry,
    node: CibNode,
    expired = false,
  ): ParamDigestComparisonResult {
    if (entry.current) return "same";
    const { attributes } = entry.element;
    const all = attributes["op-digest"];
    const restart = expired ? "expired" : attributes["op-restart-digest"];
    if (all === undefined && restart === undefined) return "other";
    const operation = this.#operationOf(primitive, entry);
    const { params, sum } = this.#paramsFor(primitive, operation, node);
    // Pacemaker caches an operation's digests per node. If the first history entry that it compares
    // has no restart digest, it ignores the restart digests of later entries too.
    const isKept = getOrInsertComputed(
      operation.hasRestartDigest,
      node.name,
      () => restart !== undefined,
    );
    if (isKept && restart !== undefined) {
      const fixed = attributes["op-force-restart"];
      if ((fixed === undefined ? sum : digestOf(only(params, fixed))) !== restart) return "restart";
    }
    return sum === all ? "same" : "other";
  }

  #operationOf(
    primitive: CibPrimitive,
    { task, interval }: OperationHistoryEntry,
  ): CachedOperation {
    const all = getOrInsertComputed(this.#recorded, primitive, () => []);
    const known = all.find((one) => one.task === task && one.interval === interval);
    if (known !== undefined) return known;
    const operation = { task, interval, paramsByNode: new Map(), hasRestartDigest: new Map() };
    all.push(operation);
    return operation;
  }

  /**
   * True if the recorded digest of the non-secret parameters (`op-secure-digest`) matches the
   * configuration. Pacemaker records that digest because crm_report masks secrets.
   */
  onlySecretsDiffer(primitive: CibPrimitive, entry: OperationHistoryEntry, node: CibNode): boolean {
    const { attributes } = entry.element;
    const digest = attributes["op-secure-digest"];
    if (digest === undefined) return false;
    const { element, parents, input } = primitive;
    const params = effectiveResourceParams(this.reading, [element, ...parents], node.attributes);
    const secrets = attributes["op-secure-params"] ?? "";
    const fencing = input.agent.class === "stonith";
    const open = [...params].filter(([name]) =>
      !secrets.includes(` ${name} `) && !(fencing && FENCER_PARAMS.test(name)) && counts(name)
    );
    return digestOf(new Map(open)) === digest;
  }

  /** True if the resource's parameters have rules, so that they may differ between nodes. */
  #hasRules(primitive: CibPrimitive): boolean {
    return getOrInsertComputed(this.#ruled, primitive, ({ element, parents, operations }) => {
      const defaults = elementAtPath(this.reading.configuration, "rsc_defaults");
      const holders = [element, ...parents, ...operations.map((one) => one.element)];
      return [...holders, ...defaults === null ? [] : [defaults]].some(({ children }) =>
        children.some((set) =>
          set.name === "instance_attributes" &&
          (this.reading.resolve(set)?.children.some(({ name }) => name === "rule") ?? false)
        )
      );
    });
  }

  #paramsFor(primitive: CibPrimitive, operation: CachedOperation, node: CibNode): DigestedParams {
    const where = this.#hasRules(primitive) ? node.name : "";
    return getOrInsertComputed(operation.paramsByNode, where, () => {
      const params = this.#collect(primitive, operation, node);
      return { params, sum: digestOf(params) };
    });
  }

  /**
   * Returns the parameters from which the digest is computed. These are the agent's parameters,
   * without those that Pacemaker sets itself. For a recurring operation, the timeout is included
   * too.
   */
  #collect(
    { element, parents, operations, input }: CibPrimitive,
    { task, interval }: CachedOperation,
    { attributes }: CibNode,
  ): NvPairs {
    const { reading } = this;
    const params = effectiveResourceParams(reading, [element, ...parents], attributes);
    const operation = operations.find((one) => one.name === task && one.interval === interval) ??
      null;
    const own: NvPairs = new Map();
    const spec = { sets: "instance_attributes" };
    mergeNvSets(reading, operation?.element ?? null, spec, own, { attributes });
    for (const [name, value] of own) if (!params.has(name)) params.set(name, value);
    for (const name of params.keys()) {
      if (!counts(name)) params.delete(name);
    }
    if (interval > 0) {
      const settings = effectiveOperationSettings(reading, input.agent, operation, task, interval);
      params.set("CRM_meta_timeout", String(parseOperationTimeout(settings.get("timeout"))));
    }
    return params;
  }
}

/** Parameters that digests exclude because Pacemaker sets them itself. */
const UNCOUNTED: ReadonlySet<string> = new Set([
  "id",
  "crm_feature_set",
  "op-digest",
  "on_node",
  "on_node_uuid",
  "pcmk_external_ip",
]);

const counts = (name: string): boolean => !name.startsWith("CRM_meta_") && !UNCOUNTED.has(name);

/** Parameters of a fence device that Pacemaker interprets and the fence agent does not. */
const FENCER_PARAMS = /^(provides|stonith-timeout|pcmk_.*)$/;

/** Keeps the parameters listed in `names`, in which each name has a space on both sides. */
const only = (params: NvPairs, names: string): NvPairs =>
  new Map([...params].filter(([name]) => names.includes(` ${name} `)));

/**
 * Computes Pacemaker's digest: the MD5 of a `<parameters>` element with the parameters as
 * attributes, sorted by name.
 */
function digestOf(params: NvPairs): string {
  const attributes = [...params]
    .filter(([, value]) => value !== "")
    .sort(([one], [other]) => one < other ? -1 : one > other ? 1 : 0)
    .map(([name, value]) => ` ${name}="${escape(value)}"`);
  return createHash("md5").update(` <parameters${attributes.join("")}/>\n`).digest("hex");
}

const ESCAPES: Readonly<Record<string, string>> = {
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "'": "&apos;",
  "&": "&amp;",
  "\t": "    ",
  "\n": "\\n",
  "\r": "\\r",
};

const escape = (value: string): string =>
  value.replace(/[<>"'&\t\n\r]/g, (one) => ESCAPES[one] ?? one).replace(
    /[^\x20-\x7e]/gu,
    (one) => [...new TextEncoder().encode(one)].map(octal).join(""),
  );

/**
 * Escapes a non-printable byte in octal, as Pacemaker's C code does. Bytes above 127 are
 * sign-extended to 32 bits, because that code uses a signed `char`.
 */
const octal = (byte: number): string =>
  `\\${(byte > 127 ? 0x1_0000_0000 - 256 + byte : byte).toString(8).padStart(3, "0")}`;
