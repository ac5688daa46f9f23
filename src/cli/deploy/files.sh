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

# inherit_default_acl COPY: the kernel applies a directory's default ACL only to a file created there.
inherit_default_acl() {
  sample=$(mktemp ./.hb-deploy-XXXXXX) || return
  inherit_acl "$sample" "$1" && rm "$sample"
}

# is_known FILE DIGEST DIGEST: true if the file is absent, or has one of these contents.
is_known() {
  if [ -L "$1" ]; then
    found=$(readlink -n "$1" | sha256sum) found=l${found%% *}
  elif [ -f "$1" ]; then
    found=$(sha256sum <"$1") found=f${found%% *}
  else
    return 0
  fi
  [ "$found" = "$2" ] || [ "$found" = "$3" ]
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
is_rollback=${1-}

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

# stage PATH OWNER MODE LABEL NUMBER TYPE CONTENT [inherits]: builds a file in the journal, where no
# other user can open it, and moves it beside its place. It gets the ACL of the file that it
# replaces, or on request the default ACL of its directory.
stage() {
  if [ "$6" = l ]; then
    ln -s -- "$7" $journal/part
  else
    beside "$1" inherit_acl "./${1##*/}" $journal/part
    [ -z "$8" ] || [ -e $journal/part ] || beside "$1" inherit_default_acl $journal/part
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

# note_edit PATH NUMBER DIGEST DIGEST: finds out whether a replaced file has been edited since.
edited=' '
note_edit() {
  [ -d $journal/old ] && ! exists "${1%/*}/.hb-deploy-$2" && ! is_known "$1" "$3" "$4" || return 0
  printf '%s was edited after hb had replaced it, and was not restored\n' "$1" >&2
  edited="$edited$2 "
}

# A manual restore is whole or refused, because a later certificate may need the deployed key.
refuse_edits() {
  [ "$edited" != ' ' ] && [ -z "$is_rollback" ] || return 0
  echo 'No file was restored. Run hb deploy on the node with the files that you want' >&2
  abandon_journal
}

# restore PATH NUMBER COPY
restore() {
  case $edited in *" $2 "*)
    keep_copy "$2" "$3"
    return
    ;;
  esac
  [ -d "${1%/*}/" ] || exists "$journal/old/$2" || return 0
  beside "$1" put_back "./${1##*/}" ".hb-deploy-$2" "$journal/old/$2"
}

# flush DIRECTORY...: writes them and the journal to disk. A plain sync could hang on a mount.
flush() { for path in $journal "$@"; do [ ! -d "$path" ] || sync -f "$path"; done; }

# attempt COMMAND...: a restore continues after a failure, but then keeps the journal.
failed=
attempt() { "$@" || failed=yes; }
close_journal() { if [ -z "$failed" ]; then rm -r $journal; else abandon_journal; fi; }

abandon_journal() {
  : >$journal/boot
  exit 1
}

# unstage PATH NUMBER
unstage() { [ ! -d "${1%/*}/" ] || beside "$1" rm -f ".hb-deploy-$2"; }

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
