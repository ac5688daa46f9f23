# shellcheck shell=sh
# Describes the inputs of a syntax test. UNIT may be empty.

# describe_installation UNIT PROGRAM: prints a digest of the unit, the program and the packages.
describe_installation() {
  shown=$([ -z "$1" ] || systemctl show \
    --property=NeedDaemonReload,FragmentPath,DropInPaths,EnvironmentFiles -- "$1") || return
  # shellcheck disable=SC2046
  stat -L -c '%n %i %z' -- "$(command -v "$2")" /etc/ld.so.cache /var/lib/dpkg/status \
    /var/lib/rpm/Packages /var/lib/rpm/rpmdb.sqlite /usr/lib/sysimage/rpm/rpmdb.sqlite \
    $(printf '%s\n' "$shown" | grep -o '/[^ ]*') 2>&1 | { cat && echo "$shown"; } | sha256sum
}
