/**
 * Applies to cluster.toml the edits that a script or an administrator has made to a CIB file from
 * `pcs cluster cib`.
 */
import {
  firstChildElementNamed,
  type OriginalPcsBatchFile,
  parseCibXml,
  pcsBatchTextDigest,
  type PcsXmlBatchFile,
  type XmlElement,
} from "../../cib/mod.ts";
import { listConfigObjects } from "../../../config/mod.ts";
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { applyCibChanges, type ConfigTextAfterCibChanges } from "./apply_changes.ts";
import { diffCibConfigurations, serializeXmlForComparison } from "./cib_difference.ts";
import { CibChangeError } from "./cib_change_error.ts";
import type { CibChange } from "./cib_change.ts";
import { gainedWords, isSameSubstitution } from "./substitution.ts";

function configurationIn(xml: string): Result<XmlElement, string> {
  const root = parseCibXml(xml);
  return root.ok ? ok(firstChildElementNamed(root.value, "configuration") ?? root.value) : root;
}

/** Returns the digest of a CIB's `<configuration>`, or null if the XML is malformed. */
export function cibConfigurationDigest(xml: string): string | null {
  const configuration = configurationIn(xml);
  return configuration.ok
    ? pcsBatchTextDigest(serializeXmlForComparison(configuration.value))
    : null;
}

/** Returns cluster.toml with the edits from a `pcs -f` batch file applied. */
export function applyPcsBatchFileEdits(
  batch: PcsXmlBatchFile<OriginalPcsBatchFile>,
): Result<ConfigTextAfterCibChanges, string> {
  const { stamp, xml, source, appended } = batch;
  const applied = xml.trimEnd() === stamp.written
    ? ok({ text: source, notes: [] })
    : pcsBatchTextDigest(source) === stamp.source
    ? applyXmlEdits(source, stamp.written, xml)
    : mergeEdits(batch);
  if (!applied.ok || appended.trim() === "") return applied;
  return ok({ ...applied.value, text: applied.value.text.replace(/\n?$/, "\n") + appended });
}

/**
 * Combines edits of the XML and of the TOML. A substitution that changed both applies only to the
 * TOML, because `s/false/true/` also matches defaults in the XML, such as `stop-all-resources`.
 */
function mergeEdits(
  batch: PcsXmlBatchFile<OriginalPcsBatchFile>,
): Result<ConfigTextAfterCibChanges, string> {
  const { stamp: { written, toml = "" }, xml, source } = batch;
  if (isSameSubstitution(batch)) {
    return ok({
      text: source,
      notes: ["The same substitution changed the XML and the TOML; hb uses the TOML"],
    });
  }
  const merged = applyXmlEdits(source, written, xml, toml || source);
  if (!merged.ok) return merged;
  const overwritten = gainedWords(merged.value.text, source);
  return gainedWords(toml, source).some((word) => overwritten.includes(word))
    ? refuse("the edits of the XML and of the TOML conflict; edit only one of them")
    : merged;
}

/** Refuses to remove a value that the resource does not set, because the value would remain. */
function checkRemovals(text: string, change: CibChange): void {
  if (!("id" in change && "values" in change)) return;
  for (const [name, value] of change.values) {
    if (value !== null || name.startsWith("pcmk_")) continue;
    const removed = applyCibChanges(text, [{ ...change, values: new Map([[name, null]]) }]);
    if (!removed.ok || removed.value.text !== text) continue;
    throw new CibChangeError(
      `${name} of ${change.id} comes from a template, a default or a runtime setting; remove it there`,
    );
  }
}

function applyXmlEdits(
  text: string,
  written: string,
  edited: string,
  original: string = text,
): Result<ConfigTextAfterCibChanges, string> {
  const [before, after] = [configurationIn(written), configurationIn(edited)];
  if (!before.ok) return before;
  if (!after.ok) return after;
  try {
    const stored = listConfigObjects(text).map(({ name }) => name);
    const changes = diffCibConfigurations(before.value, after.value, stored);
    for (const change of changes) checkRemovals(original, change);
    const applied = applyCibChanges(text, changes);
    if (!applied.ok) throw new CibChangeError(applied.problem);
    return applied;
  } catch (error) {
    if (!(error instanceof CibChangeError)) throw error;
    return refuse(`cannot apply the edit of the XML: ${error.message}`);
  }
}
