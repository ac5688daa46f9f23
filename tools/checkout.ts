/** The checkout: its root, its files and its build. */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { exitWithError, runCommand } from "./command.ts";

export const ROOT: string = fileURLToPath(new URL("..", import.meta.url)).replace(/\/$/, "");

/** Lists the files below `root`, without git's and the generated ones, in sorted order. */
export function listFiles(root: string = ROOT, directory: string = ""): readonly string[] {
  return [...Deno.readDirSync(`${root}/${directory}`)]
    .filter(({ name }) => ![".git", ".cache", "dist", "coverage"].includes(directory + name))
    .flatMap(({ name, isDirectory, isFile }) =>
      isDirectory ? listFiles(root, `${directory}${name}/`) : isFile ? directory + name : []
    ).toSorted();
}

/** Builds `dist/hb`, and exits if that fails. */
export async function buildBinary(): Promise<void> {
  console.log("Building dist/hb …");
  const { code, output } = await runCommand([Deno.execPath(), "run", "-A", "tools/build.ts"], {
    cwd: ROOT,
  });
  console.log(output.trim());
  if (code !== 0) exitWithError("The build of dist/hb failed");
}

/** Builds `dist/hb` unless it has the present sources. */
export async function requireBinary(): Promise<void> {
  if (!isBuiltFrom("hb", sourceDigest())) await buildBinary();
}

export const digestOf = (data: string | Uint8Array): string =>
  createHash("sha256").update(data).digest("hex");

/** Returns the SHA-256 of `dist/NAME`, or null if it is missing. */
export function buildDigest(name: string, root: string = ROOT): string | null {
  const path = `${root}/dist/${name}`;
  return existsSync(path) ? digestOf(Deno.readFileSync(path)) : null;
}

const SOURCES = /^(src\/|tools\/(?!test)|config\/|main\.ts|deno\.)/;

/** Identifies the inputs of a build. Modification times could not prove a pass for the gate. */
export function sourceDigest(besides: readonly string[] = []): string {
  const files = [...listFiles().filter((path) => SOURCES.test(path)), ...besides]
    .map((path) => [path, digestOf(Deno.readFileSync(`${ROOT}/${path}`))]);
  return digestOf(JSON.stringify([files, Deno.version.deno, Deno.env.get("DENORT_BIN")]));
}

const stampOf = (name: string): string => `${ROOT}/.cache/${name}.built`;

export const recordBuild = (name: string, source: string): void =>
  Deno.writeTextFileSync(stampOf(name), `${source} ${buildDigest(name)}`);

export const isBuiltFrom = (name: string, source: string): boolean =>
  existsSync(stampOf(name)) &&
  Deno.readTextFileSync(stampOf(name)) === `${source} ${buildDigest(name)}`;
