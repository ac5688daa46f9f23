/** Lets `hb setup` correct the cluster.toml of an attempt that failed. */
import { parseConfig } from "../../config/mod.ts";
import {
  checkKindOf,
  type ClusterConfig,
  healthCheckEndpoint,
  isStorageAgent,
  linkInterfaceOnNode,
  type ResourceConfig,
} from "../../model/mod.ts";
import { acceptsMissingPage, withoutSuccesses } from "../check/http_statuses.ts";
import { DEFAULT_CONFIG_PATH } from "../command.ts";
import type { BackNetwork } from "./back_networks.ts";
import {
  generateInitialConfig,
  HTTP_COMMENT,
  type InitialConfigNode,
  REJECTION_COMMENT,
} from "./first_config.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import type { ProcedureStep } from "../ssh/procedure.ts";
import { type ProtectionChoice, withProtection } from "./protection.ts";
import type { ReadinessKeys } from "./readiness_keys.ts";
import { checkOfUrl, type SetupCommandOptions } from "./request.ts";
import { fetchClusterSnapshotViaHost } from "../ssh/cluster_status.ts";

/** The inputs from which `hb setup` generated a cluster.toml. */
export interface EarlierAttempt {
  readonly request: SetupCommandOptions;
  readonly members: readonly InitialConfigNode[];
  readonly pingNode: string | null;
  readonly readiness: ReadinessKeys;
  readonly backNetworks: readonly BackNetwork[];
}

/** Returns null unless `text` is exactly what `hb setup` writes, so that no edit is ever lost. */
export function readEarlierAttempt(text: string): EarlierAttempt | null {
  const { config } = parseConfig(text, DEFAULT_CONFIG_PATH);
  const link = config?.links[0];
  if (config === null || link?.kind !== "ucast") return null;
  const address = config.resources.find(({ id }) => id === "vip");
  const [vip = "", prefix] = address?.params["address"]?.split("/") ?? [];
  const service = config.resources.findLast(({ agent }) => agent.class === "systemd");
  const followed = config.resources.find(({ agent }) => agent.class === "ocf");
  const request: SetupCommandOptions = {
    name: config.name,
    vip,
    prefix: Number(prefix),
    service: service?.agent.type ?? followed?.id.replace(/-check$/, "") ?? null,
    stateless: /^stateless = true/m.test(text),
    replicated: followed !== undefined,
    hasOwnQuorum: address?.overlap,
    mounts: config.resources.flatMap(({ agent }) => isStorageAgent(agent) ? agent.type : []),
    ...protectionOf(config, text),
    preferred: config.groups[0]?.prefer[0],
    check: followed === undefined ? requestedCheckOf(service, text) : {
      kind: "command",
      port: 0,
      command: [followed.params["command"] ?? ""],
      preflight: address?.preflight,
    },
  };
  const members = config.nodes.map(({ name, witness }): InitialConfigNode => ({
    name,
    witness,
    interface: linkInterfaceOnNode(link, name),
    address: link.addresses[name] ?? "",
    prefix: Number(prefix),
  }));
  const pingNode = /^\[\[ping\]\]\naddress = "(.*)"$/m.exec(text)?.[1] ?? null;
  const backNetworks = config.pings.slice(pingNode === null ? 0 : 1).map(({ addresses }, at) => {
    const back = config.links[at + 1];
    const ends = back?.kind !== "ucast" ? [] : config.nodes.map(({ name }) => ({
      name,
      interface: linkInterfaceOnNode(back, name),
      address: back.addresses[name] ?? "",
    }));
    return { targets: addresses, ends };
  });
  const readiness: ReadinessKeys = {
    preflight: service?.preflight ?? [],
    compare: service?.compare ?? [],
    compareExclude: service?.compareExclude ?? [],
    onDrain: service?.onDrain,
  };
  // Release 0.5.0 wrote another comment, and 0.8.0 wrote one for a login prompt.
  const current = text.replace(/^# hb moves the service after no response .*$/m, HTTP_COMMENT)
    .replace(new RegExp(`^${REJECTION_COMMENT}\\n(?=status = .* 401]$)`, "m"), "");
  const generated = generateInitialConfig(request, members, pingNode, readiness, backNetworks);
  const isValid = parseConfig(generated, DEFAULT_CONFIG_PATH).config !== null;
  return isValid && withProtection(generated, request) === current
    ? { request, members, pingNode, readiness, backNetworks }
    : null;
}

const protectionOf = ({ fencing }: ClusterConfig, text: string): ProtectionChoice => ({
  fencing: !fencing.enabled ? "off" : fencing.devices.length > 0 ? "manual" : undefined,
  data: /^requires = /m.test(text) ? "local" : undefined,
});

/** @param text the file that contains the resource. */
export function requestedCheckOf(
  resource: ResourceConfig | undefined,
  text: string,
): SetupCommandOptions["check"] {
  if (resource?.check === undefined) return null;
  const { check } = resource;
  const accepted = withoutSuccesses(check.status ?? []);
  const endpoint = healthCheckEndpoint(check);
  if (endpoint === null) {
    return { kind: "command", port: 0, command: check.command, user: check.user };
  }
  return {
    ...check.http === undefined
      ? { kind: checkKindOf(check), port: endpoint.port }
      : checkOfUrl(new URL(check.http), check.host, check.insecure ?? false),
    ...check.lookup !== undefined && { lookup: check.lookup },
    // Earlier releases wrote the address instead of the resource's name.
    ...!text.includes("[vip]") && { address: endpoint.host },
    ...check.http !== undefined && !acceptsMissingPage(check) && { accepted },
  };
}

/** True if the service has started, and its check passes on every node that runs it. */
export async function isServiceHealthy(observer: RootShellHost): Promise<boolean> {
  const { units } = await fetchClusterSnapshotViaHost(observer);
  return units.flatMap(({ resources }) => resources).every(({ on }) => {
    const started = on.filter(({ state }) => state === "started");
    return started.length > 0 &&
      started.every(({ busy, check }) =>
        busy !== "start" && (check?.state ?? "passing") === "passing"
      );
  });
}

/** Returns the step that replaces the health check of the running cluster with that of `text`. */
export function planCheckCorrection(host: RootShellHost, text: string): ProcedureStep {
  const file = `${DEFAULT_CONFIG_PATH}.setup`;
  return {
    where: "cluster",
    what: "replace the health check, and clear the failures of the earlier attempt",
    run: async () => {
      await host.write(file, text, "600");
      await host.run(sh`trap 'rm -f ${file}' EXIT; hb apply ${file} >&2; hb cleanup --no-wait`);
    },
  };
}
