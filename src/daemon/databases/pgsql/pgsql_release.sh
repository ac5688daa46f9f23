# shellcheck shell=sh
# Lets a primary commit without its standby, as the agent does. Only the last step needs a free
# connection, which the released clients leave. The last arguments run psql.
file=$1 pg_ctl=$2 data=$3 node=$4
shift 4
cd / || exit
# The agent may have chosen another standby since hb last read the file.
grep -qiF -e "'\"$node\"'" -e "'$node'" -e "''" -- "$file" || exit 0
echo "synchronous_standby_names = ''" >"$file" && "$pg_ctl" -s -D "$data" reload || exit
# The agent would make a standby synchronous again whose dead connection it still sees.
for pause in 0.2 0.5 1 2 0; do
  "$@" -XAtqw -v ON_ERROR_STOP=1 -v node="$node" <<'END' && exit
select pg_catalog.pg_terminate_backend(pid) from pg_catalog.pg_stat_replication
  where application_name = pg_catalog.lower(:'node');
END
  sleep "$pause"
done
exit 0
