/** Quotes a string as one argument of a POSIX shell command. */
export const quoteShellArgument = (text: string): string =>
  /^[\w./:@%+=-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
