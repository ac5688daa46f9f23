/** hb's own files as text, with what each imports; types' files included. */
const ROOT = new URL("../..", import.meta.url).pathname;

/** An import, or an `export … from`, and what it names. */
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
  /** Without comments. */
  readonly code: string;
  readonly links: readonly Link[];
  readonly imports: readonly string[];
  /** Those of them that are run before the file itself. */
  readonly importsNow: readonly string[];
}

export interface Name {
  /** Before `as`: the name in the file that it comes from. */
  readonly original: string;
  /** After `as`, if there is one. */
  readonly name: string;
  readonly isType: boolean;
}

/** All of them but pictures and what is built, by path. */
export async function readSources(): Promise<readonly SourceFile[]> {
  const map = JSON.parse(await Deno.readTextFile(`${ROOT}deno.json`)).imports;
  const found: SourceFile[] = [];
  const rooms = [""];
  for (let room = rooms.pop(); room !== undefined; room = rooms.pop()) {
    for await (const { name, isDirectory, isFile } of Deno.readDir(`${ROOT}${room}`)) {
      const path = `${room}${name}`;
      if (isDirectory && ![".git", ".cache", "dist", "coverage"].includes(name)) {
        rooms.push(`${path}/`);
      }
      // Of another working tree `.git` is a file.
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
        importsNow: linksOf(path, now, map).map(({ target }) => target),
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
  /** `export … from`: whoever imports it from here uses it there. */
  readonly isHandedOn: boolean;
  /** Null: all that the target exports. */
  readonly names: readonly Name[] | null;
}

/** What `text` imports of the project's own files, types' files included. */
function linksOf(
  path: string,
  text: string,
  map: Readonly<Record<string, string>>,
): readonly Link[] {
  return [...text.matchAll(LINKS)].flatMap(([, word, type, list, from, late, types]) => {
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
      isHandedOn: word === "export",
      names: names ?? null,
    }];
  });
}
