/** Resolves many paths as the kernel does, with a few runs of find on their host. */
import { dirname, join } from "node:path";
import { ok, refuse, type Result } from "../base/mod.ts";
import { runForParsing, type RunUtility } from "../host/mod.ts";
import { batchesOf, MAX_OUTPUT } from "./file_listing.ts";

/** A file, directory or link, under a path that passes through no link. */
export interface Component {
  readonly path: string;
  /** As find's `%y`. */
  readonly type: string;
  readonly uid: number;
  readonly mode: number;
  /** Empty unless this is a link. */
  readonly target: string;
}

export interface Resolution {
  /** The components that the kernel passes, in order. */
  readonly way: readonly Component[];
  /** The path without links, or null if it does not exist. */
  readonly real: string | null;
}

/** The kernel's limit on nested symbolic links; see path_resolution(7). */
const MAX_LINKS = 40;
const LSTAT = `find "$@" -maxdepth 0 -printf '%y %U %m %p\\0%l\\0' 2>/dev/null; [ $? -le 1 ]`;
const RECORD = /(.) (\d+) (\d+) ([^\0]*)\0([^\0]*)\0/gy;

/** It reads each component once, so use one resolver for only one pass over the files. */
export class PathResolver {
  /** Null for a missing path. */
  readonly #known = new Map<string, Component | null>();

  constructor(private readonly run: RunUtility) {}

  /** Takes absolute paths. */
  async resolve(
    paths: readonly string[],
  ): Promise<Result<ReadonlyMap<string, Resolution>, string>> {
    const resolved = new Map<string, Resolution>();
    for (let pending = paths; pending.length > 0;) {
      const wanted = new Set<string>();
      for (const path of pending) {
        const resolution = this.#walk(path, wanted);
        if (resolution !== null) resolved.set(path, resolution);
      }
      pending = pending.filter((path) => !resolved.has(path));
      for (const batch of batchesOf([...wanted])) {
        const argv = ["sh", "-c", LSTAT, "sh", ...batch] as const;
        const { status, output } = await runForParsing(this.run, argv, MAX_OUTPUT);
        if (status !== 0) return refuse(`cannot read the links: exit status ${status}`);
        for (const path of batch) this.#known.set(path, null);
        for (
          const [, type = "", uid, mode = "", path = "", target = ""] of output.matchAll(RECORD)
        ) {
          this.#known.set(path, { path, type, uid: Number(uid), mode: parseInt(mode, 8), target });
        }
      }
    }
    return ok(resolved);
  }

  /** Returns null at an unknown component, and adds the rest of the path to `wanted`. */
  #walk(path: string, wanted: Set<string>): Resolution | null {
    const way: Component[] = [];
    const names = path.split("/");
    let [real, links] = ["/", 0];
    for (let name; (name = names.shift()) !== undefined;) {
      if (name === "" || name === ".") continue;
      if (name === "..") {
        real = dirname(real);
        continue;
      }
      let next = real === "/" ? `/${name}` : `${real}/${name}`;
      const component = this.#known.get(next);
      if (component === undefined) {
        wanted.add(next);
        for (const later of names) if (!this.#known.has(next = join(next, later))) wanted.add(next);
        return null;
      }
      if (component === null) return { way, real: null };
      way.push(component);
      if (component.type !== "l") real = next;
      else if ((links += 1) > MAX_LINKS) return { way, real: null };
      else {
        names.unshift(...component.target.split("/"));
        if (component.target.startsWith("/")) real = "/";
      }
    }
    return { way, real };
  }
}
