/** Composes the packages' scripts from the shell functions in scripts.sh. */
import library from "./scripts.sh" with { type: "text" };

const FUNCTIONS = library.trimEnd().split("\n\n").flatMap((text) => {
  const name = /^\w+(?=\(\) \{)/m.exec(text)?.[0];
  return name === undefined ? [] : [{ name, text }];
});

/** Returns a script that runs `call`, and defines only the functions that it needs. */
export function maintainerScript(call: string): string {
  let script = `${call}\n`;
  // Callers follow their functions in scripts.sh, so one pass from the end finds all of them.
  for (const { name, text } of FUNCTIONS.toReversed()) {
    if (new RegExp(`^[^#\n]*\\b${name}\\b`, "m").test(script)) script = `${text}\n\n${script}`;
  }
  return `set -e\n\n${script}`;
}
