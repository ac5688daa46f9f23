# shellcheck shell=sh
# Stops the unit $0 and its parts. A stop job also succeeds if processes survive, and those could
# keep the service's port open or write to its disk while the peer starts it.
#
# Invariant: the status is 0 only if no process that the stop should end remains.
#
# $1: the seconds after which processes are killed, if the host goes down without systemd.
# $2: not empty if the unit will start here again.
#
# read_state assigns the capitalized variables, and `pids` is split on purpose.
# shellcheck disable=SC2154,SC2086
. ./parts.sh
grace=$1 is_restart=$2

# The unit's state decides, because a start cancels a stop job or follows it. The stop is repeated
# unless systemd forbids it (status 4), or it has failed in the unit, as for a busy mount.
stop_unit() {
  find_group
  while :; do
    echo "systemd is still stopping $unit"
    if run_job stop; then
      [ -z "$group" ] || [ -n "$TriggeredBy" ] || has_processes || return 0
      status=0
    fi
    read_state
    stays_down && break
    case $status,$ActiveState,$Result in
      0,* | [!4],active, | [!4],active,success) ;;
      4,* | *,active,*)
        printf '%s\n' "$said"
        exit "$status"
        ;;
    esac
    printf '%s\n' "$unit has not stayed stopped${said:+: $said}"
    # A socket starts its service for as long as clients connect. A queued stop job prevents that
    # too. At a shutdown that job waits for hb, so hb must not wait for it.
    for name in $TriggeredBy; do
      unquote
      case $name in *.socket) systemctl --no-ask-password --no-block stop -- "$name" ;; esac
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

# Waits for the stop job that systemd has propagated, and stops a part that has none.
stop_part() {
  read_state
  while [ -n "${Job#0}" ] || [ "$ActiveState" = deactivating ]; do
    echo "systemd is still stopping $unit"
    [ "$ActiveState" != activating ] || break
    sleep 0.05
    read_state
  done
  if is_down; then kill_survivors; else stop_unit; fi
}

# Forces the stop of each unit that no running part must precede. A unit that is already down needs
# that too, because its stop job waits in the same queue.
release_in_order() {
  up=
  for unit in $parts "$0"; do
    read_state
    stays_down || up="$up $Id"
  done
  for unit in $up; do
    read_state Before
    for name in $Before; do
      unquote
      ! has "$up" "$name" || continue 2
    done
    force_stop "$unit"
  done
}

others_run() {
  for process in /proc/[0-9]*; do
    { read -r line <$process/stat && [ $process != /proc/$PPID ] && [ -e $process/exe ]; } ||
      continue
    set -- ${line##*) }
    # systemd-shutdown spares programs whose name begins with @.
    [ "$2" != 1 ] || [ "$(head -c 1 $process/cmdline)" = @ ] || return 0
  done 2>/dev/null
  return 1
}

# After `systemctl poweroff --force`, PID 1 is systemd-shutdown, which answers no request. Only then
# does an empty control group prove a stop, because systemd could start the unit again.
#
# No evidence exists for another unit, such as a mount or a wrapper. The function waits until hb is
# the last program, and kills it. The host then goes down, and the peers see a power loss.
without_systemd() {
  read -r init </proc/1/comm && [ "$init" = systemd-shutdow ] || return 0
  echo "the host is going down without systemd"
  if [ "${0##*.}" = service ] && [ -z "$parts" ] && find_group && [ -d "$group" ]; then
    read -r began _ </proc/uptime
    while has_processes; do
      read -r now _ </proc/uptime
      [ $((${now%.*} - ${began%.*})) -lt "$grace" ] || kill -KILL $pids
      sleep 0.02
    done
    exit 0
  fi
  while others_run; do sleep 0.1; done
  kill -KILL $PPID
  exit 1
}

# A timer's job must not continue on the empty mount point. The address does not wait for its end.
end_job() {
  unit=$0
  read_state Triggers
  for name in $Triggers; do
    unquote
    [ -e "/run/systemd/system/$name.d/zz-hb.conf" ] ||
      systemctl --no-ask-password --no-block stop -- "$name"
  done
}

# systemd-shutdown sends SIGTERM to every process.
trap '' TERM HUP
no_answer
find_parts
unblock_stop release_in_order
stop_unit
for unit in $parts; do stop_part; done
case $0,$is_restart in *.timer,) end_job ;; esac
true
