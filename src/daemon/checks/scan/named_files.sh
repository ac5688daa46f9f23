# shellcheck shell=sh
# read_configuration PATTERN IS_TRUSTED: prints the path and the text of each file that matches, or
# that is in a matching directory. A NUL byte ends each field. An unreadable file has no text.
read_configuration() (
  IFS='' pattern=$1 is_trusted=$2
  set -- timeout 20 head -c 4194304
  if [ "$is_trusted" != true ] && [ "$(id -u)" = 0 ]; then
    set -- setpriv --reuid 65534 --regid 65534 --clear-groups "$@"
  fi
  for path in $pattern; do
    for file in "$path" "$path"/*; do
      [ -f "$file" ] || continue
      printf '%s\0' "$file"
      "$@" "$file" 2>/dev/null | tr -d '\0'
      printf '\0'
    done
  done
)
