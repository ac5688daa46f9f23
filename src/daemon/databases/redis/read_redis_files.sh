# shellcheck shell=sh
# Prints the size and the first bytes of the dump and of the append-only file, and hb's stamp.
directory=$1 dump=$2 log=$3 logs=$4 stamp=$5 pid=$6
case $(stat -c found -- "$directory" 2>&1) in *'No such file or directory') exit 0 ;; esac
cd -- "$directory" || exit

# Takes a label, and the files that Redis loads in this order.
describe() {
  label=$1 size=0
  shift
  for file; do
    [ -r "$file" ] && size=$((size + $(stat -Lc %s -- "$file"))) || exit
  done
  echo "$label:$size $(head -qc512 -- "$@" | head -c512 | base64 -w0)"
}

[ ! -e "$dump" ] || describe dump "$dump"
if [ -e "$logs/$log.manifest" ]; then
  set --
  while read -r _ name _ _ _ type _; do
    case $type in b | i) set -- "$@" "$logs/$name" ;; esac
  done <"$logs/$log.manifest" || exit
  [ $# = 0 ] || describe log "$@"
elif [ -e "$log" ]; then
  describe log "$log"
fi
[ ! -f "$stamp" ] || printf 'stamp:%s\n' "$(head -c4096 -- "$stamp")"
# A volume that was mounted after the start hides the server's own files.
own=$(stat -Lc %d:%i "/proc/$pid/cwd" 2>/dev/null) || exit 0
[ "$own" = "$(stat -c %d:%i .)" ] || echo foreign:true
