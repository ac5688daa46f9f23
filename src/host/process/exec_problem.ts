/**
 * Explains why a program cannot be executed, and how to fix it. hb uses this after a failed run,
 * and when it checks whether a node could start a resource. Sources: execve(2), "Interpreter
 * scripts" and ERRORS; proc(5), mountinfo.
 */
import { isWithin } from "../../base/mod.ts";
import type { RawAgentRunResult } from "../../engine/executor/mod.ts";
import { readHead } from "../file/file_head.ts";

export type ExecFailureDiagnosis = Pick<
  RawAgentRunResult & { readonly kind: "notSpawned" },
  "why" | "forbidden"
>;

/** The number of bytes that the kernel reads to identify a file's format. */
const FIRST_BYTES = 256;

/**
 * Returns why the file cannot be executed, or null if no cause was found.
 * @param path the PATH in which a `#!/usr/bin/env` line finds its interpreter.
 */
export async function diagnoseExecFailure(
  file: string,
  path: string,
): Promise<ExecFailureDiagnosis | null> {
  const found = await Deno.stat(file).catch(() => null);
  if (found === null || !found.isFile) return { why: `${file} does not exist; install it` };
  if (((found.mode ?? 0o111) & 0o111) === 0) {
    return { why: `${file} is not executable; run: chmod 755 ${file}`, forbidden: true };
  }
  const mount = await mountWithoutExec(file);
  if (mount !== null) {
    const why = `${file} cannot be executed: ${mount} is mounted noexec; remount it with exec`;
    return { why, forbidden: true };
  }
  const first = await firstLineOf(file);
  if (!first.startsWith("#!")) return null;
  if (first.endsWith("\r")) {
    return { why: `${file} has Windows line endings; run: sed -i 's/\\r$//' ${file}` };
  }
  const absent = await absentInterpreter(first.slice(2).trim().split(/\s+/), path);
  return absent === null ? null : { why: `${file} needs ${absent}, which is missing; install it` };
}

const firstLineOf = (file: string): Promise<string> =>
  readHead(file, FIRST_BYTES).then((text) => text.split("\n", 1)[0] ?? "", () => "");

/**
 * Returns the missing interpreter of a `#!` line, or null. For `/usr/bin/env python3`, both
 * programs must exist.
 */
async function absentInterpreter(words: readonly string[], path: string): Promise<string | null> {
  const [interpreter = "", ...args] = words;
  if (!await isFile(interpreter)) return interpreter;
  if (!interpreter.endsWith("/env")) return null;
  const name = args.find((word) => !word.startsWith("-") && !word.includes("="));
  if (name === undefined) return null;
  const places = name.includes("/") ? [name] : path.split(":").map((folder) => `${folder}/${name}`);
  return (await Promise.all(places.map(isFile))).includes(true) ? null : name;
}

export const isFile = (path: string): Promise<boolean> =>
  Deno.stat(path).then((found) => found.isFile, () => false);

/** The mount point above the file, if it is mounted noexec. */
async function mountWithoutExec(file: string): Promise<string | null> {
  try {
    const real = await Deno.realPath(file);
    let mount = { point: "", options: "" };
    for await (const line of linesOf("/proc/self/mountinfo")) {
      const { 4: escaped = "", 5: options = "" } = line.split(" ", 6);
      const point = unescaped(escaped);
      // If several file systems are mounted on one directory, the last one is visible.
      if (point.length >= mount.point.length && isWithin(real, point)) mount = { point, options };
    }
    return mount.options.split(",").includes("noexec") ? mount.point : null;
  } catch {
    return null;
  }
}

/** Reads a file in parts, because a host with containers may have 100,000 mounts. */
async function* linesOf(path: string): AsyncIterable<string> {
  let partialLine = "";
  for await (const part of (await Deno.open(path)).readable.pipeThrough(new TextDecoderStream())) {
    const lines = (partialLine + part).split("\n");
    partialLine = lines.pop() ?? "";
    yield* lines;
  }
}

/** Decodes mountinfo's octal escapes, such as `\040` for a space. */
const unescaped = (text: string): string =>
  text.replaceAll(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(parseInt(code, 8)));
