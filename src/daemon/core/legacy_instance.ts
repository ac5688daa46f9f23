/**
 * Lets one hb@NAME service keep using the directories that it used under an older hb release.
 *
 * Before RHEL 8.7, systemd does not pass a service the paths of its directories. On such hosts,
 * hb@NAME of release 0af3ec1 therefore used the defaults, /var/lib/hb and /run/hb. hb does not move
 * these directories, because running agents have files there and a downgrade needs them. The file
 * /var/lib/hb/instance names the service that owns them.
 */
import { writeFilesAtomically } from "../../host/file/durable_file.ts";
import { statOrNull } from "../../host/file/stat.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { GENERATION_FILE_NAME } from "../state/own_directory.ts";
import type { DaemonOptions, DaemonPaths } from "./paths.ts";

const OWNER = "instance";

const hasState = (directory: string): boolean =>
  statOrNull(`${directory}/${GENERATION_FILE_NAME}`) !== null;

/**
 * Makes an hb@NAME service keep using /var/lib/hb and /run/hb if it used them under an older hb
 * release. Returns the options with those directories, or unchanged if this does not apply.
 * @param paths the directories that the service would normally use.
 */
export async function withOldReleaseStateAndRunDirs(
  options: DaemonOptions,
  paths: DaemonPaths,
  isOldSystemd: boolean,
  log: (text: string) => void,
): Promise<DaemonOptions> {
  const [, state, name] = /^(.*\/hb)-([^/]+)$/.exec(paths.state) ?? [];
  if (state === undefined || name === undefined || options.state !== undefined) return options;
  if (hasState(paths.state) || !hasState(state)) return options;
  const socket = options.socket ?? paths.socket.replace(`/hb-${name}/hb.sock`, "/hb/hb.sock");
  const legacy = { ...options, state, socket };
  const recorded = (): DaemonOptions | null => {
    const owner = readTextSync(`${state}/${OWNER}`);
    return !owner.ok ? null : owner.value.trim() === name ? legacy : options;
  };
  const known = recorded();
  if (known !== null || !isOldSystemd) return known ?? options;

  // Imported lazily, because loading the configuration parser would delay the first heartbeat of
  // every restart.
  const { guessConfigPathsForStateDirectory } = await import("../state/state_owner.ts");
  const owners = guessConfigPathsForStateDirectory(state, [
    options.config,
    ...otherConfigs(options.config, state),
  ]);
  if (!owners.includes(options.config)) return options;
  if (owners.length > 1) {
    log(
      `Ambiguous state directory: ${state} matches ${owners.join(" and ")}. ` +
        `hb@${name} leaves it unchanged and uses ${paths.state}`,
    );
    return options;
  }
  try {
    await writeFilesAtomically(state, [{ name: OWNER, text: `${name}\n`, mode: 0o644 }], false);
    log(`Existing state found: hb@${name} continues to use ${state} and ${socket}`);
  } catch (error) {
    log(`Cannot save ${state}/${OWNER}: ${(error as Error).message}`);
  }
  return recorded() ?? legacy;
}

/**
 * Returns the configuration files of the other hb services on this host that may have used the
 * default state directory. These services are hb.service and each hb@NAME whose own state directory
 * has no saved state.
 */
function otherConfigs(config: string, state: string): readonly string[] {
  const instances = [...Deno.readDirSync(state.replace(/hb$/, ""))]
    .flatMap(({ name }) => /^hb-(.+)$/.exec(name)?.[1] ?? [])
    .filter((name) => !hasState(`${state}-${name}`));
  return ["cluster", ...instances].map((name) => `${config.replace(/[^/]*$/, "")}${name}.toml`)
    .filter((path) => path !== config);
}
