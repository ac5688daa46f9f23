/** Quotes a string as one argument of a POSIX shell command. */
export const quoteShellArgument = (text: string): string =>
  /^[\w./:@%+=-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;

export const shellCommand = (argv: readonly string[]): string =>
  argv.map(quoteShellArgument).join(" ");
