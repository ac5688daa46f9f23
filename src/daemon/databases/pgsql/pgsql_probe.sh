# shellcheck shell=sh
# Prints the facts of a PostgreSQL server of version 10 or later. The last arguments run psql.
# shellcheck source-path=SCRIPTDIR
. ./pgsql_copy.sh
data=$1 lock=$2 unarchived=$3 mode=$4 bin=$5
shift 5
cd / || exit
stat -c started:%Y -- "$data/postmaster.opts" 2>/dev/null
if [ -e "$lock" ]; then echo locked:true; elif [ -x "${lock%/*}" ]; then echo locked:false; fi
[ ! -d "$unarchived" ] || echo unarchived:true
sed -nE "s/^synchronous_standby_names = '\"?([^\"']+).*/awaited:\\1/p" -- "$mode" 2>/dev/null
if { read -r pid <"$data/postmaster.pid" && kill -0 "${pid#-}"; } 2>/dev/null; then
  echo running:true
else
  "$bin/pg_controldata" "$data" 2>/dev/null |
    sed -nE 's/^Latest checkpoint( location|.s TimeLineID): */checkpoint:/p'
fi

query() {
  [ -e "$data/postmaster.pid" ] || { echo "$data/postmaster.pid does not exist"; return 1; }
  "$@" -XAtqw -v ON_ERROR_STOP=1 <<'END'
set search_path = pg_catalog; -- a user's function must not run as the superuser
select 'primary:' || (not pg_is_in_recovery());
select 'standby:' || concat_ws(' ', pid, sync_state, coalesce(flush_lsn - '0/0', 0), application_name)
  from pg_stat_replication where state = 'streaming';
select 'position:' || (case when pg_is_in_recovery() then pg_last_wal_replay_lsn()
  else pg_current_wal_flush_lsn() end - '0/0');
select 'linked:true' from pg_stat_wal_receiver where status = 'streaming';
select 'waiting:true' from pg_stat_activity
  where wait_event = 'SyncRep' and query_start < now() - interval '2 s' limit 1;
select 'paused:' || case when pg_is_in_recovery() then pg_is_wal_replay_paused() end;
select 'delayed:true' from pg_settings where name = 'recovery_min_apply_delay' and setting <> '0';
select 'setting:' || json_build_array(name, setting,
  case when source = 'command line' then setting else coalesce(wanted, boot_val) end)
from pg_settings left join (
  select distinct on (lower(name)) lower(name) as name, setting as wanted
  from pg_file_settings order by lower(name), seqno desc
) files using (name) where name ~ '^recovery_target(_(lsn|name|time|xid))?$' or name in (
  'max_connections', 'max_locks_per_transaction', 'max_prepared_transactions', 'max_wal_senders',
  'max_worker_processes');
select 'commit:' || value || scope from (
  select current_setting('synchronous_commit'), ''
  union all select lower(split_part(one, '=', 2)), ' for a role or a database'
    from pg_db_role_setting, unnest(setconfig) one where one like 'synchronous_commit=%'
) settings (value, scope) where value not in ('on', 'true', 'yes', '1', 'remote_apply');
select 'conninfo:' || sourcefile from pg_settings
  where name = 'primary_conninfo' and sourcefile not like '%/recovery.conf';
select 'flushed:' || (case when pg_is_in_recovery()
  then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
  else pg_current_wal_flush_lsn() end - '0/0');
select 'timeline:' || case when pg_is_in_recovery()
  then (select lpad(upper(to_hex(received_tli)), 8, '0') from pg_stat_wal_receiver where status = 'streaming')
  else left(pg_walfile_name(pg_current_wal_lsn()), 8) end;
END
}

answer=$(query "$@")
status=$?
printf '%s\n' "$answer"
# `hb rejoin` writes into the lock file while the data is unusable.
[ -s "$lock" ] || case $answer in
  *timeline:????????) print_copy "$data" "${answer##*timeline:}" ;;
  *) print_copy "$data" ;;
esac 2>/dev/null
exit $status
