# shellcheck shell=bash
# Kills the process $1 after $2 consecutive ticks of $3 seconds without a byte on standard input.
# Exits at the end of the input.

missed=0
while [ "$missed" -lt "$2" ]; do
  read -r -n 1 -t "$3" byte
  status=$?
  # A byte can arrive together with the timeout.
  if [ -n "$byte" ]; then
    missed=0
  elif [ "$status" -gt 128 ]; then
    missed=$((missed + 1))
  else
    exit 0
  fi
done
kill -KILL "$1" && logger -t hb -p daemon.err "Hung daemon killed: process $1 made no progress"
