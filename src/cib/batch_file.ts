/**
 * The file format of `pcs cluster cib`, `pcs -f` and `pcs cluster cib-push`.
 *
 * Scripts read the file as a CIB, but a CIB cannot hold the comments of cluster.toml or hb's own
 * keys. The XML is therefore only a view. A comment after it holds the source that hb edits and
 * pushes, and a digest of the XML, so that an edit of the view is refused instead of ignored.
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { ok, refuse, type Result } from "../model/mod.ts";

export interface Batch {
  /** The digest of the text that the batch was copied from. */
  readonly base: string;
  /** The edited cluster.toml, with its secrets. */
  readonly text: string;
  /** The format of hb 0.2.0: a header line and the text, without XML. */
  readonly isToml?: boolean;
}

/** A redacted export cannot contain cluster.toml, so it only identifies the configuration. */
export interface RedactedBatch {
  readonly redacted: string;
}

const TOML_HEADER = "# hb batch file for pcs -f, based on configuration ";
const TOML_FILE = new RegExp(`^${TOML_HEADER}(\\w{64})\\r?\\n(.*)$`, "s");
const MARK = "<!-- hb batch file for pcs -f: ";
const FIELDS = /^xml=(\w+) (?:redacted=(\w+)|base=(\w+) source=(\S*)) -->$/;

/** Ignores the final newline, which printing may add. */
export const batchDigest = (text: string): string =>
  createHash("sha256").update(text.trimEnd()).digest("hex");

export const formatTomlBatch = ({ base, text }: Batch): string => `${TOML_HEADER}${base}\n${text}`;

export function formatBatch(
  xml: readonly string[],
  batch: Batch | RedactedBatch,
): readonly string[] {
  const source = "redacted" in batch
    ? `redacted=${batch.redacted}`
    : `base=${batch.base} source=${Buffer.from(batch.text).toString("base64")}`;
  return [...xml, `${MARK}xml=${batchDigest(xml.join("\n"))} ${source} -->`];
}

/** Returns null if the content is not a batch file. */
export function parseBatch(content: string): Result<Batch | RedactedBatch, string> | null {
  const [, tomlBase, text = ""] = TOML_FILE.exec(content) ?? [];
  if (tomlBase !== undefined) return ok({ base: tomlBase, text, isToml: true });
  const at = content.lastIndexOf(MARK);
  if (at < 0 || !content.startsWith("<")) return null;
  const [, xml, redacted, base = "", source = ""] =
    FIELDS.exec(content.slice(at + MARK.length).trimEnd()) ?? [];
  if (xml !== batchDigest(content.slice(0, at).replaceAll("\r\n", "\n"))) {
    return refuse("the XML was edited, and hb cannot apply that; use pcs -f or hb config edit");
  }
  return ok(redacted ? { redacted } : { base, text: Buffer.from(source, "base64").toString() });
}
