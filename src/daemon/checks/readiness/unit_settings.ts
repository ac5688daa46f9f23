/**
 * Verifies what systemd needs before it can run a unit's program: the user, the groups, the working
 * directory and the environment files.
 */
import { isWithin } from "../../../base/mod.ts";
import type { Millis } from "../../../model/mod.ts";
import type { StandbyReadinessProblem } from "../../../engine/node/mod.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";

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
  for (const [noun, path] of paths) {
    if (!await isMissing(path)) continue;
    const reason = `the ${noun} ${path} of ${unit} does not exist`;
    const mayAppear = VOLATILE.some((root) => isWithin(path, root)) ||
      await hasUnmountedParent(path, unitsOf("Requires")) || await startsServiceFirst(unitsOf);
    return mayAppear
      ? { kind: "inconclusive", reason }
      : { kind: "file", path, reason, isData: true };
  }
  return null;
}

const isMissing = (path: string): Promise<boolean> =>
  Deno.stat(path).then(() => false, (error) => error instanceof Deno.errors.NotFound);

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

/**
 * True if systemd would first run a oneshot service, which may create the path. A package's service
 * that is only wanted does not count: RHEL's httpd always wants httpd-init, which is inactive.
 */
async function startsServiceFirst(
  unitsOf: (setting: string) => readonly string[],
): Promise<boolean> {
  const required = [...unitsOf("Requires"), ...unitsOf("BindsTo")];
  const earlier = [...required, ...unitsOf("Wants")]
    .filter((name) => name.endsWith(".service") && unitsOf("After").includes(name));
  for (const name of earlier) {
    const { output } = await runHostUtility(
      ["systemctl", "show", "--property=Type,LoadState,ActiveState,FragmentPath", "--", name],
      TIMEOUT,
    );
    const willStart = /^Type=oneshot$/m.test(output) && /^LoadState=loaded$/m.test(output) &&
      !/^ActiveState=active$/m.test(output);
    const isPackaged = /^FragmentPath=(\/usr)?\/lib\//m.test(output);
    if (willStart && (required.includes(name) || !isPackaged)) return true;
  }
  return false;
}
