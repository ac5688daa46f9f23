/**
 * Runs a command with a private /run: the host's existing files stay visible, but new top-level
 * files do not reach the host.
 *
 * `nginx -t` creates /run/nginx.pid. If hb runs it, the file gets an SELinux label that nginx may
 * not write, and the next start fails. An empty /run or an overlay would hide sockets and
 * resolv.conf from the command, so each existing entry is bind-mounted.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { readTextSync } from "../../../host/file/text_file.ts";
import { type HostUtilityResult, runHostUtility } from "../../../host/process/run_tool.ts";

type Command = readonly [string, ...string[]];

const MOUNTS_FAILED = "hb-preflight: cannot mount a private /run";

/**
 * A shell script that builds a private /run. It assembles the copy in a tmpfs on /tmp and then
 * moves it to /run. Files that disappear from /run meanwhile are skipped. A failed mount is
 * repeated, because a file can also disappear and return, as pam_motd's does at each login.
 */
const SCRIPT = `set -e
trap 'echo "${MOUNTS_FAILED}" >&2' EXIT
label=$(stat -c %C /run 2>/dev/null) && label=",rootcontext=\\"$label\\"" || label=
mount -n -t tmpfs -o "mode=755,nosuid,nodev$label" hb-preflight /tmp
for entry in /run/*; do
  copy=/tmp/\${entry#/run/}
  if [ -L "$entry" ]; then cp -a "$entry" "$copy" || :; continue; fi
  if [ -d "$entry" ]; then mkdir "$copy"; else : >"$copy"; fi
  for attempt in 1 2 3; do
    if mount -n --rbind "$entry" "$copy" || [ ! -e "$entry" ]; then continue 2; fi
  done
  echo "cannot mount $entry" >&2
  exit 1
done
mount -n --move /tmp /run
trap - EXIT
exec "$@"`;

const UNSHARE: Command = ["unshare", "--mount", "--propagation=slave"];

export const PRIVATE_RUN_DIR_WRAPPER_ARGV: Command = [...UNSHARE, "sh", "-c", SCRIPT, "hb"];

/**
 * True if the output shows that setting up the private /run failed, so the command itself never
 * ran.
 */
export function isPrivateRunDirSetupFailure(output: string): boolean {
  const last = output.trimEnd().split("\n").at(-1) ?? "";
  return last === MOUNTS_FAILED || last.startsWith("unshare: ");
}

const MOUNT_TABLE = "/proc/self/mountinfo";

/** How unshare reports EPERM and EACCES. Its exit status is 1 for every error. */
const UNSHARE_REFUSAL = /^unshare: .*(Operation not permitted|Permission denied)$/m;

type NamespaceSupport =
  | { readonly kind: "supported" }
  | { readonly kind: "unsupported" | "unknown"; readonly reason: string };

export class PrivateRunDirectory {
  #hasWorked = false;
  #hasWarned = false;

  constructor(
    private readonly warn: (problem: string) => void,
    private readonly run: (command: Command) => Promise<HostUtilityResult> = runHostUtility,
    private readonly read: (path: string) => Result<string, string> = readTextSync,
  ) {}

  /**
   * Returns the command line that runs `command` with a private /run. If this host does not allow
   * one, returns the command unchanged and warns once. Fails after any other error, because a
   * temporary fault does not justify a preflight that can break the service's next start.
   */
  async wrap(command: readonly string[]): Promise<Result<readonly string[], string>> {
    const support = await this.#detectSupport();
    if (support.kind === "supported") return ok([...PRIVATE_RUN_DIR_WRAPPER_ARGV, ...command]);
    if (support.kind === "unknown") return refuse(support.reason);
    if (!this.#hasWarned) {
      this.warn(`Preflight not isolated: it can leave files in /run: ${support.reason}`);
    }
    this.#hasWarned = true;
    return ok(command);
  }

  /** Tests whether hb can create a mount namespace, unless an earlier test has succeeded. */
  async #detectSupport(): Promise<NamespaceSupport> {
    if (this.#hasWorked) return { kind: "supported" };
    const mounts = this.read(MOUNT_TABLE);
    if (!mounts.ok) {
      return { kind: "unknown", reason: `cannot read ${MOUNT_TABLE}: ${mounts.problem}` };
    }
    // The root must be a shared mount, so that unmounts propagate. Otherwise the private namespace
    // would keep a shared disk mounted after its resource has stopped.
    if (!/^(\S+ ){4}\/ \S+ shared:/m.test(mounts.value)) {
      return { kind: "unsupported", reason: "/ is not a shared mount, as it is under systemd" };
    }
    const { status, output } = await this.run([...UNSHARE, "true"]);
    this.#hasWorked ||= status === 0;
    if (this.#hasWorked) return { kind: "supported" };
    return UNSHARE_REFUSAL.test(output)
      ? { kind: "unsupported", reason: output }
      : { kind: "unknown", reason: `cannot create a mount namespace: ${output}` };
  }
}
