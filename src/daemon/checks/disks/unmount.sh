# shellcheck shell=sh
# Unmounts $1, the directory of the mount unit $2. In a shutdown, `systemctl stop` would wait for
# hb's own stop.

# umount removes the mount from the table before it writes the cache, so a timeout must come earlier.
sync --file-system -- "$1"
umount -- "$1" || ! mountpoint -q -- "$1" || exit

# systemd may be unmounting it too. Until it has noticed, it would start a service without the disk.
while :; do
  case $(systemctl is-active -- "$2") in active | deactivating) sleep 0.1 ;; *) exit 0 ;; esac
done
