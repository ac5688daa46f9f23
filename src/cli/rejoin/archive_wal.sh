# shellcheck shell=sh disable=SC2154
# Archives the WAL segments that a stopped server had yet to archive, because a rewind forgets them.
# Those that fail are kept in $unarchived. The variables come from data_directory.ts.
set -e
setting() { "$bin/postgres" -C "$1" -D "$data" -c config_file="$config"; }
cd "$data"
[ "$(setting archive_mode)" != off ] || exit 0
template=$(setting archive_command)
for marker in pg_wal/archive_status/*.ready; do
  name=$(basename "$marker" .ready)
  [ -f "pg_wal/$name" ] || continue
  command=$(printf %s "$template" | sed "s|%%|\n|g; s|%p|pg_wal/$name|g; s|%f|$name|g; s|\n|%|g")
  if [ -n "$command" ] && timeout 60 sh -c "$command" >&2; then
    mv "$marker" "${marker%.ready}.done"
    continue
  fi
  # An archive expects the segments in order.
  template=
  [ -d "$unarchived" ] || mkdir -m 700 "$unarchived"
  cp "pg_wal/$name" "$unarchived"
  sync "$unarchived/$name" "$unarchived"
done
[ ! -d "$unarchived" ] || echo "Some WAL is not archived; archive the files in $unarchived"
