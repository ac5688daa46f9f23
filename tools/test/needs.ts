/** Finds and installs what suites need of this machine. */
import { ROOT } from "../checkout.ts";
import { exitWithError, runCommand } from "../command.ts";
import type { Need, Suite } from "./suites.ts";

const IS_MET: Readonly<Record<Need, () => boolean | Promise<boolean>>> = {
  // The runner builds it.
  "dist/hb": () => true,
  "root": () => Deno.uid() === 0,
  "git history": async () =>
    (await runCommand(["git", "-C", ROOT, "rev-parse", "--is-shallow-repository"])).output ===
    "false\n",
  "micromamba": async () => (await runCommand(["micromamba", "--version"])).code === 0,
  "promtool": async () => (await runCommand(["promtool", "--version"])).code === 0,
};

/** The whole package would enable its server on the booted test hosts, which share /usr. */
const INSTALL_PROMTOOL = `cd "$(mktemp -d)"; trap 'rm -r "$PWD"' EXIT
apt-get -qq update; apt-get -qq download prometheus
dpkg-deb -x prometheus_*.deb files; install files/usr/bin/promtool /usr/local/bin/`;

/** Omits the packages, because a test that lacks a program skips itself and names it. */
export async function unmetNeeds({ needs = [] }: Suite): Promise<readonly Need[]> {
  const met = await Promise.all(needs.map((need) => IS_MET[need]()));
  return needs.filter((_, at) => !met[at]);
}

/** Names everything that the suite lacks, including packages. */
export const lacksOf = async (suite: Suite): Promise<string> =>
  [...await unmetNeeds(suite), ...await missingPackages([suite])].join(", ");

async function missingPackages(suites: readonly Suite[]): Promise<readonly string[]> {
  const wanted = new Set(suites.flatMap(({ packages }) => packages?.split(/\s+/) ?? []));
  const { output } = await runCommand(["dpkg-query", "-Wf", "${db:Status-Status} ${Package}\n"]);
  return [...wanted.difference(new Set(output.match(/(?<=^installed ).+/gm)))];
}

export async function installPackages(suites: readonly Suite[]): Promise<void> {
  const missing = await missingPackages(suites);
  if (missing.length > 0) {
    console.log(`Installing ${missing.join(" ")}`);
    await install(["apt-get", "-qq", "update"]);
    await install(["apt-get", "-qq", "install", "-y", "--no-install-recommends", ...missing]);
  }
  if (suites.some(({ needs }) => needs?.includes("promtool")) && !await IS_MET.promtool()) {
    await install(["sh", "-ec", INSTALL_PROMTOOL]);
  }
}

async function install(argv: readonly [string, ...string[]]): Promise<void> {
  // RUNLEVEL keeps the packages from starting their services.
  const env = { DEBIAN_FRONTEND: "noninteractive", RUNLEVEL: "1" };
  const { code, output } = await runCommand(argv, { env });
  if (code !== 0) {
    exitWithError(`Cannot install the packages; this needs root on Debian:\n${output}`);
  }
}
