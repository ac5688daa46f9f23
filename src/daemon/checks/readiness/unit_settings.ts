/**
 * Verifies what systemd needs before it can run a unit's program: the user, the groups, the working
 * directory and the environment files.
 *
 * A oneshot service that runs first may create a missing path. Only a node that has run it can tell:
 * a path is *installed* if it exists there, and the service's last run has not written it.
 */
import { isWithin } from "../../../base/mod.ts";
import type { Millis } from "../../../model/mod.ts";
import type { StandbyReadinessProblem } from "../../../engine/node/mod.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { showUnitsWith, type UnitProperties } from "../../agent/show_units.ts";

/** The directories that systemd creates at the start, below these roots. */
const CREATED = {
  RuntimeDirectory: "/run",
  StateDirectory: "/var/lib",
  CacheDirectory: "/var/cache",
  LogsDirectory: "/var/log",
  ConfigurationDirectory: "/etc",
} as const;

export const UNIT_SETTINGS: readonly string[] = [
  ...["User", "Group", "SupplementaryGroups", "DynamicUser", "WorkingDirectory"],
  ...["Requires", "BindsTo", "Wants", "After"],
  ...["EnvironmentFiles", "BindPaths", "BindReadOnlyPaths", ...Object.keys(CREATED)],
];

/** Another unit usually creates such a file just before the start. */
const VOLATILE: readonly string[] = ["/run", "/var/run", "/tmp", "/dev/shm"];

const TIMEOUT: Millis = 10_000;
const KEY_NOT_FOUND = 2;

/** @param shown the output of `systemctl show` for `UNIT_SETTINGS`. */
export async function findMissingSetting(
  unit: string,
  shown: string,
  noteInstalled: (path: string) => void,
): Promise<StandbyReadinessProblem | null> {
  const valuesOf = (name: string): readonly string[] =>
    [...shown.matchAll(new RegExp(`^${name}=(.+)$`, "gm"))].map(([, value = ""]) => value);
  const wordsOf = (name: string): readonly string[] =>
    valuesOf(name).flatMap((value) => value.split(" "));
  // systemctl quotes a name that contains a backslash.
  const unitsOf = (name: string): readonly string[] =>
    wordsOf(name).map((one) =>
      one.startsWith('"') ? one.slice(1, -1).replaceAll("\\\\", "\\") : one
    );

  const isDynamic = valuesOf("DynamicUser").includes("yes");
  const accounts = [
    ...(isDynamic ? [] : wordsOf("User")).map((name) => ["passwd", "user", name] as const),
    ...[...isDynamic ? [] : wordsOf("Group"), ...wordsOf("SupplementaryGroups")]
      .map((name) => ["group", "group", name] as const),
  ].filter(([, , name]) => !/^(\d+|root)$/.test(name));
  for (const [database, noun, name] of accounts) {
    const { status } = await runHostUtility(["getent", database, "--", name], TIMEOUT);
    if (status === KEY_NOT_FOUND) {
      return { kind: "account", reason: `the ${noun} ${name} of ${unit} does not exist` };
    }
    if (status !== 0) return { kind: "inconclusive", reason: `cannot look up the ${noun} ${name}` };
  }

  const provided = [
    ...Object.entries(CREATED).flatMap(([name, root]) =>
      wordsOf(name).map((directory) => `${root}/${directory.split(":")[0]}`)
    ),
    ...["BindPaths", "BindReadOnlyPaths"].flatMap(wordsOf).map((one) => one.split(":")[1] ?? ""),
  ].filter((path) => path !== "");
  // systemctl marks an optional directory with "!", and prints "~" for the user's home.
  const paths = [
    ...valuesOf("WorkingDirectory").filter((path) =>
      path.startsWith("/") && !provided.some((one) => isWithin(path, one) || isWithin(one, path))
    ).map((path) => ["working directory", path] as const),
    ...valuesOf("EnvironmentFiles")
      .flatMap((value) => /^([^*?[]+) \(ignore_errors=no\)$/.exec(value)?.[1] ?? [])
      .map((path) => ["environment file", path] as const),
  ];
  const oneshots = paths.length === 0 ? [] : await findOneshots(unitsOf);
  for (const [noun, path] of paths) {
    const found = await Deno.stat(path).catch((error: Error) => error);
    if (!(found instanceof Error) && oneshots.length > 0) {
      if (oneshots.every((one) => hasRunWithoutWriting(one, found))) noteInstalled(path);
    }
    if (!(found instanceof Deno.errors.NotFound)) continue;
    const reason = `the ${noun} ${path} of ${unit} does not exist`;
    const mayAppear = VOLATILE.some((root) => isWithin(path, root)) ||
      await hasUnmountedParent(path, unitsOf("Requires"));
    if (mayAppear) return { kind: "inconclusive", reason };
    const willRun = oneshots.some((one) => one.get("ActiveState") !== "active");
    return { kind: "file", path, reason, isData: true, ...willRun && { unlessInstalled: path } };
  }
  return null;
}

/** systemd mounts the file systems that a unit requires, such as that of its working directory. */
async function hasUnmountedParent(path: string, required: readonly string[]): Promise<boolean> {
  const mounts = required.filter((name) => name.endsWith(".mount") && name !== "-.mount");
  if (mounts.length === 0) return false;
  const { output } = await runHostUtility(
    ["systemctl", "show", "--property=Where,ActiveState", "--", ...mounts],
    TIMEOUT,
  );
  return output.split("\n\n").some((text) =>
    !/^ActiveState=active$/m.test(text) && isWithin(path, /^Where=(.+)$/m.exec(text)?.[1] ?? "/")
  );
}

const RUN_TIMES = ["InactiveExitTimestamp", "ActiveEnterTimestamp", "InactiveEnterTimestamp"];

const showInUtc = showUnitsWith((argv, keptBytes) =>
  runHostUtility(["env", "TZ=UTC", ...argv], TIMEOUT, keptBytes)
);

/**
 * The oneshot services that systemd runs first. A package's service that is only wanted does not
 * count: RHEL's httpd always wants httpd-init, which is inactive.
 */
async function findOneshots(
  unitsOf: (setting: string) => readonly string[],
): Promise<readonly UnitProperties[]> {
  const required = [...unitsOf("Requires"), ...unitsOf("BindsTo")];
  const earlier = [...required, ...unitsOf("Wants")]
    .filter((name) => name.endsWith(".service") && unitsOf("After").includes(name));
  const properties = ["Type", "LoadState", "ActiveState", "FragmentPath", ...RUN_TIMES];
  const shown = await showInUtc(earlier, properties);
  return [...shown.ok ? shown.value : []].filter(([name, unit]) =>
    unit.get("Type") === "oneshot" && unit.get("LoadState") === "loaded" &&
    (required.includes(name) || !/^(\/usr)?\/lib\//.test(unit.get("FragmentPath") ?? ""))
  ).map(([, unit]) => unit);
}

/** systemctl prints whole seconds, and a file's clock can lag by a tick. */
const PRECISION: Millis = 1000;

function hasRunWithoutWriting(oneshot: UnitProperties, file: Deno.FileInfo): boolean {
  const [began = 0, ...ends] = RUN_TIMES
    .map((name) => Date.parse(oneshot.get(name)?.replace(/^\w+ /, "") ?? "") || 0);
  const ended = Math.max(...ends);
  const isDuringRun = (time: Date | null): boolean =>
    Number(time) >= began - PRECISION && Number(time) <= ended + PRECISION;
  return began > 0 && ended >= began && ![file.birthtime, file.mtime, file.ctime].some(isDuringRun);
}
