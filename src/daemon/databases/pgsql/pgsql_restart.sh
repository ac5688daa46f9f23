# shellcheck shell=sh
# The steps of a restart that keeps the server's role, for pgsql_restart.ts. The last arguments run
# psql.
step=$1 data=$2 bin=$3 config=$4 logfile=$5 links=$6
shift 6
cd / || exit
fail() { echo "$*" && exit 1; }

# A standby cannot start below the limits that it has last replayed.
await_limit() {
  wanted=$("$bin/postgres" -C "$1" -D "$data" -c config_file="$config") || exit
  for _ in $(seq 100); do
    known=$(LC_ALL=C "$bin/pg_controldata" "$data" | sed -n "s/^$2 setting: *//p")
    [ "$wanted" -lt "${known:-0}" ] || return 0
    sleep 0.3
  done
  fail "$1 would be $wanted, but the primary's was $known"
}

count_links() {
  "$@" -c "select count(*) from (select state from pg_stat_replication
    union all select status from pg_stat_wal_receiver) links where state = 'streaming'"
}

case $step in
  prepare)
    "$bin/postgres" -C port -D "$data" -c config_file="$config" >/dev/null || exit
    error=$("$@" -c "select 'pg_hba.conf, line ' || line_number || ': ' || error
      from pg_hba_file_rules where error is not null limit 1") || exit
    [ -z "$error" ] || fail "$error"
    if [ "$("$@" -c 'select pg_is_in_recovery()')" != f ]; then
      await_limit max_connections max_connections
      await_limit max_locks_per_transaction max_locks_per_xact
      await_limit max_prepared_transactions max_prepared_xacts
      await_limit max_wal_senders max_wal_senders
      await_limit max_worker_processes max_worker_processes
    fi
    # Clients still write during this checkpoint, which shortens that of the shutdown.
    "$@" -c CHECKPOINT && echo "links:$(count_links "$@")"
    ;;
  stop) "$bin/pg_ctl" -s -D "$data" -m fast -t 86400 stop ;;
  # The agent also lets the shell expand these parameters.
  launch)
    cd "$data" || exit
    options="-c config_file=$config${OCF_RESKEY_pghost:+ -h $OCF_RESKEY_pghost}"
    eval "${OCF_RESKEY_pgctl:-$bin/pg_ctl} ${OCF_RESKEY_ctl_opt:-} -D $data -l $logfile" \
      "-o '$options ${OCF_RESKEY_start_opt:-}' -W start" >/dev/null 2>&1 || fail "pg_ctl has failed"
    for _ in $(seq 100); do
      [ ! -s "$data/postmaster.pid" ] || exit 0
      sleep 0.05
    done
    fail "it does not start; see $logfile"
    ;;
  await)
    until "$@" -c select >/dev/null 2>&1; do
      "$bin/pg_ctl" -D "$data" status >/dev/null || fail "it does not start; see $logfile"
      sleep 0.1
    done
    # The agent's next monitor would give up a synchronous standby that has yet to reconnect.
    for _ in $(seq 40); do [ "$(count_links "$@")" -lt "$links" ] || exit 0; sleep 0.2; done
    ;;
esac
