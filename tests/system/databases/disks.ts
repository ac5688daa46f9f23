/** What can happen to a node's files while it is off. */
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { follow } from "../postgresql/pair.ts";
import type { Pair } from "./pair.ts";
import { REDIS_DATA } from "./redis_pair.ts";

/** The pgsql agent's lock file is here, on the same disk as hb's state. */
const AGENT_STATE = "/var/lib/pgsql/tmp";

/** The client's table exists, so that the client can commit if hb promotes this database. */
const NEW_DATABASE = `as_postgres "$PGBIN/initdb" --no-sync -D "$PGDATA"
echo 'create table written (number int primary key)' |
  as_postgres "$PGBIN/postgres" --single -D "$PGDATA"`;

const LEAVE_MOUNT_POINT = `mv -T "$directory" "$directory.volume"
mkdir "$directory"
chown --reference "$directory.volume" "$directory"
chmod --reference "$directory.volume" "$directory"`;

const replaceWith = (suffix: string): string =>
  `rm -rf "$directory"; mv -T "$directory.${suffix}" "$directory"`;

function signal(pids: Iterable<number>, name: Deno.Signal): void {
  for (const pid of pids) {
    try {
      Deno.kill(pid, name);
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error;
    }
  }
}

/** A node's database directory, and optionally the state of hb and the agent. */
export class Disk {
  readonly #data: readonly string[];
  readonly #state: readonly string[];
  /** PostgreSQL's configuration is missing with its volume, as on RHEL. */
  readonly #volume: readonly string[];

  constructor(private readonly node: LabNode, private readonly pair: Pair, withState: boolean) {
    const isPgsql = pair.service === "pgsql";
    this.#data = [isPgsql ? "$PGDATA" : REDIS_DATA];
    this.#state = withState ? [node.state, ...isPgsql ? [AGENT_STATE] : []] : [];
    this.#volume = [...this.#data, ...this.#state, ...isPgsql ? ["$PGCONF"] : []];
  }

  /** Takes a crash-consistent backup of the running node. */
  async backUp(): Promise<void> {
    await this.#snapshot(this.#state, () => [this.node.daemon.pid]);
    await this.#snapshot(this.#data, () => this.node.processes(this.pair.program));
  }

  restore(): Promise<void> {
    return this.#forEach([...this.#data, ...this.#state], replaceWith("backup"));
  }

  erase(): Promise<void> {
    return this.#forEach([...this.#data, ...this.#state], 'find "$directory" -mindepth 1 -delete');
  }

  /** Leaves an unrelated PostgreSQL database, as a new installation of the package does. */
  async reinitialize(): Promise<void> {
    await this.erase();
    await follow(this.node, NEW_DATABASE);
  }

  unmount(): Promise<void> {
    return this.#forEach(this.#volume, LEAVE_MOUNT_POINT);
  }

  /** The volume hides the files that were written to the mount point. */
  mount(): Promise<void> {
    return this.#forEach(this.#volume, replaceWith("volume"));
  }

  async #snapshot(directories: readonly string[], writers: () => readonly number[]): Promise<void> {
    if (directories.length === 0) return;
    // The second round stops the children that were forked during the first.
    signal(writers(), "SIGSTOP");
    signal(writers(), "SIGSTOP");
    try {
      await this.#forEach(directories, 'cp -aT "$directory" "$directory.backup"');
    } finally {
      signal(writers(), "SIGCONT");
    }
  }

  async #forEach(directories: readonly string[], script: string): Promise<void> {
    const list = directories.map((one) => `"${one}"`).join(" ");
    await follow(this.node, `for directory in ${list}; do\n${script}\ndone`);
  }
}
