#!/bin/bash
# A guest's power switch, with the arguments of ipmi_sim's chassis_control:
#   power.sh GUEST_DIRECTORY get power
#   power.sh GUEST_DIRECTORY set power 0|1 [QEMU_OPTION...]
set -eu
guest=$1

is_on() { [ -s "$guest/pid" ] && grep -qsF "$guest/pid" "/proc/$(<"$guest/pid")/cmdline"; }

case "${*:2:3}" in
"get power") if is_on; then echo power:1; else echo power:0; fi ;;
"set power 0")
  while is_on; do kill -KILL "$(<"$guest/pid")" || true; sleep 0.05; done
  ;;
"set power 1")
  is_on && exit
  mapfile -t options <"$guest/options"
  # A guest that must stay down has power, but its processor does not run.
  [ ! -e "$guest/stay-down" ] || options+=(-S)
  qemu-system-x86_64 "${options[@]}" "${@:5}" -pidfile "$guest/pid" -daemonize </dev/null >&2
  ;;
*) exit 1 ;;
esac
