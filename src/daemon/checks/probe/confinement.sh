# shellcheck shell=sh
# Confines a syntax test that would run as root.
#
# `nginx -t` creates logs and changes owners, also through a user's link, and servers load the code
# that their configuration names. A read-only file system stops the writes, but nginx then fails at
# its PID file. It therefore gets *stand-ins*: private directories in place of those that it writes.
# A user's include is empty in a stand-in, and that user tests it in a second run.
#
# Invariant: a stand-in is mounted only on a directory that no user can rename, because the mount
# would move with it. Its directories and files are created before any link, so none is followed.
#
# Every property exists in systemd 239. Lists have one item per line, and are split on purpose.
# shellcheck disable=SC2086,SC2046,SC2154,SC2034,SC2016

# In the test, this directory holds the originals of the stand-ins.
originals=/run/hb-originals

read_only='--property=ProtectSystem=strict
--property=ProtectHome=read-only
--property=PrivateDevices=yes
--property=ProtectControlGroups=yes
--property=ReadOnlyPaths=/proc /sys -/dev/shm -/dev/pts -/dev/mqueue -/dev/hugepages'

# Prints the values of one kind in `influence`, which has a line `KIND VALUE` for each.
influence_of() {
  for line in $influence; do
    case $line in "$1 "*) printf '%s\n' "${line#* }" ;; esac
  done
}

# Gives a stand-in the SELinux label of its original.
label_like() { [ ! -e /sys/fs/selinux/enforce ] || chcon -hR --reference="$1" "$2"; }

# Adds the directory to `replaced`. Each of the given names in it gets no link to its original.
replace() {
  [ -d "$1" ] || return 0
  real=$(realpath -- "$1") || return
  case $real in / | *[!-+./0-9@A-Z_a-z]*) return 1 ;; esac
  mkdir -p "$view$real" || return
  replaced=$replaced$newline$real
  shift
  for name; do hidden=$hidden$newline$real/$name$newline$real/$name/\*; done
}

# Adds each directory on a trusted way to the view. Otherwise, a relative link in one of them would be
# followed among the originals, past the stand-in at the way's end.
copy_way() (
  cd / || exit
  IFS=/
  for name in $1; do
    if [ -L "./$name" ]; then
      target=$(readlink "./$name")
      case $target in /*) ;; *) target=$PWD/$target ;; esac
      copy_way "$target" || exit
    fi
    cd -P "./$name" && mkdir -p "$view$PWD" || exit
  done
)

# replace_around BOUNDARY PATH: sets `file` to the path's place in a new stand-in.
replace_around() {
  top=$1
  [ -d "$top" ] && [ ! -L "$top" ] || top=${top%/*}
  [ -d "$top" ] && replace "$top" || return
  file=$real${2#"$top"}
  [ "$real" = "$top" ] || copy_way "$top"
}

# admit_output BOUNDARY PATH: lets the server create a log, a PID file or a cache, if its directory exists.
admit_output() {
  [ -d "${2%/*}" ] && replace_around "$1" "$2" || return
  if [ -d "$2" ]; then
    mkdir -p "$view$file"
  else
    mkdir -p "$view${file%/*}" && hidden=$hidden$newline$file
  fi
}

# hide_include BOUNDARY PATTERN: puts an empty file in the place of a user's include.
hide_include() {
  pattern=$2
  [ ! -d "$pattern" ] || pattern=${pattern%/}/\*
  replace_around "$1" "$pattern" || return
  pattern=$file
  case $pattern in *[*?[]*)
    wild=$(printf '%s\n' "$pattern" | sed -E 's|([*?[][^/]*).*|\1|')
    hidden=$hidden$newline$wild$newline$wild/\*
    file=$(printf '%s\n' "$pattern" | tr '*?' __)
    ;;
  esac
  mkdir -p "$view${file%/*}" && touch "$view$file"
}

# Links everything else in a stand-in to its original. A link is copied, as it may be relative,
# unless the way to its directory has a link too.
link_originals() {
  set -- -type s
  for pattern in $hidden; do set -- "$@" -o -path "$pattern"; done
  for directory in $(cd "$view" && find $(printf '.%s\n' $tops) -type d); do
    directory=${directory#.}
    (
      cd -P "$directory" || exit
      [ "$PWD" = "$directory" ] && copied=-true || copied=-false
      find -H "$directory" -mindepth 1 -maxdepth 1 ! \( "$@" \) \( ! \( -type l $copied \) \
        -printf "$originals%p\0" -o -exec cp -Pn --attributes-only -t "$view$directory" {} + \)
    ) | xargs -0r ln -s -t "$view$directory"
  done 2>/dev/null
}

# Copies the directories of /var/log without their files, so that the server finds one missing.
# Those below a link come last, because a user's link to a large tree could displace the others.
copy_log_directories() {
  format='%p\0'
  [ ! -e /sys/fs/selinux/enforce ] || format='%Z%p\0'
  {
    find -H /var/log -maxdepth 6 -type d -printf "$format"
    find -H /var/log -maxdepth 6 -type l -xtype d \
      -exec find -L {} -xdev -maxdepth 5 -type d -printf "$format" \;
  } 2>/dev/null | head -zn 20000 >"$work/logs"
  sed -z 's|^[^/]*|.|' "$work/logs" | (cd "$work" && xargs -0 mkdir -p) || return
  for label in $(cut -zd/ -f1 "$work/logs" | sort -zu | tr '\0' '\n'); do
    grep -z "^$label/" "$work/logs" | sed -z 's|^[^/]*|.|' |
      (cd "$work" && xargs -0 chcon "$label") || return
  done
}

# Prints the options that add the mounts below /run to its original. A recursive mount of /run would
# include the one in which systemd builds this view.
bind_run_mounts() {
  sed -nE 's|^\S+ (/run/[-+.0-9@A-Z_a-z]+)[ /].*|\1|p' /proc/self/mounts | sort -u |
    grep -vE '^/run/(systemd|user|dbus|lock|hb.*)$' |
    sed "s|.*|--property=BindReadOnlyPaths=-&:$originals&:rbind|"
}

# Builds the stand-ins in `work`, and sets `confinement` to the options for root's test.
confine() {
  view=$work/view replaced='' hidden='' tops='' top=
  rm -rf "$view" "${work:?}/var"
  replace /run '*.pid' 'hb*' dbus lock || return
  for name in lock nginx apache2 httpd; do [ ! -d /run/$name ] || mkdir "$view/run/$name"; done
  confinement="$read_only
--property=CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_DAC_READ_SEARCH CAP_FOWNER \
CAP_NET_BIND_SERVICE CAP_SETGID CAP_SETUID CAP_SYS_CHROOT CAP_SYS_RESOURCE
--property=InaccessiblePaths=-/etc/hb/keys -$originals/run/hb -$originals/run/dbus \
-$originals/run/systemd/private"
  if [ "${program##*/}" = nginx ]; then
    replace /var/lib/nginx tmp body proxy fastcgi scgi uwsgi || return
    [ ! -d /var/lib/nginx/tmp ] || mkdir "$view$real/tmp" || return
    replace /var/cache/nginx '*_temp' || return
  fi
  copy_log_directories || return
  confinement="$confinement
--property=BindPaths=$work/var/log:/var/log
$(bind_run_mounts)"
  set -- $(influence_of output)
  for boundary in $(influence_of outputBoundary); do
    # Without this stand-in, the test ends at a refused write.
    admit_output "$boundary" "$1"
    shift
  done
  set -- $(influence_of pattern)
  for boundary in $(influence_of boundary); do
    hide_include "$boundary" "$1" || return
    shift
  done
  top=
  for directory in $(printf '%s/\n' $replaced | LC_ALL=C sort -u); do
    case $directory in "${top:-//}"*) ;; *) top=$directory tops=$tops$newline${top%/} ;; esac
  done
  link_originals
  for top in $tops; do
    case $top in /run) depth=norbind ;; *) depth=rbind ;; esac
    mkdir -p "$view$originals$top" && label_like "$top" "$view$top" || return
    confinement="$confinement
--property=BindPaths=$view$top:$top
--property=BindReadOnlyPaths=$top:$originals$top:$depth"
  done
}

# Prints the options that keep a user's test from stopping at root's private keys, which root's test
# has loaded. nginx loads no key whose name has a variable, so it gets edited copies of root's files.
# A copy has the permissions and the place of its original, so the user can read no more than before.
defer_keys() {
  number=0
  for file in $(influence_of keyConfig); do
    number=$((number + 1)) real=$(realpath -- "$file") || continue
    case $real in *[!-+./0-9@A-Z_a-z]*) continue ;; esac
    is_trusted "$real" && cp -a -- "$real" "$work/$number" &&
      sed -i -E 's/(^|[;{[:space:]])(ssl_certificate_key\s+)[^;#]+;/\1\2$hostname;/g' "$work/$number" &&
      echo "--property=BindReadOnlyPaths=$work/$number:$real"
  done 2>/dev/null
}

# Prints the user who owns all the includes, or nobody. Only the first part of a path that is not
# root's counts, because its owner could link to any other user's file.
include_owner() {
  [ -n "$(influence_of code)" ] || owners=$(namei -l -- $(influence_of boundary) | awk '
    /^f: / { if (NR > 1 && !found) print 65534; found = 0 }
    END { if (!found) print 65534 }
    found || !/^[-dl]/ { next }
    $2 != "root" { found = 1; print $2; next }
    /^[-d](....w|.......w)/ { found = 1; print 65534 }' | sort -u)
  case ${owners:-} in '' | *"$newline"*) echo 65534 ;; *) echo "$owners" ;; esac
}
