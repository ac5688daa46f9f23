/** Shell code that lets hb stop a systemd unit while the host goes down. */
import type { Millis } from "../../../model/mod.ts";

/** systemd stops the units that are ordered before this target only after hb has exited. */
export const RESOURCES_TARGET = "hb-resources.target";

/** Returns shell code that runs `command` only during a shutdown or `systemctl isolate`. */
export const ifGoingDown = (command: string): string =>
  `case $(systemctl show --property=Job ${RESOURCES_TARGET}) in Job=[1-9]*) ${command} ;; esac`;

/**
 * Returns a background loop that prevents a deadlock at a shutdown or `systemctl isolate`.
 *
 * systemd then has its own stop job for the unit, which waits for hb to exit. It merges hb's
 * request into that job, so hb would wait for its own exit. While the target has a job, the loop
 * runs `release`, which calls `force_stop UNIT` to end that wait.
 */
export const unblockStop = (release: string): string =>
  `force_stop() { systemctl --no-block --job-mode=ignore-dependencies stop -- "$@"; }
while :; do
  ${ifGoingDown(release)}
  sleep 0.5
  kill -0 $$ || break
done >/dev/null 2>&1 &
unblocker=$!
trap 'kill -KILL $unblocker' EXIT`;

/**
 * Returns the shell function that stops a unit after `systemctl poweroff --force`. PID 1 is then
 * systemd-shutdown, which answers no request and has sent SIGTERM to every process, this script
 * included. While PID 1 is systemd, a control group proves nothing: systemd may start it again.
 *
 * - A service with a control group has stopped when that group is empty. The function kills its
 *   processes after half of `timeout`, which by default exceeds the unit's `TimeoutStopSec`.
 * - No evidence exists for another unit, such as a mount or a wrapper. The function waits until hb
 *   is the last program, and kills it. The host then goes down, and the peers see a power loss.
 */
export const stopWithoutSystemd = (timeout: Millis): string =>
  `trap '' TERM HUP
others_run() {
  for process in /proc/[0-9]*; do
    read -r line <$process/stat && [ $process != /proc/$PPID ] && [ -e $process/exe ] || continue
    set -- \${line##*) }
    # systemd-shutdown spares programs whose name begins with @.
    [ "$2" != 1 ] || [ "$(head -c 1 $process/cmdline)" = @ ] || return 0
  done 2>/dev/null
  return 1
}
without_systemd() {
  read -r init </proc/1/comm && [ "$init" = systemd-shutdow ] || return 0
  echo "the host is going down without systemd"
  case $0 in *.service) [ -z "$parts" ] && find_group && [ -d "$group" ] && {
    read -r began _ </proc/uptime
    while has_processes; do
      read -r now _ </proc/uptime
      [ $((\${now%.*} - \${began%.*})) -lt ${Math.ceil(timeout / 2000)} ] || kill -KILL $pids
      sleep 0.02
    done
    exit 0
  } ;; esac
  while others_run; do sleep 0.1; done
  kill -KILL $PPID
  exit 1
}
`;
