/** Generates names that differ from those in use, by appending -2, -3 and so on. */
import { isObjectPrototypeProperty } from "../../base/mod.ts";

export class Namespace {
  readonly #taken = new Set<string>();
  /** The suffix at which the search for each base resumes. No name becomes free again. */
  readonly #suffixes = new Map<string, number>();

  add(name: string): void {
    this.#taken.add(name);
  }

  /** Does not reserve the name. */
  free(base: string): string {
    for (let suffix = this.#suffixes.get(base) ?? 1;; suffix++) {
      const name = suffix === 1 ? base : `${base || "resource"}-${suffix}`;
      if (name === "" || this.#taken.has(name) || isObjectPrototypeProperty(name)) continue;
      this.#suffixes.set(base, suffix);
      return name;
    }
  }
}
