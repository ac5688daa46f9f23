# shellcheck shell=sh
# The file operations of `hb deploy`.
#
# A service's user may own a deployed directory, and can replace anything in it with a link at any
# time. Root would then read or overwrite the link's target. Each operation therefore first opens
# its file or enters its directory, and then verifies that no link has led it there.

exists() { [ -e "$1" ] || [ -L "$1" ]; }

changed() {
  printf '%s changed during the deployment\n' "$1" >&2
  return 1
}

# inside DIRECTORY COMMAND...
inside() (
  cd -P -- "$1" || exit
  [ "$PWD" = "$1" ] || changed "$1" || exit
  shift
  "$@"
)

# encode PATH 'MODE OWNER': prints the file in base64, if it still has these attributes.
# shellcheck disable=SC2094
encode() {
  {
    found=$(find /proc/self/fd/0 -printf '%l ' && find -L /proc/self/fd/0 -prune -printf '%m %u:%g')
    [ "$found" = "$1 $2" ] || changed "$1" || return
    base64 -w 0
  } <"$1"
}

# inherit_acl FILE COPY: creates an empty COPY with the attributes of FILE, if that is regular.
inherit_acl() {
  [ ! -f "$1" ] || cp -a --attributes-only "$1" "$2" || return
  if [ -L "$2" ] || [ ! -f "$2" ]; then rm -rf "$2"; fi
}

# back_up FILE BACKUP
back_up() { ! exists "$1" || cp -a "$1" "$2"; }

# put_back FILE STAGED BACKUP: a staged copy that still exists has not replaced the file.
put_back() {
  if exists "$2"; then
    rm -f "$2"
  elif exists "$3"; then
    cp -aT --remove-destination "$3" "$3.copy" && mv -fT "$3.copy" "$2.old" && mv -fT "$2.old" "$1"
  elif [ -d "${3%/*}" ]; then
    rm -f "$1"
  fi
}

# The functions below work on the journal, in which each changed file has a NUMBER.
journal=/var/lib/hb/deploy

# beside PATH COMMAND...: runs the command in the path's directory.
beside() {
  parent=${1%/*}
  shift
  inside "${parent:-/}" "$@"
}

# make_directory PATH OWNER MODE LABEL
make_directory() {
  beside "$1" mkdir -p "./${1##*/}" && inside "$1" chown "$2" . && inside "$1" chmod "$3" . &&
    { [ -z "$4" ] || inside "$1" chcon -h "$4" .; }
}

# remove_directory PATH
remove_directory() { [ ! -d "$1" ] || beside "$1" rmdir --ignore-fail-on-non-empty "./${1##*/}"; }

# stage PATH OWNER MODE LABEL NUMBER TYPE CONTENT: builds a file in the journal, where no other user
# can open it, and moves it beside its place. It inherits the ACL of the file that it replaces.
stage() {
  if [ "$6" = l ]; then
    ln -s -- "$7" $journal/part
  else
    beside "$1" inherit_acl "./${1##*/}" $journal/part
    printf %s "$7" | base64 -d >$journal/part
  fi
  chown -h "$2" $journal/part
  [ "$6" = l ] || chmod "$3" $journal/part
  beside "$1" mv -fTZ $journal/part ".hb-deploy-$5"
  [ -z "$4" ] || beside "$1" chcon -h "$4" ".hb-deploy-$5"
}

# save PATH...: backs up all files or none, numbered from 0.
save() {
  mkdir $journal/saving
  number=0
  for path; do
    beside "$path" back_up "./${path##*/}" $journal/saving/$number
    number=$((number + 1))
  done
  mv $journal/saving $journal/old
}

# replace PATH NUMBER
replace() { beside "$1" mv -fT ".hb-deploy-$2" "./${1##*/}"; }

# remove PATH
remove() { beside "$1" rm -f "./${1##*/}"; }

# restore PATH NUMBER
restore() {
  [ -d "${1%/*}/" ] || exists "$journal/old/$2" || return 0
  beside "$1" put_back "./${1##*/}" ".hb-deploy-$2" "$journal/old/$2"
}

# flush DIRECTORY...: writes them and the journal to disk. A plain sync could hang on a mount.
flush() { for path in $journal "$@"; do [ ! -d "$path" ] || sync -f "$path"; done; }

# attempt COMMAND...: a restore continues after a failure, but then keeps the journal.
failed=
attempt() { "$@" || failed=yes; }
close_journal() { [ -z "$failed" ] && rm -r $journal; }

# keep_copy NUMBER COPY
keep_copy() {
  mkdir -p "${2%/*}"
  [ -L "$journal/old/$1" ] || [ ! -f "$journal/old/$1" ] || cat "$journal/old/$1" >"$2"
}

# prune DIRECTORY COUNT: keeps the last entries, and each one that may have an only copy.
prune() {
  count=$2
  set -- "$1"/*
  while [ $# -gt "$count" ]; do
    [ ! -e "$1/.expires" ] || [ -e "$1/reapply" ] || rm -r "$1"
    shift
  done
}
