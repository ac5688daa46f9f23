# shellcheck shell=sh
# Prints the properties of the unit $0, and these:
# - Survivor: a process that runs although the unit is down.
# - PartRuns: a part that runs although the unit is down.
# - PartPID: the main process of a wrapper's part.
#
# A wrapper fails if a wanted part has failed since the start, if the last one has ended or keeps
# failing, or if one runs without the wrapper.
. ./parts.sh

is_orphaned() { is_down && find_group && has_survivors; }

settle
# The second test rules out a unit that was just starting.
if is_orphaned; then
  settle
  is_orphaned && echo "Survivor=${pids##* }"
fi
own=$state
if is_down && find_parts; then
  for unit in $parts; do
    read_state
    stays_down && ! is_orphaned || echo "PartRuns=$unit"
  done
  unit=$0
  [ -z "$parts" ] || read_state
fi
if is_wrapper && find_parts && [ -n "$wanted" ]; then
  settle
  own=$state
  if is_down; then
    check_parts ''
    alive=${alive:-$failing}
    if [ -n "$alive" ]; then
      printf '%s\n' "the unit is not active, but its part $alive runs"
      exit 1
    fi
  else
    check_parts ''
    fail_if_crashed
    [ -z "$main" ] || echo "PartPID=$main"
  fi
fi
printf '%s\n' "$own"
