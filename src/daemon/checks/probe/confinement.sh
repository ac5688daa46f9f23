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
# shellcheck disable=SC2086,SC2046,SC2154,SC2034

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

# hide_include BOUNDARY PATTERN: puts an empty file in the place of a user's include.
hide_include() {
  top=$1 pattern=$2
  [ ! -d "$pattern" ] || pattern=${pattern%/}/\*
  [ -d "$top" ] && [ ! -L "$top" ] || top=${top%/*}
  [ -d "$top" ] && replace "$top" || return
  pattern=$real${pattern#"$top"} file=$pattern
  case $pattern in *[*?[]*)
    wild=$(printf '%s\n' "$pattern" | sed -E 's|([*?[][^/]*).*|\1|')
    hidden=$hidden$newline$wild$newline$wild/\*
    file=$(printf '%s\n' "$pattern" | tr '*?' __)
    ;;
  esac
  mkdir -p "$view${file%/*}" && touch "$view$file"
}

# Links everything else in a stand-in to its original. A link is copied, as it may be relative.
link_originals() {
  set -- -type s
  for pattern in $hidden; do set -- "$@" -o -path "$pattern"; done
  for directory in $(cd "$view" && find $(printf '.%s\n' $tops) -type d); do
    directory=${directory#.}
    find "$directory" -mindepth 1 -maxdepth 1 ! \( "$@" \) \( ! -type l -printf "$originals%p\0" \
      -o -exec cp -Pn --attributes-only -t "$view$directory" {} + \) |
      xargs -0r ln -s -t "$view$directory"
  done 2>/dev/null
}

# Copies the directories of /var/log without their files, so that nginx finds one missing.
copy_log_directories() {
  format='%p\0'
  [ ! -e /sys/fs/selinux/enforce ] || format='%Z%p\0'
  set +f
  find -H /var/log /var/log/* -xdev -maxdepth 5 -xtype d -printf "$format" 2>/dev/null |
    head -zn 20000 >"$work/logs"
  set -f
  sed -z 's|^[^/]*|.|' "$work/logs" | (cd "$work" && xargs -0 mkdir -p) || return
  for label in $(cut -zd/ -f1 "$work/logs" | sort -zu | tr '\0' '\n'); do
    grep -z "^$label/" "$work/logs" | sed -z 's|^[^/]*|.|' |
      (cd "$work" && xargs -0 chcon "$label") || return
  done
}

# Builds the stand-ins in `work`, and sets `confinement` to the options for root's test.
confine() {
  view=$work/view replaced='' hidden='' tops='' top=
  rm -rf "$view" "${work:?}/var"
  replace /run '*.pid' 'hb*' dbus lock nginx apache2 httpd || return
  for name in lock nginx apache2 httpd; do [ ! -d /run/$name ] || mkdir "$view/run/$name"; done
  confinement="$read_only
--property=CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_DAC_READ_SEARCH CAP_FOWNER \
CAP_NET_BIND_SERVICE CAP_SETGID CAP_SETUID CAP_SYS_CHROOT CAP_SYS_RESOURCE
--property=InaccessiblePaths=-/etc/hb/keys -$originals/run/hb -$originals/run/dbus \
-$originals/run/systemd/private"
  if [ "${program##*/}" = nginx ]; then
    replace /var/lib/nginx tmp body proxy fastcgi scgi uwsgi || return
    [ ! -d /var/lib/nginx/tmp ] || mkdir "$view$real/tmp" || return
    replace /var/cache/nginx '*_temp' && copy_log_directories || return
    confinement=$confinement$newline--property=BindPaths=$work/var/log:/var/log
  fi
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
    # The mounts below /run include the one in which systemd builds this view.
    case $top in /run) depth=norbind ;; *) depth=rbind ;; esac
    mkdir -p "$view$originals$top" && label_like "$top" "$view$top" || return
    confinement="$confinement
--property=BindPaths=$view$top:$top
--property=BindReadOnlyPaths=$top:$originals$top:$depth"
  done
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
