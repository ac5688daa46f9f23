/**
 * Finds the file names in the configuration of a server. It evaluates no variable and
 * no condition, so it skips a name with a variable, and includes one in a disabled block.
 */
import { dirname, resolve } from "node:path";
import type { Bases, Dialect, Reference, Role } from "./dialect.ts";
import { haproxySites, httpdSites, nginxSites } from "./sites.ts";
import { parseBind, zonesIn } from "./zone_files.ts";

const TOKEN = /"(?:\\.|[^"\\\n])*"|'[^'\n]*'|#.*|[\n;{}]|(?:\$\{\w+\}|[^\s;{}])+/g;

function statementsOf(text: string, separators: string): readonly (readonly string[])[] {
  const statements: string[][] = [[]];
  for (const [token] of text.replaceAll("\\\n", " ").matchAll(TOKEN)) {
    if (separators.includes(token)) statements.push([]);
    else if (!/^[#\n]/.test(token)) statements.at(-1)?.push(token.replace(/^(["'])(.*)\1$/, "$2"));
  }
  return statements;
}

function refer(role: Role, name = "", base = "/"): readonly Reference[] {
  if (name.includes("$") && /include|code/.test(role)) return [{ role: "code", pattern: name }];
  // nginx resolves a relative output by a prefix that only its executable knows.
  const isUnknown = /^$|\$|^[\w-]+:/.test(name) || (role === "output" && !name.startsWith("/"));
  return isUnknown ? [] : [{ role, pattern: resolve(base, name) }];
}

/** Parses a language in which a statement's first word decides, and its last word is the file. */
const byFirstWord =
  (separators: string, roles: readonly (readonly [Role, RegExp])[]): Dialect["parse"] =>
  (text, bases) =>
    statementsOf(text, separators).flatMap(([directive = "", ...words]) => {
      if (/^ServerRoot$/i.test(directive) && words[0]?.startsWith("/")) bases.set("root", words[0]);
      const [role] = roles.find(([, names]) => names.test(directive)) ?? [];
      if (role === undefined) return [];
      const names = role === "code" ? words : [words.at(role === "output" ? 0 : -1)];
      return names.flatMap((name) => refer(role, name, bases.get("root")));
    });

const NGINX: Dialect = {
  mains: ["/etc/nginx/nginx.conf"],
  fileOption: "-c",
  rootOf: dirname,
  sitesIn: (text) => nginxSites(statementsOf(text, ";{}")),
  parse: byFirstWord(";{}", [
    ["include", /^include$/],
    ["certificate", /^(\w+_)?ssl_certificate$/],
    ["key", /^(\w+_)?ssl_certificate_key$/],
    ["data", /^(\w+_)?ssl_((client|trusted)_certificate|crl|password_file)$/],
    ["data", /^ssl_dhparam$/],
    ["users", /^auth_basic_user_file$/],
    ["code", /^(load_module|perl_(modules|require)|js_(import|path))$/],
    ["output", /^((access|error)_log|pid|\w+_(temp|cache)_path)$/],
  ]),
};

const HTTPD: Dialect = {
  mains: ["/etc/httpd/conf/httpd.conf", "/etc/apache2/apache2.conf"],
  fileOption: "-f",
  rootOption: "-d",
  rootOf: (main) => dirname(main).replace(/\/conf$/, ""),
  sitesIn: (text) => httpdSites(statementsOf(text, "\n")),
  parse: byFirstWord("\n", [
    ["include", /^Include(Optional)?$/i],
    ["certificate", /^SSLCertificateFile$/i],
    ["key", /^SSLCertificateKeyFile$/i],
    ["data", /^SSL\w+File$/i],
    ["users", /^Auth(User|Group)File$/i],
    ["code", /^(Load(Module|File)|Perl(Config)?Require)$/i],
    ["output", /^Sec(AuditLog2?|DebugLog)$/i],
  ]),
};

const LIGHTTPD: Dialect = {
  mains: ["/etc/lighttpd/lighttpd.conf"],
  fileOption: "-f",
  rootOf: dirname,
  parse: (text, bases) =>
    byFirstWord("\n{}", [
      ["include", /^include$/],
      ["certificate", /^ssl\.pemfile$/],
      ["key", /^ssl\.privkey$/],
      ["data", /^ssl\.ca-file$/],
      ["code", /^include_shell$/],
    ])(text.replaceAll("=", " = "), bases),
};

/** HAProxy also loads a key from beside the certificate. */
function haproxyCertificate(name: string | undefined, bases: Bases): readonly Reference[] {
  return refer("certificate", name, bases.get("crt-base") ?? bases.get("root")).flatMap((one) => [
    one,
    ...refer(
      "key",
      `${
        bases.has("ssl-load-extra-del-ext") ? one.pattern.replace(/\.crt$/, "") : one.pattern
      }.key`,
    ),
  ]);
}

export const parseCertificateList: Dialect["parse"] = (text, bases) =>
  statementsOf(text, "\n").flatMap(([name]) => haproxyCertificate(name, bases));

const HAPROXY: Dialect = {
  mains: ["/etc/haproxy/haproxy.cfg"],
  fileOption: "-f",
  rootOption: "-C",
  rootOf: () => "/",
  sitesIn: (text) => haproxySites(statementsOf(text, "\n")),
  parse: (text, bases) =>
    statementsOf(text, "\n").flatMap((words) =>
      words.flatMap((word, at) => {
        const [next, root] = [words[at + 1], bases.get("root")];
        if (/^((crt|ca|key)-base|ssl-load-extra-del-ext)$/.test(word)) bases.set(word, next ?? "");
        if (word === "crt") return haproxyCertificate(next, bases);
        if (word === "crt-list") return refer("list", next, root);
        if (word === "key" && words[0] === "load") return refer("key", next, bases.get("key-base"));
        if (/^(ca|crl)-file$/.test(word)) return refer("data", next, bases.get("ca-base") ?? root);
        if (word === "lua-prepend-path") return refer("code", next?.replace(/[^/]*\?.*/, ""), root);
        if (word.startsWith("lua-load")) {
          return [...refer("code", next, root), ...refer("data", next, root)];
        }
        if (/^(-f|ssl-dh-param-file)$/.test(word)) return refer("data", next, root);
        if (word === "errorfile") return refer("data", words.at(-1), root);
        return refer("data", /\bmap\w*\(([^,)]+)/.exec(word)?.[1], root);
      })
    ),
};

const BIND: Dialect = {
  mains: ["/etc/named.conf", "/etc/bind/named.conf"],
  fileOption: "-c",
  takesOperand: true,
  rootOf: dirname,
  parse: parseBind,
  sitesIn: zonesIn,
};

/** By the name of the program. */
export const DIALECTS: ReadonlyMap<string, Dialect> = new Map([
  ...["nginx", "openresty"].map((name) => [name, NGINX] as const),
  ...["httpd", "apache2", "apachectl", "apache2ctl"].map((name) => [name, HTTPD] as const),
  ["haproxy", HAPROXY],
  ["lighttpd", LIGHTTPD],
  ["named", BIND],
  ["named-checkconf", BIND],
]);
