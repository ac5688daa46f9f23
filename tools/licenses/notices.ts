/** Collects the licenses of the third-party code in an executable. */
import { gunzipSync } from "node:zlib";
import { exitWithError } from "../command.ts";
import type { Library } from "../libraries.ts";
import { formatSection } from "./section.ts";

/** The file beside an executable that has the licenses of its runtime and libraries. */
export const licensesPathOf = (executable: string): string => `${executable}.licenses.txt`;

const stored = (name: string): Uint8Array => Deno.readFileSync(new URL(name, import.meta.url));
const decode = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

const DENO = { file: "deno.txt", source: "the file LICENSE of the npm package deno 2.9.11" };

/** The texts for the npm packages that contain no license file. */
const ABSENT: Readonly<Record<string, typeof DENO>> = {
  // Each of its files names the Deno authors and the MIT license.
  "deno-std": DENO,
  saxes: { file: "saxes.txt", source: "the file LICENSE in https://github.com/lddubeau/saxes" },
};

function librarySection({ name, version, localPath: directory }: Library): string {
  const { license } = JSON.parse(Deno.readTextFileSync(`${directory}/package.json`));
  const files = [...Deno.readDirSync(directory)].map(({ name }) => name).sort()
    .filter((name) => /^(licen[sc]e|copying|notice)/i.test(name));
  const substitute = files.length === 0 ? ABSENT[name] : undefined;
  if (typeof license !== "string" || (files.length === 0 && substitute === undefined)) {
    exitWithError(`Cannot find the license of ${name} ${version}; see tools/licenses/notices.ts`);
  }
  return formatSection({
    software: `npm package ${name} ${version}`,
    license,
    source: substitute?.source ?? `the package's ${files.join(", ")}`,
    text: substitute === undefined
      ? files.map((file) => Deno.readTextFileSync(`${directory}/${file}`)).join("\n")
      : decode(stored(substitute.file)),
  });
}

const HEADER = `The hb executable contains the following third-party software.

The list of npm packages is exact. The list for the Deno runtime is not, because
Deno publishes none. Its Rust crates are those of conda-forge's builds of the
deno program 2.4.5 and 2.8.0. It therefore names crates that the runtime lacks,
and omits any that later versions have added. It may also omit C, C++ and
JavaScript code that Deno, V8 or a crate has copied from other projects.
`;

export const thirdPartyLicenses = (libraries: readonly Library[], deno: string): string =>
  [
    HEADER,
    ...libraries.map(librarySection),
    formatSection({
      software: `The runtime, Deno ${deno}`,
      license: "MIT",
      source: DENO.source,
      text: decode(stored(DENO.file)),
    }),
    decode(stored("runtime.txt")),
    decode(gunzipSync(stored("crates.txt.gz"))),
  ].join("\n");
