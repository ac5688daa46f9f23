/**
 * Lets systemd run the preflight of a service that systemd also starts, as a transient unit.
 *
 * As a child of hb, `nginx -t` would be unconfined under SELinux. It would pass where nginx fails,
 * and create log and PID files with labels that nginx may not write. The unit gets only the
 * service's environment: a copy of its RuntimeDirectory= or PIDFile= would be removed from under
 * the running instance.
 */
import { shellCommand } from "../../../base/mod.ts";
import { type AgentRef, fullSystemdUnitName, type Millis } from "../../../model/mod.ts";

export const PREFLIGHT_UNIT_PREFIX = "hb-preflight-";

const SECONDS = 20;
const NOT_RUN = "hb-preflight: systemd refused";

/**
 * `$0` is the service's unit, and `$@` the command.
 *
 * - systemd executes only a packaged program itself, because SELinux forbids it most other labels.
 *   From a shell, the programs that a script calls still enter their domains.
 * - systemd 239 quotes no variable, and prints `[unprintable]` for one that contains a space.
 * - A confined program may not write to hb's pipes, so its output goes to the journal. Only the
 *   second attempt has output, or a passing test would fill the log.
 * - The service's other dependencies may mount storage or migrate data, so they never start. Only a
 *   packaged unit that creates a missing file in /etc does, such as httpd's first certificate.
 * - A failed unit keeps its status until it is reset. `systemd-run --wait` would need D-Bus, which
 *   ends early in a shutdown.
 */
const SCRIPT = `[ -w /run/systemd/system ] || exec "$@"
exec >&2
refused() { unset IFS; echo "${NOT_RUN}:" $1; exit 1; }
property() { systemctl show --value --property="$1" -- "$2"; }
program=$(command -v "$1") || { printf '%s: command not found\\n' "$1"; exit 127; }
shift
case $program in
  /bin/* | /sbin/* | /usr/bin/* | /usr/sbin/* | /usr/libexec/*) set -- "$program" "$@" ;;
  *) set -- /bin/sh -c 'exec "$0" "$@"' "$program" "$@" ;;
esac
words=$#
set -f; IFS='
'
shown=$(systemctl show --property=Environment,EnvironmentFiles -- "$0" 2>&1) || refused "$shown"
for line in $shown; do
  value=\${line#*=}
  case $line in
    EnvironmentFiles=?*) set -- "$@" "--property=EnvironmentFile=-\${value% (*}" ;;
    Environment=?*) set -- "$@" $(printf %s "$value" | grep -oE '"(\\\\.|[^"\\\\])*"|[^ ]+' | sed -nE '
      /^"/ { s/\\\\([$\`])/\\1/g; s/^/--property=Environment=/p; d }
      /^\\w+=/ s/^/--setenv=/p') ;;
  esac
done
set -- "$@" --
while [ $words -gt 0 ]; do
  word=$1; shift; words=$((words - 1))
  case $word in *\\$*) word=$(printf %s. "$word" | sed 's/\\$/$$/g'); word=\${word%.} ;; esac
  set -- "$@" "$word"
done
unset IFS
read -r uptime _ </proc/uptime
attempt() {
  name=${PREFLIGHT_UNIT_PREFIX}$$-$uptime-$1; shift
  said=$(systemd-run --quiet --no-ask-password --unit=$name --description="Preflight of $0" \\
    -p Type=oneshot -p DefaultDependencies=no -p TimeoutStartSec=${SECONDS} -p TimeoutStopSec=1 \\
    -p SyslogIdentifier=$name -p SyslogLevelPrefix=no \\
    -p 'Environment=LC_ALL=C HOME=/root USER=root LOGNAME=root' "$@" 2>&1) && exit 0
  result=$(property Result $name.service) status=$(property ExecMainStatus $name.service)
  systemctl reset-failed '${PREFLIGHT_UNIT_PREFIX}*' >/dev/null 2>&1
  case $result in
    exit-code) ;;
    signal | core-dump) status=$((128 + status)) ;;
    timeout) echo "timed out after ${SECONDS}s"; exit 124 ;;
    *) refused "\${said:-$result}" ;;
  esac
}
attempt 1 -p StandardOutput=null -p StandardError=null -p LogLevelMax=err "$@"
for unit in $(property Wants,Requires "$0"); do
  case $unit in *.service) file=$(property FragmentPath $unit) ;; *) continue ;; esac
  case $file in /lib/* | /usr/lib/*) ;; *) continue ;; esac
  grep -qx Type=oneshot "$file" && grep -qE '^ConditionPathExists=\\|?!/etc/' "$file" &&
    systemctl start --job-mode=ignore-dependencies -- $unit
done >/dev/null 2>&1
attempt 2 -p StandardOutput=journal -p StandardError=inherit "$@"
journalctl --sync
journalctl --quiet --boot --all --lines=20 --output=cat --identifier=$name
exit $status`;

interface PreflightInvocation {
  readonly command: readonly string[];
  readonly timeout: Millis;
}

/** A service that an OCF agent starts is a child of hb, so its preflight is one too. */
export const preflightInvocation = (
  agent: AgentRef,
  command: readonly string[],
  hasSystemd: boolean,
): PreflightInvocation =>
  hasSystemd && (agent.class === "systemd" || agent.class === "lsb")
    ? {
      command: ["sh", "-c", SCRIPT, fullSystemdUnitName(agent.type), ...command],
      timeout: (2 * SECONDS + 5) * 1000,
    }
    : { command, timeout: SECONDS * 1000 };

/** The same invocation as shell code, for a command that reaches the node by SSH. */
export function preflightShellCode(agent: AgentRef, preflight: readonly string[]): string {
  const { command, timeout } = preflightInvocation(agent, preflight, true);
  return `timeout -k 1 ${timeout / 1000} ${shellCommand(command)}`;
}

/** True if the output shows that the command itself never ran. */
export const wasPreflightRefused = (output: string): boolean => output.includes(NOT_RUN);
