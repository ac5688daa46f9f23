/** The names in cluster.toml of the ids in a CIB. */
import { isPrototypeKey } from "../../../base/mod.ts";
import { plainName } from "../draft.ts";

/** What a constraint can name. */
export type NamedKind = "resource" | "group" | "clone" | "template" | "tag";

export interface Named {
  readonly name: string;
  readonly kind: NamedKind;
  /** Whether it is a clone that can be promoted, or in one. */
  readonly promotable: boolean;
  /** A template that no resource is made from. */
  readonly isUnused?: boolean;
}

export class Names {
  readonly #named = new Map<string, Named>();
  readonly #taken = new Set<string>();

  /** A free name of cluster.toml for an id. */
  make(id: string, longest = 64): string {
    const plain = plainName(id, longest);
    const usable = plain === "" || isPrototypeKey(plain) ? `x-${plain}`.replace(/-$/, "") : plain;
    for (let count = 1;; count++) {
      const end = count === 1 ? "" : `-${count}`;
      const name = `${usable.slice(0, longest - end.length)}${end}`;
      if (this.#taken.has(name)) continue;
      this.#taken.add(name);
      return name;
    }
  }

  /** From now on `id` means this, and what is within a clone the clone. */
  add(id: string, named: Named): void {
    this.#named.set(id, named);
  }

  /** Null: it is not in the new file. */
  find(id: string | undefined): Named | null {
    return id === undefined ? null : this.#named.get(id) ?? null;
  }
}
