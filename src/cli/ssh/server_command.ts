/** Finds the command line of a known server, also behind an init script. */
import { basename, resolve } from "node:path";
import { shellCommand, shellProgram } from "../../base/mod.ts";
import { readStartCommand } from "../../host/mod.ts";
import { trustShellCode } from "../../files/paths/mod.ts";
import {
  type KnownProgram,
  knownProgramsOf,
  optionsAmong,
  PACKAGED_PROGRAM,
} from "../../model/mod.ts";
import { type RootShellHost, sh } from "./host.ts";
import MAIN_PROCESS from "./main_process.sh" with { type: "text" };

export interface ServerCommand {
  /** Empty if hb cannot find the command, or if another user than root can change it. */
  readonly argv: readonly string[];
  /** `process` and `script` mean that the unit starts an init script. */
  readonly source: "unit" | "process" | "script";
}

const INIT_SCRIPT = /\/init\.d\//;

export async function readServerCommand(host: RootShellHost, unit: string): Promise<ServerCommand> {
  const start = await readStartCommand(host, unit);
  const [script = ""] = start;
  const [known] = knownProgramsOf(unit);
  if (known === undefined) return { argv: start, source: "unit" };
  if (!INIT_SCRIPT.test(script)) {
    return { argv: await withDefaultFile(host, known, start), source: "unit" };
  }
  const line = await host.run(
    shellCommand(["sh", "-c", shellProgram(MAIN_PROCESS), "sh", unit, basename(known.path)]),
  );
  const running = line.match(/\S+/g);
  const argv = running ?? await commandInScript(host, known, script);
  const isTrusted = argv[0] !== undefined && await host.succeeds(trustShellCode(argv[0]));
  return {
    argv: isTrusted ? await withDefaultFile(host, known, argv) : [],
    source: running === null ? "script" : "process",
  };
}

/** Reads a script that names one program and at most one file, directly or in plain variables. */
async function commandInScript(
  host: RootShellHost,
  known: KnownProgram,
  script: string,
): Promise<readonly string[]> {
  if (!await host.succeeds(trustShellCode(script))) return [];
  const variables = new Map<string, string>();
  const words = (await host.read(script) ?? "").split("\n").flatMap((line) => {
    const text = line.replaceAll(/(^|\s)#.*|["']/g, "")
      .replaceAll(/\$\{(\w+)\}|\$(\w+)/g, (all, one, other) => variables.get(one ?? other) ?? all);
    const [, name, value = ""] = /^\s*(\w+)=(.*)/.exec(text) ?? [];
    if (name === undefined) return [text.split(/[\s;`()]+/)];
    variables.set(name, value);
    return [];
  });
  const programs: string[] = [];
  for (const word of new Set(words.flat())) {
    if (!word.startsWith("/") || !word.endsWith(known.path) || INIT_SCRIPT.test(word)) continue;
    if (await host.succeeds(sh`test -f ${word} && test -x ${word}`)) programs.push(word);
  }
  const [program, ambiguous] = programs;
  if (program === undefined || ambiguous !== undefined) return [];
  const calls = words.flatMap((all) =>
    all.includes(program) ? all.slice(all.indexOf(program)) : []
  );
  const argv = [program];
  for (const name of [...known.options ?? [], ...known.fileOptions]) {
    const [value, other] = new Set(optionsAmong(calls, [name]).map(({ value }) => value));
    if (other !== undefined || value?.includes("$")) return [];
    if (value !== undefined) argv.push(name, value);
  }
  return argv;
}

/** An nginx that was built from source has its own default file, which its help shows. */
async function withDefaultFile(
  host: RootShellHost,
  known: KnownProgram,
  argv: readonly string[],
): Promise<readonly string[]> {
  const [path = ""] = argv;
  if (!path.endsWith("/nginx") || PACKAGED_PROGRAM.test(path)) return argv;
  if (optionsAmong(argv, known.fileOptions).length > 0) return argv;
  if (!await host.succeeds(trustShellCode(path))) return argv;
  const { output } = await host.runUtility([path, "-h"]);
  const [prefix, file] = ["-p", "-c"].map((name) =>
    optionsAmong(argv, [name])[0]?.value ??
      new RegExp(`^ +${name} .*\\(default: (\\S+)\\)`, "m").exec(output)?.[1]
  );
  return prefix?.startsWith("/") && file ? [...argv, "-c", resolve(prefix, file)] : argv;
}
