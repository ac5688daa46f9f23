/**
 * The context that all parts of the CIB reader share: the configuration, the current time and the
 * problems found.
 */
import { descendantsOf, type XmlElement } from "./element.ts";

export interface CibProblem {
  /** The element that has the problem, such as `rsc_location prefer-node1`. */
  readonly where: string;
  /**
   * The description of the problem. If it starts with a capital letter, it is a complete sentence.
   * Otherwise it continues a sentence whose subject is the `where` field.
   */
  readonly text: string;
  /**
   * A category for problems whose messages differ only in an id, so that they can be reported
   * together. Problems without a category are combined only if they are identical.
   */
  readonly kind?: "unknownReference" | "duplicateId";
}

export class CibReadContext {
  /** Problems that only cause a warning, because Pacemaker also ignores the faulty element. */
  readonly warnings: CibProblem[] = [];
  /** Problems that make hb reject the CIB, because it would interpret it incorrectly. */
  readonly refusals: CibProblem[] = [];
  #byId: Map<string, XmlElement> | null = null;

  constructor(
    readonly configuration: XmlElement,
    /** The current time, in seconds since 1970. */
    readonly now: number,
  ) {}

  warn(element: XmlElement, text: string, kind?: CibProblem["kind"]): void {
    this.warnings.push({ where: describeCibElement(element), text, ...kind && { kind } });
  }

  refuse(element: XmlElement, text: string): void {
    this.refusals.push({ where: describeCibElement(element), text });
  }

  /**
   * Follows an element's `id-ref`. Returns the element itself if it has none, or null if the target
   * does not exist.
   */
  resolve(element: XmlElement): XmlElement | null {
    const reference = element.attributes["id-ref"];
    if (reference === undefined) return element;
    const found = this.#ids().get(`${element.name} ${reference}`) ?? null;
    if (found === null) {
      this.warn(element, `refers to ${reference}, which does not exist`, "unknownReference");
    }
    return found;
  }

  #ids(): ReadonlyMap<string, XmlElement> {
    if (this.#byId !== null) return this.#byId;
    const byId = this.#byId = new Map<string, XmlElement>();
    for (const element of descendantsOf(this.configuration)) {
      const { id } = element.attributes;
      const key = `${element.name} ${id}`;
      if (id !== undefined && !byId.has(key)) byId.set(key, element);
    }
    return byId;
  }
}

export const describeCibElement = ({ name, attributes }: XmlElement): string =>
  attributes["id"] === undefined ? name : `${name} ${attributes["id"]}`;
