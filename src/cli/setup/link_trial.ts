/**
 * Tests each link in both directions before the set-up stops a service. Daemons that cannot reach
 * each other would start that service on every node, or on none.
 */
import { shellCommand } from "../../base/mod.ts";
import { composeTomlEdits, parseConfig, unsetTomlValue } from "../../config/mod.ts";
import { asNodeName, type Millis } from "../../model/mod.ts";
import { DEFAULT_CONFIG_PATH } from "../command.ts";
import { ExitCode } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import {
  abortProcedure,
  parseConfigOrAbort,
  runAllOrAbort,
  unwrapOrAbort,
} from "../ssh/failure.ts";
import type { ProcedureStep } from "../ssh/procedure.ts";
import { adviseOnMissingLink, type BackNetwork } from "./back_networks.ts";
import { withChecksum } from "./earlier_attempt.ts";
import type { HostInspectionResult } from "./inventory.ts";

/** It covers the different times that the hosts need to start hb. */
const LIMIT: Millis = 15_000;

/**
 * A running daemon has the links' ports, so its host takes no part.
 * @param text the cluster.toml, which has a link and a ping for each of the `backNetworks`.
 */
export function planLinkTrial(
  all: readonly HostInspectionResult[],
  io: CliIo,
  text = "",
  backNetworks: readonly BackNetwork[] = [],
): readonly ProcedureStep[] {
  const hosts = all.filter(({ isRunning }) => !isRunning).map(({ host }) => host);
  const command = shellCommand(["hb", "setup", "--test-links", ...hosts.map(({ name }) => name)]);
  const { links = [], pings = [] } = backNetworks.length === 0 ? {} : parseConfigOrAbort(text);
  const optional = links.slice(1);
  return hosts.length < 2 ? [] : [{
    where: "cluster",
    what: "test each link in both directions",
    run: async () => {
      const lost = (await runAllOrAbort(hosts, (host) => host.run(command))).join("").trim();
      const lines = lost.match(/.+/g) ?? [];
      const isOptional = (line: string): boolean =>
        optional.some(({ name }) => line.includes(` on ${name}: `));
      if (!lines.every(isOptional)) abortProcedure(lost);
      lines.forEach((line) => io.printError(`Warning: ${line}`));
      if (lines.length === 0) return;
      // A back network's ping must not stay without its link.
      const failed = backNetworks.filter((_, at) => lost.includes(` on ${optional[at]?.name}: `));
      const edits = failed.map((one) => backNetworks.indexOf(one)).reverse().flatMap((at) => [
        unsetTomlValue(["link", at + 1]),
        unsetTomlValue(["ping", pings.length - backNetworks.length + at]),
      ]);
      const reduced = withChecksum(unwrapOrAbort(composeTomlEdits(edits)(text)));
      await runAllOrAbort(hosts, (host) => host.write(DEFAULT_CONFIG_PATH, reduced, "600"));
      failed.forEach((one) => io.printError(adviseOnMissingLink(one)));
    },
  }];
}

/** One host's part. It prints the paths on which nothing has arrived. */
export async function runLinkTrial(nodes: readonly string[], io: CliIo): Promise<ExitCode> {
  const text = await io.readFile(DEFAULT_CONFIG_PATH);
  const config = text.ok ? parseConfig(text.value, DEFAULT_CONFIG_PATH).config : null;
  if (config === null) {
    io.printError(`Cannot test the links: ${DEFAULT_CONFIG_PATH} is missing or invalid`);
    return ExitCode.badConfig;
  }
  const self = asNodeName(io.hostname());
  const peers = nodes.map(asNodeName).filter((name) => name !== self);
  for (const line of await io.tryLinks(config.links, self, peers, LIMIT)) io.print(line);
  return ExitCode.done;
}
