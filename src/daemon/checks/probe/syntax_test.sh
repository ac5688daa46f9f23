# shellcheck shell=sh
# Runs a syntax test in confinement, and separates the server's faults from the confinement's.
#
# shellcheck disable=SC2086,SC2154,SC2034

no_result() {
  printf 'hb-preflight: no result: %s\n' "$1"
  exit 1
}

# True if an error in `output` matches. nginx continues after these alerts and warnings.
reports() {
  printf '%s\n' "$output" | grep -vE '\[warn\]|\[alert\] could not open error log' | grep -qiE "$1"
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

# Tests root's part of the configuration. A refused write ends nginx's test, but is no fault.
test_as_root() {
  confine 2>/dev/null && attempt_confined $originals $confinement -- "$@" || return
  [ "$status" = 0 ] || ! reports 'Read-only file system' || status=0
}

# Tests the whole configuration without root's rights. nginx reads every include before it opens a
# private key, and names no line then. Another server may stop before it reaches the include.
test_as_user() {
  user=$(include_owner)
  attempt_confined / $read_only -p User="$user" -p NoNewPrivileges=yes -- "$@" ||
    refuse_influence " (status $status)"
  denial='denied|not permitted|Read-only|does not exist|not readable|(cannot|unable to) (open|load)'
  if [ "$status" = 0 ]; then
    reached=end
  elif reports 'No such file' || ! reports "$denial"; then
    fail
  elif [ "${program##*/}" = nginx ] && ! reports ' in /.*:[0-9]+$'; then
    reached=includes
  else
    reached=unknown
  fi
}

# Returns only if the confinement has failed, and no user can influence the test.
test_confined() {
  code=$(influence_of code) includes=$(influence_of pattern) status=0
  if [ -z "$code" ]; then
    test_as_root "$@" || { refuse_influence " (status $status)" && return; }
    [ "$status" = 0 ] || ! has_time || ! create_missing_files || test_as_root "$@"
  fi
  if [ -n "$code$includes" ]; then
    has_time || time_out
    as_root=$status said_to_root=$output
    test_as_user "$@"
    [ $reached != end ] || exit 0
    status=$as_root output=$said_to_root
    # Root's part may use a name that only the include defines.
    unresolved='unknown (".*" variable|log format)|in upstream|is defined for|zero size|is unknown'
    unresolved="$unresolved|no \"events\"|No MPM|No matches|unable to find|no listener|no SSL cert"
    [ "$status" = 0 ] || ! reports "$unresolved|denied" || status=0 reached=unknown
  fi
  [ "$status" = 0 ] || fail
  missing=$(influence_of missing)
  if [ -n "$missing" ] && [ ! -e "$missing" ]; then
    status=1 output="$missing does not exist"
    fail
  fi
  [ -n "$code" ] || [ "${reached:-}" = unknown ] || exit 0
  no_result "only root can run it, and other users may change ${code:-${includes%%"$newline"*}}"
}
