# shellcheck shell=sh disable=SC2154,SC2034
# Checks that base_backup.sh can set the old data aside. If pg_wal is a symlink, $old_wal is its
# target, and $wal is the place for the new WAL on the same disk.
can_rename() { ! mountpoint -q "$1" && [ -w "$(dirname "$1")" ]; }
# An unmounted disk looks like an erased one. The copy would fill the disk below, and later be hidden.
directory=$data
while [ ! -e "$data/PG_VERSION" ] && ! mountpoint -q "$directory" && [ "$directory" != / ]; do
  ! findmnt --fstab --mountpoint "$directory" >/dev/null 2>&1 ||
    fail "$directory is not mounted; mount it, or remove it from /etc/fstab"
  directory=$(dirname "$directory")
done
# The old data stays inside if it must, or if an interrupted rejoin has left a part of it there.
stays_inside=false
if ! can_rename "$data" || [ -e "$aside" ]; then
  stays_inside=true
  immovable=$(why_immovable)
  [ -z "$immovable" ] || fail "$immovable; run pg_basebackup manually"
fi
wal=
if [ -L "$data/pg_wal" ]; then
  old_wal=$(readlink -f "$data/pg_wal") || fail "the target of $data/pg_wal is missing; mount its disk"
  case $old_wal in "$data"/*) fail "pg_wal points into $data; run pg_basebackup manually" ;; esac
  if can_rename "$old_wal"; then wal=$old_wal; else wal=$old_wal/pg_wal; fi
  can_rename "$wal" || fail "$(id -un) cannot write to $old_wal; check that its disk is mounted"
elif mountpoint -q "$data/pg_wal"; then
  fail "$data/pg_wal is a mount point; mount that disk elsewhere, and make pg_wal a symlink"
fi
