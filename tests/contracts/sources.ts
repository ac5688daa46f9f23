/** Reads the repository's files and finds their imports, including type declaration files. */
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** Matches an import, an `export … from`, a dynamic import or a `@ts-types` directive. */
const LINKS = new RegExp(
  [
    /^(import|export)\b\s*(type\b)?\s*(?:\{([^}]*)\}\s*from|[^"';{}]*?from)?\s*"([^"]+)"/,
    /\bimport\("([^"]+)"\)/,
    /@ts-types="([^"]+)"/,
  ].map(({ source }) => source).join("|"),
  "gm",
);

export interface SourceFile {
  readonly path: string;
  readonly text: string;
  /** The text without comments. */
  readonly code: string;
  readonly links: readonly Link[];
  readonly imports: readonly string[];
  /**
   * The imports that are loaded before the file runs. Type imports and dynamic imports are
   * excluded.
   */
  readonly eagerImports: readonly string[];
}

export interface ImportedName {
  /** The name in the exporting file, before any `as`. */
  readonly original: string;
  /** The local name, after `as`. It equals `original` if there is no `as`. */
  readonly name: string;
  readonly isType: boolean;
}

/** Reads all files of the repository except PNG images and build output, sorted by path. */
export async function readSources(): Promise<readonly SourceFile[]> {
  const map = JSON.parse(await Deno.readTextFile(`${ROOT}deno.json`)).imports;
  const found: SourceFile[] = [];
  const directories = [""];
  for (let directory = directories.pop(); directory !== undefined; directory = directories.pop()) {
    for await (const { name, isDirectory, isFile } of Deno.readDir(`${ROOT}${directory}`)) {
      const path = `${directory}${name}`;
      if (isDirectory && ![".git", ".cache", "dist", "coverage"].includes(name)) {
        directories.push(`${path}/`);
      }
      // In a linked git worktree, `.git` is a file.
      if (!isFile || name === ".git" || name.endsWith(".png")) continue;
      const text = await Deno.readTextFile(`${ROOT}${path}`);
      const now = text.replaceAll(/^(import|export) type\b[^;]*;|\bimport\(/gm, "");
      const links = linksOf(path, text, map);
      found.push({
        path,
        text,
        code: codeOf(text),
        links,
        imports: links.map(({ target }) => target),
        eagerImports: linksOf(path, now, map).map(({ target }) => target),
      });
    }
  }
  return found.sort((one, other) => one.path < other.path ? -1 : 1);
}

function codeOf(text: string): string {
  return text.replaceAll(/\/\*[\s\S]*?\*\//g, "").replaceAll(/(^|\s)\/\/.*$/gm, "");
}

interface Link {
  readonly target: string;
  /** True for a re-export (`export … from`). */
  readonly isReexport: boolean;
  /** The imported names. Null if the statement lists none, as in `import *`. */
  readonly names: readonly ImportedName[] | null;
}

/**
 * Returns the imports in `text` that refer to the project's own files, including type declaration
 * files.
 */
function linksOf(
  path: string,
  text: string,
  map: Readonly<Record<string, string>>,
): readonly Link[] {
  return [...text.matchAll(LINKS)].flatMap(([, keyword, type, list, from, late, types]) => {
    const name = from ?? late ?? types ?? "";
    const target = map[name] ?? name;
    if (!target.startsWith(".")) return [];
    const names = list?.match(/(type )?\w+( as \w+)?/g)?.map((each) => ({
      original: each.replace(/^type /, "").replace(/ as .*/, ""),
      name: each.replace(/^.* /, ""),
      isType: type !== undefined || each.startsWith("type "),
    }));
    return [{
      target: target === name
        ? new URL(target, `file:///${path}`).pathname.slice(1)
        : target.slice(2),
      isReexport: keyword === "export",
      names: names ?? null,
    }];
  });
}
