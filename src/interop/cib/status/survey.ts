/** Assigns a node's operation histories to the configured resources. The others are orphans. */
import { stripInstanceSuffix } from "../../../model/mod.ts";
import type { XmlElement } from "../element.ts";
import { type CibPrimitive, instanceIdsOf } from "../primitive.ts";
import { readOrphan } from "../resource.ts";
import { failCountsIn } from "./fail_count.ts";
import { type History, historyOf, type Subject } from "./history.ts";
import { isActive } from "./replay.ts";

export interface Survey {
  /** Every configured resource and unique instance, by id, with or without a record. */
  readonly configured: ReadonlyMap<string, History>;
  /** The removed resources and the surplus instances, by their recorded id. */
  readonly orphans: ReadonlyMap<string, History>;
}

export function surveyOf(
  context: Omit<Subject, "primitive">,
  primitives: ReadonlyMap<string, CibPrimitive>,
  countsPerOperation: boolean,
): Survey {
  const { reading, options, node } = context;
  const failCountOf = failCountsIn(node.attributes, countsPerOperation);
  const read = (id: string, primitive: CibPrimitive, record: XmlElement | null): History =>
    historyOf({ ...context, primitive }, record, failCountOf(id, primitive));
  const configured = new Map<string, History>();
  for (const primitive of primitives.values()) {
    for (const id of instanceIdsOf(primitive)) configured.set(id, read(id, primitive, null));
  }
  const orphans = new Map<string, History>();
  for (const record of node.records) {
    const { id: recorded = "" } = record.attributes;
    const base = stripInstanceSuffix(recorded);
    const cloned = primitives.get(base)?.clone ? primitives.get(base) : undefined;
    // Old versions of Pacemaker number anonymous instances, so a node may have several records.
    const id = cloned?.clone?.unique === false ? base : recorded;
    const rival = configured.get(id);
    const history = read(
      id,
      rival?.primitive ?? cloned ?? readOrphan(reading, options, record),
      record,
    );
    if (rival === undefined) {
      const hasFailed = failCountOf(id, history.primitive).count > 0;
      orphans.set(recorded, { ...history, clearsFailCount: hasFailed && options.stopsOrphans });
    } else if (!isActive(rival)) {
      if (isActive(history) || weightOf(history) > weightOf(rival)) configured.set(id, history);
    } else if (isActive(history)) orphans.set(recorded === id ? `${id}:0` : recorded, history);
  }
  return { configured, orphans };
}

/** Of several inactive records, the one with a failure or a ban matters. */
const weightOf = ({ calls, failure, exclusions }: History): number =>
  (failure || exclusions.length > 0 ? 2 : 0) + (calls.length > 0 ? 1 : 0);
