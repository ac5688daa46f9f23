/** Facts about this host, for configuration checks and for the output of commands. */
import { ok, type Result } from "../../base/mod.ts";
import type { HostFacts, KeysFileFacts } from "../../config/mod.ts";
import { readNetworkInterfaces } from "../net/interfaces.ts";
import { formatIpv4, formatIpv6 } from "../net/ip.ts";
import { readOnLinkRoutes } from "../net/routes.ts";
import { readCaFile, readKeyPair } from "../net/tls_files.ts";
import { followLinks, readPathComponentPermissions } from "./path.ts";
import { statOrNull } from "../file/stat.ts";
import { describeReadError, PERMISSION_DENIED_MESSAGE } from "../file/text_file.ts";

/** The host name, as `uname -n` prints it. */
export const hostname = (): string => Deno.hostname();

/** Collects the facts. `keysFile` is the path of the keys file in the configuration. */
export function collectHostFacts(keysFile: string): HostFacts {
  const interfaces = readNetworkInterfaces();
  return {
    hostname: hostname(),
    interfaces: [...(interfaces.ok ? interfaces.value.values() : [])].map((found) => ({
      name: found.name,
      up: found.up,
      // An Ethernet interface can broadcast even if its addresses have no broadcast address.
      broadcast: found.mac !== null || found.addresses.some(({ broadcast }) => broadcast !== null),
      addresses: [
        ...found.addresses.map(({ address, prefix }) => `${formatIpv4(address)}/${prefix}`),
        ...found.ipv6Addresses.map(({ address, prefix }) => `${formatIpv6(address)}/${prefix}`),
      ],
    })),
    readOnLinkRoutes,
    keysFile: keysFileFacts(keysFile),
    tls: {
      readKeyPair: (certFile, keyFile) => unlessPrivate(readKeyPair(certFile, keyFile)),
      readCaFile: (path) => unlessPrivate(readCaFile(path)),
    },
    fileExists,
    followLinks,
    wayTo: readPathComponentPermissions,
    self: { uid: Deno.uid() ?? 0, gid: Deno.gid() ?? 0 },
    commandPath: (name) =>
      CHILD_PROCESS_PATH_DIRS.map((directory) => `${directory}/${name}`).find(fileExists) ?? null,
  };
}

/** True if this host runs systemd; see sd_booted(3). */
export const hasSystemd = (): boolean => fileExists("/run/systemd/system");

/** The PATH that agents and commands get. */
export const CHILD_PROCESS_PATH_DIRS = [
  "/usr/local/sbin",
  "/usr/local/bin",
  "/usr/sbin",
  "/usr/bin",
  "/sbin",
  "/bin",
];

/** The base environment of helper programs. They inherit no variable from hb. */
export const CHILD_PROCESS_BASE_ENV = {
  PATH: CHILD_PROCESS_PATH_DIRS.join(":"),
  LANG: "C.UTF-8",
} as const;

/** A file that only root may read is no fault if another user runs `hb check`. */
const unlessPrivate = (read: Result<unknown, string>): Result<unknown, string> =>
  !read.ok && Deno.uid() !== 0 && read.problem.endsWith(`: ${PERMISSION_DENIED_MESSAGE}`)
    ? ok(null)
    : read;

const fileExists = (path: string): boolean => statOrNull(path) !== null;

function keysFileFacts(path: string): KeysFileFacts {
  try {
    const { mode, uid } = Deno.statSync(path);
    return { exists: true, mode: mode === null ? null : mode & 0o7777, owner: uid, problem: null };
  } catch (error) {
    const exists = !(error instanceof Deno.errors.NotFound);
    return { exists, mode: null, owner: null, problem: describeReadError(error) };
  }
}

/** The capabilities of standard output. `columns` is null if it is not a terminal. */
export interface TerminalCapabilities {
  readonly columns: number | null;
  /** True if colour may be used: on a terminal, and without NO_COLOR. Source: no-color.org. */
  readonly color: boolean;
}

export function detectTerminal(): TerminalCapabilities {
  if (!Deno.stdout.isTerminal()) return { columns: null, color: false };
  const color = !Deno.env.get("NO_COLOR") && Deno.env.get("TERM") !== "dumb";
  try {
    return { columns: Deno.consoleSize().columns, color };
  } catch {
    return { columns: 80, color };
  }
}

/** Returns a group's ID, or null if /etc/group has no such group. */
export function lookUpGroupId(name: string): number | null {
  const id = entries("/etc/group").find(([group]) => group === name)?.[2];
  return id === undefined ? null : Number(id);
}

/** Formats a user as `alice (uid 1001)`, or as `uid 1001` if /etc/passwd has no such user. */
export function formatUserNameAndUid(uid: number): string {
  const name = entries("/etc/passwd").find(([, , id]) => id === String(uid))?.[0];
  return name === undefined ? `uid ${uid}` : `${name} (uid ${uid})`;
}

/**
 * Parses /etc/passwd or /etc/group into fields. NSS is not used, because a directory service may
 * block indefinitely.
 */
function entries(file: string): readonly (readonly string[])[] {
  try {
    return Deno.readTextFileSync(file).split("\n").map((line) => line.split(":"));
  } catch {
    return [];
  }
}
