# shellcheck shell=sh disable=SC2154
# Prints the facts that unit_storage.ts parses. That file supplies $unit, $network, $account,
# $reads_devices and the function `directories`. The arguments are the managed mount points.
set -f
newline='
'
# The mount points of storage that may be shared. An access could hang, or trigger an automount.
stops=$newline
for point; do stops=$stops$point$newline; done
managed=$stops

is_below_stop() {
  above=$1
  while [ -n "$above" ]; do
    case $stops in *"$newline$above$newline"*) return 0 ;; esac
    above=${above%/*}
  done
  return 1
}

# Prints when $1 was created or last written. A chown changes the ctime, and cp -p keeps the mtime.
made_at() { stat --printf '%W\n%Y\n' -- "$1" | sort -n | tail -n 1; }

# Like realpath -m, but it follows no link at or below a stop. $linked is the time at which the
# newest of the links was made.
resolve() {
  rest=$1 walked='' links=0 linked=0
  while [ -n "$rest" ]; do
    part=${rest%%/*}
    case $rest in */*) rest=${rest#*/} ;; *) rest= ;; esac
    case $part in '' | .) continue ;; ..) walked=${walked%/*} && continue ;; esac
    walked=$walked/$part
    if is_below_stop "$walked" || [ $links -ge 40 ] || [ ! -L "$walked" ]; then continue; fi
    target=$(readlink -- "$walked") links=$((links + 1))
    made=$(made_at "$walked") && [ "$made" -gt "$linked" ] && linked=$made
    case $target in /*) walked= ;; *) walked=${walked%/*} ;; esac
    rest=$target/$rest
  done
  resolved=${walked:-/}
}

# Prints the property $1 from the output $2 of systemctl show.
get() { printf '%s\n' "$2" | sed -n "s/^$1=//p"; }

visit() {
  case " $seen " in *" $1 "*) return ;; esac
  seen="$seen $1"
  shown=$(systemctl show -p Requires,BindsTo,Wants,What,Where,Type,ActiveState \
    -p WantedBy,RequiredBy,TriggeredBy,FragmentPath -- "$1") || exit
  set -- "$1" "$shown"
  for needed in $(get '\(Requires\|BindsTo\|Wants\)' "$2" | sed 's/"//g; s/\\\\/\\/g'); do
    case $needed in -.mount) ;; *.mount) visit "$needed" ;; esac
  done
  case $1 in *.mount) ;; *) return ;; esac
  # The start guard's placeholder mounts nothing.
  case $(get FragmentPath "$2") in /run/systemd/generator.late/*) return ;; esac
  what=$(get What "$2") where=$(get Where "$2") uuid='' block='' start=demand
  resolve "$what"
  if ! is_below_stop "$resolved" && [ -b "$what" ]; then
    what=$resolved
    if [ -n "$reads_devices" ]; then
      uuid=$(blkid -p -s UUID -o value "$what")
      block=$(dd if="$what" iflag=direct bs=4k count=1 | cksum)
    fi
  fi
  # Once mounted, a bind mount shows the device. Only its unit file has the source directory.
  file=$(systemctl cat -- "$1")
  if printf '%s\n' "$file" | grep -Eq '^(Options|Type)=(.*,)?r?bind(,|$)'; then
    resolve "$(get What "$file" | tail -n 1)"
    printf 'bind %s|%s\n' "$1" "$resolved"
  fi
  case $(get '\(WantedBy\|RequiredBy\)' "$2") in *-fs.target* | *multi-user.target*) start=boot ;; esac
  [ -z "$(get TriggeredBy "$2")" ] || start=access
  [ $start = boot ] || stops=$stops$where$newline
  printf 'required %s|%s|%s|%s|%s|%s|%s|%s\n' "$1" "$(get Type "$2")" "$(get ActiveState "$2")" \
    $start "$uuid" "$block" "$what" "$where"
}

# Prints the unit's settings as NAME=VALUE. A later line overrides an earlier one. The line
# @CHANGED=TIME precedes those of a file.
settings() {
  get Environment "$own" | xargs -r printf '%s\n'
  get EnvironmentFiles "$own" | while read -r file _; do
    resolve "$file"
    if is_below_stop "$resolved" || [ ! -f "$resolved" ]; then continue; fi
    echo "@CHANGED=$(made_at "$resolved")" && head -c 65536 "$resolved" && echo
  done
  echo @CHANGED=0
  echo "WorkingDirectory=$(get WorkingDirectory "$own" | tr -d '!')"
  printf 'ExecStart=%s\n' "$(get ExecStart "$own" | sed 's/.* argv\[\]=[^ ]*//; s/ ; ignore_err.*//' | tr '\n' ' ')"
}

# Prints each absolute path as NAME CHANGED PATH, unless a word beside it shows that it names no data.
paths_in_settings() {
  awk -F= '$1 == "@CHANGED" { time = $2 }
  /^[A-Za-z_][A-Za-z0-9_]*=/ { value[$1] = substr($0, length($1) + 2); changed[$1] = time + 0 }
  END {
    for (name in value) {
      count = split(value[name], words, /[ \t"\047=;]+/)
      for (at = 1; at <= count; at++) {
        option = at > 1 && words[at - 1] ~ /^-/ ? words[at - 1] : ""
        if (option ~ /^(-v|--volume)$/) sub(/:.*/, "", words[at])
        context = tolower(" " name " " option " " words[at] " ")
        if (words[at] !~ /^\/[^:$]+$/ || length(words[at] name) > 200) continue
        if (context ~ /pass|secret|token|key/) continue
        if (context ~ /[^a-z](logs?|te?mp|cache|pid|sock|socket|lock|backups?)(dir|file)?[^a-z]/) continue
        printf "%s %.0f %s\n", name, changed[name], words[at]
      }
    }
  }' | sort -u | head -n 64
}

# Prints the timestamp $2 of the unit or mount point $1 in seconds, or 0 if it has none.
time_of() {
  stamp=$(get "$2" "$(TZ=UTC systemctl show -p "$2" -- "$1")")
  { [ -n "$stamp" ] && date -d "$stamp" +%s; } || echo 0
}

# True if the time $1 is not before the start of the running group: that of the service, or of the
# mount $above. A member that precedes the mount may have acted some seconds earlier.
is_since_start() {
  [ "$1" -gt 0 ] && [ "$(get ActiveState "$own")" = active ] || return 1
  mounted=$(time_of "$above" InactiveExitTimestamp)
  # A share stays mounted between the starts, unless it is a resource.
  case $shares in *"$newline$above$newline"*)
    case $managed in *"$newline$above$newline"*) ;; *) mounted= ;; esac
  esac
  for began in "$(time_of "$unit" InactiveExitTimestamp)" $mounted; do
    [ "$1" -lt $((began - 10)) ] || return 0
  done
  return 1
}

# True for a program, a text file such as a configuration, and a device or socket.
is_auxiliary() {
  [ -e "$1" ] && [ ! -d "$1" ] && { [ ! -f "$1" ] || [ -x "$1" ] || LC_ALL=C grep -Iq '' "$1"; }
}

# Prints the path $2 after the label $1. $3 is the time at which its environment file last changed.
print_path() {
  resolve "$2"
  trait='' written='' top=${resolved#/}
  [ $links = 0 ] || written=$2
  if is_below_stop "$resolved"; then
    # The start may have generated the file, which a standby then lacks.
    if is_since_start "$3" && [ "$3" -le "$(time_of "$unit" ActiveEnterTimestamp)" ]; then return; fi
    if is_since_start "$linked"; then trait=new-link; fi
  elif [ "$1" != data ] && [ ! -e "/${top%%/*}" ]; then
    # It may be a password.
    printf 'word %s %s\n' "${1#* }" "$resolved"
    return
  elif is_auxiliary "$resolved"; then
    trait=auxiliary
  fi
  printf '%s %s\t%s\t%s\n' "$1" "$resolved" "$written" "$trait"
}

mounts=$(findmnt -rn -o TARGET,FSTYPE) || exit
remote=$(printf '%s\n' "$mounts" | grep -E " ($network)\$")
shares=$newline$(printf '%s\n' "$remote" | sed 's/ [^ ]*$//; s/\\x20/ /g')$newline
stops=$stops$shares

own=$(systemctl show -p LoadState,ActiveState,InvocationID,ConsistsOf,User,DynamicUser \
  -p Environment,EnvironmentFiles,WorkingDirectory,ExecStart -- "$unit") || exit
[ "$(get LoadState "$own")" = loaded ] || exit 0
seen=''
found=$(
  for member in "$unit" $(get ConsistsOf "$own"); do visit "$member"; done
  # A standby would see only the defaults if the configuration is on shared storage too.
  case $stops in *"$newline/etc/"*) directories() { :; } ;; esac
  (set +f && directories) | grep -E '^(/|complete$)' | head -n 256 | while read -r path; do
    case $path in /*) print_path data "$path" 0 ;; *) echo complete ;; esac
  done
  settings | paths_in_settings | while read -r name changed path; do
    print_path "setting $name" "$path" "$changed"
  done
) || exit
printf '%s\n' "$found"
# A container host has thousands of mounts, but only those above a path matter.
printf '%s\n' "$mounts" | NAMED="/ $found" awk '{ point = $1; gsub(/\\x20/, " ", point) }
  index(ENVIRON["NAMED"], point) { print "mounted", $0 }'
findmnt --fstab -rn -O nonoauto -o TARGET | sed 's/^/boot /'

[ "$(get ActiveState "$own")" != active ] || echo "run $(get InvocationID "$own")"
user=$(get User "$own")
user=${user:-$account}
if [ -n "$user" ] && [ "$(get DynamicUser "$own")" != yes ] && uid=$(id -u -- "$user"); then
  echo "user $uid $user"
fi
exit 0
