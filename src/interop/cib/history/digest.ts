/**
 * Whether an operation was done with the parameters that are configured now. Pacemaker keeps MD5 sums
 * of them in the history: of all, and of those that cannot be changed without a restart.
 */
import { createHash } from "node:crypto";
import { getOrInsertComputed } from "../../../base/mod.ts";
import type { Millis } from "../../../model/mod.ts";
import { descend } from "../element.ts";
import type { NodeReading } from "../node.ts";
import { addPairs, type Pairs } from "../nvpairs.ts";
import { readTimeout, settingsOf } from "../operation.ts";
import type { Reading } from "../reading.ts";
import { paramsOf, type PrimitiveReading } from "../primitive.ts";
import type { LrmOperation } from "./entry.ts";

/** `other`: what has changed can be reloaded, or is not known. */
export type Definition = "same" | "other" | "restart";

/** What an agent is given for an operation. */
interface DigestedParams {
  readonly params: Pairs;
  readonly sum: string;
}

/** One that histories have entries of. */
interface Recorded {
  readonly task: string;
  readonly interval: Millis;
  /** By node, where rules may tell nodes apart; else the same for all, by "". */
  readonly given: Map<string, DigestedParams>;
  /** By node: whether the first entry looked at knows what needs a restart. */
  readonly fixed: Map<string, boolean>;
}

export class Digests {
  /** So that the sums of an operation are made once. */
  readonly #recorded = new Map<PrimitiveReading, Recorded[]>();
  readonly #ruled = new Map<PrimitiveReading, boolean>();

  constructor(readonly reading: Reading) {}

  /** `expired`: its failure is forgotten, so that it is to be begun again, as if that needed a restart. */
  compare(
    primitive: PrimitiveReading,
    entry: LrmOperation,
    node: NodeReading,
    expired = false,
  ): Definition {
    if (entry.current) return "same";
    const { attributes } = entry.element;
    const all = attributes["op-digest"];
    const restart = expired ? "expired" : attributes["op-restart-digest"];
    if (all === undefined && restart === undefined) return "other";
    const operation = this.#operationOf(primitive, entry);
    const { params, sum } = this.#givenFor(primitive, operation, node);
    // Pacemaker keeps an operation's sums, so that what its first entry leaves out is never compared.
    const isKept = getOrInsertComputed(operation.fixed, node.name, () => restart !== undefined);
    if (isKept && restart !== undefined) {
      const fixed = attributes["op-force-restart"];
      if ((fixed === undefined ? sum : sumOf(only(params, fixed))) !== restart) return "restart";
    }
    return sum === all ? "same" : "other";
  }

  #operationOf(primitive: PrimitiveReading, { task, interval }: LrmOperation): Recorded {
    const all = getOrInsertComputed(this.#recorded, primitive, () => []);
    const known = all.find((one) => one.task === task && one.interval === interval);
    if (known !== undefined) return known;
    const operation = { task, interval, given: new Map(), fixed: new Map() };
    all.push(operation);
    return operation;
  }

  /** Reports have secrets masked, so there is a sum of the parameters that are no secrets too. */
  onlySecretsDiffer(primitive: PrimitiveReading, entry: LrmOperation, node: NodeReading): boolean {
    const { attributes } = entry.element;
    const digest = attributes["op-secure-digest"];
    if (digest === undefined) return false;
    const { element, parents, input } = primitive;
    const params = paramsOf(this.reading, [element, ...parents], node.attributes);
    const secrets = attributes["op-secure-params"] ?? "";
    const fencing = input.agent.class === "stonith";
    const open = [...params].filter(([name]) =>
      !secrets.includes(` ${name} `) && !(fencing && OF_FENCING.test(name)) && counts(name)
    );
    return sumOf(new Map(open)) === digest;
  }

  /** Has rules, so that they may differ from node to node. */
  #isRuled(primitive: PrimitiveReading): boolean {
    return getOrInsertComputed(this.#ruled, primitive, ({ element, parents, operations }) => {
      const defaults = descend(this.reading.configuration, "rsc_defaults");
      const holders = [element, ...parents, ...operations.map((one) => one.element)];
      return [...holders, ...defaults === null ? [] : [defaults]].some(({ children }) =>
        children.some((set) =>
          set.name === "instance_attributes" &&
          (this.reading.resolve(set)?.children.some(({ name }) => name === "rule") ?? false)
        )
      );
    });
  }

  #givenFor(primitive: PrimitiveReading, operation: Recorded, node: NodeReading): DigestedParams {
    const where = this.#isRuled(primitive) ? node.name : "";
    return getOrInsertComputed(operation.given, where, () => {
      const params = this.#collect(primitive, operation, node);
      return { params, sum: sumOf(params) };
    });
  }

  /** What the agent is given, without what Pacemaker tells it of itself; monitors know their timeout. */
  #collect(
    { element, parents, operations, input }: PrimitiveReading,
    { task, interval }: Recorded,
    { attributes }: NodeReading,
  ): Pairs {
    const { reading } = this;
    const params = paramsOf(reading, [element, ...parents], attributes);
    const operation = operations.find((one) => one.name === task && one.interval === interval) ??
      null;
    const own: Pairs = new Map();
    const spec = { sets: "instance_attributes" };
    addPairs(reading, operation?.element ?? null, spec, own, { attributes });
    for (const [name, value] of own) if (!params.has(name)) params.set(name, value);
    for (const name of params.keys()) {
      if (!counts(name)) params.delete(name);
    }
    if (interval > 0) {
      const settings = settingsOf(reading, input.agent, operation, task, interval);
      params.set("CRM_meta_timeout", String(readTimeout(settings.get("timeout"))));
    }
    return params;
  }
}

/** Names that do not count, since they are not the agent's. */
const UNCOUNTED: ReadonlySet<string> = new Set([
  "id",
  "crm_feature_set",
  "op-digest",
  "on_node",
  "on_node_uuid",
  "pcmk_external_ip",
]);

const counts = (name: string): boolean => !name.startsWith("CRM_meta_") && !UNCOUNTED.has(name);

/** Parameters of every fence device, which its agent does not know. */
const OF_FENCING = /^(provides|stonith-timeout|pcmk_.*)$/;

/** `names`: each between blanks. */
const only = (params: Pairs, names: string): Pairs =>
  new Map([...params].filter(([name]) => names.includes(` ${name} `)));

/** Of an element `parameters` with these as its attributes, in the order of their names. */
function sumOf(params: Pairs): string {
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

/** As Pacemaker's C prints a byte that is no printable character. */
const octal = (byte: number): string =>
  `\\${(byte > 127 ? 0x1_0000_0000 - 256 + byte : byte).toString(8).padStart(3, "0")}`;
