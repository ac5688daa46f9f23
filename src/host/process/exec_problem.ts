/**
 * Why a program's file cannot be executed, with what to do about it. Asked only after a run has
 * failed. Sources: execve(2), "Interpreter scripts" and ERRORS; proc(5), mountinfo.
 */
import type { Outcome } from "../../engine/executor/mod.ts";

export type ExecProblem = Pick<Outcome & { readonly kind: "notSpawned" }, "why" | "forbidden">;

/** As much of a file as the kernel reads to know what it is. */
const FIRST_BYTES = 256;

/**
 * A clause with the file's name; null: no reason was found.
 * @param path the PATH in which `env` searches.
 */
export async function execProblem(file: string, path: string): Promise<ExecProblem | null> {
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

async function firstLineOf(file: string): Promise<string> {
  try {
    using opened = await Deno.open(file);
    const bytes = new Uint8Array(FIRST_BYTES);
    const count = await opened.read(bytes) ?? 0;
    return new TextDecoder().decode(bytes.subarray(0, count)).split("\n", 1)[0] ?? "";
  } catch {
    return "";
  }
}

/** `/usr/bin/env python3` needs both. */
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
    const mounts = (await Deno.readTextFile("/proc/self/mountinfo")).split("\n")
      .map((line) => line.split(" "))
      .map(([, , , , point = "", options = ""]) => ({ point: unescaped(point), options }))
      .filter(({ point }) => point !== "" && `${real}/`.startsWith(point.replace(/\/?$/, "/")));
    const longest = Math.max(...mounts.map(({ point }) => point.length));
    // Of several mounts on one folder the last one is visible.
    const mount = mounts.findLast(({ point }) => point.length === longest);
    return mount?.options.split(",").includes("noexec") ? mount.point : null;
  } catch {
    return null;
  }
}

/** The kernel writes spaces and the like as `\040`. */
const unescaped = (text: string): string =>
  text.replaceAll(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(parseInt(code, 8)));
