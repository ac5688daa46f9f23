/** The form of `parseArgs` that hb uses: every option is a collected string. `_` has the operands. */
export function parseArgs(
  args: readonly string[],
  options: { readonly string: readonly string[]; readonly collect: readonly string[] },
): { readonly _: readonly string[] } & Readonly<Record<string, readonly string[]>>;

/** The form that the build tasks use. `unknown` receives each operand and each other option. */
export function parseArgs<Name extends string>(
  args: readonly string[],
  options: { readonly string: readonly Name[]; readonly unknown: (argument: string) => boolean },
): Readonly<Partial<Record<Name, string>>>;
