# shellcheck shell=sh
# Succeeds if no PostgreSQL process of this host can belong to the data directory $1. It trusts no
# PID file, because the volume may be gone. Every server process works in its data directory.
data=$(readlink -m -- "$1") && network=$(readlink /proc/self/ns/net) || exit
for process in /proc/[0-9]*; do
  read -r name 2>/dev/null <"$process/comm" || continue
  case $name in postgres | postmaster | pg_ctl) ;; *) continue ;; esac
  if ! directory=$(readlink "$process/cwd"); then
    grep -qsE '^State:.[^ZX]' "$process/status" && exit 1
    continue
  fi
  # A container has its own paths.
  [ "$(readlink "$process/ns/net")" = "$network" ] || continue
  # Only a process in another data directory, which is still mounted, is known to be harmless.
  [ "$directory" != "$data" ] && [ -e "$directory/PG_VERSION" ] || exit 1
done
exit 0
