/** Verifies that a service of a stack keeps its data on the stack's disks. hb moves no data. */
import { isWithin, shellCommand } from "../../../base/mod.ts";
import { knownServiceOf } from "../../../model/mod.ts";
import { runAllOrAbort } from "../../ssh/failure.ts";
import { type RootShellHost, sh } from "../../ssh/host.ts";
import type { ServiceStorage } from "../shared_storage.ts";
import type { SurveyedDisk } from "./disks.ts";

/** A disk that the group already has lacks `device`, because only hb may mount it. */
type DataDisk = Pick<SurveyedDisk, "directory"> & Partial<SurveyedDisk>;

/**
 * Returns each obstacle with its remedy.
 * @param isStated the administrator has stated that every node reaches the data.
 */
export async function findMisplacedData(
  service: string,
  { paths, ownDirectories = [], mismatch }: ServiceStorage,
  disks: readonly [DataDisk, ...DataDisk[]],
  isStated: boolean,
  hosts: readonly RootShellHost[],
): Promise<readonly string[]> {
  if (mismatch !== undefined && mismatch.kind !== "doubt") {
    return [`The nodes differ: ${mismatch.text}`];
  }
  const problems: string[] = [];
  for (const [path, sharing] of paths) {
    const disk = disks.findLast(({ directory }) => isWithin(path, directory));
    if (disk === undefined && sharing === "local") {
      problems.push(await describeMove(service, path, disks[0], hosts[0]!));
    } else if (
      !isStated && await disk?.isFilled?.(path.slice(disk.directory.length + 1)) === false
    ) {
      problems.push(
        `The data is not on the disk: ${service} uses ${path}, which is missing or empty on ` +
          `${disk?.device}. Mount the disk on one node, and copy the data there with cp -a. If there is none yet, add --shared-data`,
      );
    } else if (disk !== undefined) {
      problems.push(
        ...(await runAllOrAbort(hosts, (host) => findLiveCopy(service, disk, host))).flat(),
      );
    }
  }
  return paths.size > 0 || isStated || ownDirectories.length === 0 ? [...new Set(problems)] : [
    `The data may not be on the disk: the unit ${service} names ${
      ownDirectories.join(", ")
    }, and ` +
    `nothing in ${
      disks[0].directory
    }. Move its data there and correct the unit on every node. If ` +
    "it writes nothing there that a failover needs, add --shared-data",
  ];
}

/** A web application's uploads are in a directory that the server's workers can write. */
const FIND_UPLOADS = `for user in www-data apache nginx; do id -u $user >/dev/null 2>&1 || continue
timeout 120 find /var/www /usr/share/nginx /srv -xdev "$@" -type d \\( -user $user -perm -200 -o -group $user -perm -020 -o -perm -002 \\) -print -prune 2>/dev/null
[ $? != 124 ] || echo "directories that hb could not search in 2 minutes"
done | sort -u | head -n 5`;

export async function findLocalUploads(
  disks: readonly [DataDisk, ...DataDisk[]],
  hosts: readonly RootShellHost[],
): Promise<readonly string[]> {
  const pruned = disks.flatMap(({ directory }) => ["-path", directory, "-prune", "-o"]);
  const found = await runAllOrAbort(
    hosts,
    (host) => host.run(shellCommand(["sh", "-c", FIND_UPLOADS, "hb-uploads", ...pruned])),
  );
  const paths = [...new Set(found.flatMap((text) => text.match(/.+/g) ?? []))];
  return paths.length === 0 ? [] : [
    `The data may not be on the disk: the web server can write to ${paths.join(", ")}, which a ` +
    `failover leaves behind. Move that to ${
      disks[0].directory
    } on the node with the valid files, and ` +
    "link to it on every node. If clients store nothing there, add --shared-data",
  ];
}

/**
 * A database works in its data directory, which may not be the configured one before a restart. The
 * disk then lacks its latest writes.
 */
async function findLiveCopy(
  service: string,
  { directory }: DataDisk,
  host: RootShellHost,
): Promise<readonly string[]> {
  const path = await host.run(
    sh`pid=$(systemctl show -p MainPID --value -- ${service})
if [ "$pid" != 0 ] && ! { mountpoint -q ${directory} &&
  [ "$(stat -Lc %d "/proc/$pid/cwd")" = "$(stat -c %d ${directory})" ]; }
then readlink "/proc/$pid/cwd" | grep -vx / || true; fi`,
  );
  return path === "" ? [] : [
    `${host.name}: ${service} is still running on local files in ${path.trim()}. Stop it. If it has ` +
    "writes that the disk lacks, copy its files to the disk again",
  ];
}

/** MariaDB reads these last. The first is RHEL's. */
const MARIADB_DIRECTORIES = [
  "/etc/my.cnf.d",
  "/etc/mysql/mariadb.conf.d",
  "/etc/mysql/mysql.conf.d",
];

async function describeMove(
  service: string,
  path: string,
  { device, directory }: DataDisk,
  host: RootShellHost,
): Promise<string> {
  const target = `${directory}/${path.split("/").at(-1)}`;
  const line = (...commands: readonly (string | readonly string[])[]): string =>
    "    " + commands.map((one) => typeof one === "string" ? one : shellCommand(one)).join(" && ");
  const stop = ["systemctl", "stop", service];
  // An update of the package would replace a link, so the setting is better.
  const [settings] = knownServiceOf(service)?.units.includes("mariadb")
    ? (await host.runUtility(["ls", "-dU", ...MARIADB_DIRECTORIES])).output.match(/^\/\S+$/gm) ?? []
    : [];
  const redirect = settings === undefined
    ? [["mv", "-T", path, `${path}.old`], ["ln", "-s", target, path]]
    : [
      `${shellCommand(["printf", "[mysqld]\\ndatadir=%s\\n", target])} >${settings}/zz-datadir.cnf`,
    ];
  const hasSelinux = await host.succeeds("selinuxenabled");
  const isMounted = shellCommand(["mountpoint", "-q", directory]);
  const mount = device === undefined ? [isMounted] : [
    ["mkdir", "-p", directory],
    `{ ${isMounted} || ${shellCommand(["mount", device, directory])}; }`,
  ];
  return [
    `The data is not on the disk: ${service} keeps it in ${path}, and hb moves no data. On the ` +
    `${device === undefined ? "active node" : "node with the valid data"}, run:`,
    line(stop, ...mount, ["mkdir", target], ["cp", "-aT", path, target]),
    "Then run on every node:",
    line(
      stop,
      ...redirect,
      ...hasSelinux
        ? [["semanage", "fcontext", "-a", "-e", path, target], ["restorecon", "-Ri", directory]]
        : [],
    ),
  ].join("\n");
}
