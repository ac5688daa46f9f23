/** Chooses the health check of a further address. The server's own check tests another address. */
import { readTomlValue, type TomlTable } from "../../config/mod.ts";
import {
  checkKindOf,
  formatMillis,
  type HealthCheck,
  healthCheckEndpoint,
  type ResourceConfig,
} from "../../model/mod.ts";
import { acceptedAfter, UNAUTHORIZED } from "../check/http_statuses.ts";
import type { ParsedArgs } from "../command.ts";
import { abortProcedure } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { checkKeys, urlOfCheck } from "./first_config.ts";
import { tcpPortsOf } from "./listeners.ts";
import { checkOfUrl, type SetupRequest } from "./request.ts";
import { requestStatuses } from "./seen_status.ts";

export const namesCheck = ({ values, flags }: ParsedArgs): boolean =>
  values.has("url") || values.has("check") || flags.has("insecure");

export interface CheckedAddress extends SetupRequest {
  readonly vipName: string;
  readonly server: ResourceConfig | undefined;
  /** The other addresses of its site. */
  readonly siblings: readonly ResourceConfig[];
}

/**
 * Returns the check that the options name, or else the site's page, or else a test of the port.
 * @param text cluster.toml, from which the site's check is copied as it is written.
 */
export async function chooseAddressCheck(
  { vip, vipName, server, siblings, check, ports }: CheckedAddress,
  text: string,
  hosts: readonly RootShellHost[],
  given: ParsedArgs,
): Promise<TomlTable | undefined> {
  if (given.values.get("check") === "none") return undefined;
  const host = `[${vipName}]`;
  if (namesCheck(given) && check !== null) {
    const page = { http: urlOfCheck(vip, check), host: check.page?.host };
    const seen = check.kind === "http" ? await requirePage(hosts, page) : [];
    const keys = checkKeys({ ...check, accepted: acceptedAfter(seen) }, host);
    return readTomlValue(keys.join("\n"), []) as TomlTable;
  }
  const [named] = tcpPortsOf(ports);
  const model = siblings.find((one) => one.check?.http !== undefined);
  if (named === undefined && model?.check?.http !== undefined) {
    const page = checkOfUrl(new URL(model.check.http), undefined, false);
    await requirePage(hosts, { ...model.check, http: urlOfCheck(vip, page) });
    const written = readTomlValue(text, ["resource", model.id, "check"]) as TomlTable | undefined;
    if (written !== undefined) return { ...written, http: urlOfCheck(host, page) };
  }
  const [port] = [...siblings, ...server ? [server] : []]
    .flatMap(({ check }) => (check && healthCheckEndpoint(check)?.port) ?? []);
  const checked = named ?? port;
  return checked === undefined ? undefined : portCheck(server?.check, `${host}:${checked}`);
}

/** Aborts unless each running server has the page. Returns the statuses that it has seen. */
async function requirePage(
  hosts: readonly RootShellHost[],
  page: Pick<HealthCheck, "http" | "host" | "headers" | "status">,
): Promise<readonly number[]> {
  const seen = await requestStatuses(hosts, page);
  const failed = seen.filter(({ status }) =>
    !(page.status?.includes(status) ?? (status < 400 || status === UNAUTHORIZED))
  );
  if (failed.length === 0) return seen.map(({ status }) => status);
  const results = failed.map(({ host, status }) => `status ${status} on ${host.name}`).join(", ");
  return abortProcedure(
    `The site would fail its health check: its page gets ${results}. Deploy the site, name ` +
      "another page with --url, or use --check tcp",
  );
}

/** The site may not exist yet, so a web server gets only a connection. */
function portCheck(own: HealthCheck | undefined, endpoint: string): TomlTable {
  if (own === undefined || (own.dns ?? own.smtp) === undefined) {
    return { tcp: endpoint, interval: "1s" };
  }
  const [interval, timeout] = [formatMillis(own.interval), formatMillis(own.timeout)];
  return { [checkKindOf(own)]: endpoint, interval, timeout };
}
