# shellcheck shell=sh
# Runs a preflight as a transient unit.
#
# Arguments, from $0: the service's unit, the kind, the seconds for one attempt, and the command.
#
# The kind `syntax` is a server's own test. It loads the modules and opens the files that the
# configuration names, so it runs as the service's user. Any other command runs as root. hb cannot
# know if that command needs the service's variables or fails on them, so it may pass either way.
# The kind `account` runs nothing, and succeeds if a syntax test would run as the service's user.
#
# Invariant: root gets no variable from a file, and no search path, that another user can change.
#
# Lists have one item per line, and are split on purpose.
# shellcheck disable=SC2086,SC2046
# shellcheck source-path=SCRIPTDIR/../../../files/paths
. ./trust.sh

kind=$1 seconds=$2
shift 2
[ -w /run/systemd/system ] || exec "$@"
exec >&2
set -f
newline='
'
IFS=$newline

refused() {
  unset IFS
  echo "hb-preflight: systemd refused:" $1
  exit 1
}

property() { systemctl show --value --property="$1" -- "$2"; }

# True if ExecStart= has the prefix + or !, with which the service starts as root despite its User=.
# systemd 239 lacks ExecStartEx, so only the unit's files show the prefix.
starts_as_root() {
  set -- "$(printf '%s\n' "$shown" | grep ^ExecStartEx=)"
  case $1 in *flags=*privileged* | *flags=*no-setuid*) return 0 ;; ?*) return 1 ;; esac
  set -- $(property FragmentPath,DropInPaths "$0" | tr ' ' '\n')
  grep -hsE '^\s*ExecStart\s*=' /dev/null "$@" | tail -n 1 |
    grep -qE '^[^=]*=\s*[-@]*[+!][-@]*[^-@!]' || return
  for file; do is_trusted "$file" || return; done
}

# Sets `identity` to the options for the service's user, unless the service starts as root. Sets
# `variables` to the options for its Environment=, and `files` to its environment files.
read_unit() {
  shown=$(systemctl show --property=Environment,EnvironmentFiles,ExecStartEx \
    --property=User,Group,SupplementaryGroups,AmbientCapabilities,DynamicUser -- "$0" 2>&1) ||
    refused "$shown"
  user='' identity='' variables='' files=
  for line in $shown; do
    value=${line#*=}
    case $line in
      User=root | User=0 | DynamicUser=no) ;;
      EnvironmentFiles=?*)
        set +f
        for file in ${value% (*}; do [ ! -f "$file" ] || files=$files$newline$file; done
        set -f
        ;;
      # systemd 239 quotes no variable, and prints [unprintable] for one that contains a space.
      Environment=?*)
        # shellcheck disable=SC2016
        variables=$(printf %s "$value" | grep -oE '"(\\.|[^"\\])*"|[^ ]+' | sed -nE '
          /^"/ { s/\\([$`])/\1/g; s/^/--property=Environment=/p; d }
          /^\w+=/ s/^/--setenv=/p')
        ;;
      User=?* | DynamicUser=yes) user=yes identity=$identity$newline--property=$line ;;
      Group=?* | SupplementaryGroups=?* | AmbientCapabilities=?*)
        identity=$identity$newline--property=$line
        ;;
    esac
  done
  [ -n "$user" ] && ! starts_as_root || identity=
}

# Prints the options for the unit's limits. Only the server itself must fit into its memory limits.
# LimitNPROC= is left out, because the running service's processes would count against the test.
read_limits() {
  set -- NOFILE
  [ "$kind" != syntax ] || set -- "$@" AS DATA STACK MEMLOCK
  systemctl show $(printf -- '--property=Limit%s\n' "$@") \
    $(printf -- '--property=Limit%sSoft\n' "$@") -- "$0" | awk -F= '
    $2 == "18446744073709551615" { $2 = "infinity" }
    { if (sub(/Soft$/, "", $1)) soft[$1] = $2 ":"; else hard[$1] = $2 }
    END { for (name in hard) print "--property=" name "=" soft[name] hard[name] }'
}

# Prints the assignments of the variables through which programs find code.
search_paths() {
  names='PATH|HOME|ENV|BASH_ENV|VIRTUAL_ENV|CLASSPATH|GCONV_PATH'
  prefixes='LD_|XDG_|OPENSSL_|PYTHON|PERL|RUBY|GEM_|BUNDLE_|NODE_|_?JAVA_|JDK_|JRE_|CATALINA_'
  prefixes="$prefixes|PHP|LUA_|DOTNET_"
  printf '%s\n' "$variables" | sed -E '
    s/^(--setenv=|--property=Environment="|\s+)//
    :join
    /\\$/ { N; s/\\\n//; b join }' - $files | grep -E "^($names|($prefixes)\w*)\s*="
}

# Keeps the invariant, and names in `withheld` the files and variables that root does not get.
withhold_untrusted() {
  all=$files files=
  for file in $all; do
    if is_trusted "$file"; then files=$files$newline$file; else withheld="$withheld $file"; fi
  done
  # Without a user, the service itself runs as root with these paths.
  [ -n "$identity" ] || return 0
  for line in $(search_paths); do
    for path in $(printf %s "$line" | grep -oE "/[^:;, \"']*"); do
      is_trusted "$path" && continue
      name=${line%%[ =]*}
      variables=$variables$newline--property=UnsetEnvironment=$name withheld="$withheld $name"
      break
    done
  done
}

# attempt OPTION... -- COMMAND...: exits if the command passes, and otherwise sets `status`.
# A failed unit keeps its status until it is reset. `systemd-run --wait` would need D-Bus, which
# ends early in a shutdown.
attempt() {
  count=$((count + 1))
  name=hb-preflight-$$-$began-$count
  said=$(systemd-run --quiet --no-ask-password --unit=$name --description="Preflight of $0" \
    -p Type=oneshot -p DefaultDependencies=no -p TimeoutStartSec=$seconds -p TimeoutStopSec=1 \
    -p SyslogIdentifier=$name -p SyslogLevelPrefix=no --setenv=LC_ALL=C $account $limits \
    "$@" 2>&1) && exit 0
  result=$(property Result $name.service) status=$(property ExecMainStatus $name.service)
  systemctl reset-failed 'hb-preflight-*' >/dev/null 2>&1
  output=
  case $result in
    exit-code) ;;
    signal | core-dump) status=$((128 + status)) ;;
    timeout) status=124 output="hb-preflight: timed out after $seconds s" ;;
    *) refused "${said:-$result}" ;;
  esac
}

# The first attempts have no output, or a passing test would fill the log. systemd 239 still logs
# the unit's start and end, because it applies LogLevelMax= only to the unit's processes.
quietly() { attempt -p StandardOutput=null -p StandardError=null -p LogLevelMax=crit "$@"; }

# Also sets `output`. A confined program may not write to hb's pipes, so it writes to the journal.
with_output() {
  attempt -p StandardOutput=journal -p StandardError=inherit "$@"
  journalctl --sync
  output=${output:-$(journalctl --quiet --boot --all --lines=20 --output=cat --identifier=$name)}
}

# hb waits for two attempts of full length.
has_time() {
  IFS=' ' read -r now _ </proc/uptime
  [ $((${now%.*} - ${began%.*})) -lt "$seconds" ]
}

# Starts each packaged dependency that creates a missing file in /etc, such as a first certificate.
# Other dependencies may mount storage or migrate data, so they never start.
create_missing_files() {
  for unit in $(property Wants,Requires "$0" | tr ' ' '\n'); do
    case $unit in *.service) file=$(property FragmentPath $unit) ;; *) continue ;; esac
    case $file in /lib/* | /usr/lib/*) ;; *) continue ;; esac
    grep -qx Type=oneshot "$file" && grep -qE '^ConditionPathExists=\|?!/etc/' "$file" &&
      systemctl start --job-mode=ignore-dependencies -- $unit
  done >/dev/null 2>&1
}

if [ "$kind" = account ]; then
  read_unit
  [ -n "$identity" ]
  exit
fi

program=$(command -v "$1") || {
  printf '%s: command not found\n' "$1"
  exit 127
}
shift
# systemd executes only a packaged program itself, because SELinux forbids it most other labels.
# From a shell, the programs that a script calls still enter their domains.
# shellcheck disable=SC2016
case $program in
  /bin/* | /sbin/* | /usr/bin/* | /usr/sbin/* | /usr/libexec/*) set -- "$program" "$@" ;;
  *) set -- /bin/sh -c 'exec "$0" "$@"' "$program" "$@" ;;
esac
# systemd would expand variables in the arguments.
for word; do
  shift
  case $word in *\$*) word=$(printf %s. "$word" | sed 's/\$/$$/g') && word=${word%.} ;; esac
  set -- "$@" "$word"
done

IFS=' ' read -r began _ </proc/uptime
count=0 withheld='' note=
read_unit
limits=$(read_limits)
if [ "$kind" = syntax ] && [ -n "$identity" ]; then
  account=$identity
else
  account='--property=Environment=HOME=/root USER=root LOGNAME=root'
  withhold_untrusted
fi
for file in $files; do variables=$variables$newline--property=EnvironmentFile=-$file; done
may_omit_variables() { [ "$kind" != syntax ] && [ -n "$variables" ]; }

quietly $variables -- "$@"
may_omit_variables && quietly -- "$@"
if has_time; then
  create_missing_files
  with_output $variables -- "$@"
fi
first_status=$status first_output=$output
if may_omit_variables && has_time; then
  with_output -- "$@"
  last_line=${output##*"$newline"}
  [ "$status $last_line" = "$first_status ${first_output##*"$newline"}" ] ||
    note="without the variables of $0: ${last_line:-exit status $status}"
fi
[ -z "$withheld" ] || note="${note:+$note; }ignored, because other users can change them:$withheld"
for text in "$first_output" "$note"; do [ -z "$text" ] || printf '%s\n' "$text"; done
exit "$first_status"
