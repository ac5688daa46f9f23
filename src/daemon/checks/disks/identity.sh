# shellcheck shell=sh
# Prints the identity of the block device $1. It only reads.

lsblk --inverse --noheadings --pairs --output WWN,TRAN -- "$1"
# udev's database keeps the old UUID after another node has created a new file system.
found=$(blkid --probe --output export -- "$1")
printf '%s\n' "$found"

# The time and the number of the last mount: s_mtime and s_mnt_count of the superblock.
stamp() {
  dd bs=4096 count=1 "$@" 2>/dev/null | od -An -v -tx1 -j1068 -N10 | cut -d' ' -f2-5,10-11
}

# number DEVICE OFFSET SIZE: prints a big-endian number from the disk, past the cache.
number() {
  dd if="$1" iflag=direct bs=4096 skip=$(($2 / 4096)) count=1 2>/dev/null |
    od -An --endian=big -tu"$3" -j$(($2 % 4096)) -N"$3" | tr -d ' '
}

# Each sector of XFS's circular log has the number of the pass that wrote it. This kernel has not yet
# written the sector at its head in the present pass, but a second mount continues the log there.
has_foreign_log() {
  file=/sys/fs/xfs/$(lsblk --nodeps --noheadings --output KNAME -- "$1")/log/log_head_lsn
  head=$(cat "$file" 2>/dev/null) || return
  # sb_logstart, sb_blocksize, sb_agblocks and sb_agblklog. An external log starts at 0.
  start=$(number "$1" 48 8) size=$(number "$1" 4 4) blocks=$(number "$1" 84 4) bits=$(number "$1" 124 1)
  [ "${start:-0}" != 0 ] && [ -n "$size" ] && [ -n "$blocks" ] && [ -n "$bits" ] || return
  sector=$((((start >> bits) * blocks + start % (1 << bits)) * size + ${head#*:} * 512))
  pass=$(number "$1" $sector 4)
  # The header of a record begins with a magic number.
  [ "$pass" != $((0xfeedbabe)) ] || pass=$(number "$1" $((sector + 4)) 4)
  [ "${pass:-0}" -ge "${head%:*}" ] && [ "$(cat "$file")" = "$head" ]
}

case $found in
  *TYPE=ext[234]*)
    echo "CACHED=$(stamp if="$1")"
    echo "STORED=$(stamp if="$1" iflag=direct)"
    ;;
  *TYPE=xfs*) if has_foreign_log "$1"; then echo FOREIGN_LOG=yes; fi ;;
esac
