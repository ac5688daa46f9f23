# shellcheck shell=sh
# Gives the database's owner the directories that an erased node or a new disk lacks. Runs as root.
set -e
owner=$1 data=${2%/} tmpdir=$3
group=$(id -g "$owner")
cd /
umask 022
for directory in "$tmpdir" "$data"; do
  [ -e "$directory" ] || [ -L "$directory" ] ||
    setsid -w runuser -u "$owner" -- mkdir -p -m 700 "$directory" 2>/dev/null ||
    { mkdir -p "${directory%/*}/" && mkdir -m 700 "$directory" && chown -h "$owner:$group" "$directory"; }
done
# Root may have no access on NFS, where mkfs has left nothing either.
cd -P "$data" 2>/dev/null && mountpoint -q . || exit 0
# The owner may control a link, and must not gain another disk through it.
if [ "$PWD" = "$data" ] && [ "$(stat -c %u .)" = 0 ]; then
  case $(ls -A) in '' | lost+found) chown "$owner:$group" . ;; esac
fi
# pg_rewind and base backups fail on a directory that the owner cannot read.
if [ "$(stat -c %U .)" = "$owner" ]; then
  find . -maxdepth 1 -name lost+found -type d -user root -exec chown -h "$owner:$group" {} +
fi
