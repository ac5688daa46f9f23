# shellcheck shell=sh
# Gives the database's owner the directories that an erased node or a new disk lacks. Runs as root.
# shellcheck source-path=SCRIPTDIR/../../files/paths
. ./trust.sh
set -e
owner=$1 data=${2%/} tmpdir=$3
group=$(id -g "$owner")
cd /
umask 022
for directory in "$tmpdir" "$data"; do
  if [ -e "$directory" ] || [ -L "$directory" ]; then continue; fi
  ! setsid -w runuser -u "$owner" -- mkdir -p -m 700 "$directory" 2>/dev/null || continue
  # Through a link, the owner could choose where root creates a directory for it.
  is_trusted "$directory" || {
    echo "$owner cannot create $directory, and root does not control that path; create it yourself" >&2
    exit 1
  }
  mkdir -p "${directory%/*}/"
  mkdir -m 700 "$directory"
  chown -h "$owner:$group" "$directory"
done
# Root may have no access on NFS, where mkfs has left nothing either.
cd -P "$data" 2>/dev/null && mountpoint -q . || exit 0
# The owner may control a link, and must not gain another disk through it.
if [ "$PWD" = "$data" ] && [ "$(stat -c %u .)" = 0 ]; then
  case $(ls -A) in '' | lost+found) chown "$owner:$group" . ;; esac
fi
# pg_rewind and base backups fail on a directory that the owner cannot read.
# The owner can rename entries, so root checks the directory that it has entered.
top=$PWD
if [ "$(stat -c %U .)" = "$owner" ] && cd -P lost+found 2>/dev/null; then
  [ "$PWD" != "$top/lost+found" ] || [ "$(stat -c %u .)" != 0 ] || chown "$owner:$group" .
fi
