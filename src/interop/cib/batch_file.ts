/**
 * The file format of `pcs cluster cib`, `pcs -f` and `pcs cluster cib-push`.
 *
 * Scripts for Pacemaker treat the file as a CIB. Scripts for hb 0.2.0 treat it as cluster.toml. A
 * CIB cannot store TOML comments or hb-specific keys, so the file contains both formats:
 *
 *     <cib>…</cib>
 *     <!-- hb-batch STAMP
 *     cluster.toml
 *     -->
 *     TOML tables that a script has appended
 *
 * STAMP records the original content, so that hb can detect edits. An XML comment must not contain
 * `--`, so hb escapes it as `-\-`. hb uses a comment because an XML processing instruction fails an
 * assertion in Pacemaker 2.1.5.
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import { ok, refuse, type Result } from "../../base/mod.ts";

export interface PcsBatchFile {
  /** The digest of the cluster.toml that this batch file was copied from. */
  readonly base: string;
  /** The edited cluster.toml. */
  readonly text: string;
  /** True if `text` is redacted. So is the text behind `base`, whose digest could reveal a secret. */
  readonly isRedacted?: boolean;
  /** True if `text`, and the text behind `base`, lack the comments of cluster.toml. */
  readonly omitsComments?: boolean;
  /**
   * True if the file has the format of hb 0.2.0: a header line followed by cluster.toml, without
   * XML.
   */
  readonly isToml?: boolean;
}

/**
 * Digests that identify the configuration from which hb generated a CIB. They replace a
 * cluster.toml that cannot be printed. hb 0.3.0 also used them for every redacted CIB.
 */
export interface ExportedCibDigests {
  /**
   * `shown` is the digest of the hb configuration from which the CIB was generated. `view` is the
   * digest of that CIB's `<configuration>` element.
   */
  readonly shown: string;
  readonly view: string;
  readonly hasSecrets: boolean;
}

/**
 * The original content of a `pcs -f` file, which hb uses to detect later edits.
 * - `base`: the digest of the configuration that the file was created from.
 * - `source`: the digest of the cluster.toml that is embedded in the file.
 * - `written`: the file's XML.
 * - `toml`: the embedded cluster.toml. Files of hb 0.3.0 lack it.
 */
export interface OriginalPcsBatchFile {
  readonly base: string;
  readonly source: string;
  readonly written: string;
  readonly toml?: string;
  readonly isRedacted?: boolean;
  readonly omitsComments?: boolean;
}

export interface PcsXmlBatchFile<Stamp = OriginalPcsBatchFile | ExportedCibDigests> {
  readonly stamp: Stamp;
  readonly xml: string;
  readonly source: string;
  readonly appended: string;
}

const TOML_HEADER = "# hb batch file for pcs -f, based on configuration ";
const TOML_FILE = new RegExp(`^${TOML_HEADER}(\\w{64})\\r?\\n(.*)$`, "s");
const XML_FILE = /^(<.*?)<!-- hb-batch (\S+)[ \t\r]*\n(.*?)-->\r?\n?(.*)$/s;

/**
 * Returns the SHA-256 digest of the text. Trailing whitespace is ignored, because printing the text
 * may add a newline.
 */
export const pcsBatchTextDigest = (text: string): string =>
  createHash("sha256").update(text.trimEnd()).digest("hex");

export const formatLegacyPcsBatchFile = ({ base, text }: PcsBatchFile): string =>
  `${TOML_HEADER}${base}\n${text}`;

/**
 * Encodes the metadata of a `pcs -f` file as gzipped base64, with a `~` between all characters.
 * Scripts often edit such a file with substitutions such as `s/30/60/`. The `~` keeps those from
 * matching inside the metadata.
 */
const encode = (stamp: PcsXmlBatchFile["stamp"]): string =>
  [...gzipSync(JSON.stringify(stamp)).toString("base64")].join("~");

function decode(encoded: string): PcsXmlBatchFile["stamp"] | null {
  try {
    return JSON.parse(gunzipSync(Buffer.from(encoded.replaceAll("~", ""), "base64")).toString());
  } catch {
    return null;
  }
}

export function formatPcsXmlBatchFile(
  xml: readonly string[],
  batch: PcsBatchFile | ExportedCibDigests,
): string {
  const written = xml.join("\n");
  if (!("text" in batch)) return `${written}\n<!-- hb-batch ${encode(batch)}\n-->`;
  const { base, text: toml, isRedacted = false, omitsComments } = batch;
  const source = pcsBatchTextDigest(toml);
  const stamp = encode({ base, source, written, toml, isRedacted, omitsComments });
  return `${written}\n<!-- hb-batch ${stamp}\n${batch.text.replace(/-(?=\\*(?:-|$))/g, "-\\")}-->`;
}

/** Returns null if the content is not a batch file. */
export function parsePcsBatchFile(
  saved: string,
): Result<PcsBatchFile | PcsXmlBatchFile, string> | null {
  // Undo an editor's byte order mark and line endings. hb never ends the first line with CRLF.
  const content = (/^.*\r\n/.test(saved) ? saved.replaceAll("\r\n", "\n") : saved).trimStart();
  const [, base, text = ""] = TOML_FILE.exec(content) ?? [];
  if (base !== undefined) return ok({ base, text, isToml: true });
  const [, xml, encoded = "", source = "", appended = ""] = XML_FILE.exec(content) ?? [];
  if (xml === undefined) return null;
  const stamp = decode(encoded);
  return stamp === null
    ? refuse("the <!-- hb-batch line is damaged; run pcs cluster cib again")
    : ok({ stamp, xml, source: source.replace(/-\\(?=\\*(?:-|$))/g, "-"), appended });
}
