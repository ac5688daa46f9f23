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

case $found in *TYPE=ext[234]*)
  echo "CACHED=$(stamp if="$1")"
  echo "STORED=$(stamp if="$1" iflag=direct)"
esac
