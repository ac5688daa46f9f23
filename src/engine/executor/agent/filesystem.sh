# shellcheck shell=sh disable=SC2154
# The agent ocf:hb:Filesystem: mounts a block device. $1 is the action.
#
# It signals no process, because the daemon ends a disk's users and proves that the device is free.
# Any mount on the directory counts as the resource, so that a stop leaves none behind.
device=$OCF_RESKEY_device directory=$OCF_RESKEY_directory

fail() { echo "ocf-exit-reason:$2" >&2 && exit "$1"; }
number_of() { [ -b "$1" ] && stat -L -c %t:%T -- "$1"; }

validate() {
  case $device in /dev/* | UUID=* | LABEL=* | PARTUUID=* | PARTLABEL=*) ;;
    *) fail 6 "device must be a block device, as in /dev/disk/by-id/NAME or UUID=ID" ;;
  esac
  case $directory in /*[!/.]*) ;; *) fail 6 "directory must be an absolute path other than /" ;; esac
}

# Sets `source` to the device of the uppermost mount. An unreadable mount table proves nothing.
is_mounted() {
  case $directory in /*[!/.]*) ;; *) return 1 ;; esac
  source=$(findmnt -nv -o SOURCE --mountpoint "$directory" 2>&1)
  case $?,$source in
    0,*) source=${source##*"
"} ;;
    1,) return 1 ;;
    *) fail 1 "cannot read the mounts: $source" ;;
  esac
}

find_device() { case $device in /*) path=$device ;; *) path=$(findfs "$device" 2>/dev/null) ;; esac; }

# The name of a mounted device may vanish with its last path, which is no evidence of another disk.
require_own_mount() {
  find_device
  wanted=$(number_of "$path") || return 0
  case $source in /dev/*) found=$(number_of "$source") || return 0 ;; *) found= ;; esac
  [ "$found" = "$wanted" ] || fail 1 "$source is mounted on $directory in place of $device"
}

case $1 in
  meta-data) printf '%s\n' "$2" ;;
  validate-all) validate ;;
  monitor)
    is_mounted || exit 7
    require_own_mount
    ;;
  start)
    validate
    if is_mounted; then require_own_mount && exit; fi
    find_device
    [ -b "$path" ] || { udevadm settle --timeout=20 2>/dev/null; find_device; }
    [ -b "$path" ] || fail 1 "the device $device does not exist"
    # The cache may hold blocks from before the other node's writes.
    blockdev --flushbufs "$path"
    (umask 022 && mkdir -p -- "$directory") || exit 1
    # Without -w, a write-protected device would be mounted read-only.
    case ,$OCF_RESKEY_options, in *,ro,*) access=-r ;; *) access=-w ;; esac
    said=$(mount $access -t "${OCF_RESKEY_fstype:-auto}" -o "${OCF_RESKEY_options:-defaults}" \
      --source "$path" --target "$directory" 2>&1) || fail 1 "$said"
    ;;
  stop)
    while is_mounted; do said=$(umount -- "$directory" 2>&1) || fail 1 "$said"; done
    ;;
  *) exit 3 ;;
esac
