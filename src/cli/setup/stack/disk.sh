# shellcheck shell=sh disable=SC2016
# Inspects the device $2 for disks.ts. $1 is the action, and $3 the disk's directory.
action=$1 device=$2 directory=$3
case $device in /*) ;; *) device=$(findfs "$device" 2>/dev/null) ;; esac

# Runs the script $2 in the disk's root. A mount with the options $1 ends with its namespace.
on_disk() {
  options=$1 script=$2
  shift 2
  if mountpoint -q -- "$directory"; then
    (cd "$directory" && sh -c "$script" sh "$@")
  else
    unshare --mount sh -c 'mount $1 "$2" /mnt || exit; script=$3; shift 3
(cd /mnt && sh -c "$script" sh "$@"); status=$?; umount /mnt && exit $status' \
      sh "$options" "$device" "$script" "$@"
  fi
}

facts() {
  if mountpoint -q -- "$directory"; then
    source=$(findmnt -nv -o SOURCE --mountpoint "$directory" | tail -n 1)
    [ -b "$source" ] && [ "$(stat -Lc %t:%T "$source")" = "$(stat -Lc %t:%T "$device")" ] &&
      echo MOUNTED=1 || echo "OTHER=$source"
  else
    [ -z "$(find "$directory/" -mindepth 1 ! -type d -print -quit)" ] || echo HIDES=1
    [ -d "$directory" ] || [ ! -e "$directory" ] || echo "OTHER=a file"
  fi
  echo "REAL=$(realpath -m -- "$directory")"
  systemctl show -p WantedBy,RequiredBy,TriggeredBy -- "$directory" |
    grep -Eq 'fs\.target|multi-user\.target|\.automount' && echo AUTOMATIC=1
  [ -b "$device" ] || return 0
  node=$(readlink -f -- "$device") number=$(lsblk -dno MAJ:MIN -- "$device" | tr -d ' ')
  echo "NODE=$node"
  # An open can disturb DRBD.
  case $node in /dev/drbd*) return 0 ;; esac
  findmnt --fstab -rn -O nonoauto -o SOURCE,TARGET | while read -r source target; do
    case $source in *=*) source=$(findfs "$source") ;; esac
    [ "$target" != "$directory" ] && [ "$(readlink -f -- "$source")" != "$node" ] || echo AUTOMATIC=1
  done
  blkid -p -o export -- "$device"
  echo "BLOCK=$(dd if="$device" iflag=direct bs=128k count=1 | cksum)"
  echo "READONLY=$(blockdev --getro "$device")"
  echo "LINKS=$(udevadm info -rq symlink -n "$node")"
  name=$(basename "$(readlink -f "/sys/dev/block/$number")")
  # These also show a mount in a container.
  [ ! -e "/sys/fs/ext4/$name" ] && [ ! -e "/sys/fs/xfs/$name" ] || echo BUSY=1
  findmnt -rn -o TARGET --source "$device" | sed 's/^/TARGET=/'
  for holder in "/sys/dev/block/$number/holders"/*; do
    [ ! -e "$holder" ] || echo "HOLDER=/dev/mapper/$(cat "$holder/dm/name")"
  done
}

case $action in
  facts) facts 2>/dev/null || true ;;
  # Prints an entry of the directory $4 of the disk, or its target if it is a link.
  list)
    on_disk '-o ro,norecovery' '[ -L "$1" ] && readlink "$1" ||
ls -A -- "$1" 2>/dev/null | grep -vx lost+found | head -n 1' "./$4"
    ;;
  # Writes the text $4 to a new file, and prints its block if the file system can locate it.
  mark)
    on_disk -w 'set -C; printf "%-8192s" "$1" >".$1" && sync -f ".$1" || exit
case $(stat -f -c %T .) in xfs | ext*) filefrag -b4096 -e ".$1" 2>/dev/null |
  sed -n "s/^ *0: *0\.\. *[0-9]*: *\([0-9]*\)\.\..*/\1/p" ;; esac' "$4"
    ;;
  unmark) on_disk -w 'rm -f ".$1"' "$4" ;;
  # Prints the checksum of $5 blocks from the block $4 on.
  read)
    dd if="$device" iflag=direct bs=4k skip="$4" count="$5" 2>/dev/null | cksum
    # udev does not notice a file system that another node has created.
    udevadm trigger --name-match="$device" >/dev/null 2>&1 || true
    ;;
esac
