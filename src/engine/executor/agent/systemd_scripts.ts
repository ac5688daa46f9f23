/**
 * The shell scripts that start, stop and monitor a systemd unit. `$0` is the unit's full name.
 * The shell functions act on `$unit`, which is `$0` or one of its parts (`systemd_parts.ts`).
 *
 * The scripts verify the result of each systemd job, because a successful job does not prove the
 * unit's state:
 * - A start job succeeds even if a condition of the unit is not met.
 * - For Type=simple, a start job succeeds before the program is executed.
 * - A stop job succeeds even if processes survive.
 *
 * They first inspect the unit's control group, which does not require spawning a process. If that
 * is inconclusive, they call `systemctl show`.
 *
 * The scripts wait while the unit is changing state. They also wait while systemd does not respond,
 * as during `systemctl daemon-reexec`. If the operation times out, hb shows the script's last line
 * of output as the reason.
 */
import type { Millis } from "../../../model/mod.ts";
import type { ResourceAgentOperation } from "../operation.ts";
import { AWAIT_PARTS, CHECK_PARTS, PARTS, STOP_PARTS } from "./systemd_parts.ts";
import { ifGoingDown, stopWithoutSystemd, unblockStop } from "./systemd_shutdown.ts";

export function shellScriptForSystemdOperation(
  { action, signalsReadiness, staleBefore, timeout }: ResourceAgentOperation,
): string {
  switch (action) {
    case "start": {
      const restart = staleBefore === undefined ? "" : restartIfStale(staleBefore);
      return `${FUNCTIONS}job=start\n${restart}${START}${signalsReadiness ? READY : ""}${STARTED}`;
    }
    case "stop":
      return `${FUNCTIONS}job=stop\n${stopWithoutSystemd(timeout)}${STOP}`;
    case "reload":
      return `${FUNCTIONS}job=reload\nrun_job\n`;
    case "probe":
    case "monitor":
      return `${FUNCTIONS}${MONITOR}`;
    default:
      return `echo "systemd units do not support ${action}"; exit 3`;
  }
}

/**
 * Machine-readable lines that the systemctl shell scripts print for hb to parse. Each is followed
 * by a human-readable line, because hb shows a script's last line of output as the reason for a
 * failure.
 */
const NO_RESPONSE = "Responding=no";
const RESTARTED_STRAY = "RestartedStray=yes";

/** Whether the script was waiting for a response from systemd when its output ended. */
export const didOutputEndWaitingForSystemd = (output: string): boolean =>
  output.trimEnd().split("\n").at(-2) === NO_RESPONSE;

/**
 * Whether the start script's output shows that it restarted a systemd unit that was already active
 * outside of hb.
 */
export const didRestartAlreadyActiveService = (output: string): boolean =>
  output.split("\n").includes(RESTARTED_STRAY);

/**
 * A shell snippet that exits with OCF's status 5, "not installed", if the host does not run systemd
 * (sd_booted(3)).
 */
const SYSTEMD_RUNS = `[ -d /run/systemd/system ] || {
  echo "this host does not run systemd"; exit 5
}
`;

/**
 * Shell functions that run a systemctl job, such as a start or stop. If systemctl loses its
 * connection to systemd, the result is unknown. The job is then repeated, which is harmless.
 * Only a stop defines `without_systemd`.
 */
const RUN_JOB = `without_systemd() { :; }
no_answer() {
  without_systemd
  echo ${NO_RESPONSE}
  set -f; echo "systemd is not responding\${1:+:}" $1; set +f
}
run_job() {
  while :; do
    said=$(systemctl --no-ask-password $job -- "$unit" 2>&1) && return
    status=$?
    case $said in
      *"message bus"* | *" to bus"* | *"onnection "* | *"not connected"* | *"receive a reply"*) ;;
      *) systemctl show --property=ActiveState -- "$unit" >/dev/null 2>&1 && break ;;
    esac
    no_answer "$said"
    sleep 0.2
  done
  printf '%s\\n' "$said"
  return $status
}
`;

const PROPERTIES: readonly string[] = [
  ...["Id", "Type", "KillMode", "ControlGroup", "MainPID", "ExecMainPID", "ExecMainStatus"],
  ...["LoadState", "ActiveState", "SubState", "Result", "Job", "TriggeredBy"],
  ...["ActiveEnterTimestampMonotonic", "ActiveExitTimestampMonotonic"],
  ...["InactiveEnterTimestampMonotonic", "InactiveExitTimestampMonotonic"],
  "StateChangeTimestampMonotonic",
];

/**
 * Shell functions that read the state of the systemd unit.
 *
 * - `read_state` puts the output of `systemctl show` in `$state`, and sets one variable for each
 *   property. Its arguments name further properties.
 * - `settle` calls `read_state` until the unit is not changing state and has no pending job. The
 *   job matters because a unit looks inactive in the middle of `systemctl restart`. At a shutdown,
 *   the stop job of an active unit waits for hb, so that unit has settled.
 */
const READ_STATE = `read_state() {
  asked=${PROPERTIES.join(",")}
  for name; do asked=$asked,$name; done
  while :; do
    if state=$(systemctl show --property=$asked -- "$unit" 2>&1); then
      case $state in *ActiveState=[a-z]*) break ;; esac
    else
      case $state in *"nit name"* | *mangle*) printf '%s\\n' "$state"; exit 6 ;; esac
    fi
    no_answer "$state"
    sleep 0.2
  done
  unset ${PROPERTIES.join(" ")} "$@"
  set -f; IFS='
'
  for pair in $state; do
    case ,$asked, in *,"\${pair%%=*}",*) export "$pair" ;; esac
  done
  set +f; unset IFS
}
settle() {
  set -- 0.02 0.02 0.05 0.05 0.1
  no_answer
  read_state
  while :; do
    case $SubState,$ActiveState,$Job in
      auto-restart*) return ;;
      *,active,[1-9]*) ${ifGoingDown("return")}; echo "the unit is still starting or stopping" ;;
      *activating,* | *,[1-9]*) echo "the unit is still starting or stopping" ;;
      *) return ;;
    esac
    sleep \${1:-0.2}
    [ $# = 0 ] || shift
    read_state
  done
}
is_down() { [ "$ActiveState" = inactive ] || [ "$ActiveState" = failed ]; }
stays_down() { is_down && [ -z "\${Job#0}" ]; }
`;

/**
 * Shell functions that find the processes of the systemd unit.
 *
 * - `find_group` sets `group` to the unit's control group. systemd may no longer report the group
 *   of a stopped unit. In that case the function searches the slices for the unit's name.
 * - `has_processes` sets `pids` to the processes of the group and its sub-groups.
 * - `has_survivors` limits `pids` to the processes that a stop should have ended. With
 *   KillMode=process or KillMode=none, only the main process counts. The other processes, such as
 *   containers or virtual machines, are meant to keep running. Source: systemd.kill(5).
 */
const CONTROL_GROUP = `root=/sys/fs/cgroup
[ -e $root/cgroup.controllers ] || root=$root/systemd
search_slice() {
  [ ! -d "$1/$2" ] || { group=$1/$2; return 0; }
  for slice in "$1"/*.slice; do
    [ -d "$slice" ] && search_slice "$slice" "$2" && return
  done
  return 1
}
find_group() {
  if [ -n "$ControlGroup" ]; then group=$root$ControlGroup; else search_slice $root "\${Id:-$unit}"; fi
}
collect() {
  while read -r pid; do [ "$pid" = 0 ] || pids="$pids $pid"; done <"$1/cgroup.procs"
  for child in "$1"/*/; do [ ! -d "$child" ] || collect "$child"; done
}
has_processes() {
  pids=
  [ -z "$group" ] || collect "$group" 2>/dev/null
  [ -n "$pids" ]
}
spares_processes() { [ "$KillMode" = process ] || [ "$KillMode" = none ]; }
has_survivors() {
  has_processes || return
  spares_processes || return 0
  case "$pids " in *" $ExecMainPID "*) pids=" $ExecMainPID" ;; *) return 1 ;; esac
}
`;

const FUNCTIONS = `${SYSTEMD_RUNS}unit=$0\n${RUN_JOB}${READ_STATE}${CONTROL_GROUP}${PARTS}`;

/**
 * Returns a shell snippet that restarts the systemd unit, instead of starting it, if it was already
 * running before `time`. This applies only to `.service` units. Other unit types have no
 * configuration in memory, and restarting a mount unit would unmount its file system.
 *
 * To keep an ordinary start cheap, systemd is queried only in these cases, which the shell function
 * `may_be_active` detects without spawning a process:
 * - The unit has a symlink in /run/systemd/units, as any active unit does, even without processes.
 * - The unit's control group has processes.
 * - The unit's name is an alias, for which the other two checks would find nothing.
 */
const restartIfStale = (time: Millis): string =>
  `may_be_active() {
  [ -L "/run/systemd/units/invocation:$0" ] && return
  for directory in /etc /run /usr/lib /lib; do
    [ -L "$directory/systemd/system/$0" ] && return
  done
  find_group && has_processes
}
case $0 in *.service) may_be_active && read_state ;; esac
case $ActiveState in active | reloading | refreshing)
  if [ "$InactiveExitTimestampMonotonic" -lt ${Math.floor(time * 1000)} ]; then
    echo ${RESTARTED_STRAY}
    echo "the unit was already active outside of hb, so hb restarts it"
    job=restart
  fi
esac
`;

/**
 * A shell snippet that starts the systemd unit, and prints a hint if the unit's start rate limit
 * refused the start. hb's drop-in disables that limit (`daemon/agent/unit_overrides.ts`), but
 * another drop-in can enable it again.
 *
 * The snippet detects such a refusal in two ways:
 * - systemd's `Result` property names the start limit. This is not reliable, because `Result` may
 *   still show an earlier failure.
 * - The unit's state changed from "failed" directly to "failed". The only other cause of this
 *   change is `Result=resources`, which the snippet rules out.
 */
const START = `run_job || {
  read_state
  case $ActiveState,$Result in
    failed,start-limit*) ;;
    failed,resources) exit $status ;;
    failed,*)
      [ "$StateChangeTimestampMonotonic" != "$InactiveEnterTimestampMonotonic" ] || exit $status ;;
    *) exit $status ;;
  esac
  printf '%s\\n' "systemd's start limit (StartLimitBurst) refused the start; run: systemctl reset-failed $0"
  exit $status
}
`;

/**
 * A shell snippet that verifies the start of a systemd unit whose service notifies systemd when it
 * is ready. systemd has already waited for that notification, so the snippet only checks that the
 * unit has processes. The unit has no processes if systemd skipped the start because of an unmet
 * condition.
 */
const READY = `find_group && has_processes && exit 0
`;

/**
 * A shell snippet that verifies that the systemd unit has started. Some service types (simple,
 * exec, idle) do not notify systemd when they are ready. For these, the snippet waits until the
 * main process has switched from systemd's executable to the service's program. The unit must still
 * be active 0.1 s later.
 */
const STARTED = `settle
case $ActiveState,$Type in active,simple | active,exec | active,idle)
  echo "systemd has not executed the unit's program yet"
  exe=/proc/$MainPID/exe
  while [ $exe -ef /proc/1/exe ] || [ $exe -ef /usr/lib/systemd/systemd-executor ]; do
    sleep 0.02
  done
  sleep 0.1
  settle
esac
case $ActiveState in
  active | reloading | refreshing)
    ${AWAIT_PARTS}
    exit 0 ;;
  inactive) why="a condition is not met, or its program has exited" ;;
  *) why="$Result, status $ExecMainStatus" ;;
esac
printf '%s\\n' "the unit is $ActiveState after its start ($why); see: systemctl status $0"
exit 7
`;

/**
 * A shell snippet that stops the systemd unit and its parts, and kills their surviving processes.
 * Such processes could keep the service's port open or write to its disk.
 *
 * The unit's state decides, because a start cancels a stop job or follows it. The snippet repeats
 * the stop unless systemd forbids it (status 4), or it has failed in the unit, as for a busy mount.
 * A socket starts its service for as long as clients connect, so the snippet then stops it too.
 */
const STOP = `stop_unit() {
  find_group
  while :; do
    echo "systemd is still stopping $unit"
    if run_job; then
      [ -z "$group" ] || [ -n "$TriggeredBy" ] || has_processes || return 0
      status=0
    fi
    read_state
    stays_down && break
    case $status,$ActiveState,$Result in
      0,* | [!4],active, | [!4],active,success) ;;
      4,* | *,active,*) printf '%s\\n' "$said"; exit $status ;;
    esac
    printf '%s\\n' "$unit has not stayed stopped\${said:+: $said}"
    for name in $TriggeredBy; do
      unquote; case $name in *.socket) systemctl --no-ask-password stop -- "$name" ;; esac
    done
    sleep 0.2
  done
  kill_survivors
}
kill_survivors() {
  find_group
  has_survivors && echo "processes survive the stop of $unit:$pids"
  while has_survivors; do
    spares_processes || kill -KILL $pids 2>/dev/null
    sleep 0.02
  done
}
no_answer
find_parts
${unblockStop("release_in_order")}
stop_unit
${STOP_PARTS}
exit 0
`;

/**
 * A shell snippet that prints the systemd unit's properties. If the unit is down but still has a
 * running process, the snippet also prints `Survivor=PID`. It checks this twice, so that it does
 * not mistake a starting unit for a surviving process.
 */
const MONITOR = `is_orphaned() { is_down && find_group && has_survivors; }
settle
if is_orphaned; then
  settle
  is_orphaned && echo "Survivor=\${pids##* }"
fi
own=$state
${CHECK_PARTS}
printf '%s\\n' "$own"
`;
