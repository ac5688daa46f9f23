/**
 * Batch editing with `pcs cluster cib FILE`, `pcs -f FILE …` and `pcs cluster cib-push FILE`.
 *
 * FILE contains CIB XML, a copy of cluster.toml and a hash of the original configuration. A push
 * fails if the active configuration has changed since, so it cannot undo a concurrent change. On
 * standard output, both copies are redacted, and reading the file restores the active secrets.
 * Standard output also omits the comments, which scripts would match and which hb cannot redact
 * reliably. The push restores them.
 */
import {
  type ExportedCibDigests,
  formatLegacyPcsBatchFile,
  formatPcsXmlBatchFile,
  type OriginalPcsBatchFile,
  parsePcsBatchFile,
  type PcsBatchFile,
  pcsBatchTextDigest,
  type PcsXmlBatchFile,
} from "../../cib/mod.ts";
import {
  applyPcsBatchFileEdits,
  cibConfigurationDigest,
  parseIncompleteClusterConfig,
  parseNameValueWords,
  type PcsCommandLine,
  throwPcsError,
} from "../../convert/mod.ts";
import { escapeUnprintable, ok, quoteShellArgument, refuse } from "../../../base/mod.ts";
import {
  restoreComments,
  restoreSecrets,
  withAllDefaults,
  withoutComments,
} from "../../../config/mod.ts";
import type { ClusterConfig } from "../../../model/mod.ts";
import { warnOfCibOmissions } from "../cib_writer/omissions.ts";
import { buildCibFromConfig, cibSectionOf } from "../cib_writer/write_cib.ts";
import {
  isCalledByAgentOrDrbdHandler,
  redactConfigUnlessSecretsWanted,
  redactSource,
} from "../shown_config.ts";
import {
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  ToolExitStatus,
  withActiveConfig,
} from "../tool.ts";
import { printXml } from "../xml.ts";
import { requirePcsToolDependencies, unwrapOrThrowPcsError } from "./host.ts";

const digestOfShown = (shown: ClusterConfig): string => pcsBatchTextDigest(JSON.stringify(shown));

/** The digest as hb 0.3.0 computed it. Its health checks lack the field `isPatient`. */
const legacyDigestOfShown = (shown: ClusterConfig): string =>
  digestOfShown({
    ...shown,
    resources: shown.resources.map((resource) =>
      resource.check
        ? { ...resource, check: { ...resource.check, isPatient: undefined } }
        : resource
    ),
  });

/** Returns the digest that `batch.base` would have if the batch file had been saved from `text`. */
const baseOf = (text: string, { omitsComments }: PcsBatchFile): string =>
  pcsBatchTextDigest(omitsComments ? withoutComments(text) : text);

const outdated = (file: string): string =>
  `the configuration has changed since ${file} was saved, and the push would undo that change ` +
  "(see hb config history). Run pcs cluster cib again, and repeat the pcs -f commands";

export async function readPcsBatchFile(
  file: string,
  call: ImitatedToolInvocation,
): Promise<PcsBatchFile> {
  const content = await requirePcsToolDependencies(call).readFile(file);
  const quoted = quoteShellArgument(file);
  const remedy = `create it with: pcs cluster cib ${quoted}`;
  if (!content.ok) throwPcsError(`cannot read ${file}: ${content.problem}; ${remedy}`);
  const batch = parsePcsBatchFile(content.value) ?? throwPcsError(
    /^\s*</.test(content.value)
      ? `${file}:1:1: this CIB is not from hb's pcs cluster cib; run hb convert ${quoted} -o DIR, then hb apply DIR/cluster.toml`
      : `${file}:1:1: this is not a batch file; use hb apply, or ${remedy}`,
  );
  if (!batch.ok) throwPcsError(`${file}: ${batch.problem}`);
  if ("text" in batch.value) return batch.value;
  const { stamp } = batch.value;
  const complete = "base" in stamp
    ? { ...batch.value, stamp }
    : await withActiveSource({ ...batch.value, stamp }, file, call);
  const applied = applyPcsBatchFileEdits(complete);
  if (!applied.ok) throwPcsError(`${file}: ${applied.problem}`);
  call.printError(applied.value.notes.map((note) => `Note: ${note}`));
  const { base, isRedacted, omitsComments } = complete.stamp;
  const edited = { base, text: applied.value.text, omitsComments };
  return isRedacted ? await withActiveSecrets(edited, file, call) : edited;
}

async function activeText(file: string, call: ImitatedToolInvocation): Promise<string> {
  const active = await call.config?.();
  return active?.ok
    ? active.value
    : throwPcsError(`${file} is redacted, so hb needs the running cluster to read it`);
}

async function withActiveSecrets(
  batch: PcsBatchFile,
  file: string,
  call: ImitatedToolInvocation,
): Promise<PcsBatchFile> {
  const active = await activeText(file, call);
  const restored = restoreSecrets(batch.text, active);
  if (!restored.ok) throwPcsError(`${file}: ${restored.problem}`);
  call.printError(`Note: ${file} is redacted; each **** keeps its active value`);
  const shown = await redactSource(call, parseIncompleteClusterConfig(active).config, active);
  const base = baseOf(shown, batch) === batch.base ? baseOf(active, batch) : batch.base;
  return { ...batch, base, text: restored.value };
}

/**
 * Adds the active cluster.toml to a batch file that lacks it. If the file's XML was edited, the
 * original XML is regenerated so that the edits can be identified.
 */
async function withActiveSource(
  { stamp, xml, source, appended }: PcsXmlBatchFile<ExportedCibDigests>,
  file: string,
  call: ImitatedToolInvocation,
): Promise<PcsXmlBatchFile<OriginalPcsBatchFile>> {
  const active = await activeText(file, call);
  const shown = await redactConfigUnlessSecretsWanted(
    call,
    parseIncompleteClusterConfig(active).config,
    stamp.hasSecrets,
  );
  if (![digestOfShown(shown), legacyDigestOfShown(shown)].includes(stamp.shown)) {
    throwPcsError(outdated(file));
  }
  const { snapshot } = unwrapOrThrowPcsError(await call.status());
  // hb 0.3.0 exported fewer defaults, and up to 0.9.0 every caller got the agents' view.
  const exports = [withAllDefaults(shown, active), shown].flatMap((config) =>
    [false, true].map((isForAgent) =>
      printXml(buildCibFromConfig(config, snapshot, isForAgent)).join("\n")
    )
  );
  const written =
    [xml.trimEnd(), ...exports].find((one) => cibConfigurationDigest(one) === stamp.view) ??
      throwPcsError(outdated(file));
  const base = pcsBatchTextDigest(active);
  return {
    stamp: { base, source: base, written },
    xml,
    source: active,
    appended: source + appended,
  };
}

export const parseConfigInPcsBatchFile = (batch: PcsBatchFile, file: string): ClusterConfig =>
  parseIncompleteClusterConfig(batch.isToml ? formatLegacyPcsBatchFile(batch) : batch.text, file)
    .config;

const contentOf = (batch: PcsBatchFile, file: string): string =>
  batch.isToml ? formatLegacyPcsBatchFile(batch) : `${
    formatPcsXmlBatchFile(
      printXml(
        buildCibFromConfig(
          withAllDefaults(parseConfigInPcsBatchFile(batch, file), batch.text),
          null,
        ),
      ),
      batch,
    )
  }\n`;

export const writePcsBatchFile = (
  file: string,
  batch: PcsBatchFile,
  call: ImitatedToolInvocation,
): Promise<void> => writeFile(file, contentOf(batch, file), call);

async function writeFile(
  file: string,
  content: string,
  call: ImitatedToolInvocation,
): Promise<void> {
  // Reject device files such as /dev/null, because the atomic write would replace them by renaming.
  if (/^\/dev\/(?!shm\/)/.test(file)) throwPcsError(`cannot write ${file}: use a regular file`);
  const problem = await requirePcsToolDependencies(call).writeFile(file, content);
  if (problem !== null) throwPcsError(`cannot write ${file}: ${problem}`);
}

function readOperands(
  words: readonly string[],
  allowed: readonly string[],
): { file: string | undefined; scope: string | undefined; original: string | undefined } {
  const pairs = parseNameValueWords(words.filter((word) => word.includes("=")), allowed);
  const [file, second] = words.filter((word) => !word.includes("="));
  if (second !== undefined) throwPcsError("specify only one file");
  return { file, scope: pairs.get("scope"), original: pairs.get("diff-against") };
}

/**
 * Implements `pcs cluster cib [FILE]`. FILE always includes the secrets, because it must be usable
 * without the cluster. Only its owner can read it.
 */
export function runPcsClusterCib(
  { words, options }: PcsCommandLine,
  call: ImitatedToolInvocation,
): Promise<ImitatedToolOutcome> {
  const { file, scope = options.has("--config") ? "configuration" : "cib" } = readOperands(words, [
    "scope",
  ]);
  const hasSecrets = file !== undefined || options.has("--show-secrets") ||
    isCalledByAgentOrDrbdHandler(call);
  return withActiveConfig(call, async (active, text) => {
    const config = await redactConfigUnlessSecretsWanted(call, active, hasSecrets);
    const cib = buildCibFromConfig(
      withAllDefaults(config, text),
      unwrapOrThrowPcsError(await call.status()).snapshot,
      isCalledByAgentOrDrbdHandler(call),
    );
    const xml = printXml(
      cibSectionOf(cib, scope) ?? throwPcsError(`the CIB has no section '${scope}'`),
    );
    const copy = file === undefined ? withoutComments(text) : text;
    const source = hasSecrets ? copy : await redactSource(call, active, copy);
    // Printing escapes control characters, which would corrupt the embedded copy.
    const isPrintable = source.split(/[\n\t]/).every((part) => escapeUnprintable(part) === part);
    const batch = file !== undefined || isPrintable
      ? {
        base: pcsBatchTextDigest(source),
        text: source,
        isRedacted: source !== copy,
        omitsComments: copy !== text,
      }
      : {
        shown: digestOfShown(config),
        view: cibConfigurationDigest(xml.join("\n")) ?? "",
        hasSecrets,
      };
    const isWhole = ["cib", "configuration"].includes(scope);
    const content = isWhole ? formatPcsXmlBatchFile(xml, batch) : xml.join("\n");
    if (isWhole && !("text" in batch)) {
      call.printError(
        "Warning: cluster.toml contains carriage returns or other control characters, so this " +
          "output omits it; for a backup, run pcs cluster cib FILE",
      );
    }
    if (file === undefined) call.tabulate(content.split("\n"));
    else await writeFile(file, `${content}\n`, call);
    warnOfCibOmissions(config, call);
    return ToolExitStatus.ok;
  });
}

export async function runPcsCibPush(
  { words }: PcsCommandLine,
  call: ImitatedToolInvocation,
): Promise<number> {
  const { file = throwPcsError("specify the file to push"), scope = "configuration", original } =
    readOperands(words, ["scope", "diff-against"]);
  if (scope !== "configuration") throwPcsError("hb supports only scope=configuration");
  const batch = await readPcsBatchFile(file, call);
  const against = original === undefined ? batch : await readPcsBatchFile(original, call);
  const expected = original === undefined ? batch.base : baseOf(against.text, against);
  let { text } = batch;
  const status = await requirePcsToolDependencies(call).run({
    what: `push ${file}`,
    edit: (active) => {
      text = batch.omitsComments ? restoreComments(batch.text, active) : batch.text;
      const isPushed = pcsBatchTextDigest(active) === pcsBatchTextDigest(text);
      return isPushed || baseOf(active, against) === expected
        ? ok(text)
        : refuse(outdated(original ?? file));
    },
  });
  if (status !== ToolExitStatus.ok) return status;
  // Record the pushed configuration as the file's new base, so that the file can be pushed again.
  // Many pcs tutorials edit and push the same file repeatedly.
  const problem = await requirePcsToolDependencies(call).writeFile(
    file,
    contentOf({ ...batch, base: pcsBatchTextDigest(text), text, omitsComments: false }, file),
  );
  if (problem !== null) {
    call.printError(`Warning: cannot update ${file} for another push: ${problem}`);
  }
  await warnOfOverrides(call);
  return ToolExitStatus.ok;
}

/**
 * Warns of runtime settings that take precedence over the pushed configuration. The file that pcs
 * edits does not contain these settings, so pushing it cannot remove them.
 */
async function warnOfOverrides(call: ImitatedToolInvocation): Promise<void> {
  const status = await call.status();
  if (!status.ok) return;
  const { targetRoles, managed, maintenance } = status.value.snapshot.wishes;
  const commands = [
    ...Object.entries(targetRoles).map(([id, role]) =>
      `resource ${role === "stopped" ? "disable" : "enable"} ${id}`
    ),
    ...Object.entries(managed).map(([id, is]) => `resource ${is ? "manage" : "unmanage"} ${id}`),
    ...maintenance === null ? [] : [`property set maintenance-mode=${maintenance}`],
  ];
  call.printError(
    commands.map((command) =>
      `Note: a runtime setting takes precedence over the file: pcs ${command}`
    ),
  );
}
