# shellcheck shell=sh
# Gives the root in $root the glibc of RHEL 8, for hb only.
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
