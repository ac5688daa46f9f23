# shellcheck shell=sh
# Gives the Debian in $root the shell of RHEL $version, and its paths, user and unit for nginx.
cd "${root:?}" || exit

ln -sf bash usr/bin/sh
rm -r etc/debian_version etc/init.d/* etc/nginx etc/default/nginx
rm -f usr/sbin/*tables usr/sbin/*tables-restore usr/sbin/*tables-save
printf 'NAME=Imitation\nID=imitation\nID_LIKE=rhel\nVERSION_ID=%s\n' "${version:?}" >usr/lib/os-release
sed -i 's/^hosts:.*/hosts: files/' etc/nsswitch.conf

chroot . useradd --system --user-group nginx
mkdir -p etc/nginx/conf.d etc/nginx/default.d etc/sysconfig
cat >etc/nginx/nginx.conf <<'END'
user nginx;
worker_processes auto;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
include /usr/share/nginx/modules/*.conf;
events {}
http {
  include /etc/nginx/conf.d/*.conf;
  server {
    listen 80;
    listen [::]:80;
    server_name _;
    root /usr/share/nginx/html;
    include /etc/nginx/default.d/*.conf;
  }
}
END
cat >usr/lib/systemd/system/nginx.service <<'END'
[Unit]
Wants=network-online.target
After=network-online.target
[Service]
Type=forking
PIDFile=/run/nginx.pid
PrivateTmp=yes
ExecStartPre=/usr/bin/rm -f /run/nginx.pid
ExecStartPre=/usr/sbin/nginx -t
ExecStart=/usr/sbin/nginx
ExecReload=/usr/sbin/nginx -s reload
KillMode=mixed
KillSignal=SIGQUIT
TimeoutStopSec=5
[Install]
WantedBy=multi-user.target
END
