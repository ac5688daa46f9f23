/**
 * Renames the files of a bundle after its content.
 *
 * The bundler's hash in a name also covers the path from the checkout to Deno's cache, so it differs
 * between build hosts. A new hash has the same length, which keeps the source maps valid. It covers
 * the whole bundle, so a stack trace matches only the maps of its own build.
 */
import { digestOf } from "./checkout.ts";

const HASHED_NAME = /(?<="\.\/)[\w.-]+-[A-Z\d]{8}\.js(?=")/g;
const HASH = /[A-Z\d]{8}(?=\.js$)/;

export function renameByContent(directory: string, entry: string): void {
  // The order in which imports reach the files does not depend on their names.
  const texts = new Map([[entry, ""]]);
  for (const name of texts.keys()) {
    const text = Deno.readTextFileSync(`${directory}/${name}`);
    texts.set(name, text);
    for (const other of text.match(HASHED_NAME) ?? []) texts.set(other, texts.get(other) ?? "");
  }
  const names = [...texts.keys()];
  const content = digestOf(
    [...texts.values()].join("\0").replaceAll(HASHED_NAME, (name) => `${names.indexOf(name)}`),
  );
  const renamed = (name: string): string =>
    name.replace(HASH, digestOf(`${content} ${names.indexOf(name)}`).slice(0, 8).toUpperCase());
  for (const [name, text] of texts) {
    Deno.writeTextFileSync(`${directory}/${name}`, text.replaceAll(HASHED_NAME, renamed));
    for (const suffix of ["", ".map"]) {
      Deno.renameSync(`${directory}/${name}${suffix}`, `${directory}/${renamed(name)}${suffix}`);
    }
  }
}
