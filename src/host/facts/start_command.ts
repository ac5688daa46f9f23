/** Reads the command with which systemd starts a unit, whether or not the unit runs. */
import { shellCommand } from "../../base/mod.ts";
import { trustShellCode } from "../../files/paths/mod.ts";

/** This host, or one that a command reaches by SSH. */
export interface Shell {
  /** Returns the standard output. */
  run(script: string): Promise<string>;
  succeeds(script: string): Promise<boolean>;
  /** Returns null for a missing file. */
  read(path: string): Promise<string | null>;
}

const unquote = (text: string): string => text.replace(/^(["'])(.*)\1$/, "$2");
const wordsOf = (text: string): readonly string[] =>
  (text.match(/"[^"]*"|'[^']*'|\S+/g) ?? []).map(unquote);

/**
 * Returns the program and its arguments, with variables expanded as in systemd.service(5). The list
 * is empty if the unit has no ExecStart, or uses a variable that systemctl may have hidden or that
 * another user than root can set. systemctl does not quote an argument that contains a space, so
 * such an argument is split.
 */
export async function readStartCommand(
  host: Shell,
  unit: string,
): Promise<readonly string[]> {
  const text = await host.run(
    `systemctl show -p ExecStart,Environment,EnvironmentFiles ${shellCommand([unit])}`,
  );
  const [, path, argv = ""] =
    /^ExecStart=\{ path=(.*?) ; argv\[\]=(.*?) ; ignore_errors=/m.exec(text) ?? [];
  if (path === undefined) return [];
  const used = [...argv.matchAll(/\$\{?(\w+)/g)].map(([, name = ""]) => name);
  const assignments = [...wordsOf(/^Environment=(.*)$/m.exec(text)?.[1] ?? "")];
  for (const [, file = ""] of text.matchAll(/^EnvironmentFiles=(.*) \(ignore_errors=\w+\)$/gm)) {
    if (used.length === 0) break;
    if (!await host.succeeds(trustShellCode(file))) return [];
    assignments.push(...(await host.read(file) ?? "").replaceAll("\\\n", "").split("\n"));
  }
  const variables = new Map(assignments.flatMap((line) => {
    const [, name, value = ""] = /^\s*(\w+)\s*=(.*)$/.exec(line) ?? [];
    return name === undefined ? [] : [[name, unquote(value.trim())] as const];
  }));
  // systemd 239 prints this in place of a variable that contains a space.
  if (assignments.includes("[unprintable]") && used.some((one) => !variables.has(one))) return [];
  const valueOf = (name: string): string => variables.get(name) ?? "";
  const expand = (word: string): readonly string[] =>
    /^\$\w+$/.test(word)
      ? wordsOf(valueOf(word.slice(1)))
      : [word.replaceAll(/\$\{(\w+)\}/g, (_, name) => valueOf(name))];
  return [path, ...argv.split(" ").slice(1).flatMap(expand)];
}
