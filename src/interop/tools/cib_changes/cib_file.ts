/** Reads XML input, and accesses the constraints of a CIB that is saved in a file. */
import { ok, type Result } from "../../../base/mod.ts";
import { firstChildElementNamed, parseXml, type XmlElement } from "../../../base/xml/mod.ts";
import {
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  requestRerunOutsideDaemon,
  ToolExitStatus,
} from "../tool.ts";

export type XmlFileOrText = { readonly file: string } | { readonly text: string };

/**
 * Parses an XML file or string and calls `next` with the root element, or reports why the XML
 * cannot be read.
 */
export async function withParsedXml(
  source: XmlFileOrText,
  call: ImitatedToolInvocation,
  next: (root: XmlElement) => ImitatedToolOutcome | Promise<ImitatedToolOutcome>,
): Promise<ImitatedToolOutcome> {
  if (call.host === undefined) return requestRerunOutsideDaemon(call);
  const name = "file" in source ? source.file : "the XML text";
  const text: Result<string, string> = "file" in source
    ? await call.host.readFile(source.file)
    : ok(source.text);
  const root = text.ok ? parseXml(text.value) : text;
  return root.ok ? await next(root.value) : printErrorAndReturnExitStatus(
    call,
    ToolExitStatus.badInput,
    `Cannot read ${name}: ${root.problem}`,
  );
}

export const constraintsSectionOf = (cib: XmlElement): XmlElement | null =>
  firstChildElementNamed(firstChildElementNamed(cib, "configuration"), "constraints");

export const elementIdOf = ({ attributes }: XmlElement): string => attributes["id"] ?? "";

export function replaceCibConstraints(
  cib: XmlElement,
  children: readonly XmlElement[],
): XmlElement {
  const section = constraintsSectionOf(cib);
  const copy = (one: XmlElement): XmlElement => ({
    ...one,
    children: one === section ? children : one.children.map(copy),
  });
  return copy(cib);
}
