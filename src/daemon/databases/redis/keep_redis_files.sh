# shellcheck shell=sh
# Keeps the named files of the directory $1, and prints where. Redis replaces a file by a rename,
# so a hard link preserves it without needing time or space.
cd -- "$1" || exit
shift
kept=$PWD/hb-kept-$(date +%Y%m%d-%H%M%S)
for name; do
  [ -e "$name" ] || continue
  { mkdir -p -- "$kept" && cp -alf -- "$name" "$kept"; } || exit
done
[ ! -d "$kept" ] || { sync -- "$kept" . && echo "$kept"; }
