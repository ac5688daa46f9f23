/** Applies the trust rule to many files of any host. */
import { shellCommand } from "../base/mod.ts";
import type { FailingShell } from "./names/include_reader.ts";
import { type OwnedComponent, PathResolver, permissionsBy } from "./path_resolver.ts";
import { isTrusted } from "./paths/mod.ts";

export class FileTrust {
  readonly #resolver: PathResolver<OwnedComponent>;
  readonly #isTrusted = new Map<string, boolean>();

  constructor(private readonly host: FailingShell) {
    this.#resolver = new PathResolver(
      permissionsBy(async (argv) => ({ status: 0, output: await host.run(shellCommand(argv)) })),
    );
  }

  async readAhead(paths: readonly string[]): Promise<void> {
    const found = await this.#resolver.resolve(paths.filter((one) => !this.#isTrusted.has(one)));
    if (!found.ok) this.host.fail(found.problem);
    // A listing that failed has not even the root directory.
    for (const [path, one] of found.value) {
      this.#isTrusted.set(path, one.way.length > 0 && isTrusted(one));
    }
  }

  async test(path: string): Promise<boolean> {
    await this.readAhead([path]);
    return this.#isTrusted.get(path) === true;
  }
}
