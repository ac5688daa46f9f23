# Functions for the scripts of both packages. scripts.ts copies those that a script calls, so
# separate them with empty lines, use none inside, and define each before its callers.

has_systemd() { [ -d /run/systemd/system ] && ! systemd-detect-virt --quiet --chroot; }

reload_units() {
  has_systemd || return 0
  systemctl daemon-reload || echo "warning: Cannot reload the units; run: systemctl daemon-reload" >&2
}

# Prints the units that match the patterns and are not stopped.
running_units() {
  has_systemd || return 0
  systemctl list-units --plain --full --no-legend \
    --state=active,activating,reloading,deactivating "$@" | cut -d ' ' -f 1
}

daemons() { running_units hb.service 'hb@*.service'; }

main_process() { echo "/proc/$(systemctl show --property=MainPID --value "$1")"; }

is_current() { [ "$(main_process "$1")/exe" -ef /usr/bin/hb ]; }

# Prints the value of the option $2 on the command line of the unit $1.
option_of() {
  tr '\0' '\n' <"$(main_process "$1")/cmdline" | sed -n -e "s/^$2=//p" -e "/^$2\$/{n;p;}"
}

# The daemon itself refuses only an error, so that an administrator's reload accepts a lost failover.
reload_daemon() {
  if is_current "$1"; then return 0; fi
  config=$(option_of "$1" --config)
  node=$(option_of "$1" --node)
  # rpm 4.20 can run this script without the host's network interfaces.
  nsenter --net="$(main_process "$1")/ns/net" \
    /usr/bin/hb check --against running ${node:+--node "$node"} ${config:+"$config"} || return
  systemctl reload "$1" || return 1
  for _ in $(seq 150); do
    if is_current "$1"; then
      echo "reloaded: $1"
      return 0
    fi
    sleep 0.2
  done
  return 1
}

before_install() {
  if [ -n "$(daemons)" ] && /usr/local/bin/hb version 2>/dev/null | grep -q 0f512df; then
    echo "Cannot upgrade hb while build 0f512df is running: a rolling upgrade from it causes a" \
      "split brain. First run on all nodes: systemctl stop hb" >&2
    exit 1
  fi
}

# The links in /usr/sbin are not files of the package, which would conflict with Pacemaker's.
prepare_host() {
  /usr/bin/hb install --from-package ||
    echo "warning: Installation incomplete: fix the error above, then run: hb install" >&2
}

# A refused reload never becomes a restart, because a restart can move resources. The files are
# installed by now, so a failure would only leave the package database inconsistent.
after_install() {
  prepare_host
  reload_units
  for unit in $(daemons); do
    reload_daemon "$unit" || case $? in
      75) echo "warning: Upgrade postponed: $unit keeps the old executable. Follow the report above" >&2 ;;
      *) echo "warning: Reload failed: $unit is not running the new executable. See the report above" \
        "and journalctl -u $unit, then run: systemctl reload $unit" >&2 ;;
    esac
  done
}

# A failed stop fails the removal, so that no resource keeps running without an executable to stop it.
before_removal() {
  # The cleanup units need the executable, so they must also finish now.
  for unit in $(daemons) $(running_units hb-cleanup.service 'hb-cleanup@*.service'); do
    echo "stopping: $unit"
    systemctl stop "$unit"
  done
  # The target outlives the daemon.
  for unit in $(running_units hb-resources.target); do systemctl stop "$unit"; done
  for unit in hb.service hb@.service hb-sbd.service; do
    systemctl --quiet --no-reload disable "$unit" || echo "warning: Cannot disable $unit" >&2
  done
  /usr/bin/hb install --from-package --uninstall ||
    echo "warning: Cleanup failed: hb's firewalld rules and its links in /usr/sbin may remain" >&2
}

purge() {
  if [ -e /usr/local/bin/hb ]; then
    echo "Kept /etc/hb and /var/lib/hb, because /usr/local/bin/hb uses them"
    return 0
  fi
  for config in /etc/hb/*.toml; do
    name=$(basename "$config" .toml)
    rm -rf --one-file-system "/var/lib/hb-$name" "/run/hb-$name"
  done
  rm -rf --one-file-system /etc/hb /var/lib/hb /run/hb
}
