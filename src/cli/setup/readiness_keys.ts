/** Chooses `preflight` and `compare` for a known service, from its unit and files on the nodes. */
import { shellCommand } from "../../base/mod.ts";
import {
  hasPreflightTimedOut,
  wasPreflightRefused,
  whyNoPreflightResult,
} from "../../daemon/mod.ts";
import {
  knownProgramsOf,
  knownServiceOf,
  LOAD_ZONES,
  serverConfigurationOf,
} from "../../model/mod.ts";
import { chooseComparedPaths } from "./compared_paths.ts";
import { EXISTS, selectOnAny } from "./file_survey.ts";
import { toleratesBadZone } from "../ssh/bad_zones.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { confinedPreflight, readInfluence } from "../ssh/preflight.ts";
import { readServerCommand } from "../ssh/server_command.ts";
import { redactedLines } from "../ssh/server_output.ts";

/** The keys by which a standby verifies that it is ready. An empty list omits its key. */
export interface ReadinessKeys {
  readonly preflight: readonly string[];
  readonly compare: readonly string[];
  readonly compareExclude: readonly string[];
  readonly onDrain?: readonly string[];
}

export const NO_READINESS_KEYS: ReadinessKeys = { preflight: [], compare: [], compareExclude: [] };

type Warn = (text: string) => void;

const COMMAND_NOT_FOUND = 127;

const namesOf = (some: readonly { readonly host: RootShellHost }[]): string =>
  some.map(({ host }) => host.name).join(", ");

export async function chooseReadinessKeys(
  hosts: readonly RootShellHost[],
  service: string,
  { stateless, sharesData }: Readonly<Record<"stateless" | "sharesData", boolean>>,
  warn: Warn,
): Promise<ReadinessKeys> {
  const programs = knownProgramsOf(service);
  if (programs.length === 0) {
    // With a copy of the data on each node, the servers' settings differ on purpose.
    const { files, perHost = [] } = sharesData && knownServiceOf(service)?.settings || {};
    const compare = files === undefined ? [] : await selectOnAny(hosts, files, EXISTS);
    return { preflight: [], compare, compareExclude: compare.length === 0 ? [] : perHost };
  }
  const commands = await runAllOrAbort(
    hosts,
    (host) => readServerCommand(host, service),
  );
  // A running process is better evidence than the text of a stopped node's script.
  const isRunning = commands.some(({ source }) => source === "process");
  const found = commands.filter(({ source }) => !isRunning || source !== "script")
    .map(({ argv }) => serverConfigurationOf(programs, argv));
  const [first] = found;
  if (!first || found.some((one) => one?.test.join("\0") !== first.test.join("\0"))) {
    const why = found.includes(null)
      ? "has a start command that hb does not know or cannot read, or that other users can change"
      : "names different configuration files on different nodes";
    warn(`no preflight and no compare for ${service}, because its unit ${why}`);
    return NO_READINESS_KEYS;
  }
  const test = await withoutBadZones(hosts, service, first, warn);
  const isUsable = await tryPreflight(hosts, service, stateless, { ...first, test }, warn);
  const hasScript = commands.some(({ source }) => source !== "unit");
  const isOpaque = hasScript && !isUsable;
  const compared = await chooseComparedPaths(hosts, { ...first, isOpaque }, warn);
  // At a shutdown, systemd refuses `systemctl reload`, but still delivers a signal. It does not know
  // the main process of an init script.
  const onDrain = hasScript
    ? first.reload
    : first.gracefulSignal === undefined
    ? undefined
    : ["systemctl", "kill", "--kill-who=main", `--signal=${first.gracefulSignal}`, service];
  return {
    preflight: isUsable ? test : [],
    ...compared,
    ...stateless && isUsable && { onDrain },
  };
}

/** A zone that BIND already lacks must not block every move and deployment. */
async function withoutBadZones(
  hosts: readonly RootShellHost[],
  service: string,
  { test, paths }: Record<"test" | "paths", readonly string[]>,
  warn: Warn,
): Promise<readonly string[]> {
  if (!test.includes(LOAD_ZONES)) return test;
  const agent = { class: "systemd", type: service } as const;
  const found = await runAllOrAbort(hosts, async (host) => {
    const influence = await readInfluence(host, { agent, preflight: test, compare: paths });
    return await host.succeeds(toleratesBadZone(agent, test, influence));
  });
  const [bad] = hosts.filter((_, at) => found[at]);
  if (bad === undefined) return test;
  warn(
    `the preflight loads no zones, because ${shellCommand(test)} fails on ${bad.name}. Correct ` +
      `the zone, and then add ${LOAD_ZONES} to the preflight with hb config edit`,
  );
  return test.filter((word) => word !== LOAD_ZONES);
}

/**
 * Runs the test as the daemon will, and returns true if it should become the preflight. A test that
 * fails on every node may itself be wrong, and would then refuse every move.
 */
async function tryPreflight(
  hosts: readonly RootShellHost[],
  service: string,
  stateless: boolean,
  { test, paths }: Record<"test" | "paths", readonly string[]>,
  warn: Warn,
): Promise<boolean> {
  const results = await runAllOrAbort(hosts, async (host) => {
    const agent = { class: "systemd", type: service } as const;
    const code = await confinedPreflight(host, { agent, preflight: test, compare: paths });
    const { status, stderr } = await host.shell.run(code);
    return { host, status, stderr, isActive: (await host.unit(service)).isActive };
  });
  // No node has the virtual IP yet. The daemon does not count such a failure to bind either.
  const failed = results.filter(({ status, stderr }) =>
    status !== 0 && !/Cannot assign requested address/i.test(stderr)
  );
  const [first] = failed;
  if (first === undefined) return true;
  const output = (await redactedLines(first.host, first.stderr)).slice(-3).join("; ") ||
    `exit status ${first.status}`;
  const failure = `${shellCommand(test)} fails on ${namesOf(failed)}: ${output}`;
  const isUntested = ({ stderr }: typeof first): boolean =>
    wasPreflightRefused(stderr) || hasPreflightTimedOut(stderr) ||
    whyNoPreflightResult(stderr) !== null;
  if (failed.every(isUntested)) {
    warn(`the preflight ${shellCommand(test)} is untested on ${namesOf(failed)}: ${output}`);
    return true;
  }
  // With the preflight, the set-up refuses to stop a running service that may not start again.
  const protectsService = !stateless &&
    failed.some(({ isActive, status }) => isActive && status !== COMMAND_NOT_FOUND);
  if (failed.length < results.length || protectsService) {
    warn(`the preflight ${failure}`);
    return true;
  }
  warn(`no preflight for ${service}, because ${failure}. Add one later with hb config edit`);
  return false;
}
