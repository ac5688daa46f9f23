/**
 * The batch idiom: `pcs cluster cib FILE`, `pcs -f FILE …` and `pcs cluster cib-push FILE`.
 *
 * FILE is a copy of cluster.toml. Its first line holds the digest of the configuration that it was
 * copied from. A push succeeds only while that configuration is active, so it cannot undo a change
 * that was made meanwhile.
 */
import { createHash } from "node:crypto";
import { type CommandLine, readIntermediate, readPairs, reject } from "../../convert/mod.ts";
import { type ClusterConfig, ok, printable, refuse } from "../../model/mod.ts";
import { type Call, Exit, type Outcome, withConfig } from "../tool.ts";
import { hostOf } from "./host.ts";

interface Batch {
  readonly base: string;
  readonly text: string;
}

const HEADER = "# hb batch file for pcs -f, based on configuration ";

/** Ignores the final newline, which printing may add. */
const digestOf = (text: string): string =>
  createHash("sha256").update(text.trimEnd()).digest("hex");

const format = ({ base, text }: Batch): string => `${HEADER}${base}\n${text}`;

export async function readBatch(file: string, call: Call): Promise<Batch> {
  const content = await hostOf(call).readFile(file);
  const remedy = `create it with: pcs cluster cib ${file}`;
  if (!content.ok) reject(`cannot read ${file}: ${content.problem}; ${remedy}`);
  const [, base, text = ""] =
    new RegExp(`^${HEADER}(\\w{64})\\r?\\n(.*)$`, "s").exec(content.value) ?? [];
  if (base !== undefined) return { base, text };
  reject(
    /^\s*</.test(content.value)
      ? `${file}:1:1: hb does not use CIB XML; run hb convert ${file}, then hb apply`
      : `${file}:1:1: this is not a batch file; use hb apply, or ${remedy}`,
  );
}

export const configIn = (batch: Batch, file: string): ClusterConfig =>
  readIntermediate(format(batch), file).config;

export async function writeBatch(file: string, batch: Batch, call: Call): Promise<void> {
  // The file is replaced by renaming, which would destroy a device such as /dev/null.
  if (/^\/dev\/(?!shm\/)/.test(file)) reject(`cannot write ${file}: use a regular file`);
  const problem = await hostOf(call).writeFile(file, format(batch));
  if (problem !== null) reject(`cannot write ${file}: ${problem}`);
}

function readOperands(
  words: readonly string[],
  allowed: readonly string[],
): { file: string | undefined; original: string | undefined } {
  const pairs = readPairs(words.filter((word) => word.includes("=")), allowed);
  const [file, second] = words.filter((word) => !word.includes("="));
  if (second !== undefined) reject("specify only one file");
  if ((pairs.get("scope") ?? "configuration") !== "configuration") {
    reject("hb supports only scope=configuration");
  }
  return { file, original: pairs.get("diff-against") };
}

export function saveBatch({ words }: CommandLine, call: Call): Promise<Outcome> {
  const { file } = readOperands(words, ["scope"]);
  return withConfig(call, async (_, text) => {
    const batch = { base: digestOf(text), text };
    const lines = format(batch).replace(/\n$/, "").split("\n");
    if (file !== undefined) await writeBatch(file, batch, call);
    else if (lines.every((line) => printable(line) === line)) call.print(lines);
    else reject("the configuration contains tabs or control characters; use pcs cluster cib FILE");
    return Exit.ok;
  });
}

export async function pushBatch({ words }: CommandLine, call: Call): Promise<number> {
  const { file = reject("specify the file to push"), original } = readOperands(words, [
    "scope",
    "diff-against",
  ]);
  const { base, text } = await readBatch(file, call);
  const expected = original === undefined ? base : digestOf((await readBatch(original, call)).text);
  const status = await hostOf(call).run({
    what: `push ${file}`,
    edit: (active) =>
      [expected, digestOf(text)].includes(digestOf(active)) ? ok(text) : refuse(
        `the configuration has changed since ${original ?? file} was saved, and the push would ` +
          "undo that change (see hb config history). Run pcs cluster cib again, and repeat the pcs -f commands",
      ),
  });
  if (status !== Exit.ok) return status;
  // Guides continue to edit a file after they have pushed it.
  const problem = await hostOf(call).writeFile(file, format({ base: digestOf(text), text }));
  if (problem !== null) {
    call.complain(`Warning: cannot update ${file} for another push: ${problem}`);
  }
  await warnOfOverrides(call);
  return Exit.ok;
}

/** A batch file does not contain runtime settings, so a push cannot end them. */
async function warnOfOverrides(call: Call): Promise<void> {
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
  call.complain(
    commands.map((command) =>
      `Note: a runtime setting takes precedence over the file: pcs ${command}`
    ),
  );
}
