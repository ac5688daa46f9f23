/** `deno task package [rpm|deb] [--release=N]`: builds dist/hb, its packages and their checksums. */
import { basename } from "node:path";
import project from "../deno.json" with { type: "json" };
import { must } from "../src/lab/command.ts";
import { giveUp, run } from "./command.ts";
import { buildDeb } from "./package/deb.ts";
import { buildRpm } from "./package/rpm.ts";
import { ROOT } from "./suite.ts";

const FORMATS = [
  { name: "rpm", build: buildRpm, tool: "rpmbuild", from: "rpm-build (RHEL) or rpm (Debian)" },
  { name: "deb", build: buildDeb, tool: "dpkg-deb", from: "dpkg" },
] as const;
const USAGE = "Usage: deno task package [rpm|deb] [--release=N]";

let release = 1;
for (const argument of Deno.args) {
  const [, number] = /^--release=([1-9]\d{0,14})$/.exec(argument) ?? [];
  if (number !== undefined) release = Number(number);
  else if (!FORMATS.some(({ name }) => name === argument)) {
    giveUp(`Invalid argument: ${argument}\n${USAGE}`);
  }
}
const named = FORMATS.filter(({ name }) => Deno.args.includes(name));
const formats = named.length > 0 ? named : FORMATS;
for (const { name, tool, from } of formats) {
  if ((await run([tool, "--version"])).code === 0) continue;
  giveUp(`Cannot build the ${name} package: ${tool} is missing; install ${from}\n${USAGE}`);
}

// Always rebuild, so that the executable and the support files come from the same sources.
const built = await run([Deno.execPath(), "task", "--quiet", "build"], { cwd: ROOT, shown: true });
if (built.code !== 0) Deno.exit(built.code);

const directory = `${ROOT}/dist`;
const { version } = project;
const options = { executable: `${directory}/hb`, version, release, gzipLevel: 6, directory };
const names: string[] = [];
for (const { build } of formats) {
  names.push(basename(await build(options).catch((error: Error) => giveUp(error.message))));
}
const sums = await must(["env", "-C", directory, "sha256sum", "hb", ...names]);
await Deno.writeTextFile(`${directory}/SHA256SUMS`, sums);
for (const name of [...names, "SHA256SUMS"]) console.log(`Built dist/${name}`);
