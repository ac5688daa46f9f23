/**
 * Indexes the operation histories by node and resource, because interpreting a migration needs the
 * histories of two nodes.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import type { AgentClassProviderType } from "../../../engine/scheduler/mod.ts";
import { childElementsNamed, elementAtPath, type XmlElement } from "../element.ts";
import {
  compareHistoryEntries,
  OCF_EXIT_STATUS,
  OPERATION_EXECUTION_STATUS,
  type OperationHistoryEntry,
  readHistoryEntry,
} from "./entry.ts";

/** The operation history of one resource on one node (`lrm_resource`). */
export interface LrmResource {
  readonly id: string;
  readonly element: XmlElement;
  /** The history entries, in document order. */
  readonly entries: readonly OperationHistoryEntry[];
}

/**
 * The resource histories of one node, in document order. If an id is repeated, a lookup returns the
 * first.
 */
class NodeRecords {
  readonly all: LrmResource[] = [];
  readonly #places = new Map<string, number>();

  constructor(records: readonly LrmResource[] = []) {
    for (const record of records) this.append(record);
  }

  get(id: string): LrmResource | undefined {
    const place = this.#places.get(id);
    return place === undefined ? undefined : this.all[place];
  }

  append(record: LrmResource): void {
    if (!this.#places.has(record.id)) this.#places.set(record.id, this.all.length);
    this.all.push(record);
  }

  /** Replaces the history that has the same id, or appends a new one. */
  put(record: LrmResource): void {
    const place = this.#places.get(record.id);
    if (place === undefined) this.append(record);
    else this.all[place] = record;
  }
}

export class OperationHistoryIndex {
  /** The histories of each node, by node name. */
  readonly #byNode: Map<string, NodeRecords>;

  private constructor(byNode: Map<string, NodeRecords>) {
    this.#byNode = byNode;
  }

  static read(states: readonly XmlElement[]): OperationHistoryIndex {
    const byNode = new Map<string, NodeRecords>();
    for (const state of states) {
      const records = getOrInsertComputed(byNode, nameOf(state), () => new NodeRecords());
      const resources = elementAtPath(state, "lrm", "lrm_resources");
      for (const element of childElementsNamed(resources, "lrm_resource")) {
        const { id } = element.attributes;
        if (id === undefined) continue;
        const entries = childElementsNamed(element, "lrm_rsc_op").map(readHistoryEntry);
        records.append({ id, element, entries });
      }
    }
    return new OperationHistoryIndex(byNode);
  }

  of(state: XmlElement): readonly LrmResource[] {
    return this.#byNode.get(nameOf(state))?.all ?? [];
  }

  copy(): OperationHistoryIndex {
    return new OperationHistoryIndex(
      new Map([...this.#byNode].map(([node, { all }]) => [node, new NodeRecords(all)])),
    );
  }

  forget(node: string): void {
    this.#byNode.set(node, new NodeRecords());
  }

  /**
   * Adds an operation to a resource's history on `node`, and replaces any entry with the same
   * operation id.
   *
   * `names` lists the resource ids under which the history may be stored. The first one that has a
   * history is used. If none has one, a history is created under the last one.
   */
  add(
    node: string,
    names: readonly string[],
    agent: AgentClassProviderType,
    make: (known: readonly OperationHistoryEntry[]) => OperationHistoryEntry,
  ): void {
    const records = getOrInsertComputed(this.#byNode, node, () => new NodeRecords());
    const known = names.find((name) => records.get(name) !== undefined);
    const record = known === undefined
      ? newRecord(names.at(-1) ?? "", agent)
      : records.get(known) as LrmResource;
    const entry = make(record.entries);
    const place = record.entries.findIndex(({ id }) => id === entry.id);
    const entries = place < 0 ? [...record.entries, entry] : record.entries.with(place, entry);
    records.put({ ...record, entries });
  }

  #on(node: string, resource: string): readonly OperationHistoryEntry[] {
    return this.#byNode.get(node)?.get(resource)?.entries ?? [];
  }

  /**
   * Returns the resource's first history entry for the action `task` on `node`. For a migration,
   * `peer` selects the node at the other end.
   */
  find(
    resource: string,
    task: string,
    node: string,
    peer: string | null,
  ): OperationHistoryEntry | null {
    const other = task === "migrate_to" ? "migrate_target" : "migrate_source";
    return this.#on(node, resource).find((entry) =>
      entry.task === task && (peer === null || entry.element.attributes[other] === peer)
    ) ?? null;
  }

  /** True if no operation on the resource, not even a probe, has completed on the node. */
  isUnknown(resource: string, node: string): boolean {
    return this.#on(node, resource).every(({ exit }) => exit === UNFINISHED);
  }

  /** True if a start, stop or migration of the resource ran on the node after `event`. */
  hasActionAfter(
    resource: string,
    node: string,
    event: OperationHistoryEntry | null,
    sameNode: boolean,
  ): boolean {
    return event !== null &&
      this.#on(node, resource).some((entry) =>
        entry !== event && ACTIONS.has(entry.task) &&
        compareHistoryEntries(entry, event, sameNode) > 0
      );
  }

  /** True if a monitor found the resource stopped on the node after `event`. */
  isStoppedAfter(
    resource: string,
    node: string,
    event: OperationHistoryEntry | null,
    sameNode: boolean,
  ): boolean {
    const monitor = this.find(resource, "monitor", node, null);
    return monitor !== null && event !== null && monitor.exit === OCF_EXIT_STATUS.notRunning &&
      monitor.execution === OPERATION_EXECUTION_STATUS.done &&
      compareHistoryEntries(monitor, event, sameNode) > 0;
  }
}

/** The exit status that Pacemaker records for a pending operation. */
const UNFINISHED = 193;

const ACTIONS: ReadonlySet<string> = new Set(["start", "stop", "migrate_to", "migrate_from"]);

const nameOf = ({ attributes }: XmlElement): string => attributes["uname"] ?? "";

function newRecord(
  id: string,
  { class: standard, provider, type }: AgentClassProviderType,
): LrmResource {
  const attributes = { id, type, class: standard, ...(provider === null ? {} : { provider }) };
  return { id, element: { name: "lrm_resource", attributes, children: [] }, entries: [] };
}
