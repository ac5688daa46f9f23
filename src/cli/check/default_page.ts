/** Notes a check of a web server's default page, if the server has a named site that no check tests. */
import { shellCommand } from "../../base/mod.ts";
import { configuredVipAddresses } from "../../config/mod.ts";
import { type ClusterConfig, type NodeName, serviceKindOf } from "../../model/mod.ts";
import type { CliIo } from "../io.ts";
import {
  aliasOf,
  isOwnName,
  isSiteOfAddress,
  MAX_NAMES,
  mayBePlaceholder,
  namesAddress,
  UNKNOWN_NAME,
} from "../setup/check_trial.ts";
import { probeHttp, probeHttps } from "../setup/probes.ts";
import { readServerNames } from "../setup/server_names.ts";
import { healthCheckEndpointOnVirtualIp } from "../setup/services.ts";
import { RootShellHost } from "../ssh/host.ts";

/** A daemon runs `hb check` before a reload, which a frozen server must not delay. */
const SECONDS = 1;

/** These lines are no warnings, because the default server may be the site. */
export async function adviseOnDefaultPages(
  config: ClusterConfig,
  node: NodeName,
  io: Pick<CliIo, "runTool">,
): Promise<readonly string[]> {
  const host = localHost(node, io);
  const vips = [...configuredVipAddresses(config)];
  const tested = config.resources.map(({ check }) => check?.host);
  const lines: string[] = [];
  for (const resource of config.resources) {
    const { id, agent, check, compare = [] } = resource;
    const endpoint = healthCheckEndpointOnVirtualIp(resource, vips);
    if (!check?.http || check.host || check.headers || check.body || endpoint === null) continue;
    const { protocol, pathname, search } = new URL(check.http);
    if (serviceKindOf(agent.type) !== "web" || pathname + search !== "/") continue;
    // Only the daemon could tell whether it would accept the certificate for another name.
    if (protocol === "https:" && !check.insecure) continue;
    const server = { ...endpoint, host: endpoint.host.includes(":") ? "::1" : "127.0.0.1" };
    const probe = protocol === "https:" ? probeHttps : probeHttp;
    const request = (name?: string) => probe(host, server, { ...check, host: name }, SECONDS);
    const configured = await readServerNames(host, compare);
    const { names } = configured;
    if (names.length > MAX_NAMES || names.every((one) => tested.includes(one))) continue;
    const usual = await request();
    if (usual === null || !mayBePlaceholder(usual, configured)) continue;
    if (namesAddress(usual, configured, endpoint.host, endpoint.port)) continue;
    if (isSiteOfAddress(usual, await request(UNKNOWN_NAME))) continue;
    const sites = await Promise.all(names.map(async (name) => {
      const response = await request(name);
      const [moved] = aliasOf(response ?? {});
      return moved ? { name: moved, response: await request(moved) } : { name, response };
    }));
    const { same = [], other = [] } = Object.groupBy(
      sites,
      ({ response }) => response?.page === usual.page ? "same" : "other",
    );
    // The default server is then one of the user's sites.
    if (same.some(({ name }) => isOwnName(name, configured))) continue;
    const name = other.find(({ name, response }) =>
      !tested.includes(name) && response?.passed && !response.redirectsToHttps
    )?.name;
    if (name === undefined) continue;
    lines.push(
      `The check of ${id} requests the default page, so it passes if ${name} fails. If that is ` +
        `the site on ${endpoint.host}, run: ` +
        shellCommand(["hb", "set", `resource.${id}.check.host`, name]),
    );
  }
  return lines;
}

/** It needs no root. The input appears in the process list, so a request must have no secrets. */
const localHost = (node: NodeName, { runTool }: Pick<CliIo, "runTool">): RootShellHost =>
  new RootShellHost(node, {
    run: async (script, input = "") => {
      const argv = ["sh", "-c", 'printf %s "$1" | sh -c "$0"', script, String(input)] as const;
      const { status, output } = await runTool(argv, 65_536);
      return { status: status, stdout: output, stderr: "" };
    },
    close: () => Promise.resolve(),
  });
