# shellcheck shell=sh
# Runs a preflight as a transient unit.
#
# Arguments, from $0: the service's unit, if any, the kind, the seconds for one attempt, the users'
# influence, and the command.
#
# The kind `syntax` is a server's own test. It loads the modules and opens the files that the
# configuration names, so it runs as the service's user, or else in confinement. The kind `reload`
# omits the confinement, because the server is about to read the same files. Any other command runs
# as root. hb cannot know if that command needs the service's variables or fails on them, so it may
# pass either way.
#
# Invariant: root gets no variable from a file, and no search path, that another user can change.
#
# Lists have one item per line, and are split on purpose.
# shellcheck disable=SC2086,SC2046
# shellcheck source-path=SCRIPTDIR
# shellcheck source-path=SCRIPTDIR/../../../files/paths
. ./trust.sh
. ./confinement.sh
. ./syntax_test.sh

kind=$1 seconds=$2 influence=$3
shift 3
set -f
newline='
'
IFS=$newline
if [ ! -w /run/systemd/system ]; then
  [ "$kind" != syntax ] || [ "$(id -u)" != 0 ] || refuse_influence ' without systemd' >&2
  exec timeout -v -k 1 "$seconds" "$@"
fi
exec >&2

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

# named drops root's rights before it reads its configuration. Sets `identity` from its option -u.
read_named_user() {
  user=$({ property ExecStart "$0" && cat /dev/null $files; } 2>&1 |
    sed -nE "/^\s*#/d; s/.*[ \"'=]-u *([a-z][-_a-z0-9]*).*/\1/p" | head -n 1)
  [ "${user:-root}" = root ] ||
    identity=--property=User=$user$newline--property=AmbientCapabilities=CAP_SYS_CHROOT
}

# Prints the options for the unit's limits. Only the server itself must fit into its memory limits.
# LimitNPROC= is left out, because the running service's processes would count against the test.
read_limits() {
  set -- NOFILE
  [ "$kind" = other ] || set -- "$@" AS DATA STACK MEMLOCK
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

time_out() {
  echo "hb-preflight: timed out after $seconds s"
  exit 124
}

fail() {
  [ -z "$withheld" ] || note="${note:+$note; }ignored, because other users can change them:$withheld"
  for text in "$output" "$note"; do [ -z "$text" ] || printf '%s\n' "$text"; done
  exit "$status"
}

# run_unit OPTION... -- COMMAND...: sets `status`. A failed unit keeps its status until it is reset.
# `systemd-run --wait` would need D-Bus, which ends early in a shutdown. systemd 239 logs the unit's
# start and end, because it applies LogLevelMax= only to the unit's processes.
run_unit() {
  count=$((count + 1)) status=0
  name=hb-preflight-$$-$began-$count
  said=$(systemd-run --quiet --no-ask-password --unit=$name --description="Preflight of ${0:-$program}" \
    -p Type=oneshot -p DefaultDependencies=no -p TimeoutStartSec=$seconds -p TimeoutStopSec=1 \
    -p LogLevelMax=crit -p LimitCORE=0 --setenv=LC_ALL=C $account $limits "$@" 2>&1) && return
  result=$(property Result $name.service) status=$(property ExecMainStatus $name.service)
  systemctl reset-failed $name.service >/dev/null 2>&1
  case $result in
    exit-code) ;;
    signal | core-dump) status=$((128 + status)) ;;
    timeout) is_late=yes status=124 ;;
    # An update of systemd drops the connection.
    *) [ -z "$was_refused" ] || refused "${said:-$result}"; was_refused=yes; run_unit "$@" ;;
  esac
}

# Exits if the command passes. Unlike `attempt`, it does not wait for a process that it leaves.
quietly() {
  run_unit -p StandardOutput=null -p StandardError=null "$@"
  [ "$status" != 0 ] || exit 0
}

# Like run_unit, but also sets `output`, through a file that only root can read. Under SELinux, a
# server may write neither to that file nor to hb's pipes, but to those of a script that starts it.
# BIND's line for each good zone would displace the error.
attempt() {
  # shellcheck disable=SC2016
  capture='[ -d "$$0" ] || exit 226
exit $$({ { "$$@" 2>&1 3>&-; echo $$? >&3; } | /bin/grep -av ": loaded serial " |
  /usr/bin/tail -c 8192 >&2; } 3>&1)'
  is_option=yes is_late=
  for word; do
    shift
    set -- "$@" "$word"
    [ "$is_option$word" != yes-- ] || { is_option='' && set -- "$@" $launcher /bin/sh -c "$capture" "$mark"; }
  done
  : >"$work/output"
  run_unit -p StandardOutput="file:$work/output" -p StandardError=inherit "$@"
  [ -z "$is_late" ] || time_out
  output=$(tail -n 20 "$work/output")
}

# hb waits for two attempts of full length.
has_time() {
  IFS=' ' read -r now _ </proc/uptime
  [ $((${now%.*} - ${began%.*})) -lt "$seconds" ]
}

# Starts each packaged dependency that creates a missing file in /etc, such as a first certificate.
# Other dependencies may mount storage or migrate data, so they never start.
# It fails if there is none.
create_missing_files() {
  [ -n "$0" ] || return
  started=
  for unit in $(property Wants,Requires "$0" | tr ' ' '\n'); do
    case $unit in *.service) file=$(property FragmentPath $unit) ;; *) continue ;; esac
    case $file in /lib/* | /usr/lib/*) ;; *) continue ;; esac
    grep -qx Type=oneshot "$file" && grep -qE '^ConditionPathExists=\|?!/etc/' "$file" &&
      systemctl start --job-mode=ignore-dependencies -- $unit && started=yes
  done >/dev/null 2>&1
  [ -n "$started" ]
}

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
count=0 withheld='' note='' output='' is_late='' was_refused='' mark=/
identity='' variables='' files='' limits='' launcher=''
if [ -n "$0" ]; then
  read_unit
  limits=$(read_limits)
else
  # An OCF agent's service has hb's SELinux domain, and so does a program that env starts.
  launcher=/usr/bin/env
fi
if [ "$kind" != other ] && [ -n "$identity" ]; then
  account=$identity
else
  withhold_untrusted
  identity=
  case $kind,$0,$program in other,* | *,,*) ;; */named-checkconf) read_named_user ;; esac
  account=${identity:-'--property=Environment=HOME=/root USER=root LOGNAME=root'}
fi
for file in $files; do variables=$variables$newline--property=EnvironmentFile=-$file; done
may_omit_variables() { [ "$kind" = other ] && [ -n "$variables" ]; }

# A killed run leaves its directory.
find /run -maxdepth 1 -name 'hb-preflight.*' -mmin +10 -exec rm -rf {} + 2>/dev/null
work=$(mktemp -d /run/hb-preflight.XXXXXX 2>&1) || no_result "$work"
trap 'rm -rf "$work"' EXIT
trap 'exit 143' HUP INT TERM
umask 022

[ "$kind" != syntax ] || [ -n "$identity" ] || test_confined "$@"
quietly $variables -- $launcher "$@"
may_omit_variables && quietly -- "$@"
[ -z "$is_late" ] || time_out
if has_time; then
  create_missing_files
  attempt $variables -- "$@"
  [ "$status" != 0 ] || exit 0
fi
if may_omit_variables && has_time; then
  first_status=$status first_output=$output
  attempt -- "$@"
  [ "$status" != 0 ] || exit 0
  last_line=${output##*"$newline"}
  [ "$status $last_line" = "$first_status ${first_output##*"$newline"}" ] ||
    note="without the variables of $0: ${last_line:-exit status $status}"
  status=$first_status output=$first_output
fi
fail
