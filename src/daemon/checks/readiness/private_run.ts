/**
 * Runs a command with a private /run: the host's existing files stay visible, but new top-level
 * files do not reach the host.
 *
 * `nginx -t` creates /run/nginx.pid. If hb runs it, the file gets an SELinux label that nginx may
 * not write, and the next start fails. An empty /run or an overlay would hide sockets and
 * resolv.conf from the command, so each existing entry is bind-mounted.
 */
import { readTextSync } from "../../../host/file/text_file.ts";
import {
  type HostUtilityResult,
  runHostUtility,
  TIMED_OUT_EXIT_STATUS,
} from "../../../host/process/run_tool.ts";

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

export class PrivateRunDirectory {
  #hasWorked = false;
  #hasWarned = false;

  constructor(
    private readonly warn: (problem: string) => void,
    private readonly trial: () => Promise<HostUtilityResult> = tryMountNamespace,
  ) {}

  /**
   * Returns the command line that runs `command` with a private /run. If this host cannot provide
   * one, returns the command unchanged and warns once.
   */
  async wrap(command: readonly string[]): Promise<readonly string[]> {
    return await this.#isSupported() ? [...PRIVATE_RUN_DIR_WRAPPER_ARGV, ...command] : command;
  }

  /** Remembers only a successful trial, because a failure may be temporary. */
  async #isSupported(): Promise<boolean> {
    if (this.#hasWorked) return true;
    const { status, output } = await this.trial();
    this.#hasWorked ||= status === 0;
    // A timeout shows only that the host is slow. That does not justify a preflight which can
    // break the service's next start.
    if (this.#hasWorked || status === TIMED_OUT_EXIT_STATUS) return true;
    if (!this.#hasWarned) {
      this.warn(`Preflight not isolated: it can leave files in /run: ${output}`);
    }
    this.#hasWarned = true;
    return false;
  }
}

/**
 * Tests whether hb can create a mount namespace. It does not build a private /run, because that
 * can fail temporarily. Such a failure must skip the preflight instead of its isolation.
 */
async function tryMountNamespace(): Promise<HostUtilityResult> {
  // The root must be a shared mount, so that unmounts propagate. Otherwise the private namespace
  // would keep a shared disk mounted after its resource has stopped.
  const mounts = readTextSync("/proc/self/mountinfo");
  if (!mounts.ok || !/^(\S+ ){4}\/ \S+ shared:/m.test(mounts.value)) {
    return { status: 1, output: "/ is not a shared mount, as it is under systemd" };
  }
  return await runHostUtility([...UNSHARE, "true"]);
}
