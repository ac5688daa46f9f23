# shellcheck shell=sh disable=SC2154
# Runs pg_rewind out of reach of the local files. The names come from data_directory.ts and
# local_files.sh.
rewind_in_place() {
  mark_unusable pg_rewind
  rewind "$data" || unfit "$log"
}

# pg_wal may be a mount point or a relative link, so it stays. pg_rewind follows a link to it.
move_aside_unless_wal() { [ "$1" = pg_wal ] || move_aside "$1"; }

rewind_aside() {
  mkdir -p "$aside"
  chmod --reference="$data" "$aside" # pg_rewind derives the mode of new files from it
  mark_unusable pg_rewind
  each_entry "$data" move_aside_unless_wal
  ln -s "$data/pg_wal" "$aside/pg_wal"
  is_rewound=true
  rewind "$aside" || is_rewound=false
  rm "$aside/pg_wal"
  move_in "$aside"
  $is_rewound || unfit "$log"
}

immovable=$(why_immovable)
if [ -z "$(each_entry "$data" print_if_local)" ]; then
  rewind_in_place
elif [ -z "$immovable" ]; then
  rewind_aside
elif [ -n "$(each_entry "$work" echo)" ]; then
  fail "a rewind would delete the old data in $work, because $immovable; move the old data elsewhere"
else
  echo "The server's log is not kept if it is in $data, because $immovable"
  rewind_in_place
fi
rm -f "$lock"
echo "$log"
