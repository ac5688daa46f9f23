# shellcheck shell=sh
# Prints the main process of the unit $0 and its children. It prints nothing if the unit has none.
#
#   INVOCATION NOW UPTIME BLOCKED_SIGNALS EXECUTABLE
#   PID START_TICKS WAIT_CHANNEL        for each process, the main one first

state=$(systemctl show --property=MainPID,InvocationID -- "$0") || exit
for pair in $state; do
  case $pair in
    MainPID=*) main=${pair#*=} ;;
    InvocationID=*) invocation=${pair#*=} ;;
  esac
done
[ -d "/proc/$main" ] || exit 0

exec 2>/dev/null
read -r uptime _ </proc/uptime
# A process that is running or suspended takes no signal at the moment.
blocked=$(awk '/^State:/ { state = $2 } /^SigBlk:/ && state == "S" { print $2 }' "/proc/$main/status")
echo "${invocation:--} $(date +%s.%N) $uptime ${blocked:-ffff} $(readlink "/proc/$main/exe")"
read -r children <"/proc/$main/task/$main/children"
for pid in $main $children; do
  read -r stat <"/proc/$pid/stat" || continue
  read -r channel <"/proc/$pid/wchan"
  # shellcheck disable=SC2086
  set -- ${stat##*) }
  [ "$1" = Z ] && [ "$pid" != "$main" ] || echo "$pid ${20} $channel"
done
