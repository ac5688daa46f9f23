# shellcheck shell=sh
# Starts the unit $0, and verifies the result. A start job also succeeds if a condition of the unit
# is not met, and for Type=simple before the program is executed.
#
# $1: if not empty, a service that began before this monotonic time, in microseconds, is restarted.
# $2: not empty if the service notifies systemd when it is ready.
#
# read_state assigns the capitalized variables.
# shellcheck disable=SC2154
. ./parts.sh
stale_before=$1 signals_readiness=$2

# Spawns no process, so that an ordinary start stays cheap. Any active unit has the first link, even
# without processes. The other tests would find nothing for an alias.
may_be_active() {
  [ -L "/run/systemd/units/invocation:$0" ] && return
  for directory in /etc /run /usr/lib /lib; do
    [ -L "$directory/systemd/system/$0" ] && return
  done
  find_group && has_processes
}

# Only a service has its configuration in memory. A restart of a mount unit would unmount it.
is_stale() {
  case $0 in *.service) ;; *) return 1 ;; esac
  [ -n "$stale_before" ] && may_be_active || return
  read_state
  case $ActiveState in active | reloading | refreshing) ;; *) return 1 ;; esac
  [ "$InactiveExitTimestampMonotonic" -lt "$stale_before" ]
}

# hb's drop-in disables the limit, but another can enable it again. Result may still show an earlier
# failure. A change from failed directly to failed has only one other cause, Result=resources.
hit_start_limit() {
  read_state
  case $ActiveState,$Result in
    failed,start-limit*) true ;;
    failed,resources) false ;;
    failed,*) [ "$StateChangeTimestampMonotonic" != "$InactiveEnterTimestampMonotonic" ] ;;
    *) false ;;
  esac
}

# The main process must switch from systemd's executable to the service's, and survive 0.1 s.
await_program() {
  echo "systemd has not executed the unit's program yet"
  exe=/proc/$MainPID/exe
  # dash and bash both have -ef.
  # shellcheck disable=SC3013
  while [ "$exe" -ef /proc/1/exe ] || [ "$exe" -ef /usr/lib/systemd/systemd-executor ]; do
    sleep 0.02
  done
  sleep 0.1
  settle
}

# Only `systemctl status` names the unmet condition. The path is PERMIT_PREFIX of permit.ts.
lacks_permit() {
  [ "$ActiveState,$ConditionResult" = inactive,no ] &&
    systemctl status --lines=0 --full -- "$unit" | grep -q '=/run/hb-permit-'
}

# A one-time task among the parts may keep running.
await_parts() {
  for unit in $wanted; do
    read_state
    [ "$Type" = oneshot ] || settle
    [ "$ActiveState" = inactive ] || continue
    read_state ConditionResult
    lacks_permit || continue
    printf '%s\n' "a start guard has skipped its part $unit; see: systemctl status $unit"
    exit 7
  done
  sleep 0.1
  unit=$0
  read_state
  check_parts starting
  fail_if_crashed
}

# This node's stamp lacks the other node's runs, so Persistent= would repeat the last one.
case $0 in *.timer) touch -c "/var/lib/systemd/timers/stamp-$0" ;; esac

job=start
if is_stale; then
  echo RestartedStray=yes
  echo "the unit was already active outside of hb, so hb restarts it"
  job=restart
fi
run_job $job || {
  hit_start_limit && printf '%s\n' \
    "systemd's start limit (StartLimitBurst) refused the start; run: systemctl reset-failed $0"
  [ "$Result" != timeout ] || printf '%s\n' Result=timeout "systemd's start timeout has expired"
  exit "$status"
}
# systemd has waited for the notification. After an unmet condition, the unit has no processes.
[ -n "$signals_readiness" ] && find_group && has_processes && exit 0

settle
case $ActiveState,$Type in active,simple | active,exec | active,idle) await_program ;; esac
case $ActiveState in
  active | reloading | refreshing)
    if is_wrapper && find_parts && [ -n "$wanted" ]; then await_parts; fi
    exit 0
    ;;
  inactive) why="a condition is not met, or its program has exited" ;;
  *) why="$Result, status $ExecMainStatus" ;;
esac
printf '%s\n' "the unit is $ActiveState after its start ($why); see: systemctl status $0"
exit 7
