#!/bin/bash
# Builds the guests' disk image, kernel, initramfs and SSH key in the directory $1, from the Debian
# release and mirrors of this host.
set -euo pipefail
out=$1
root=$out/root
packages=(
  linux-image-amd64 zstd systemd-sysv udev dbus kmod openssh-server sudo iproute2 iputils-ping
  procps psmisc curl python3 nftables firewalld network-manager
  resource-agents pacemaker-resource-agents heartbeat fence-agents ipmitool sbd
  nginx-light haproxy mariadb-server postgresql nfs-kernel-server postfix
  xfsprogs drbd-utils open-iscsi sg3-utils multipath-tools
  selinux-policy-default policycoreutils auditd
)

mkdir -p "$out/overlay/etc/initramfs-tools/conf.d"
# A small initramfs halves the boot time under emulation.
echo MODULES=list >"$out/overlay/etc/initramfs-tools/conf.d/small"
rm -rf --one-file-system "$root"
apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) main' 'Origin: Debian' | sort -u >"$out/sources.list"
mmdebstrap --variant=apt --dpkgopt=force-unsafe-io --include="${packages[*]}" \
  --setup-hook="sync-in '$out/overlay' /" \
  --essential-hook='echo postfix postfix/main_mailer_type select Local only | chroot "$1" debconf-set-selections' \
  --customize-hook='printf "%s\n" virtio_pci virtio_blk ext4 crc32c-intel >>"$1/etc/initramfs-tools/modules"' \
  --customize-hook='chroot "$1" update-initramfs -u' \
  "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" "$root" "$out/sources.list"

yes | ssh-keygen -q -t ed25519 -N '' -f "$out/key" || test -s "$out/key"
home=$root/root
install -D -m 600 "$out/key.pub" "$home/.ssh/authorized_keys"

cd "$root"
# Each guest creates its own identity at its first boot.
rm -f etc/hostname etc/resolv.conf var/lib/dbus/machine-id .autorelabel
truncate -s 0 etc/machine-id
printf '127.0.0.1 localhost\n192.168.1.254 gateway etcd1 etcd2 etcd3\n' >etc/hosts
for guest in 1 2 3 4; do
  echo "192.168.1.$guest node$guest" >>etc/hosts
  for network in 1 2; do
    cat >"etc/systemd/network/$guest-$network.network" <<END
[Match]
MACAddress=52:54:00:00:0$network:0$guest
[Network]
Address=192.168.$network.$guest/24
LinkLocalAddressing=no
END
  done
  echo Gateway=192.168.1.254 >>"etc/systemd/network/$guest-1.network"
done
sed -i 's/node3$/& witness/' etc/hosts

# A scenario starts the services that it needs.
find etc/systemd/system \( -name '*.wants' -o -name '*.requires' \) -prune -exec rm -r {} +
find etc/rc?.d -name 'S*' -delete
systemctl --quiet --root=. enable ssh.service systemd-networkd.service rpcbind.socket
systemctl --quiet --root=. mask user@.service

# Debian's policy denies these parts of Debian's own boot, and the field test fails on any denial.
cat >tmp/boot.cil <<END
(dontaudit udev_t self (process (setrlimit)))
(dontaudit udev_t sysctl_fs_t (dir (search)))
(dontaudit udev_t file_type (file (execute_no_trans)))
(dontaudit systemd_tmpfiles_t file_type (dir (relabelfrom)))
(dontaudit systemd_tmpfiles_t file_type (lnk_file (relabelfrom)))
(dontaudit getty_t self (capability2 (checkpoint_restore)))
(dontaudit getty_t self (capability (sys_admin)))
END

# Compiling and labelling take seconds here, and minutes in a guest.
unshare --mount sh -c "mount -t proc proc proc &&
  chroot . semodule -n -s default -i /tmp/boot.cil && rm tmp/boot.cil &&
  chroot . setfiles -F -m -e /proc /etc/selinux/default/contexts/files/file_contexts /"

cp boot/vmlinuz-* "$out/kernel"
cp boot/initrd.img-* "$out/initrd"
mke2fs -q -F -t ext4 -d . "$out/root.raw" 5G
cd "$out"
rm -rf --one-file-system root overlay
