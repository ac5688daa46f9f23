/** Maps the ids in a CIB to names in cluster.toml. */
import { isObjectPrototypeProperty } from "../../../base/mod.ts";
import { toValidConfigObjectName } from "../draft.ts";

/** The kinds of object that a constraint can refer to. */
export type ConvertedCibObjectKind = "resource" | "group" | "clone" | "template" | "tag";

export interface ConvertedCibObject {
  readonly name: string;
  readonly kind: ConvertedCibObjectKind;
  /** True for a promotable clone, or a resource inside one. */
  readonly promotable: boolean;
  /** True for a template that no resource uses. */
  readonly isUnused?: boolean;
}

export class CibIdToNameMap {
  readonly #named = new Map<string, ConvertedCibObject>();
  readonly #taken = new Set<string>();

  /** Returns a valid, unused cluster.toml name for a CIB id, and reserves that name. */
  make(id: string, maxLength = 64): string {
    const plain = toValidConfigObjectName(id, maxLength);
    const usable = plain === "" || isObjectPrototypeProperty(plain)
      ? `x-${plain}`.replace(/-$/, "")
      : plain;
    for (let count = 1;; count++) {
      const end = count === 1 ? "" : `-${count}`;
      const name = `${usable.slice(0, maxLength - end.length)}${end}`;
      if (this.#taken.has(name)) continue;
      this.#taken.add(name);
      return name;
    }
  }

  /**
   * Records which object of cluster.toml a CIB id became. The ids of resources inside a clone map
   * to the clone.
   */
  add(id: string, named: ConvertedCibObject): void {
    this.#named.set(id, named);
  }

  /** Returns the cluster.toml object that a CIB id became, or null if it was not converted. */
  find(id: string | undefined): ConvertedCibObject | null {
    return id === undefined ? null : this.#named.get(id) ?? null;
  }
}
