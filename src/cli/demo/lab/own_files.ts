/**
 * Shell scripts that give a node private directories in the file system that it shares with the
 * host.
 */

/**
 * Mounts an empty /run, as at boot, for PID files and agent state. It is mounted over the existing
 * directory, so no file of the host is deleted.
 */
const MOUNT_EMPTY_RUN = `
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -m 1777 /run/lock /run/resource-agents
`;

/**
 * A shell script that runs as root in a new node's namespaces. $1 is the node's directory.
 * - It gives the node a private /etc/init.d. If the host has no such directory, it first replaces
 *   /etc with a directory of symlinks to the host's entries.
 * - It gives the node its own directories for nginx and for systemd's units.
 * - It mounts a regular file over /proc/sysrq-trigger.
 */
export const MOUNT_NAMESPACE_SETUP_SCRIPT = `
mkdir "$1"/init.d "$1"/state
if [ ! -d /etc/init.d ]; then
  mkdir "$1"/etc "$1"/etc.host
  mount --rbind /etc "$1"/etc.host
  for entry in "$1"/etc.host/*; do ln -s "$entry" "$1"/etc/; done
  rm -f "$1"/etc/init.d; mkdir "$1"/etc/init.d
  mount --bind "$1"/etc /etc
fi
mount --bind "$1"/init.d /etc/init.d
for written in /var/lib/nginx /var/log/nginx /etc/systemd/system; do
  if [ -d $written ]; then mount -t tmpfs -o mode=755 tmpfs $written; fi
done
if [ -e /proc/sysrq-trigger ]; then
  touch "$1"/sysrq
  mount --bind "$1"/sysrq /proc/sysrq-trigger
fi
mount -t sysfs sysfs /sys 2>/dev/null || true
${MOUNT_EMPTY_RUN}`;

/** Replaces /run with an empty one, to simulate a power loss. */
export const REMOUNT_EMPTY_RUN_DIR_SCRIPT = `
set -e
umount -l /run
${MOUNT_EMPTY_RUN}`;
