/**
 * Shell code for the parts of a systemd unit, for `systemd_scripts.ts`.
 *
 * A part is a unit that systemd stops together with the managed unit, as with `PartOf=`. The
 * service of a socket counts too. `systemctl stop` does not wait for parts, so the peer could start
 * a service that is still running here.
 *
 * A wrapper is a target, or a service whose program has exited, such as Debian's
 * postgresql.service. It stays active whatever happens to its parts, so hb judges it by the
 * services among them that it also starts: its wanted parts.
 */

/**
 * - `find_parts` sets `parts` and `wanted`, and then reads the state of `$0` again if necessary.
 *   A part that hb manages as another resource is not wanted.
 * - `unquote` decodes `$name`. systemctl quotes a name that contains a backslash.
 * - `keeps_failing` is true for a part that waits for its restart after a failure, if the wrapper
 *   is still starting, if the part has never run, or if it was restarted twice and ran under 10 s.
 *   Such a part is not alive. Any other restart is left to systemd.
 * - `release_in_order` forces the stop of each unit that no running part must precede. A unit that
 *   is already down needs that too, because its stop job waits in the same queue.
 */
export const PARTS = `unquote() { case $name in '"'*) eval "name=$name" ;; esac; }
has() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac; }
find_parts() {
  parts= wanted= top=
  set -- "$0"
  while [ $# -gt 0 ]; do
    unit=$1; shift
    read_state ConsistsOf BoundBy PropagatesStopTo RequiredBy Triggers Wants Requires BindsTo
    top=\${top:-$Id} needs="$Wants $Requires $BindsTo" stops="$ConsistsOf $PropagatesStopTo"
    case $unit in
      *.socket) stops="$stops $Triggers" ;;
      *.service | *.target) stops="$stops $BoundBy" ;;
      *) continue ;;
    esac
    for name in $RequiredBy; do ! has "$needs" "$name" || stops="$stops $name"; done
    for listed in $stops; do
      name=$listed; unquote
      ! has "$top $parts" "$name" || continue
      parts="$parts $name"; set -- "$@" "$name"
      has "$0 $wanted" "$unit" && has "$needs" "$listed" &&
        [ ! -e "/run/systemd/system/$name.d/zz-hb.conf" ] && wanted="$wanted $name"
    done
  done
  unit=$0
  [ -z "$parts" ] || read_state
}
is_wrapper() {
  case $0,$SubState,$Type in *.target,* | *,exited,* | *,oneshot) ;; *) return 1 ;; esac
}
keeps_failing() {
  case $SubState,$Result in *,success) return 1 ;; auto-restart*) ;; *) return 1 ;; esac
  [ -n "$starting" ] || [ "$ActiveExitTimestampMonotonic" -le "$since" ] || {
    [ "\${NRestarts:-0}" -ge 2 ] &&
      [ $((ActiveExitTimestampMonotonic - ActiveEnterTimestampMonotonic)) -lt 10000000 ]
  }
}
check_parts() {
  starting=$1 since=$ActiveEnterTimestampMonotonic alive= failing= crashed= ended= main=
  for unit in $wanted; do
    case $unit in *.service) read_state NRestarts ;; *) continue ;; esac
    if keeps_failing; then
      failing=$unit
    elif ! stays_down; then
      [ "$SubState" = exited ] || alive=$unit
      [ "$MainPID" = 0 ] || main=\${main:-$MainPID}
    elif [ "$ActiveExitTimestampMonotonic" -gt "$since" ]; then
      ended=$unit
      [ "$ActiveState" = inactive ] || crashed=$unit
    elif [ "$ActiveState" = failed ]; then
      ended=$unit
    fi
  done
  [ -n "$alive" ] || crashed=\${crashed:-\${failing:-$ended}}
}
fail_if_crashed() {
  [ -n "$crashed" ] || return 0
  unit=$crashed; read_state
  [ "$unit" = "$failing" ] && how="keeps failing" || how="is $ActiveState"
  printf '%s\\n' "$state" "its part $unit $how ($Result); see: systemctl status $unit"
  exit 1
}
release_in_order() {
  up=
  for unit in $parts "$0"; do read_state; stays_down || up="$up $Id"; done
  for unit in $up; do
    read_state Before
    for name in $Before; do unquote; ! has "$up" "$name" || continue 2; done
    force_stop "$unit"
  done
}
`;

/** Ends the start of a wrapper. A one-time task among its parts may still be running. */
export const AWAIT_PARTS = `if is_wrapper && find_parts && [ -n "$wanted" ]; then
  for unit in $wanted; do read_state; [ "$Type" = oneshot ] || settle; done
  sleep 0.1
  unit=$0; read_state; check_parts starting; fail_if_crashed
fi`;

/**
 * Fails the monitor of a wrapper if a wanted part has failed since the start, if the last one has
 * ended or keeps failing, or if one runs without the wrapper. Prints a part's main process as
 * `PartPID`.
 */
export const CHECK_PARTS = `if is_wrapper && find_parts && [ -n "$wanted" ]; then
  settle; own=$state
  if is_down; then
    check_parts; alive=\${alive:-$failing}
    [ -z "$alive" ] || { printf '%s\\n' "the unit is not active, but its part $alive runs"; exit 1; }
  else
    check_parts; fail_if_crashed
    [ -z "$main" ] || echo "PartPID=$main"
  fi
fi`;

/** Waits for the stop jobs that systemd has propagated, and stops a part that has none. */
export const STOP_PARTS = `for unit in $parts; do
  read_state
  while [ -n "\${Job#0}" ] || [ "$ActiveState" = deactivating ]; do
    echo "systemd is still stopping $unit"
    [ "$ActiveState" != activating ] || break
    sleep 0.05
    read_state
  done
  if is_down; then kill_survivors; else stop_unit; fi
done`;
