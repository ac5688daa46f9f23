/** Runs firewall-cmd and reads firewalld's zones. */
import {
  buildFirewallCmdArgv,
  type FirewalldRules,
  type FirewalldRuleSetName,
  type FirewallProtocol,
  type FirewallZone,
} from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { filteredBy, runForParsing, type UtilityResult } from "../system/utility.ts";

export interface FirewalldHostIo {
  readonly runTool: (
    argv: readonly [string, ...string[]],
    keptBytes?: number,
  ) => Promise<UtilityResult>;
  readonly readFile: (path: string) => Promise<Result<string, string>>;
}

const OUTPUT_BYTES = 512 * 1024;
/** The exit status of timeout(1) after it has ended the command. */
const TIMEOUT_EXPIRED = 124;

/** Omits the rich and direct rules that admit nothing. fail2ban adds one for each banned address. */
const WITHOUT_BANS = `/^[ \\t]+rule / && !/accept|forward-port/ { next }
/^(ipv4|ipv6|eb) / && !/-j (ACCEPT|DNAT|REDIRECT)/ { next }
{ print }`;

/**
 * Runs firewall-cmd with a time limit. Without the limit, a hung firewalld could make `hb check`
 * fail, and that check runs before an upgrade.
 */
export async function runFirewallCmd(
  host: FirewalldHostIo,
  scope: FirewalldRuleSetName,
  ...options: readonly string[]
): Promise<Result<string, string>> {
  const argv = buildFirewallCmdArgv(scope, ...options);
  const limited = ["timeout", "25", ...argv] as const;
  const listsRules = options.some((option) => /^--(list|get)-all-/.test(option));
  const { status, output } = await runForParsing(
    (command, keptBytes) => host.runTool(command, keptBytes),
    listsRules ? filteredBy(WITHOUT_BANS, limited) : limited,
    OUTPUT_BYTES,
  );
  if (status === 0) return ok(output);
  return refuse(`${argv.join(" ")}: ${status === TIMEOUT_EXPIRED ? "timed out" : output}`);
}

/** Reads firewalld's runtime and permanent zones. Returns null if firewalld is not running. */
export async function readFirewalldRules(
  host: FirewalldHostIo,
  protocol: FirewallProtocol,
): Promise<Result<FirewalldRules, string> | null> {
  if ((await host.runTool(["systemctl", "is-active", "firewalld"])).status !== 0) return null;
  const [runtime, permanent, defaultZone] = await Promise.all([
    runFirewallCmd(host, "runtime", "--list-all-zones"),
    runFirewallCmd(host, "permanent", "--list-all-zones"),
    runFirewallCmd(host, "runtime", "--get-default-zone"),
  ]);
  if (!runtime.ok) return runtime;
  if (!permanent.ok) return permanent;
  if (!defaultZone.ok) return defaultZone;
  const zones = (listing: string): Promise<FirewallZone[]> =>
    Promise.all(listing.split(/^(?=\S)/m).map((text) => readZone(text, protocol, host)));
  return ok({
    runtime: await zones(runtime.value),
    permanent: await zones(permanent.value),
    defaultZone: defaultZone.value,
  });
}

const captures = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, capture = ""]) => capture);

/**
 * Parses one zone from the output of `firewall-cmd --list-all-zones`. A port counts as open even if
 * a rich rule accepts it only from some sources. Otherwise, hb would open a deliberately restricted
 * port to all sources.
 */
export async function readZone(
  text: string,
  protocol: FirewallProtocol,
  host: FirewalldHostIo,
): Promise<FirewallZone> {
  const field = (name: string): readonly string[] =>
    new RegExp(`^ +${name}:(.*)$`, "m").exec(text)?.[1]?.match(/\S+/g) ?? [];
  const rules = captures(text, /^[ \t]+(rule .* accept\b.*)$/gm);
  const named = captures(rules.join(), / service name="(.*?)"/g);
  const services = [...new Set([...field("services"), ...named])];
  return {
    name: text.split(/\s/, 1).join(),
    interfaces: field("interfaces"),
    sources: field("sources"),
    services: field("services"),
    acceptsAll: field("target").includes("ACCEPT") || field("protocols").includes(protocol),
    ports: [
      ...captures(field("ports").join(), new RegExp(`(?<![0-9-])([0-9-]+)/${protocol}`, "g")),
      ...captures(rules.join(), new RegExp(` port port="([0-9-]+)" protocol="${protocol}"`, "g")),
      ...(await Promise.all(services.map((name) => servicePorts(name, protocol, host)))).flat(),
    ],
  };
}

/**
 * Returns the ports of a firewalld service and of those that it includes. They are read from the
 * XML files, because each firewall-cmd call is slow.
 */
async function servicePorts(
  name: string,
  protocol: FirewallProtocol,
  host: FirewalldHostIo,
  visited: Set<string> = new Set(),
): Promise<readonly string[]> {
  if (visited.has(name)) return [];
  visited.add(name);
  const port = new RegExp(`<port(?=[^<>]*protocol=.${protocol})[^<>]*\\sport=.([0-9-]+)`, "g");
  for (const directory of ["/etc/firewalld", "/usr/lib/firewalld"]) {
    const xml = await host.readFile(`${directory}/services/${name}.xml`);
    if (!xml.ok) continue;
    const included = await Promise.all(
      captures(xml.value, /<include\s+service=["']([^"'<]*)["']/g)
        .map((other) => servicePorts(other, protocol, host, visited)),
    );
    const admitsAll = new RegExp(`<protocol\\s+value=.${protocol}\\b`).test(xml.value);
    return [...captures(xml.value, port), ...included.flat(), ...admitsAll ? ["0-65535"] : []];
  }
  return [];
}
