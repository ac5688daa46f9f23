# shellcheck shell=sh
# Inspects or signals the processes of the PostgreSQL server in a data directory.
data=$1 task=$2
read -r postmaster <"$data/postmaster.pid" || exit
# After a crash, the file may name another program.
[ "$(readlink "/proc/$postmaster/cwd")" = "$(readlink -f -- "$data")" ] || exit
case $(cat "/proc/$postmaster/comm") in postgres | postmaster) ;; *) exit 1 ;; esac
# shellcheck disable=SC2046 # one word for each process
set -- "$postmaster" $(cat "/proc/$postmaster/task/$postmaster/children")
cd /proc || exit

switches() {
  printf '%s/status\n' "$@" | xargs grep -shE '^State:.R|ctxt_switches' |
    awk '/^State/ { runs = 1 } { sum += $2 } END { if (runs) print ""; else printf "%.0f\n", sum }'
}

case $task in
  CONT | KILL) kill -s "$task" "$@" ;;
  activity)
    echo "postmaster:$(switches "$1")"
    echo "all:$(switches "$@")"
    # An idle postmaster wakes up, finds no request from its children, and sleeps again.
    kill -s USR1 "$1"
    ;;
  recovery)
    sed -n '8s/^\([a-z]*\).*/status:\1/p' "$data/postmaster.pid"
    printf '%s/cmdline\n' "$@" | xargs grep -slE ': (startup|checkpointer)' | while IFS=/ read -r pid _; do
      title=$(tr -d '\0' <"$pid/cmdline")
      case $title in
        *": startup"*)
          echo "startup:$title"
          readlink "$pid"/fd/* | sed -n 's|^/|step:/|p'
          ;;
        *": checkpointer"*) sed -n 's/^write_bytes: /step:/p' "$pid/io" ;;
      esac
    done
    ;;
esac
exit 0
