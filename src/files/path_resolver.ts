/** Walks many paths together, with a few runs of a utility on their host. */
import { dirname } from "node:path";
import { ok, refuse, type Result } from "../base/mod.ts";
import { runForParsing, type RunUtility } from "../host/mod.ts";
import { batchesOf, MAX_OUTPUT } from "./file_listing.ts";
import { type Component, type PathPermissions, type Walk, walk } from "./paths/mod.ts";

/** Returns those of the components that exist. */
type Read<C> = (paths: readonly string[]) => Promise<Result<readonly C[], string>>;

/** It reads each component once, so use one resolver for only one pass over the files. */
export class PathResolver<C extends Component> {
  /** Null for a missing path. */
  readonly #known = new Map<string, C | null>();

  constructor(private readonly read: Read<C>) {}

  /** Takes absolute paths. */
  async resolve(paths: readonly string[]): Promise<Result<ReadonlyMap<string, Walk<C>>, string>> {
    const resolved = new Map<string, Walk<C>>();
    for (let pending = paths; pending.length > 0;) {
      const wanted = new Set<string>();
      for (const path of pending) {
        const found = this.#walk(path, wanted);
        if (found !== null) resolved.set(path, found);
      }
      pending = pending.filter((path) => !resolved.has(path));
      const read = wanted.size === 0 ? ok([]) : await this.read([...wanted]);
      if (!read.ok) return read;
      for (const path of wanted) this.#known.set(path, null);
      for (const component of read.value) this.#known.set(component.path, component);
    }
    return ok(resolved);
  }

  /** Returns null at an unknown component, and adds the rest of the path to `wanted`. */
  #walk(path: string, wanted: Set<string>): Walk<C> | null {
    let isComplete = true;
    const found = walk(path, (next) => {
      const component = this.#known.get(next);
      if (component !== undefined) return component;
      isComplete = false;
      wanted.add(next);
      return null;
    });
    if (isComplete) return found;
    for (let rest = found.real; rest !== "/" && !this.#known.has(rest); rest = dirname(rest)) {
      wanted.add(rest);
    }
    return null;
  }
}

export interface OwnedComponent extends Component, PathPermissions {
  readonly type: string;
  readonly uid: number;
}

const LSTAT = `find "$@" -maxdepth 0 -printf '%y %U %G %m %p\\0%l\\0' 2>/dev/null; [ $? -le 1 ]`;
const RECORD = /(.) (\d+) (\d+) (\d+) ([^\0]*)\0([^\0]*)\0/gy;

/** Reads owners and modes. It reads only those ACLs on which a path's trust depends. */
export const permissionsBy = (run: RunUtility): Read<OwnedComponent> => async (paths) => {
  const all: OwnedComponent[] = [];
  for (const batch of batchesOf(paths)) {
    const argv = ["sh", "-c", LSTAT, "sh", ...batch] as const;
    const { status, output } = await runForParsing(run, argv, MAX_OUTPUT);
    if (status !== 0) return refuse(`cannot read the links: exit status ${status}`);
    const found = [...output.matchAll(RECORD)].map(
      ([, type = "", uid, gid, mode = "", path = "", target = ""]): OwnedComponent => ({
        ...{ path, type, target, uid: Number(uid), gid: Number(gid) },
        mode: type === "l" ? 0 : parseInt(mode, 8),
      }),
    );
    const doubtful = found.filter(({ mode, gid }) => gid === 0 && (mode & 0o022) === 0o020);
    const acls = await findAcls(doubtful.map(({ path }) => path), run);
    for (const one of found) all.push({ ...one, hasAcl: acls.has(one.path) });
  }
  return ok(all);
};

/** If a path has vanished, the lines match no paths, so each may have an ACL. */
async function findAcls(paths: readonly string[], run: RunUtility): Promise<ReadonlySet<string>> {
  if (paths.length === 0) return new Set();
  const argv = ["sh", "-c", 'ls -ldnqU -- "$@" 2>/dev/null || :', "sh", ...paths] as const;
  const lines = (await runForParsing(run, argv, MAX_OUTPUT)).output.trim().split("\n");
  return new Set(
    paths.filter((_, at) => lines.length !== paths.length || !/^.{10}[ .]/.test(lines[at] ?? "")),
  );
}
