# shellcheck shell=sh
# Both functions print pairs of fields, and end each field with a NUL byte. The last pair is empty.

# expand PATTERN...: pairs each pattern with the files that match, or are in a matching directory.
expand() (
  IFS=''
  for pattern; do
    for path in $pattern; do
      for file in "$path" "$path"/*; do
        [ ! -f "$file" ] || printf '%s\0%s\0' "$pattern" "$file"
      done
    done
  done
  printf '\0\0'
)

# read_files IS_TRUSTED FILE...: pairs each readable file with the pieces of its text between NUL
# bytes. One grep reads all small files, because a process for each costs seconds on a large site.
read_files() (
  as_user=''
  if [ "$1" != true ] && [ "$(id -u)" = 0 ]; then
    as_user='setpriv --reuid 65534 --regid 65534 --clear-groups'
  fi
  shift
  export as_user LC_ALL=C
  # shellcheck disable=SC2016,SC2086
  timeout 20 find -L "$@" -maxdepth 0 -size -4194305c -exec $as_user grep -azHZ -D skip '' {} + -o \
    -printf '%p\0' -exec sh -c '$as_user head -c 4194304 "$0" | tr -d "\0"; printf "\0"' {} \; \
    2>/dev/null || [ $? = 1 ] || exit 0
  printf '\0\0'
)
