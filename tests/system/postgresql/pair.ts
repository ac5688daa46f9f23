/** The nodes of the PostgreSQL guide in network namespaces, with a client that inserts rows. */
import { assertEquals } from "@std/assert";
import { dirname } from "node:path";
import type { DemoLab, LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { type Layout, LAYOUTS } from "../databases/layouts.ts";
import { type Action, eventually, numbersIn, Pair, warns } from "../databases/pair.ts";
import { RowWriter } from "../e2e/postgres.ts";
import { POSTGRES_BIN_DIRECTORY } from "./bin_directory.ts";
import { HB } from "../e2e/scenario.ts";
import { ADMIT_CLIENT, CREATE_TABLE, guideConfig, STEPS } from "./guide_steps.ts";

/** Gives a node the private files that Debian's package would create. */
const INSTALL = `
for directory in /var/lib /var/log /etc/postgresql; do mount -t tmpfs -o mode=755 none $directory; done
mount -t tmpfs none /dev/shm
install -d -o postgres -g postgres /var/lib/postgresql /run/postgresql
pg_createcluster 15 main -- --no-sync`;

/** Debian's /usr/bin/psql is a Perl program, which takes several times as long as the query. */
const PLAIN_PSQL = `psql = "${POSTGRES_BIN_DIRECTORY}/psql"`;

export const follow = (node: LabNode, step: string): Promise<string> =>
  node.shell(`set -e; PATH=${dirname(HB[0])}:$PATH\n${STEPS.variables}${step}`);

/** Reads each directory that a base backup has replaced. */
const KEPT_ROWS = `for old in "$PGDATA".old-*; do
  [ -d "$old" ] || continue
  rm -f "$old/postmaster.pid" "$old/standby.signal"
  touch "$old/postgresql.conf"
  echo 'select number from written' | as_postgres "$PGBIN/postgres" --single -D "$old" 2>&1 |
    sed -n 's/.*number = "\\(.*\\)".*/\\1/p'
done`;

const FAIL_ONCE = `#!/bin/bash
[[ $* = *promote* ]] && mkdir ~postgres/failed && exit 1
exec -a "$0" /var/lib/pg_ctl "$@"`;

const ACTIONS: Readonly<Record<Action, string>> = {
  breakLink: `sed -i s/PASSWORD/WRONG/ ~postgres/.pgpass
    kill "$(as_postgres $PGBIN/psql -Atc 'select pid from pg_stat_wal_receiver')"`,
  restoreLink: "sed -i s/WRONG/PASSWORD/ ~postgres/.pgpass",
  bulkLoad: `as_postgres psql -c "select pg_logical_emit_message(true, '', repeat('x', 20000000))"`,
  failPromotion: `cp "$PGBIN/pg_ctl" /var/lib
    echo '${FAIL_ONCE}' | install /dev/stdin /var/lib/fail-once
    mount --bind /var/lib/fail-once "$PGBIN/pg_ctl"`,
  allowPromotion: 'umount -l "$PGBIN/pg_ctl"; rm -rf ~postgres/failed',
  deleteCopies: 'rm -rf "$PGDATA".old-* /var/lib/pgsql/tmp/discarded-wal-*',
  printLog: "cat /var/log/postgresql/*.log",
};

interface Variation {
  readonly layout?: Layout;
  readonly edit?: (config: string) => string;
  /** Runs on each data node before hb starts. */
  readonly preparation?: string;
}

export class PostgresPair extends Pair {
  readonly service = "pgsql";
  readonly port = 5432;
  readonly program = "postgres";
  readonly writer: RowWriter = new RowWriter(this.lab, 200);

  /** Follows the guide's set-up, without the commands that need systemd or SSH. */
  static async start(
    lab: DemoLab,
    rejoin: "automatic" | "manual",
    { layout = "two", edit = (config) => config, preparation = "" }: Variation = {},
  ): Promise<PostgresPair> {
    const configure = STEPS.configure.replace(/^(systemctl|firewall-cmd) .*\n/gm, "");
    const nodes = lab.nodes.slice(0, LAYOUTS[layout].dataNodes);
    await Promise.all(
      nodes.map((node) => follow(node, [INSTALL, configure, ADMIT_CLIENT].join("\n"))),
    );
    await follow(lab.node(1), `${STEPS.createUser}${CREATE_TABLE}`);
    for (const node of nodes.slice(1)) {
      await follow(node, STEPS.copy.replace("-h n1", "-h 10.77.0.1"));
    }
    await follow(lab.node(1), STEPS.setUp.replace(/\n.*/s, ""));
    await Promise.all(nodes.map((node) => follow(node, preparation)));
    return await new PostgresPair(lab, layout).start((command) =>
      edit(guideConfig(command, rejoin)).replace("[resource.params]", `$&\n${PLAIN_PSQL}`)
    );
  }

  override run(node: LabNode, action: Action): Promise<string> {
    return follow(node, ACTIONS[action]);
  }

  /** A diverged standby also streams for a moment at each attempt, but gets no new row. */
  override async isLinked(node: LabNode): Promise<boolean> {
    const query = `as_postgres $PGBIN/psql -Atc 'select status from pg_stat_wal_receiver, written
      where number = ${this.writer.committed.at(-1)}' || true`;
    return await follow(node, query) === "streaming\n";
  }

  override async replicates(primary: LabNode, other: LabNode): Promise<boolean> {
    const status = await primary.status();
    const standby = status?.snapshot.nodes.find(({ name }) => name as string === other.name);
    const query =
      "as_postgres $PGBIN/psql -Atc 'select application_name, sync_state from pg_stat_replication'";
    return standby?.attributes.transient["postgresql-status"] === "HS:sync" &&
      (await follow(primary, query)).includes(`${other.name}|sync\n`);
  }

  override async storedOn(node: LabNode): Promise<readonly number[]> {
    const rows = await follow(node, "as_postgres $PGBIN/psql -Atc 'select number from written'");
    return numbersIn(rows);
  }

  /** PostgreSQL saves every commit before it acknowledges it, so no copy is needed. */
  override noteSaved(): Promise<void> {
    return Promise.resolve();
  }

  override savedOn(): Promise<readonly number[]> {
    return Promise.resolve(this.writer.committed);
  }

  override keptOn(node: LabNode): Promise<readonly number[]> {
    return follow(node, KEPT_ROWS).then(numbersIn);
  }

  /** Waits for a synchronous standby, and runs `hb rejoin` if the status requests it. */
  async restore(): Promise<readonly [LabNode, LabNode]> {
    const [primary, other] = await this.serving();
    await eventually("the standby is synchronous", async () => {
      if (await warns(other, "Former primary not rejoined")) await follow(other, STEPS.rewind);
      return await this.replicates(primary, other) &&
        !await warns(primary, "Failover not possible");
    });
    const nodes = await this.serving();
    assertEquals(await this.writer.lost(), [], "acknowledged rows are missing");
    return nodes;
  }
}
