# shellcheck shell=sh disable=SC2154
# Replaces the data with a copy of the primary's, and keeps the old data together with its WAL.
# The variables come from data_directory.ts, local_files.sh and check_layout.sh.
replace_entries() {
  mark_unusable pg_basebackup
  mkdir -p "$aside"
  chmod --reference="$new" "$aside" "$data"
  each_entry "$data" move_aside
  mv -T "$aside" "$old"
  sync "$old" "$work" "$data"
  move_in "$new"
}

replace_directory() {
  [ ! -e "$data" ] || mv -T "$data" "$old"
  mv -T "$new" "$data"
  each_entry "$old" restore_if_local
  sync "$data" "$(dirname "$data")"
}

restore_if_local() {
  if is_local "$1" && [ -w "$old/$1" ] && ! is_mounted "$old/$1"; then
    rm -rf "${data:?}/$1" # the primary's local file
    mv -T "$old/$1" "$data/$1"
  fi
}

[ -e "$lock" ] || touch "$lock"
now=$(date +%Y%m%d-%H%M%S)
if $stays_inside; then
  new=$uncopied.new old=$uncopied.old-$now
  rm -rf "$new" # an interrupted copy
else
  new=$data.new-$now old=$data.old-$now
fi
"$bin/pg_basebackup" -w -d "$source" -c fast -D "$new" ${wal:+"--waldir=$wal.new-$now"}
if [ -n "$wal" ]; then
  mark_unusable pg_basebackup
  if [ -e "$wal" ]; then mv -T "$wal" "$wal.old-$now"; else mkdir -m 700 "$wal.old-$now"; fi
  # The top of the disk may have other files too.
  [ "$wal" = "$old_wal" ] || find "$old_wal" -mindepth 1 -maxdepth 1 -regextype posix-extended \
    -regex '.*/([0-9A-F]{8}\.history|[0-9A-F]{24}[^/]*|archive_status|summaries)' \
    -exec mv -t "$wal.old-$now" {} +
  ln -sfT "$wal.old-$now" "$data/pg_wal"
  mv -T "$wal.new-$now" "$wal"
  ln -sfT "$wal" "$new/pg_wal"
  sync "$(dirname "$wal")" "$wal.old-$now" "$data" "$new"
fi
if $stays_inside; then replace_entries; else replace_directory; fi
if [ ! -e "$old" ] || rmdir "$old" 2>/dev/null; then
  echo "There was no old data in $data"
else
  echo "The old data is in $old${wal:+ and $wal.old-$now}; delete it when you no longer need it"
fi
rm -f "$lock"
