/** Finds another cluster manager that would add one of hb's virtual IPs, now or at the next boot. */
import { readStartCommand } from "../../host/mod.ts";
import { optionsAmong } from "../../model/mod.ts";
import { dirname, resolve } from "node:path";
import { parseIpv6 } from "../../base/mod.ts";
import { canonicalIpv6 } from "../../config/mod.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";

/** Each function returns the parts of the unit's configuration that name its addresses. */
const MANAGERS: Readonly<Record<string, (host: RootShellHost) => Promise<string>>> = {
  keepalived: readKeepalivedAddresses,
  heartbeat: async (host) =>
    await readFiles(host, ["/etc/ha.d/haresources", "/usr/local/etc/ha.d/haresources"]) +
    await readCibAddresses(host),
  pacemaker: readCibAddresses,
};

export async function abortIfVirtualIpsAreClaimed(
  host: RootShellHost,
  vips: readonly string[],
): Promise<void> {
  for (const [unit, read] of Object.entries(MANAGERS)) {
    const { isActive, isEnabled } = await host.unit(unit);
    // Only is-enabled reads the runlevel links of an init script.
    if (!isActive && !(isEnabled && await host.succeeds(sh`systemctl is-enabled ${unit}`))) {
      continue;
    }
    const words = (await read(host)).replaceAll(/(addr\d?)::/gi, "$1 ").split(/[^\w.:]+/)
      .map((word) => parseIpv6(word) === null ? word : canonicalIpv6(word));
    const vip = vips.find((one) => words.includes(one));
    if (vip === undefined) continue;
    host.fail(
      `${unit} also manages the virtual IP ${vip}, and ${
        isActive ? "is running" : "starts at the next boot"
      }. Two nodes would have the address. Remove it from the configuration of ${unit}, or run: ` +
        `systemctl disable --now ${unit}. To migrate, see docs/migrate/from-${unit}.md`,
    );
  }
}

/** Omits comments and missing files. A path may contain wildcards. */
async function readFiles(host: RootShellHost, paths: readonly string[]): Promise<string> {
  const script = paths.map((path) => sh`IFS=; path=${path}; grep -hs '' $path || true`);
  return (await host.run(script.join("\n"))).replaceAll(/[#!].*/g, "");
}

async function readCibAddresses(host: RootShellHost): Promise<string> {
  const files = ["/var/lib/pacemaker/cib/cib.xml", "/var/lib/heartbeat/crm/cib.xml"];
  return (await readFiles(host, files)).match(/<nvpair[^>]* name="ip(v6addr)?"[^>]*/g)?.join() ??
    "";
}

const MAX_INCLUDE_DEPTH = 4;

/** A keepalived that only balances the address's traffic, with `virtual_server`, may stay. */
async function readKeepalivedAddresses(host: RootShellHost): Promise<string> {
  const expand = async (path: string, depth: number): Promise<string> => {
    const lines: string[] = [];
    for (const line of (await readFiles(host, [path])).split("\n")) {
      const included = depth < MAX_INCLUDE_DEPTH && /^\s*include\w?\s+"?([^\s"]+)/.exec(line)?.[1];
      lines.push(included ? await expand(resolve(dirname(path), included), depth + 1) : line);
    }
    return lines.join("\n");
  };
  const [named] = optionsAmong(await readStartCommand(host, "keepalived"), ["-f", "--use-file"]);
  const text = named === undefined
    ? await expand("/etc/keepalived/keepalived.conf", 0) +
      await expand("/usr/local/etc/keepalived/keepalived.conf", 0)
    : await expand(resolve("/", named.value), 0);
  const blocks = text.match(/_ipaddress\w*\s*\{(\$\{\w+\}|[^}])*/g)?.join("\n") ?? "";
  return blocks.replaceAll(
    /\$\{?(\w+)\}?/g,
    (_, name) => new RegExp(`\\$${name}=(.*)`).exec(text)?.[1] ?? "",
  );
}
