/** All resources' histories, by node and resource: migrations look at two nodes at once. */
import { getOrInsertComputed } from "../../../base/mod.ts";
import type { AgentName } from "../../../engine/scheduler/mod.ts";
import { childrenOf, descend, type Element } from "../element.ts";
import { compareEntries, EXECUTION, EXIT, type LrmOperation, readEntry } from "./entry.ts";

/** Of one resource on one node (`lrm_resource`). */
export interface ResourceRecord {
  readonly id: string;
  readonly element: Element;
  /** In the order of the document. */
  readonly entries: readonly LrmOperation[];
}

/** Of one node, in the order of the document. Of several with one id the first is known by it. */
class NodeRecords {
  readonly all: ResourceRecord[] = [];
  readonly #places = new Map<string, number>();

  constructor(records: readonly ResourceRecord[] = []) {
    for (const record of records) this.append(record);
  }

  get(id: string): ResourceRecord | undefined {
    const place = this.#places.get(id);
    return place === undefined ? undefined : this.all[place];
  }

  append(record: ResourceRecord): void {
    if (!this.#places.has(record.id)) this.#places.set(record.id, this.all.length);
    this.all.push(record);
  }

  /** In the place of the one with its id, or else as the last. */
  put(record: ResourceRecord): void {
    const place = this.#places.get(record.id);
    if (place === undefined) this.append(record);
    else this.all[place] = record;
  }
}

export class Records {
  /** By the node's name. */
  readonly #byNode: Map<string, NodeRecords>;

  private constructor(byNode: Map<string, NodeRecords>) {
    this.#byNode = byNode;
  }

  static read(states: readonly Element[]): Records {
    const byNode = new Map<string, NodeRecords>();
    for (const state of states) {
      const records = getOrInsertComputed(byNode, nameOf(state), () => new NodeRecords());
      const resources = descend(state, "lrm", "lrm_resources");
      for (const element of childrenOf(resources, "lrm_resource")) {
        const { id } = element.attributes;
        if (id === undefined) continue;
        const entries = childrenOf(element, "lrm_rsc_op").map(readEntry);
        records.append({ id, element, entries });
      }
    }
    return new Records(byNode);
  }

  of(state: Element): readonly ResourceRecord[] {
    return this.#byNode.get(nameOf(state))?.all ?? [];
  }

  copy(): Records {
    return new Records(
      new Map([...this.#byNode].map(([node, { all }]) => [node, new NodeRecords(all)])),
    );
  }

  forget(node: string): void {
    this.#byNode.set(node, new NodeRecords());
  }

  /**
   * To the history that has the first of the names that is known there; else to a new one with the
   * last. An entry takes the place of one with its id.
   */
  add(
    node: string,
    names: readonly string[],
    agent: AgentName,
    make: (known: readonly LrmOperation[]) => LrmOperation,
  ): void {
    const records = getOrInsertComputed(this.#byNode, node, () => new NodeRecords());
    const known = names.find((name) => records.get(name) !== undefined);
    const record = known === undefined
      ? newRecord(names.at(-1) ?? "", agent)
      : records.get(known) as ResourceRecord;
    const entry = make(record.entries);
    const place = record.entries.findIndex(({ id }) => id === entry.id);
    const entries = place < 0 ? [...record.entries, entry] : record.entries.with(place, entry);
    records.put({ ...record, entries });
  }

  #on(node: string, resource: string): readonly LrmOperation[] {
    return this.#byNode.get(node)?.get(resource)?.entries ?? [];
  }

  /** The first of that name; of migrations with `peer` at their other end. */
  find(resource: string, task: string, node: string, peer: string | null): LrmOperation | null {
    const other = task === "migrate_to" ? "migrate_target" : "migrate_source";
    return this.#on(node, resource).find((entry) =>
      entry.task === task && (peer === null || entry.element.attributes[other] === peer)
    ) ?? null;
  }

  /** Nothing has been done with it there, or looked for, that has come to its end. */
  isUnknown(resource: string, node: string): boolean {
    return this.#on(node, resource).every(({ exit }) => exit === UNFINISHED);
  }

  /** Something other than a monitor was done with it there after `event`. */
  hasActionAfter(
    resource: string,
    node: string,
    event: LrmOperation | null,
    sameNode: boolean,
  ): boolean {
    return event !== null &&
      this.#on(node, resource).some((entry) =>
        entry !== event && ACTIONS.has(entry.task) && compareEntries(entry, event, sameNode) > 0
      );
  }

  /** It was seen not to run there after `event`. */
  isStoppedAfter(
    resource: string,
    node: string,
    event: LrmOperation | null,
    sameNode: boolean,
  ): boolean {
    const monitor = this.find(resource, "monitor", node, null);
    return monitor !== null && event !== null && monitor.exit === EXIT.notRunning &&
      monitor.execution === EXECUTION.done && compareEntries(monitor, event, sameNode) > 0;
  }
}

/** The exit status that is recorded as long as there is none. */
const UNFINISHED = 193;

const ACTIONS: ReadonlySet<string> = new Set(["start", "stop", "migrate_to", "migrate_from"]);

const nameOf = ({ attributes }: Element): string => attributes["uname"] ?? "";

function newRecord(id: string, { class: standard, provider, type }: AgentName): ResourceRecord {
  const attributes = { id, type, class: standard, ...(provider === null ? {} : { provider }) };
  return { id, element: { name: "lrm_resource", attributes, children: [] }, entries: [] };
}
