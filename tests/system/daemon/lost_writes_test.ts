/** Tests what hb does if it cannot keep the files of a new Redis node. */
import { assertEquals, assertMatch } from "@std/assert";
import type { DatabaseWatch } from "../../../src/daemon/databases/database_watch.ts";
import { LostWrites } from "../../../src/daemon/databases/redis/lost_writes.ts";
import { n1, n2, ServiceRig } from "../../unit/engine/node/service_rig.ts";

const AS_ROOT = { ignore: Deno.uid() !== 0 };

/** n2 has not joined. Redis's user cannot write in its data directory. */
function newNode(settings = "") {
  const directory = Deno.makeTempDirSync();
  Deno.chmodSync(directory, 0o555);
  Deno.writeTextFileSync(`${directory}/redis.conf`, `dir ${directory}\n${settings}\n`);
  const db = [
    'agent = "ocf:heartbeat:redis"',
    `params = { user = "nobody", config = "${directory}/redis.conf" }`,
  ];
  const more = ['[[clone]]\nname = "data"\nof = "db"\npromotable = true\n'];
  const rig = new ServiceRig({ nodes: 2, alone: ["db"], resource: { db }, more });
  for (const node of [n1, n2]) rig.host(node).scoreAfter = () => null;
  rig.boot().during(1000);
  const facts = { history: "old", saved: 500 };
  const watch = { refresh: () => Promise.resolve(facts) } as unknown as DatabaseWatch;
  rig.sendInput(n2, { kind: "databases", facts: { db: facts } });
  rig.during(200);
  const warnings: string[] = [];
  const writes = new LostWrites(() => rig.status(n2).snapshot, (text) => warnings.push(text));
  return {
    directory,
    warnings,
    keep: (action: "start" | "notify") => writes.keep(action, rig.config.resources[0]!, watch),
    forkAt(position: number) {
      const score = { name: "master-db", value: "100", scope: "reboot", fromAgent: true } as const;
      rig.sendRequest(n1, { kind: "attribute", node: n1, ...score });
      rig.during(1000);
      const db = { isPrimary: true, history: "new", fork: { history: "old", position } };
      rig.sendInput(n1, { kind: "databases", facts: { db } });
      rig.during(200);
    },
    [Symbol.dispose]: () => Deno.removeSync(directory, { recursive: true }),
  };
}

Deno.test(
  "a failed first copy permits the start, but not the loss of newer writes",
  AS_ROOT,
  async () => {
    using node = newNode();
    Deno.writeTextFileSync(`${node.directory}/dump.rdb`, "writes");
    Deno.chmodSync(`${node.directory}/dump.rdb`, 0o666);
    assertEquals(await node.keep("start"), null);
    assertMatch(node.warnings.join(), /^No data files kept/);
    node.forkAt(400);
    assertMatch(`${await node.keep("notify")}`, /cannot keep its files/);
    Deno.chmodSync(node.directory, 0o777);
    assertEquals(await node.keep("notify"), null);
    const kept = [...Deno.readDirSync(node.directory)].find(({ isDirectory }) => isDirectory);
    assertEquals(Deno.readTextFileSync(`${node.directory}/${kept?.name}/dump.rdb`), "writes");
  },
);

Deno.test(
  "a new node without data files warns once, and only if an include may name them",
  AS_ROOT,
  async () => {
    for (const [settings, count] of [["", 0], ["include /etc/redis/local.conf", 1]] as const) {
      using node = newNode(settings);
      for (const action of ["start", "notify"] as const) {
        assertEquals(
          await node.keep(action),
          null,
        );
      }
      assertEquals(node.warnings.length, count);
      for (const text of node.warnings) assertMatch(text, /^No data files kept: .*include/);
    }
  },
);
