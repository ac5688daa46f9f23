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

/**
 * Returns cluster.toml with the edits from a `pcs -f` batch file applied.
 *
 * The batch file contains the configuration twice, as XML and as TOML. A script that edits the
 * file, for example with sed, often changes both copies. If both have changed, only the TOML is
 * used. hb 0.2.0 gave the same result, because its batch files had no XML.
 */
export function applyPcsBatchFileEdits(
  batch: PcsXmlBatchFile<OriginalPcsBatchFile>,
): Result<ConfigTextAfterCibChanges, string> {
  const { stamp, xml, source, appended } = batch;
  const isXmlEdited = xml.trimEnd() !== stamp.written;
  const applied = isXmlEdited && pcsBatchTextDigest(source) === stamp.source
    ? applyXmlEdits(source, stamp.written, xml)
    : ok({
      text: source,
      notes: isXmlEdited ? ["Both the XML and the TOML were edited; hb uses only the TOML"] : [],
    });
  if (!applied.ok || appended.trim() === "") return applied;
  return ok({ ...applied.value, text: applied.value.text.replace(/\n?$/, "\n") + appended });
}

function applyXmlEdits(
  text: string,
  written: string,
  edited: string,
): Result<ConfigTextAfterCibChanges, string> {
  const [before, after] = [configurationIn(written), configurationIn(edited)];
  if (!before.ok) return before;
  if (!after.ok) return after;
  try {
    const stored = listConfigObjects(text).map(({ name }) => name);
    const applied = applyCibChanges(text, diffCibConfigurations(before.value, after.value, stored));
    if (!applied.ok) throw new CibChangeError(applied.problem);
    return applied;
  } catch (error) {
    if (!(error instanceof CibChangeError)) throw error;
    return refuse(`cannot apply the edit of the XML: ${error.message}`);
  }
}
