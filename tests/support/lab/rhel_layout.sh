# shellcheck shell=sh
# Gives the Debian 11 in $root the paths, shell and unit settings of RHEL 8, and its glibc for hb.
cd "${root:?}" || exit

# Debian's loader does not search /usr/lib64, and the copy of RHEL's must not read Debian's cache.
micromamba create -q -y -c conda-forge --always-copy --no-deps -p "$root/glibc" sysroot_linux-64=2.28
libraries=glibc/x86_64-conda-linux-gnu/sysroot/lib64
for name in c m dl pthread rt util resolv nss_files nss_dns; do
  cp -L "$libraries/lib$name".so.? usr/lib64
done
sed 's,/etc/ld\.so\.cache,/etc/ld.no.cache,g' $libraries/ld-linux-x86-64.so.2 |
  install /dev/stdin usr/lib64/ld-rhel8-x86-64.so.2
ln -s ../lib/x86_64-linux-gnu/libgcc_s.so.1 usr/lib64
rm -r glibc

ln -sf bash usr/bin/sh
rm -r etc/debian_version etc/init.d/* etc/nginx etc/default/nginx
rm -f usr/sbin/*tables usr/sbin/*tables-restore usr/sbin/*tables-save
printf 'NAME=Imitation\nID=imitation\nID_LIKE=rhel\nVERSION_ID=8.10\n' >usr/lib/os-release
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
