/**
 * Resynchronizes the local data directory of an `ocf:heartbeat:pgsql` resource with PostgreSQL's
 * own tools. They run as the database's owner, and connect as the standby would.
 *
 * Invariant: the agent's lock file exists until the data is fit to start.
 */
import {
  ok,
  quoteShellArgument,
  refuse,
  type Result,
  shellCommand,
  shellProgram,
} from "../../base/mod.ts";
import { TRUST_FUNCTIONS } from "../../files/paths/mod.ts";
import type { RootShell } from "../../host/mod.ts";
import {
  lockFileOf,
  pgsqlServerOf,
  type ResourceConfig,
  unarchivedWalOf,
} from "../../model/mod.ts";
import ARCHIVE_WAL from "./archive_wal.sh" with { type: "text" };
import AS_OWNER from "./as_owner.sh" with { type: "text" };
import BASE_BACKUP from "./base_backup.sh" with { type: "text" };
import CHECK_LAYOUT from "./check_layout.sh" with { type: "text" };
import DISCARDED_WAL from "./discarded_wal.sh" with { type: "text" };
import LOCAL_FILES from "./local_files.sh" with { type: "text" };
import PREPARE_DIRECTORIES from "./prepare_directories.sh" with { type: "text" };
import RUN_REWIND from "./rewind.sh" with { type: "text" };

/** A script's output, or the reason why it failed. */
type Outcome = Promise<Result<string, string>>;

const FUNCTIONS = `
export LC_MESSAGES=C LANGUAGE=; unset LC_ALL
fail() { echo "$*" >&2; exit 1; }
unfit() { fail "$*; use --base-backup, which keeps the old data directory"; }
query() { "$psql" -XAtqw -d "$source" -c "$1"; }
control() { "$bin/pg_controldata" "$data" | sed -n "s/^$1: *//p"; }
mark_unusable() {
  echo "$1 has not finished" >"$lock.new"
  mv -f "$lock.new" "$lock" # the agent's file belongs to root
  sync "$lock" "$(dirname "$lock")"
}
if [ -e "$(dirname "$lock")" ]; then # an erased node lacks it during the checks
  exec 9<"$(dirname "$lock")"
  flock -n 9 || fail "another hb rejoin is running"
fi
`;

const CHECK_SOURCE = `
recovering=$(query 'select pg_is_in_recovery()')
[ "$recovering" = f ] || fail "the server at master_ip is not a primary"
`;

const CHECK_STOPPED = `
! "$bin/pg_ctl" status -D "$data" >/dev/null 2>&1 || fail "PostgreSQL still runs in $data"
`;

const CHECK_REWIND = `
[ -e "$lock" ] || unfit "this node is not a former primary, because $lock does not exist"
[ ! -s "$lock" ] && [ ! -e "$aside" ] || unfit "an earlier hb rejoin did not finish"
[ -e "$data/PG_VERSION" ] || unfit "$data contains no database"
version=$(cat "$data/PG_VERSION")
[ "\${version%.*}" -ge 13 ] || unfit "PostgreSQL $version is older than 13"
`;

/** CHECKPOINT needs a privilege. Without it, the checkpoint that follows a promotion must do. */
const CHECKPOINT = `
is_done() {
  query "select lpad(upper(to_hex(timeline_id)), 8, '0') =
    left(pg_walfile_name(pg_current_wal_lsn()), 8) from pg_control_checkpoint()"
}
[ "$(is_done)" = t ] || query CHECKPOINT 2>/dev/null || true
is_done
`;

const ARCHIVE = shellCommand(["sh", "-c", shellProgram(ARCHIVE_WAL)]);

/**
 * Crashed data that the primary includes recovers as its standby. A recovery here would add WAL that
 * the primary lacks, and pg_rewind does not notice that before the point of the promotion.
 */
const UNLOCK_IF_CRASHED = `
if [ "$(control 'Database cluster state')" != 'shut down' ]; then
  ${ARCHIVE}
  rm -f "$lock"
  echo "No rewind is required, because the primary has all WAL of this node"
  exit
fi
`;

/**
 * pg_rewind's own crash recovery fails on the agent's standby.signal, can recycle the WAL that the
 * rewind needs, and before version 15 misses a configuration outside the data directory. pg_rewind
 * also accepts equal timeline numbers as proof of a common history.
 */
const REWIND = `
case $(control 'Database cluster state') in
  'shut down'*) ;;
  'in archive recovery') unfit "PostgreSQL crashed here as a standby" ;;
  *)
    rm -f "$data/standby.signal"
    log=$("$bin/postgres" --single -D "$data" -c config_file="$config" -c wal_keep_size=1TB \\
      template1 2>&1) || unfit "crash recovery failed: $log" ;;
esac
theirs=$(query 'select timeline_id from pg_control_checkpoint()')
ours=$(control "Latest checkpoint's TimeLineID")
[ "$ours" -lt "$theirs" ] ||
  unfit "this node may have newer data: it is on timeline $ours, and the primary on $theirs"
rewind() { log=$("$bin/pg_rewind" --source-server="$source" -D "$@" 2>&1); }
rewind "$data" --dry-run || unfit "$log"
${ARCHIVE}
${shellProgram(DISCARDED_WAL)}
${shellProgram(RUN_REWIND)}
`;

const PASSWORD = /\bpassword\s*=\s*([^\s'\\]+)(?=\s|$)/;

export class DataDirectory {
  constructor(
    private readonly shell: RootShell,
    private readonly params: ResourceConfig["params"],
    readonly tool: "pg_rewind" | "pg_basebackup",
  ) {}

  /** Checks the preconditions, and changes nothing. */
  check(): Outcome {
    return this.#run(this.#checks);
  }

  /** Returns true once the primary's control file, which pg_rewind reads, shows its promotion. */
  async requestCheckpoint(): Promise<Result<boolean, string>> {
    const done = await this.#run(CHECKPOINT);
    return done.ok ? ok(done.value === "t") : done;
  }

  /**
   * @param mayDiscardCommits false limits a rewind to WAL without a commit record.
   * @param isIncluded true if the primary is known to have all WAL of this node.
   */
  async resynchronize(mayDiscardCommits: boolean, isIncluded = false): Outcome {
    const checked = await this.check();
    if (!checked.ok) return checked;
    const prepared = await this.#prepareDirectories();
    if (!prepared.ok) return prepared;
    const rewind = (isIncluded ? UNLOCK_IF_CRASHED : "") + REWIND;
    const work = this.tool === "pg_rewind" ? rewind : shellProgram(BASE_BACKUP);
    return await this.#run(
      `may_discard_commits=${mayDiscardCommits}\n${this.#checks}${CHECK_STOPPED}${work}`,
    );
  }

  get #checks(): string {
    const own = this.tool === "pg_rewind" ? CHECK_REWIND : shellProgram(CHECK_LAYOUT);
    return shellProgram(LOCAL_FILES) + own + CHECK_SOURCE;
  }

  #prepareDirectories(): Outcome {
    const { owner, data } = pgsqlServerOf(this.params);
    const tmpdir = lockFileOf(this.params).replace(/\/+[^/]*$/, "");
    return this.#runAsRoot(TRUST_FUNCTIONS + PREPARE_DIRECTORIES, [
      "hb-rejoin",
      owner,
      data,
      tmpdir,
    ]);
  }

  #run(script: string): Outcome {
    const variables = Object.entries(variablesOf(this.params))
      .map(([name, value]) => `export ${name}=${quoteShellArgument(value)}\n`).join("");
    return this.#runAsRoot(
      AS_OWNER,
      [pgsqlServerOf(this.params).owner],
      `{ ${variables}${FUNCTIONS}${script}} </dev/null`,
    );
  }

  async #runAsRoot(program: string, args: readonly string[], input?: string): Outcome {
    const { status, stdout, stderr } = await this.shell.run(
      shellCommand(["sh", "-c", shellProgram(program), ...args]),
      input,
    );
    return status === 0 ? ok(stdout.trim()) : refuse(stderr.trim() || `exit status ${status}`);
  }
}

/** Applies the agent's defaults, and keeps a password off the tools' command lines. */
function variablesOf(params: ResourceConfig["params"]): Readonly<Record<string, string>> {
  const { data, bin, psql, port } = pgsqlServerOf(params);
  const options = params["primary_conninfo_opt"] ?? "";
  return {
    data,
    bin,
    psql,
    config: params["config"] || `${data}/postgresql.conf`,
    logfile: params["logfile"] || "/dev/null",
    lock: lockFileOf(params),
    unarchived: unarchivedWalOf(params),
    source: `host=${params["master_ip"]} port=${port} dbname=postgres ` +
      `user=${params["repuser"] || "postgres"} connect_timeout=10 keepalives_idle=10 ` +
      `keepalives_interval=5 ${options.replace(PASSWORD, "")}`,
    PGPASSWORD: PASSWORD.exec(options)?.[1] ?? "",
  };
}
