# shellcheck shell=sh disable=SC2154,SC2034
# Local files are the entries of the data directory that belong to this node, and not to the
# database: the server's log, lost+found, and the old data of an earlier base backup.
#
# pg_rewind would replace or delete them. They cannot leave a mount point without a copy, which may
# be slow or not fit. So they stay, and the database's entries are renamed into $aside instead.
#
# Invariant: entries are in $aside only while the lock file marks the data as unusable.
data=$(readlink -m "$data")
work=$data/hb-rejoin
# Base backups and pg_rewind copy nothing with this prefix from a subdirectory of their source.
uncopied=$work/pgsql_tmp
aside=$uncopied.aside

exists() { [ -e "$1" ] || [ -L "$1" ]; }
is_mounted() { [ ! -L "$1" ] && mountpoint -q "$1"; }

# Calls the function $2 with the name of each entry of the directory $1.
each_entry() {
  for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    if exists "$entry"; then "$2" "${entry##*/}"; fi
  done
}

# Prints the entry that contains the path $1, unless that entry may also contain data.
entry_of() {
  case $1 in /*) path=$(readlink -m "$1") ;; *) path=$(readlink -m "$data/$1") ;; esac
  path=${path#"$data"/}
  case ${path%%/*} in
    pg_log*) ;;
    base | global | pg_*) return ;;
  esac
  echo "${path%%/*}"
}

# An erased or damaged node has no usable configuration. Its base backup deletes nothing anyway.
log_directory=$({
  "$bin/postgres" -C log_directory -D "$data" -c config_file="$config" ||
    "$bin/postgres" -C log_directory -D "$aside"
} 2>/dev/null) || log_directory=log
collector_log=$(entry_of "$log_directory")
agent_log=$(entry_of "$logfile")

is_local() {
  case $1 in
    "$collector_log" | "$agent_log" | lost+found | hb-rejoin) ;;
    pg_stat_tmp) is_mounted "$data/$1" ;;
    *) false ;;
  esac
}

print_if_local() { ! is_local "$1" || echo "$1"; }
print_if_mounted() {
  is_local "$1" || [ "$1" = pg_wal ] || ! is_mounted "$data/$1" || echo "$data/$1 is a mount point"
}
print_if_inner_tablespace() {
  target=$(readlink "$data/pg_tblspc/$1") || return 0
  case $target in /*) target=$(readlink -m "$target") ;; esac
  case $target in "$data"/* | [!/]*) echo "the tablespace $target depends on the path $data" ;; esac
}

# Prints why the database would not work in $aside, or nothing.
why_immovable() {
  each_entry "$data" print_if_mounted
  each_entry "$data/pg_tblspc" print_if_inner_tablespace
}

# After an interruption, $aside may already have an entry of that name.
move_aside() { is_local "$1" || mv -T --backup=numbered "$data/$1" "$aside/$1"; }

# Moves the entries of the directory $1 into the data directory, and removes it.
move_in() {
  incoming=$1
  each_entry "$incoming" move_entry_in
  rmdir "$incoming"
  sync "$data" "$work"
  rmdir --ignore-fail-on-non-empty "$work"
}
move_entry_in() {
  if is_local "$1" && exists "$data/$1"; then
    rm -rf "${incoming:?}/$1" # the primary's local file
  else
    mv -T "$incoming/$1" "$data/$1"
  fi
}
