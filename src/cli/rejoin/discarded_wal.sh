# shellcheck shell=sh disable=SC2154
# Examines and keeps the WAL from the point of divergence to the last checkpoint, which ends it.
# $log is the output of pg_rewind's dry run. The other names come from data_directory.ts.

# pg_waldump always ends with an error, so only the last checkpoint shows that it has read everything.
count_commits() {
  end=$(control 'Latest checkpoint location')
  "$bin/pg_waldump" -p "$data/pg_wal" -t "$ours" -s "$fork" 2>&1 |
    awk -v end=" lsn: ${end%/*}/0*${end#*/}, .* desc: CHECKPOINT_SHUTDOWN" '
      /^rmgr: Transaction .* desc: (COMMIT|PREPARE)/ { commits++ }
      $0 ~ end { complete = 1 }
      { last = $0 }
      END { print (complete ? commits + 0 : last); exit !complete }'
}

keep_segments() {
  first=$(printf %08X%08X $((0x${fork%/*})) $((0x${fork#*/} / $(control 'Bytes per WAL segment'))))
  last=$(control "Latest checkpoint's REDO WAL file")
  # shellcheck disable=SC2012
  ls "$data/pg_wal" | awk -v first="x$first" -v last="x${last#????????}" \
    'length == 24 && ("x" substr($0, 9)) >= first && ("x" substr($0, 9)) <= last' |
    while read -r name; do cp "$data/pg_wal/$name" "$kept" || exit; done &&
    sync "$kept"/* "$kept"
}

case $log in *'no rewind required'*) ;; *)
  fork=$(echo "$log" | sed -n 's|.*diverged at WAL location \(.*/.*\) on timeline.*|\1|p')
  [ -n "$fork" ] || unfit "pg_rewind did not name the point of divergence: $log"
  if [ "$may_discard_commits" != true ]; then
    doubt="this node may have acknowledged commits that the primary lacks: replication was not verified"
    [ -x "$bin/pg_waldump" ] || fail "$doubt, and $bin/pg_waldump is missing; install it" \
      "(postgresql-contrib on RHEL), or use --base-backup, which keeps the old data directory"
    commits=$(count_commits) || unfit "$doubt, and the WAL after $fork is unreadable ($commits)"
    [ "$commits" = 0 ] || unfit "$doubt, and the WAL after $fork has commit records ($commits)"
  fi
  kept=$(dirname "$lock")/discarded-wal-$(date +%Y%m%d-%H%M%S)
  mkdir -m 700 "$kept"
  keep_segments || { rm -rf "$kept"; fail "cannot keep the discarded WAL in $kept"; }
  echo "The discarded WAL, from $fork, is in $kept; delete it when you no longer need it"
esac
