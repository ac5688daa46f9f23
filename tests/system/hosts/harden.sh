# shellcheck shell=sh
# Applies the CIS rules that can affect hb to a booted host with the accounts of ssh_access.ts.
set -e

cat >/etc/noexec.sh <<'END'
for directory in /tmp /var /home /dev/shm; do
  mountpoint -q $directory || mount --rbind $directory $directory
  mount -o remount,bind,noexec,nosuid,nodev $directory
done
END
cat >/etc/systemd/system/noexec.service <<'END'
[Unit]
DefaultDependencies=no
After=local-fs.target
Before=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -e /etc/noexec.sh
[Install]
WantedBy=sysinit.target
END
systemctl enable --now noexec

echo 'umask 077' >~deploy/.bashrc
cat >>/etc/sudoers <<'END'
Defaults use_pty, umask=0077, always_set_home, !fqdn, logfile=/var/log/sudo.log
Defaults secure_path=/sbin:/bin:/usr/sbin:/usr/bin
END

echo 'Authorized use only.' >/etc/issue.net
sed -i 's/^UsePAM .*/UsePAM yes/
  s,^PermitRootLogin .*,PermitRootLogin no\nBanner /etc/issue.net\nDisableForwarding yes,' \
  /etc/ssh/sshd_config
systemctl restart ssh
