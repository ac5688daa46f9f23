# shellcheck shell=sh
# Runs a syntax test in confinement, and separates the server's faults from the confinement's.
#
# shellcheck disable=SC2086,SC2046,SC2154,SC2034

no_result() {
  printf 'hb-preflight: no result: %s\n' "$1"
  exit 1
}

# Prints the errors in `output` that match. nginx continues after these alerts and warnings.
errors() {
  printf '%s\n' "$output" | grep -vE '\[warn\]|\[alert\] could not open error log' | grep -iE "$1"
}

reports() { errors "$1" >/dev/null; }

# True if `output` shows a fault of the host or of a key, which no empty include can cause.
reports_host_fault() {
  for path in $(errors 'No such file|does not exist' | grep -oE "[ \"']/[^ \"':,()]+" | cut -c 2-); do
    case $path in *\$*) ;; *) [ -e "$path" ] || return 0 ;; esac
  done
  reports 'Cannot assign requested|family not supported|key values mismatch|no start line' ||
    errors 'cannot load certificate|SSL_CTX_use_' | grep -qv 'No such file'
}

# True if each quoted file that the test lacks exists behind a link, which a stand-in may break. The
# dynamic loader quotes a module, but not the library that is missing.
lacks_only_in_view() {
  set -- $(errors 'No such file' | grep -v 'shared object' | grep -oE '"/[^"]+"' | tr -d '"')
  for path; do [ -e "$path" ] && [ "$(realpath "$path")" != "$(realpath -s "$path")" ] || return; done
  [ $# -gt 0 ]
}

# Ends the script if a user could influence a test without confinement.
refuse_influence() {
  for path in $(influence_of code) $(influence_of pattern) $(influence_of directory); do
    no_result "hb cannot confine it$1, and other users can change $path"
  done
}

# attempt_confined MARK OPTION... -- COMMAND...: fails if the confinement does. systemd 239 ignores
# some of those failures, so the unit tests for the path MARK.
attempt_confined() {
  mark=$1
  shift
  attempt $variables "$@"
  mark=/
  # These are systemd's statuses for a step before the program.
  [ "$status" -lt 200 ] || [ "$status" -gt 242 ]
}

# Tests root's part of the configuration.
test_as_root() { confine 2>/dev/null && attempt_confined $originals $confinement -- "$@"; }

# Tests the whole configuration without root's rights, and ends the script if it has an error. Sets
# `reached` to `end`, to `syntax` if nginx has accepted all of it before a denial, or to `unknown`.
test_as_user() {
  user=$(include_owner) keys=
  [ -n "$code" ] || keys=$(defer_keys)
  attempt_confined / $read_only $keys -p User="$user" -p NoNewPrivileges=yes -- "$@" ||
    refuse_influence " (status $status)"
  denial='denied|not permitted|Read-only|does not exist|not readable'
  denial="$denial|(cannot|unable to|failed to) (open|load)"
  if [ "$status" = 0 ]; then
    reached=end
  elif [ -n "$keys" ] && reports '/[$]hostname"'; then
    # nginx before 1.15.9, and its mail proxy, take the variable for a file's name.
    reached=unknown
  elif reports 'No such file' || ! reports "$denial"; then
    fail
  elif reports '^nginx: the configuration file .* syntax is ok$'; then
    reached=syntax
  else
    reached=unknown
  fi
}

# Returns only if the confinement has failed, and no user can influence the test.
test_confined() {
  code=$(influence_of code) includes=$(influence_of pattern) status=0 unknown=
  if [ -z "$code" ]; then
    test_as_root "$@" || { refuse_influence " (status $status)" && return; }
    [ "$status" = 0 ] || ! has_time || ! create_missing_files || test_as_root "$@"
  fi
  if [ "$status" != 0 ] && reports 'Read-only file system'; then
    status=0 unknown='it stops at a file that it may not write in its confinement'
  elif [ "$status" != 0 ] && lacks_only_in_view; then
    status=0 unknown='it cannot follow a relative link in its confinement'
  fi
  if [ -n "$code$includes" ]; then
    [ "$status" = 0 ] || ! reports_host_fault || fail
    has_time || time_out
    as_root=$status
    test_as_user "$@"
    [ $reached != end ] || exit 0
    # Root's part may be invalid only because the includes are empty.
    [ "$as_root,$reached,$code" = 0,syntax, ] ||
      unknown="only root can run it, and other users may change ${code:-${includes%%"$newline"*}}"
  else
    [ "$status" = 0 ] || fail
  fi
  missing=$(influence_of missing)
  if [ -n "$missing" ] && [ ! -e "$missing" ]; then
    status=1 output="$missing does not exist"
    fail
  fi
  [ -z "$unknown" ] || no_result "$unknown"
  exit 0
}
