/**
 * Lets `hb setup` correct the cluster.toml of an attempt that failed. The first line of a generated
 * file has a checksum of the rest, so that a repeated command never replaces an edit.
 */
import { createHash } from "node:crypto";
import { checkKindOf, healthCheckEndpoint, type ResourceConfig } from "../../model/mod.ts";
import { acceptsMissingPage, withoutSuccesses } from "../check/http_statuses.ts";
import { DEFAULT_CONFIG_PATH } from "../command.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import type { ProcedureStep } from "../ssh/procedure.ts";
import { checkOfUrl, type SetupCommandOptions } from "./request.ts";
import { fetchClusterSnapshotViaHost } from "../ssh/cluster_status.ts";

const STAMP = /^# Written by hb setup \(checksum \w+\)\.\n/;

export function withChecksum(text: string): string {
  const body = text.replace(STAMP, "");
  const checksum = createHash("sha256").update(body).digest("hex").slice(0, 8);
  return `# Written by hb setup (checksum ${checksum}).\n${body}`;
}

export const isUnedited = (text: string): boolean => withChecksum(text) === text;

export function requestedCheckOf(
  resource: ResourceConfig | undefined,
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
