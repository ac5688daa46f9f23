/** Reads the sites' names from the files of nginx or httpd, without following their includes. */
import { shellCommand } from "../../base/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";

interface VirtualHost {
  readonly aliases: readonly string[];
  /** Empty if the block names no port. */
  readonly ports: readonly number[];
}

export interface ServerNames {
  /** They may include those of unused files, so a caller must try them. */
  readonly names: readonly string[];
  /** Every name, also wildcards, addresses and those of `ServerAlias`. */
  readonly aliases: readonly string[];
  readonly virtualHosts: readonly VirtualHost[];
  /** The files have a `return 200`. */
  readonly hasReturn: boolean;
}

const LINES = String
  .raw`server_?name|serveralias|return\s+200|\bserver\s*(\{|$)|listen|virtualhost`;
const NAMES = /\bserver_?name[ \t]+([^;\n]+)/gi;
const ALIASES = /\bserver(?:_?name|alias)[ \t]+([^;\n]+)/gi;
const BLOCK_START = /\bserver\s*(?:\{|$)|(?=<virtualhost)/gim;
const PORTS = /(?:\blisten|<virtualhost)\s+(?:[^\s;>]*:)?(\d+)[\s;>]/gi;

const wordsAfter = (directive: RegExp, text: string): readonly string[] =>
  [...text.matchAll(directive)].flatMap(([, list = ""]) => list.toLowerCase().split(/[\s"']+/));

export async function readServerNames(
  host: RootShellHost,
  files: readonly string[],
): Promise<ServerNames> {
  const lines = files.length === 0 ? "" : (await host.shell.run(
    "timeout 20 grep -RhsIi -D skip --exclude-dir='*-available' -E " +
      shellCommand([LINES, ...files]),
  )).stdout;
  const text = lines.replaceAll(/#.*/g, "");
  const blocks = text.split(/<\/virtualhost>/i).flatMap((part) =>
    ` ${part}`.split(BLOCK_START).slice(1)
  );
  return {
    names: [...new Set(wordsAfter(NAMES, text))]
      .filter((name) => /^([a-z\d-]+\.)+[a-z]+$/.test(name) && URL.canParse(`http://${name}`)),
    aliases: wordsAfter(ALIASES, text),
    virtualHosts: blocks.map((block) => ({
      aliases: wordsAfter(ALIASES, block),
      ports: wordsAfter(PORTS, block).map(Number),
    })),
    hasReturn: /\breturn\s+200\b/.test(text),
  };
}
