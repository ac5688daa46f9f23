# shellcheck shell=sh
# Inspects or signals the processes of the PostgreSQL server in a data directory.
data=$1 task=$2 bin=$3 target=$4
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

# Prints the IDs of the processes whose title matches $1.
titled() {
  pattern=$1
  shift
  printf '%s/cmdline\n' "$@" | xargs grep -slE ": ($pattern)" | cut -d/ -f1
}

case $task in
  CONT | KILL) kill -s "$task" "$@" ;;
  INT | QUIT) kill -s "$task" "$1" ;;
  address)
    echo "process:$1"
    [ ! -e "$data/standby.signal" ] && [ ! -e "$data/recovery.conf" ] || echo standby:true
    # The lines are the port, the first socket directory, the first address, and the state.
    sed -n '8{/^ready/q}; 8q1' "$data/postmaster.pid" || exit 0
    sed -nE '4s/^/port:/p; 6s/^[*]$/localhost/; 5,6s/^./host:&/p' "$data/postmaster.pid"
    ;;
  # A standby otherwise waits for wal_retrieve_retry_interval.
  reconnect) titled startup "$@" | xargs -r kill -s HUP ;;
  # Only the archiver is killed, because its command would leave a partial file in the archive.
  archiver)
    [ -z "$(titled 'wal ?sender' "$@")" ] || exit 0
    LC_ALL=C "$bin/pg_controldata" "$data" | grep -q 'state: *shut down' || exit 0
    [ -n "$(find "$data/pg_wal/archive_status" -name '*.ready' ! -newermt '10 seconds ago')" ] || exit 0
    for pid in $(titled archiver "$@"); do kill -s KILL "$pid" && echo killed:true; done
    ;;
  # Prints each WAL sender with its local address, in the kernel's notation.
  senders)
    for pid in $(titled 'wal ?sender' "$@"); do
      sockets=$(readlink "$pid"/fd/* | sed -n 's/^socket:.\(.*\).$/\1/p' | xargs)
      cat "$pid"/net/tcp "$pid"/net/tcp6 2>/dev/null | awk -v pid="$pid" -v sockets=" $sockets " '
        index(sockets, " " $10 " ") { sub(/:.*/, "", $2); print "sender:" pid, $2 }'
    done
    ;;
  cut) titled 'wal ?sender' "$@" | grep -xF -- "$target" | xargs -r kill -s TERM ;;
  activity)
    echo "postmaster:$(switches "$1")"
    echo "all:$(switches "$@")"
    # An idle postmaster wakes up, finds no request from its children, and sleeps again.
    kill -s USR1 "$1"
    ;;
  recovery)
    sed -n '8s/^\([a-z]*\).*/status:\1/p' "$data/postmaster.pid"
    for pid in $(titled 'startup|checkpointer' "$@"); do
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
