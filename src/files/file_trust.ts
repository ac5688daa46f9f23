/**
 * Decides whether only root can change a file. `trust.sh` has the rule, but runs a process for each
 * component of a path. The owners and modes, read for many files together, decide the usual cases.
 */
import { shellCommand } from "../base/mod.ts";
import { type Component, PathResolver, type Resolution } from "./path_resolver.ts";
import { trustShellCode } from "./paths/mod.ts";
import type { FailingShell } from "./names/include_reader.ts";

const STICKY = 0o1000;
const WRITABLE_BY_OTHERS = 0o022;

export class FileTrust {
  readonly #resolver: PathResolver;
  readonly #resolved = new Map<string, Resolution>();

  constructor(private readonly host: FailingShell) {
    this.#resolver = new PathResolver(async (argv) => ({
      status: 0,
      output: await host.run(shellCommand(argv)),
    }));
  }

  async readAhead(paths: readonly string[]): Promise<void> {
    const found = await this.#resolver.resolve(paths.filter((one) => !this.#resolved.has(one)));
    if (!found.ok) this.host.fail(found.problem);
    for (const [path, resolution] of found.value) this.#resolved.set(path, resolution);
  }

  async test(path: string): Promise<boolean> {
    await this.readAhead([path]);
    const { way = [], real = null } = this.#resolved.get(path) ?? {};
    if (way.some(({ uid }) => uid !== 0)) return false;
    return real !== null && way.every(isProtected) ||
      await this.host.succeeds(trustShellCode(path));
  }
}

/** In a sticky directory, users can add files but cannot replace root's. */
const isProtected = ({ type, mode }: Component): boolean =>
  type === "l" || (mode & WRITABLE_BY_OTHERS) === 0 || (type === "d" && (mode & STICKY) !== 0);
