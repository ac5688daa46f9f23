/**
 * Parses CIBs and resource agent meta-data with the `saxes` library. The result is a tree of
 * `XmlElement`s with their source positions.
 *
 * The parser reads no files, expands no entities that a document declares, and limits the nesting
 * depth. Errors have a line and a column.
 */
import { SaxesParser } from "saxes";
import { ok, refuse, type Result } from "../mod.ts";

/** The position of an element's start tag. Lines and columns count from 1. */
export interface XmlPosition {
  readonly line: number;
  readonly column: number;
}

export interface XmlElement {
  readonly name: string;
  /**
   * The element's position in the source file. Absent if the element was not parsed from a file. A
   * modified copy of an element keeps the original's position.
   */
  readonly at?: XmlPosition;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly XmlElement[];
  /** The element's own text, excluding that of its children. Only `parseXmlLeniently` sets it. */
  readonly text?: string;
}

interface Open extends XmlElement {
  readonly children: XmlElement[];
  text?: string;
}

/** The nesting limit. Rules can nest arbitrarily, but real documents have about ten levels. */
const MAX_DEPTH = 100;
/** The limit on tolerated errors. Each is slow, and binary data has one in every few bytes. */
const MAX_ERRORS = 1000;

/** Returns the root element, or an error message with line and column. Text content is ignored. */
export const parseXml = (xml: string): Result<XmlElement, string> => parse(xml, false);

/**
 * Parses the XML that agents print, often with `echo`, and keeps text content. It tolerates errors
 * that leave the element structure unambiguous: a bare `&`, a `<` in an attribute, unknown
 * entities, and text before the first element.
 */
export const parseXmlLeniently = (xml: string): Result<XmlElement, string> =>
  parse(
    xml.replaceAll(/&(?!#?\w+;)/g, "&amp;")
      .replaceAll(START_TAG, (tag) => `<${tag.slice(1).replaceAll("<", "&lt;")}`),
    true,
  );

const START_TAG = /<[\w:-]+(?:\s+[\w:-]+\s*=\s*(?:"[^"]*"|'[^']*'))+/g;

/** Matches the parser errors that concern the element structure. */
const STRUCTURAL_ERROR = /\btag\b|unexpected end/;

/**
 * A constructor for the objects that hold XML attributes. They inherit no properties, so any
 * attribute name is safe. They replace the parser's own objects, which are hash tables. Those use
 * more memory and make a large document 50% slower to parse.
 */
const Attributes = function () {} as unknown as new () => Record<string, string>;
Attributes.prototype = Object.create(null);

function parse(xml: string, isLoose: boolean): Result<XmlElement, string> {
  const parser = new SaxesParser();
  const open: Open[] = [];
  let root: XmlElement | null = null;
  let at: XmlPosition = { line: 1, column: 1 };
  parser.on("opentagstart", (tag) => {
    tag.attributes = new Attributes();
    // Compute the position of the start tag. The parser has already consumed one character after
    // the tag name. If that character was a newline, the tag is on the previous line.
    const column = parser.columnIndex - tag.name.length - 1;
    at = column > 0 ? { line: parser.line, column } : { line: parser.line - 1, column: 1 };
  });
  parser.on("opentag", ({ name, attributes }) => {
    const element: Open = { name, at, attributes, children: [] };
    open.at(-1)?.children.push(element);
    root ??= element;
    open.push(element);
    if (open.length > MAX_DEPTH) {
      throw new Error(`elements are nested more than ${MAX_DEPTH} levels deep`);
    }
  });
  parser.on("closetag", () => {
    open.pop();
  });
  let errors = 0;
  parser.on("error", (error) => {
    if (!isLoose || ++errors > MAX_ERRORS || STRUCTURAL_ERROR.test(error.message)) throw error;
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

/** Returns the child elements with this name. */
export const childElementsNamed = (
  element: XmlElement | null,
  name: string,
): readonly XmlElement[] =>
  element === null ? [] : element.children.filter((child) => child.name === name);

/** Returns the first child element with this name, or null. */
export const firstChildElementNamed = (
  element: XmlElement | null,
  name: string,
): XmlElement | null => element?.children.find((child) => child.name === name) ?? null;
