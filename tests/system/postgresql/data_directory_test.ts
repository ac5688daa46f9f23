/** Runs the scripts of `hb rejoin` on real servers, which listen only on Unix sockets. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import type { LabNode } from "../../../src/cli/demo/lab/mod.ts";
import { DataDirectory } from "../../../src/cli/rejoin/data_directory.ts";
import type { RootShell } from "../../../src/host/mod.ts";
import { POSTGRES_HOME as HOME, POSTGRES_REQUIRED_PROGRAMS } from "../e2e/postgres.ts";
import { POSTGRES_BIN_DIRECTORY as BIN } from "./bin_directory.ts";
import { scenario } from "../e2e/scenario.ts";

/** Leaves the stopped former primary in `former`, and its running successor in `primary`. */
const FAIL_OVER = `
initdb -N -A trust --wal-segsize=1 former
echo "listen_addresses = ''
unix_socket_directories = '${HOME}'
autovacuum = off
wal_log_hints = on
wal_keep_size = 64MB
archive_mode = on
archive_command = 'cp %p ${HOME}/archive/%f'" >>former/postgresql.conf
cp -a former primary
touch primary/standby.signal
pg_ctl -D primary -l log start
pg_ctl -D primary promote
psql -h ${HOME} -c checkpoint`;

const COMMIT = "create table precious as select 42 as answer";
const PARAMS = {
  pgdata: `${HOME}/data`,
  pgctl: `${BIN}/pg_ctl`,
  psql: `${BIN}/psql`,
  tmpdir: `${HOME}/tmp`,
  logfile: `${HOME}/data/start.log`,
  master_ip: HOME,
};

const OPTIONS = { needs: POSTGRES_REQUIRED_PROGRAMS, rootOnly: true } as const;

interface Servers {
  /** Runs a script as the owner, in its home. */
  readonly owner: (script: string) => Promise<string>;
  readonly rejoin: (
    tool: DataDirectory["tool"],
    mayDiscardCommits?: boolean,
    params?: Record<string, string>,
  ) => Promise<string>;
  /** Leaves a former primary in `data` that crashed after the statement. */
  readonly diverge: (statement: string) => Promise<string>;
  readonly assertHasCommit: (data: string) => Promise<void>;
}

async function failOver(node: LabNode): Promise<Servers> {
  const owner = (script: string): Promise<string> =>
    node.shell(
      `cd ${HOME}; runuser -u postgres -- sh -e <<'END'\nPATH=${BIN}:$PATH\n${script}\nEND`,
    );
  const shell: RootShell = {
    run: (script, input) =>
      node.shell(`cd /; ${script} <<'INPUT'\n${input}\nINPUT`).then(
        (stdout) => ({ status: 0, stdout, stderr: "" }),
        ({ message }: Error) => ({
          status: 1,
          stdout: "",
          stderr: message.replace(/.*INPUT/s, ""),
        }),
      ),
    close: () => Promise.resolve(),
  };
  const rejoin = async (
    tool: DataDirectory["tool"],
    mayDiscardCommits = false,
    params = {},
  ): Promise<string> => {
    const result = await new DataDirectory(shell, { ...PARAMS, ...params }, tool).resynchronize(
      mayDiscardCommits,
    );
    return result.ok ? result.value : `refused: ${result.problem}`;
  };
  const diverge = (statement: string): Promise<string> =>
    owner(`rm -rf data/* data.* tmp; cp -aT former data; mkdir tmp; touch tmp/PGSQL.lock
      pg_ctl -D data -l log -o '-p 5433 -c archive_command=false' start
      psql -h ${HOME} -p 5433 -c 'select pg_switch_wal()' -c '${statement}' -c checkpoint
      pg_ctl -D data -m immediate stop`);
  const assertHasCommit = async (data: string): Promise<void> =>
    assertMatch(
      await owner(`echo 'table precious' | postgres --single -D ${data}`),
      /answer = "42"/,
    );
  await node.shell(`mount -t tmpfs -o uid=postgres none ${HOME} && mount -t tmpfs none /dev/shm`);
  await owner(FAIL_OVER);
  return { owner, rejoin, diverge, assertHasCommit };
}

function oldDataIn(output: string): string {
  const old = /^The old data is in ([^ ;]+)/.exec(output)?.[1];
  assert(old !== undefined, output);
  return old;
}

scenario("hb rejoin destroys no commit and no unarchived WAL", OPTIONS, async (lab) => {
  const node = lab.node(1);
  const { owner, rejoin, diverge, assertHasCommit } = await failOver(node);

  console.log("WAL without a commit needs no other proof; archive_command fails");
  await diverge("begin; create table aborted(); rollback");
  const digests = await owner(
    "cd data/pg_wal; md5sum $(basename -s .ready archive_status/*.ready)",
  );
  assertMatch(await rejoin("pg_rewind"), /^Some WAL is not archived.*rewinding from/s);
  await owner(`cd tmp/unarchived-wal; echo '${digests.trim()}' | md5sum -c`);

  console.log("a commit needs other proof; archive_command works");
  await diverge(COMMIT);
  const [segment] = (await owner("mkdir archive; ls -r data/pg_wal/archive_status")).split(".");
  assertMatch(await rejoin("pg_rewind"), /^refused: .*has commit records \(1\)/s);
  await owner(`test -e archive/${segment} -a ! -e tmp/unarchived-wal -a -e tmp/PGSQL.lock`);
  await assertHasCommit("data");
  await node.shell(`mount --bind /bin/false ${BIN}/pg_waldump`);
  assertMatch(await rejoin("pg_rewind"), /^refused: .*is unreadable/s);
  await node.shell(`mount --bind /dev/null ${BIN}/pg_waldump`);
  assertMatch(await rejoin("pg_rewind"), /^refused: .*pg_waldump.*postgresql-contrib/s);
  assertMatch(await rejoin("pg_rewind", true), /^The discarded WAL.*rewinding from/s);

  for (
    const [target, after] of [
      [null, "data/pg_wal"],
      ["disk/wal", "disk/wal"],
      ["disk", "disk/pg_wal"],
    ]
  ) {
    console.log(`a base backup with the WAL in ${target ?? after}`);
    await diverge(COMMIT);
    await node.shell(`mkdir -p ${HOME}/disk && mount -t tmpfs -o uid=postgres none ${HOME}/disk`);
    if (target !== null) {
      await owner(
        `mkdir -p ${target}; mv data/pg_wal/* ${target}; rmdir data/pg_wal; ln -s ../${target} data/pg_wal`,
      );
    }
    const old = oldDataIn(await rejoin("pg_basebackup"));
    await assertHasCommit(old);
    assertEquals(await owner("readlink -e data/pg_wal; ls tmp"), `${HOME}/${after}\n`);
    await owner(`rm -r $(readlink -e ${old}/pg_wal) ${old}; postgres --single -D data </dev/null`);
  }
});

/** As after mkfs, root owns the disk and its lost+found. */
const MOUNT_NEW_DISK = `cd ${HOME}; mkdir -p data; mount -t tmpfs -o mode=755,size=400m none data
mkdir -m 700 data/lost+found`;

/** Fails unless `data` starts as a standby that accepts queries. */
const START_STANDBY = `touch data/standby.signal
pg_ctl -D data -l log -o '-p 5433 -c primary_conninfo=host=${HOME}' start
psql -h ${HOME} -p 5433 -c 'select 1'`;
const STOP = "pg_ctl -D data -m immediate stop";

/** Kills the script that calls it, once the real pg_rewind has changed the data. */
const INTERRUPTED_REWIND = `#!/bin/sh
${HOME}/pg_rewind "$@" || exit
case $* in *--dry-run*) ;; *) kill -KILL $PPID $(ps -o ppid= $PPID) ;; esac`;

for (const layout of ["directory", "mount point"]) {
  scenario(`hb rejoin keeps the server's log in a ${layout}`, OPTIONS, async (lab) => {
    const node = lab.node(1);
    const { owner, rejoin, diverge } = await failOver(node);
    if (layout === "mount point") await node.shell(`${MOUNT_NEW_DISK}; chown postgres data`);
    await owner(`mkdir -p primary/logs/db; echo peer | tee primary/logs/db/Mon primary/start.log
      echo "log_directory = 'logs/db'" | tee -a former/postgresql.conf primary/postgresql.conf`);
    // Equal inodes show that nothing was copied, however large it is.
    const readLogs = (): Promise<string> =>
      owner("cd data; stat -c '%n %i %s' start.log logs/db/*; cat start.log logs/db/Mon");
    const assertKeepsLogs = async (work: () => Promise<unknown>): Promise<void> => {
      await diverge(COMMIT);
      await owner(`cd data; mkdir -p logs/db; echo crash | tee logs/db/Mon start.log
        truncate -s 1T logs/db/Sun`);
      const before = await readLogs();
      await work();
      assertEquals(await readLogs(), before);
      await owner(`test ! -e tmp/PGSQL.lock; ${START_STANDBY}; ${STOP}`);
    };
    const rewind = async (): Promise<void> =>
      assertMatch(await rejoin("pg_rewind", true), /^(?!refused).*rewinding from/s);

    await assertKeepsLogs(rewind);
    await assertKeepsLogs(async () => oldDataIn(await rejoin("pg_basebackup")));

    console.log("a relative link to the WAL, and statistics in memory");
    await assertKeepsLogs(async () => {
      await owner("mv data/pg_wal wal; ln -s ../wal data/pg_wal");
      await node.shell(`mount -t tmpfs -o uid=postgres none ${HOME}/data/pg_stat_tmp`);
      await rewind();
      await node.shell(`umount ${HOME}/data/pg_stat_tmp; test -L ${HOME}/data/pg_wal`);
    });

    console.log("data that cannot move is still rewound");
    await diverge(COMMIT);
    await node.shell(`cd ${HOME}/data; touch start.log; chown postgres start.log
      mount --bind base base`);
    assertMatch(await rejoin("pg_rewind", true), /log is not kept.*base.*rewinding from/s);
    await node.shell(`umount ${HOME}/data/base`);

    console.log("an interrupted rewind");
    await assertKeepsLogs(async () => {
      await owner(`cp ${BIN}/pg_rewind .; echo '${INTERRUPTED_REWIND}' >killer; chmod +x killer`);
      await node.shell(`mount --bind ${HOME}/killer ${BIN}/pg_rewind`);
      assertMatch(await rejoin("pg_rewind", true), /^refused/);
      assertMatch(await readLogs(), /crash\ncrash/);
      assertMatch(await rejoin("pg_rewind", true), /^refused: .*did not finish/s);
      await owner(`cd ${oldDataIn(await rejoin("pg_basebackup"))}; ls global/pg_control pg_wal/0*`);
    });
  });
}

scenario(
  "old data on a mount point enters no copy, and survives a rewind",
  OPTIONS,
  async (lab) => {
    const node = lab.node(1);
    const { owner, rejoin, diverge, assertHasCommit } = await failOver(node);
    await node.shell(`${MOUNT_NEW_DISK}; chown postgres data`);
    await diverge(COMMIT);
    await node.shell(`cd ${HOME}; mkdir -m 700 data/lost+found primary/lost+found`);
    assertMatch(await rejoin("pg_basebackup"), /^refused: .*lost\+found.*Permission denied/s);
    await assertHasCommit("data");
    await node.shell(`chown postgres ${HOME}/primary/lost+found`);
    const old = oldDataIn(await rejoin("pg_basebackup"));
    await assertHasCommit(old);

    console.log("this node is the source of a backup and of a rewind");
    await owner(`${START_STANDBY}; pg_ctl -D data promote; psql -h ${HOME} -p 5433 -c checkpoint
    psql -h ${HOME} -c 'create table lost()'; pg_ctl -D primary stop
    pg_rewind -D primary --source-server='host=${HOME} port=5433'
    pg_basebackup -h ${HOME} -p 5433 -c fast -D backup`);
    assertEquals(
      await owner("find primary backup -name pg_control"),
      "primary/global/pg_control\nbackup/global/pg_control\n",
    );

    console.log("this node is rewound");
    await owner(`touch backup/standby.signal tmp/PGSQL.lock; pg_ctl -D backup -l log start
    pg_ctl -D backup promote; psql -h ${HOME} -c checkpoint
    psql -h ${HOME} -p 5433 -c 'create table lost()'; ${STOP}`);
    await node.shell(`cd ${HOME}/data; mount --bind base base`);
    assertMatch(await rejoin("pg_rewind", true), /^refused: .*would delete the old data/s);
    assertMatch(await rejoin("pg_basebackup"), /^refused: .*base is a mount point/s);
    await node.shell(`umount ${HOME}/data/base; rm -rf ${HOME}/tmp/discarded-wal-*`);
    assertMatch(await rejoin("pg_rewind", true), /^(?!refused).*rewinding from/s);
    await owner(`test -d data/lost+found; ${START_STANDBY}; ${STOP}`);
    await assertHasCommit(old);
  },
);

scenario("a base backup restores an erased node, but needs its disk", OPTIONS, async (lab) => {
  const node = lab.node(1);
  const { owner, rejoin } = await failOver(node);
  await node.shell(`cd ${HOME}; echo "none ${HOME}/data tmpfs noauto" >fstab
    mount --bind fstab /etc/fstab`);
  assertMatch(await rejoin("pg_basebackup"), /^refused: .*data is not mounted/s);
  await node.shell(`umount /etc/fstab && test ! -e ${HOME}/data`);
  for (
    const layout of [
      ":",
      "install -d -o postgres data",
      "chown root .; chmod 755 .",
      MOUNT_NEW_DISK,
    ]
  ) {
    await node.shell(`cd ${HOME}; rm -rf data tmp; ${layout}`);
    assertMatch(await rejoin("pg_basebackup"), /^There was no old data/, layout);
    await node.shell(`chown postgres ${HOME}`);
    assertEquals(await owner("ls tmp; find . -name '*.old-*'"), "");
    await owner(`${START_STANDBY}; ${STOP}`);
  }
});

scenario(
  "root creates no directory behind a link of the database's owner",
  OPTIONS,
  async (lab) => {
    const node = lab.node(1);
    const { owner, rejoin } = await failOver(node);
    await node.shell("mount -t tmpfs -o mode=755 none /mnt");
    await owner("ln -s /mnt 16");
    const through = await rejoin("pg_basebackup", false, { pgdata: `${HOME}/16/data` });
    assertMatch(through, /^refused: .*root does not control that path/s);
    assertEquals(await node.shell("ls /mnt"), "");
    assertMatch(await rejoin("pg_basebackup", false, { pgdata: "/mnt/data" }), /no old data/);
  },
);
