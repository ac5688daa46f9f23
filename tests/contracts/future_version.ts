/**
 * Builds a simulated future version of hb for compatibility tests, by patching a copy of the
 * sources. It behaves like the current version, except that it has:
 * - an extra field in every message, report, saved state and lease;
 * - a new kind of message and a new kind of event;
 * - support for one more protocol level.
 */
import { makeExecutable } from "../../tools/executable.ts";
import { isBuiltFrom, recordBuild, ROOT, sourceDigest } from "../../tools/checkout.ts";

export const FUTURE_VERSION = "9.9.9-tomorrow";
const NAME = "hb-tomorrow";
const COPY = `${ROOT}/.cache/tomorrow`;
const OWN = ["tests/contracts/future_version.ts", "tests/support/unknown_fields.ts"];

export interface SourcePatch {
  readonly file: string;
  /** The text to replace. It must occur exactly once in the file. */
  readonly find: string;
  readonly put: string;
}

const importUnknownFields = (file: string): SourcePatch => {
  const up = "../".repeat(file.split("/").length - 2);
  const more = `import { withUnknownFields } from "${up}model/unknown_fields.ts";`;
  return { file, find: "import * as v", put: `${more}\nimport * as v` };
};

export const FUTURE_PATCHES: readonly SourcePatch[] = [
  {
    file: "src/engine/wire/levels.ts",
    find: "highest: 3,",
    put: "highest: 4,",
  },
  importUnknownFields("src/engine/wire/addressed_message.ts"),
  {
    file: "src/engine/wire/addressed_message.ts",
    find: "JSON.stringify({ ...message, ...changed, level, to, at })",
    put: "JSON.stringify({ ...withUnknownFields(message), ...changed, level, to, at })",
  },
  {
    file: "src/engine/wire/message.ts",
    find: "  WRITE,\n",
    put: '  WRITE,\n  v.object({ kind: v.literal("song") }),\n',
  },
  {
    file: "src/engine/node/messaging/outbox.ts",
    find: "return this.send(message, null, now).map((effect) => ({ ...effect, confirmed }));",
    put: `const sung = this.sungAt !== undefined && millisBetween(this.sungAt, now) < 1000;
    if (!sung) this.sungAt = now;
    return [
      ...this.send({ kind: "song" }, null, now),
      ...this.send(message, null, now).map((effect) => ({ ...effect, confirmed })),
      ...(sung ? [] : [{ kind: "report", event: { kind: "sung" } }]),
    ];`,
  },
  {
    file: "src/views/status/events/describe.ts",
    find: "const SENTENCES: Sentences = {",
    put: 'const SENTENCES: Sentences = {\n  ...{ sung: () => info("has sung") },',
  },
  importUnknownFields("src/daemon/state/saved_state.ts"),
  {
    file: "src/daemon/state/saved_state.ts",
    find: "const SAVED_STATE_FORMAT = 1;",
    put: "const SAVED_STATE_FORMAT = 2;",
  },
  {
    file: "src/daemon/state/saved_state.ts",
    find: "{ format: SAVED_STATE_FORMAT, ...bounded }",
    put: "{ format: SAVED_STATE_FORMAT, readableFrom: 1, ...withUnknownFields(bounded) }",
  },
  {
    file: "src/daemon/state/lease_file.ts",
    find: "JSON.stringify(left, neverReplacer)",
    put: "JSON.stringify({ ...left, news: { of: 2030 } }, neverReplacer)",
  },
];

/** Returns the patched text, or null unless the text to replace occurs exactly once. */
export function applyPatch({ find, put }: SourcePatch, text: string): string | null {
  const [before, after, ...more] = text.split(find);
  return after === undefined || more.length > 0 ? null : `${before}${put}${after}`;
}

/** Builds dist/hb-tomorrow, unless it has the present sources. @returns its path. */
export async function buildFutureVersion(): Promise<string> {
  const path = `${ROOT}/dist/${NAME}`;
  const source = sourceDigest(OWN);
  if (isBuiltFrom(NAME, source)) return path;
  console.log(`Building dist/${NAME} …`);
  await Deno.remove(COPY, { recursive: true }).catch(() => {});
  await copy("src");
  await copy("config");
  for (const file of ["main.ts", "deno.json", "deno.lock"]) {
    await Deno.copyFile(`${ROOT}/${file}`, `${COPY}/${file}`);
  }
  await Deno.copyFile(
    `${ROOT}/tests/support/unknown_fields.ts`,
    `${COPY}/src/model/unknown_fields.ts`,
  );
  for (const patch of FUTURE_PATCHES) {
    const file = `${COPY}/${patch.file}`;
    const changed = applyPatch(patch, await Deno.readTextFile(file));
    if (changed === null) throw new Error(`Cannot patch ${file}: not once in it: ${patch.find}`);
    await Deno.writeTextFile(file, changed);
  }
  const info = { version: FUTURE_VERSION, commit: "tomorrow" };
  await makeExecutable({ name: NAME, sources: COPY, info });
  recordBuild(NAME, source);
  return path;
}

async function copy(directory: string): Promise<void> {
  await Deno.mkdir(`${COPY}/${directory}`, { recursive: true });
  for await (const { name, isDirectory } of Deno.readDir(`${ROOT}/${directory}`)) {
    const path = `${directory}/${name}`;
    if (isDirectory) await copy(path);
    else await Deno.copyFile(`${ROOT}/${path}`, `${COPY}/${path}`);
  }
}
