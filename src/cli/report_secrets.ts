/**
 * Takes secrets out of a report. What goes into it is written by hb, agents, systemd and the kernel, so each
 * text is looked through twice: for the secrets that are known here, and for what looks like one.
 */
import {
  blotted,
  type ClusterConfig,
  formatAgentRef,
  isSecretName,
  secretsAmong,
} from "../model/mod.ts";
import type { AgentsAnswer } from "./ask_agents.ts";
import { withoutArguments } from "./report_config.ts";
import type { World } from "./world.ts";

/** `-pX`, `-P X`, `-a X`, `-w X`, `-u user:X` and `MYSQL_PWD=X`, unless X is a number or a path. */
const PASSWORD_ARGUMENT =
  /(?:\s-[pPaw] ?|\s(?:-u|--user)[ =]?[^\s:]*:|PWD=)["']?(?!\d+\b|[-/])([^\s"']+)/g;

/** The values of keys, passwords and other secrets in the configuration and in the files that it names. */
export async function knownSecrets(
  config: ClusterConfig,
  agents: AgentsAnswer,
  world: World,
): Promise<readonly string[]> {
  const { keysFile, arbiter, heartbeat, resources, fencing } = config;
  const files = [keysFile, arbiter?.passwordFile ?? [], heartbeat?.authkeys ?? []].flat();
  const texts = await Promise.all(files.map((path) => world.readFile(path)));
  // In a line of keys the secret comes last; a file with a password has nothing else.
  const words = texts.flatMap((text) => text.ok ? text.value.split("\n") : [])
    .map((line) => line.trim()).filter((line) => !line.startsWith("#"))
    .flatMap((line) => [line, line.split(/\s+/).at(-1) ?? ""]);
  const named = (agent: string) => {
    const said = agents.get(agent);
    return said?.ok ? said.value.parameters.flatMap(({ name, secret }) => secret ? name : []) : [];
  };
  const { commands } = withoutArguments(config);
  const passwords = commands.flatMap((line) =>
    [...line.matchAll(PASSWORD_ARGUMENT)].flatMap(([, value]) => value ?? [])
  );
  const values = [
    ...words,
    ...commands.filter((line) => line.includes(" ")),
    ...passwords,
    ...resources.flatMap(({ check }) => Object.values(check?.headers ?? {})),
    ...config.alerts.flatMap(({ headers }) => Object.values(headers)),
  ];
  const secrets = [
    ...secretsAmong(Object.fromEntries(values.map((secret, index) => [`secret${index}`, secret]))),
    ...resources.flatMap(({ agent, params }) => [
      ...secretsAmong(params, named(formatAgentRef(agent))),
      ...agent.class === "heartbeat" ? secretsAmong({ words: agent.args.join(" ") }) : [],
    ]),
    ...fencing.devices.flatMap(({ agent, params }) => [
      ...secretsAmong(params, agent.kind === "fence" ? named(agent.name) : []),
      ...agent.kind === "command" ? secretsAmong({ words: agent.command.join(" ") }) : [],
    ]),
  ];
  return [...new Set(secrets)];
}

/** `passwd = "…"` of TOML, `"token": "…"` of JSON, in all their quotes. */
const SETTING = /(["']?)([\w-]+)\1(\s*[=:]\s*)("(?:[^"\\]|\\.)*"|'[^']*'|[^\s"',;&}\]]+)/g;
/** `https://user:SECRET@host`, `https://SECRET@host` */
const IN_ADDRESS = /(:\/\/)[^\s/@"']+@/g;
const BEARER = /\b(bearer|basic)\s+[\w.~+/=-]{8,}/gi;

/** The path and query of a webhook's URL are its password. */
const URL_PATH = /(\bhttps?:\/\/[^\s/?"'\\]+)[/?][^\s"'\\]+/g;
/** A configuration error may quote a line that hb could not parse, so its secrets are unknown. */
const ERROR_IN_TEXT = /(:\d+:\d+: error: ).*/g;
const ERROR_IN_JSON = /(:\d+:\d+: error: )(?:[^"\\\n]|\\.)*/g;

/** Keeps only the position of each configuration error. */
export const withoutQuotedLines = (path: string, text: string): string =>
  text.replace(/\.jsonl?$/.test(path) ? ERROR_IN_JSON : ERROR_IN_TEXT, "$1****");

export function cleaned(text: string, secrets: readonly string[]): string {
  // One secret may contain another.
  return blotted(text, secrets.toSorted((one, other) => other.length - one.length))
    .replace(IN_ADDRESS, "$1****@")
    .replace(URL_PATH, "$1/****")
    .replace(BEARER, "$1 ****")
    .split("\n")
    .map((line) => blotted(line, secretsAmong({ line })))
    .join("\n")
    .replace(SETTING, (whole, quote: string, name: string, sign: string, value: string) => {
      if (!isSecretName(name) || /^(null|true|false|\d{1,3})$/.test(value)) return whole;
      // A number in JSON becomes a text there.
      const mark = /^["']/.exec(value)?.[0] ?? (sign.includes(":") ? quote : "");
      return `${quote}${name}${quote}${sign}${mark}****${mark}`;
    });
}
