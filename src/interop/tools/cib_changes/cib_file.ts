/** Reads XML input, and accesses the constraints of a CIB that is saved in a file. */
import { ok, type Result } from "../../../base/mod.ts";
import { childOf, type Element, parseXml } from "../../../base/xml/mod.ts";
import {
  failTool,
  rerunOutsideDaemon,
  type ToolCall,
  ToolExitStatus,
  type ToolOutcome,
} from "../tool.ts";

export type XmlSource = { readonly file: string } | { readonly text: string };

/**
 * Parses an XML file or string and calls `next` with the root element, or reports why the XML
 * cannot be read.
 */
export async function withParsedXml(
  source: XmlSource,
  call: ToolCall,
  next: (root: Element) => ToolOutcome | Promise<ToolOutcome>,
): Promise<ToolOutcome> {
  if (call.host === undefined) return rerunOutsideDaemon(call);
  const name = "file" in source ? source.file : "the XML text";
  const text: Result<string, string> = "file" in source
    ? await call.host.readFile(source.file)
    : ok(source.text);
  const root = text.ok ? parseXml(text.value) : text;
  return root.ok
    ? await next(root.value)
    : failTool(call, ToolExitStatus.badInput, `Cannot read ${name}: ${root.problem}`);
}

export const constraintsSectionOf = (cib: Element): Element | null =>
  childOf(childOf(cib, "configuration"), "constraints");

export const elementIdOf = ({ attributes }: Element): string => attributes["id"] ?? "";

export function replaceCibConstraints(cib: Element, children: readonly Element[]): Element {
  const section = constraintsSectionOf(cib);
  const copy = (one: Element): Element => ({
    ...one,
    children: one === section ? children : one.children.map(copy),
  });
  return copy(cib);
}
