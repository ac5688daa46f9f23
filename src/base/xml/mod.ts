/**
 * Parses CIBs and resource agent meta-data into elements with source positions.
 *
 *     text ─ saxes ─► Element (name, attributes, children, place) ─► childOf, childrenOf
 *
 * The parser reads no files, expands no entities that a document declares, and limits the nesting
 * depth. Errors have a line and a column.
 */
import { SaxesParser } from "saxes";
import { ok, refuse, type Result } from "../mod.ts";

/** Where an element begins. Both count from 1. */
export interface Place {
  readonly line: number;
  readonly column: number;
}

export interface Element {
  readonly name: string;
  /** Absent: it stands in no file. A changed copy keeps the place of what it is made from. */
  readonly at?: Place;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly Element[];
  /** Its own, without that of its children; only `parseLooseXml` reads it. */
  readonly text?: string;
}

interface Open extends Element {
  readonly children: Element[];
  text?: string;
}

/** Rules within rules have no bound of their own; what people and tools write has ten levels. */
const DEEPEST = 100;

/** The root element, or why there is none: a clause with line and column. Texts are passed over. */
export const parseXml = (xml: string): Result<Element, string> => parse(xml, false);

/**
 * The same of what agents print, often by `echo`. Texts are read. Faults are forgiven that leave no
 * doubt of which elements there are: a bare `&`, a `<` in an attribute, unknown entities, words
 * before the first element.
 */
export const parseLooseXml = (xml: string): Result<Element, string> =>
  parse(
    xml.replaceAll(/&(?!#?\w+;)/g, "&amp;")
      .replaceAll(START_TAG, (tag) => `<${tag.slice(1).replaceAll("<", "&lt;")}`),
    true,
  );

const START_TAG = /<[\w:-]+(?:\s+[\w:-]+\s*=\s*(?:"[^"]*"|'[^']*'))+/g;

/** Of the parser's messages those that speak of elements. */
const OF_ELEMENTS = /\btag\b|unexpected end/;

/**
 * They inherit nothing, so that any name can be an attribute's. Nor do the parser's own, but each of those
 * is a hash table: a large document takes half as long again with them, and more memory.
 */
const Attributes = function () {} as unknown as new () => Record<string, string>;
Attributes.prototype = Object.create(null);

function parse(xml: string, isLoose: boolean): Result<Element, string> {
  const parser = new SaxesParser();
  const open: Open[] = [];
  let root: Element | null = null;
  let at: Place = { line: 1, column: 1 };
  parser.on("opentagstart", (tag) => {
    tag.attributes = new Attributes();
    // The character after the name has been read; a line end there belongs to this line still.
    const column = parser.columnIndex - tag.name.length - 1;
    at = column > 0 ? { line: parser.line, column } : { line: parser.line - 1, column: 1 };
  });
  parser.on("opentag", ({ name, attributes }) => {
    const element: Open = { name, at, attributes, children: [] };
    open.at(-1)?.children.push(element);
    root ??= element;
    open.push(element);
    if (open.length > DEEPEST) {
      throw new Error(`elements are nested more than ${DEEPEST} levels deep`);
    }
  });
  parser.on("closetag", () => {
    open.pop();
  });
  parser.on("error", (error) => {
    if (!isLoose || OF_ELEMENTS.test(error.message)) throw error;
  });
  if (isLoose) {
    const read = (text: string) => {
      const element = open.at(-1);
      if (element !== undefined) element.text = `${element.text ?? ""}${text}`;
    };
    parser.on("text", read);
    parser.on("cdata", read);
  }
  try {
    parser.write(xml).close();
  } catch (error) {
    const what = (error as Error).message.replace(/^\d+:\d+: |\.$/g, "");
    return refuse(`line ${parser.line}:${parser.column + 1}: ${what}`);
  }
  return root === null ? refuse("the document has no root element") : ok(root);
}

/** The children of that name. */
export const childrenOf = (element: Element | null, name: string): readonly Element[] =>
  element === null ? [] : element.children.filter((child) => child.name === name);

/** The first child of that name; null: none. */
export const childOf = (element: Element | null, name: string): Element | null =>
  element?.children.find((child) => child.name === name) ?? null;
