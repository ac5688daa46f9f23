# shellcheck shell=sh
# Prints the program and the command line of the oldest process that root runs in the unit $1 under
# the name $2. systemd does not know the main process of an init script.
group=$(systemctl show --value --property=ControlGroup -- "$1")
[ -n "$group" ] || exit 0
for file in /proc/[0-9]*/comm; do
  process=${file%/comm}
  read -r name <"$file" || continue
  [ "$name" = "$2" ] || continue
  cut -d: -f3- "$process/cgroup" | grep -qxF "$group" || continue
  grep -q '^Uid:.0.0.0' "$process/status" || continue
  program=$(readlink "$process/exe")
  echo "$(cut -d' ' -f22 "$process/stat") ${process#/proc/} ${program% (deleted)}" \
    "$(tr '\0\n' '  ' <"$process/cmdline")"
done 2>/dev/null | sort -k1,1n -k2,2n | head -n 1 | cut -d' ' -f3-
