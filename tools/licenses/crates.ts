/**
 * `deno run -A tools/licenses/crates.ts THIRDPARTY.yml…`: rewrites crates.txt.gz from the lists of Rust crates in
 * conda-forge's packages of Deno. Deno publishes no such list for its own builds.
 */
import { gzipSync } from "node:zlib";
import { parse } from "npm:deno-std@1.6.0/yaml/parse.js";
import { wrapWords } from "../../src/cli/help/help.ts";
import { exitWithError } from "../command.ts";
import { formatSection, type LicenseSection } from "./section.ts";

interface Crate {
  readonly package_name: string;
  readonly license: string;
  readonly licenses: readonly { readonly license: string; readonly text: string }[];
}

const MISSING = "NOT FOUND";

/** Returns the licenses that apply. Of alternatives, it takes one with a text, and prefers MIT. */
function sectionsOf({ package_name: software, license, licenses }: Crate): LicenseSection[] {
  const textOf = (name: string): string =>
    licenses.find((each) => each.license === name)?.text ?? MISSING;
  const section = (license: string, text: string): LicenseSection =>
    text === MISSING
      ? { software, license, source: "nowhere", text: "conda-forge's list has no text for these." }
      : { software, license, source: "THIRDPARTY.yml in conda-forge's packages of Deno", text };
  if (license.startsWith("License specified in file")) {
    return [section(`LicenseRef-${software}`, licenses[0]?.text ?? MISSING)];
  }
  return license.replaceAll(/[()]/g, "").split(" AND ").map((term) => {
    const names = term.split(/ OR | ?\/ ?/)
      .toSorted((one, other) => Number(other === "MIT") - Number(one === "MIT"));
    const name = names.find((name) => textOf(name) !== MISSING) ?? names[0] ?? term;
    return section(name.replace(/\+$/, ""), textOf(name));
  });
}

if (Deno.args.length === 0) {
  exitWithError("Usage: deno run -A tools/licenses/crates.ts THIRDPARTY.yml…");
}
const sections = Deno.args
  .flatMap((path) =>
    (parse(Deno.readTextFileSync(path)) as { third_party_libraries: Crate[] }).third_party_libraries
  )
  .flatMap(sectionsOf);
const alike = Map.groupBy(sections, ({ license, text }) => license + text.replaceAll(/\s+/g, ""));
const merged = [...alike.values()].map((group) => {
  const names = [...new Set(group.map(({ software }) => software))].sort();
  const software = wrapWords(["Rust crates:", ...names], "").join("\n");
  return formatSection({ ...group[0]!, software });
});
await Deno.writeFile(
  new URL("crates.txt.gz", import.meta.url),
  gzipSync(merged.sort().join("\n").replaceAll("\r", "")),
);
