/**
 * The overload of `parseArgs` that the tools use. The result's `_` field lists the operands.
 *
 * The `unknown` callback is called for each undeclared option and each operand. Only options have a
 * `key`. If the callback returns false, the argument is dropped.
 */
export function parseArgs(
  args: readonly string[],
  options: {
    readonly boolean: readonly string[];
    readonly string: readonly string[];
    readonly collect: readonly string[];
    readonly alias: Readonly<Record<string, string>>;
    readonly unknown: (argument: string, key?: string) => boolean;
  },
): { readonly _: readonly string[] } & Readonly<Record<string, boolean | readonly string[]>>;

/**
 * The overload of `parseArgs` that the build tasks use. The `unknown` callback receives each
 * operand and each undeclared option.
 */
export function parseArgs<Name extends string>(
  args: readonly string[],
  options: { readonly string: readonly Name[]; readonly unknown: (argument: string) => boolean },
): Readonly<Partial<Record<Name, string>>>;
