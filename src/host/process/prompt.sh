# shellcheck shell=bash
# Prints the answer to the question $1, or fails after $2 seconds.

# A background job would be suspended by its read.
read -r _ _ _ _ group _ _ foreground _ </proc/$$/stat
[ "$group" = "$foreground" ] || exit 1
# Input from before the question is no answer, but the next line of a pasted script.
! read -rt 0 || exit 1
read -rt "$2" -p "$1 " answer || { echo >&2; exit 1; }
echo "$answer"
