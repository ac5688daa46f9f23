# shellcheck shell=sh
# Reads the identity and the end of the WAL from PostgreSQL's files, for pgsql_copy.ts.

# Prints the unsigned integer of $3 bytes at the offset $2 of the file $1.
number() {
  set -- "$(od -An -tu"$3" -j"$2" -N"$3" -- "$1")"
  echo "${1##* }"
}

# Prints the name, address, size and page size of the last segment in use. A recycled segment has a
# future name, but its header has an old address.
last_segment() {
  # shellcheck disable=SC2046 # one word for each name
  set -- $(find . -maxdepth 1 -regextype posix-extended -regex '\./[0-9A-F]{24}' -size +1 -printf '%f\n' | sort -r)
  [ $# -gt 0 ] || return
  head -qc40 -- "$@" | od -An -v -tu4 -w40 | while read -r _ _ low high _ _ _ _ size page; do
    place=${1#????????}
    if [ "$page" -gt 0 ] && [ $((0x${place%????????})) = "$high" ] &&
      [ $((0x${place#????????} * size)) = "$low" ]; then
      echo "$1 $(((high << 32) + low)) $size $page"
      break
    fi
    shift
  done
}

# Takes the output of last_segment. The pages that name their own address come first.
print_last_page() {
  used=0 unused=$(($3 / $4))
  while middle=$(((used + unused) / 2)) && [ $middle -gt $used ]; do
    address=$(number "$1" $((middle * $4 + 8)) 8)
    if [ "$address" = $(($2 + middle * $4)) ]; then used=$middle; else unused=$middle; fi
  done
  echo "segment:$3"
  echo "page:$(dd if="$1" bs="$4" skip=$used count=1 | base64 -w0)"
}

# Takes the data directory, and the timeline if a server has reported its position.
print_copy() (
  case $(stat -c found -- "$1/global/pg_control" 2>&1) in
    *'No such file or directory') echo copy:empty && exit ;;
  esac
  identity=$(number "$1/global/pg_control" 0 8) timeline=${2-}
  cd -- "$1/pg_wal" || exit
  if [ -z "$timeline" ]; then
    # shellcheck disable=SC2046 # four words
    set -- $(last_segment)
    [ $# = 4 ] || exit
    print_last_page "$@"
    timeline=${1%????????????????}
  fi
  [ "$timeline" = 00000001 ] || {
    [ -r "$timeline.history" ] &&
      sed -nE 's|^([0-9]+)\s+([0-9A-F]+/[0-9A-F]+).*|fork:\1/\2|p' "$timeline.history" | tail -n 16
  } || exit
  echo "copy:$identity/$timeline"
)
