/** Tests that a planned command waits or refuses if it would stop a service, and only then. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { ok } from "../../../../src/base/mod.ts";
import { asUnitName, type NodeName } from "../../../../src/model/mod.ts";
import type { ClusterShape } from "../../../support/cluster_config.ts";
import { hb, submitRequest } from "../../cli/simulated_cluster.ts";
import { n1, n2, n3, ServiceRig } from "./service_rig.ts";

const DUMMY = 'agent = "ocf:heartbeat:Dummy"';
const CHECK = 'check = { http = "http://127.0.0.1/", interval = "1s" }';
const SLOW = 5000;
const AGENT = {
  environment: (name: string) => name === "OCF_RESOURCE_INSTANCE" ? "db" : undefined,
};

const DATABASE: ClusterShape = {
  nodes: 2,
  alone: ["db"],
  resource: { db: ['agent = "ocf:heartbeat:redis"'] },
  more: ['[[clone]]\nname = "data"\nof = "db"\npromotable = true'],
};
const STORAGE: ClusterShape = { nodes: 2, groups: ["web: fs vip nginx prefer n1"] };
const REPLICATED_STORAGE: ClusterShape = {
  ...DATABASE,
  groups: ["web: fs vip nginx"],
  more: [
    ...DATABASE.more!,
    '[[colocation]]\nresource = "web"\nwith = "data"\nwith_role = "promoted"\nscore = "INFINITY"',
  ],
};
const PROXY: ClusterShape = {
  nodes: 2,
  groups: ["web: vip nginx prefer n1"],
  resource: { nginx: [DUMMY, "stateless = true", CHECK] },
};

/** Everything runs on n1. Each replica gets a score from its start. */
function cluster(shape: ClusterShape): ServiceRig {
  const rig = new ServiceRig(shape);
  rig.names.forEach((node, at) => score(rig, node, 10 - at));
  rig.boot().during(12_000);
  return rig;
}

function score(rig: ServiceRig, node: NodeName, value: number): void {
  const scores: Record<string, number> = { start: value, promote: 100, demote: value };
  rig.host(node).scoreAfter = ({ action, resource }) =>
    resource.id === "db" ? scores[action]?.toString() ?? null : null;
}

function setScore(rig: ServiceRig, node: NodeName, value: string): void {
  rig.sendRequest(node, { kind: "attribute", node, name: "master-db", value, scope: "reboot" });
  rig.during(500);
}

/** n2 has just been patched, and starts its resources slowly. */
async function patched(shape: ClusterShape, delay = SLOW): Promise<ServiceRig> {
  const rig = cluster(shape);
  assertMatch(await hb(rig, n2, "standby"), /^\[0\]/);
  rig.host(n2).duration = ({ action }) => action === "start" ? delay : 10;
  assertMatch(await hb(rig, n2, "online --no-wait"), /^\[0\]/);
  rig.actions.length = 0;
  return rig;
}

const primaries = (rig: ServiceRig): readonly NodeName[] =>
  rig.names.filter((node) => rig.host(node).promoted.size > 0);

/** Asserts that the command fails within `limit`, and that nothing stops afterwards either. */
async function assertRefused(rig: ServiceRig, line: string, why: RegExp, limit = 1000) {
  const start = rig.now;
  rig.actions.length = 0;
  const output = await hb(rig, n1, line);
  assertMatch(output, /^\[1\].*Nothing was changed/s);
  assertMatch(output, why);
  assert(rig.now - start <= limit, `${line} took ${rig.now - start} ms`);
  const actions = [...rig.actions, ...rig.during(20_000)];
  assertEquals(actions.filter((one) => /^(stop|demote) .* n1$/.test(one)), []);
}

/** Asserts that the command succeeds without waiting for a successor, and without a warning. */
async function assertUnhindered(rig: ServiceRig, line: string): Promise<void> {
  const output = await hb(rig, n1, line);
  assertMatch(output, /^\[0\]/);
  assertNotMatch(output, /Waiting|Warning/);
}

const SWITCHOVERS = [
  "standby",
  "standby --no-wait",
  "ban data",
  "ban data --promoted",
  "move data",
  "move data n2",
  "move data n2 --force",
  "tool pcs node standby --wait",
  "tool pcs resource ban data n1 --promoted",
  "tool pcs resource move data n2",
  "tool crm node standby",
  "tool crm resource ban data",
  "tool crm resource move data n2",
  "tool crm_standby -v on",
  "tool crm_attribute -N n1 -n standby -v on",
  "tool crm_resource --ban -r data",
  "tool crm_resource --move -r data -N n2",
];

for (const line of SWITCHOVERS) {
  Deno.test(`hb ${line} waits for a starting replica, but not for a current one`, async () => {
    const rig = await patched(DATABASE);
    assertMatch(await hb(rig, n1, line), /^\[0\].*Command postponed: /s);
    rig.run(1000);
    assertEquals(rig.actions.slice(0, 2), ["start db n2", "demote db n1"]);
    assertEquals(primaries(rig), [n2]);
    const output = await hb(cluster(DATABASE), n1, line);
    assertMatch(output, /^\[0\]/);
    assertNotMatch(output, /Waiting|Warning/);
  });
}

Deno.test("a command that times out while it waits has no later effect", async () => {
  for (const line of ["standby", "ban data", "move data"]) {
    await assertRefused(await patched(DATABASE), `${line} --timeout 3s`, /n2/, 3000);
  }
});

Deno.test("a command waits while the agent withholds the replica's score", async () => {
  const rig = cluster(DATABASE);
  setScore(rig, n2, "-INFINITY");
  await assertRefused(rig, "standby", /not allow a promotion on n2.*primary of data would/, 60_000);
  const start = rig.now;
  const pause = (length: number): Promise<void> => {
    if (rig.now - start > 56_000) setScore(rig, n2, "10");
    return Promise.resolve(void rig.run(length));
  };
  rig.host(n2).duration = ({ action }) => action === "promote" ? SLOW : 10;
  assertMatch(await hb(rig, n1, "standby", { pause }), /^\[0\]/);
  assertEquals(primaries(rig), [n2]);
});

Deno.test("a command waits for a node that has booted and still probes", async () => {
  const rig = cluster(DATABASE);
  rig.crash(n2);
  rig.during(10_000);
  rig.host(n2).duration = () => SLOW;
  rig.start(n2);
  rig.during(500);
  assertMatch(await hb(rig, n1, "standby"), /^\[0\].*Command postponed: /s);
  assertEquals(rig.actions.slice(0, 2), ["start db n2", "demote db n1"]);
  assertEquals(primaries(rig), [n2]);
});

Deno.test("a primary without a successor stops only with --force", async () => {
  for (const absence of ["maintenance on n2", "ban data n2", "ban data n2 --promoted", null]) {
    const rig = cluster(DATABASE);
    if (absence === null) rig.crash(n2);
    else await assertUnhindered(rig, absence);
    rig.during(10_000);
    for (const line of ["standby", "ban data --promoted", "tool crm_standby -v on"]) {
      await assertRefused(rig, line, /the primary of data would stop.*--force/);
    }
    assertMatch(await hb(rig, n1, "standby --force"), /Warning: the primary of data will stop/);
    assertEquals(primaries(rig), []);
  }
});

const STANDBYS = [
  "standby NODE",
  "tool pcs node standby NODE",
  "tool pcs node standby NODE --wait",
  "tool crm node standby NODE",
  "tool crm node standby NODE reboot",
  "tool crm_standby -N NODE -v on",
  "tool crm_standby -N NODE -l reboot -v on",
  "tool crm_attribute -N NODE -n standby -v on",
  "tool crm_attribute -N NODE -n standby -l reboot -v on",
];

/** Asserts that the command succeeds with the daemon's warning, and that the database stops. */
async function assertShutsDown(rig: ServiceRig, line: string): Promise<void> {
  // Only Pacemaker's commands take the last service down without --force.
  if (line.startsWith("standby")) await assertRefused(rig, line, /would stop.*--force/);
  const output = await hb(rig, n1, line.startsWith("standby") ? `${line} --force` : line);
  assertMatch(output, /^\[0\]/);
  const warning = rig.effects(n1, "reply").findLast((one) => one.warning)?.warning;
  assert(warning && output.includes(warning), output);
  rig.during(3 * SLOW);
  assertEquals(rig.nodesRunning("db"), []);
}

function powerOff(rig: ServiceRig, node: NodeName): void {
  rig.sendInput(node, { kind: "leave" });
  rig.during(SLOW);
  rig.crash(node);
}

for (const line of STANDBYS) {
  Deno.test(`site shutdown: hb ${line} succeeds for each node in turn`, async () => {
    for (const order of [[n2, n1], [n1, n2], [n3, n2, n1], [n1, n2, n3]]) {
      const rig = cluster({ ...REPLICATED_STORAGE, nodes: order.length });
      const lines = order.map((node) => line.replace("NODE", node));
      for (const one of lines.slice(0, -1)) assertMatch(await hb(rig, n1, one), /^\[0\]/);
      await assertShutsDown(rig, lines.at(-1)!);
    }
  });
}

Deno.test("site shutdown: crm accepts a lifetime without a node", async () => {
  for (const lifetime of ["reboot", "forever"]) {
    const rig = cluster(DATABASE);
    await assertUnhindered(rig, "standby n2");
    await assertShutsDown(rig, `tool crm node standby ${lifetime}`);
  }
});

Deno.test("site shutdown: a witness needs no standby, and a standby node may be off", async () => {
  for (const shape of [DATABASE, { ...DATABASE, nodes: 3, node: { n3: ["witness = true"] } }]) {
    for (const end of [null, powerOff, (rig: ServiceRig) => rig.crash(n2)]) {
      const rig = cluster(shape);
      await assertUnhindered(rig, "standby n2");
      end?.(rig, n2);
      rig.during(10_000);
      await assertShutsDown(rig, "standby");
    }
  }
});

Deno.test("site shutdown: the last of three nodes enters standby without quorum", async () => {
  const rig = cluster({ ...DATABASE, nodes: 3 });
  for (const node of [n3, n2, n1]) {
    assertMatch(await hb(rig, node, "tool pcs node standby"), /^\[0\]/);
    powerOff(rig, node);
  }
});

Deno.test("site shutdown: one unfit replica outside standby keeps the primary guarded", async () => {
  const faults: readonly ((rig: ServiceRig) => unknown)[] = [
    (rig) => rig.crash(n2),
    (rig) => powerOff(rig, n2),
    (rig) => setScore(rig, n2, "-INFINITY"),
    async (rig) => [await hb(rig, n2, "standby"), await hb(rig, n2, "online")],
  ];
  for (const fault of faults) {
    const rig = cluster({ ...DATABASE, nodes: 3 });
    await assertUnhindered(rig, "standby n3");
    await fault(rig);
    rig.during(SLOW);
    await assertRefused(rig, "standby --timeout 2s", /--force/, 2000);
  }
});

Deno.test("site shutdown: a ban of the last primary is still refused", async () => {
  const rig = cluster(DATABASE);
  await assertUnhindered(rig, "standby n2");
  await assertRefused(rig, "ban data --promoted", /--force/);
});

for (const [first, second] of [[n1, n2], [n2, n1]] as const) {
  for (const stopTime of [10, SLOW]) {
    Deno.test(`site shutdown: the last primary resumes if ${first} returns first, and the replica took ${stopTime} ms to stop`, async () => {
      for (const reboots of [false, true]) {
        const rig = cluster(DATABASE);
        score(rig, n2, 50);
        rig.host(n2).duration = ({ action }) => action === "stop" ? stopTime : 10;
        await assertUnhindered(rig, "tool crm_standby -N n2 -v on");
        rig.during(500);
        await assertShutsDown(rig, "tool crm_standby -N n1 -v on");
        for (const node of reboots ? [n2, n1] : []) powerOff(rig, node);
        for (const node of [first, second]) {
          if (reboots) rig.start(node);
          rig.during(30_000);
          assertMatch(await hb(rig, node, "online"), /^\[0\]/);
          rig.during(30_000);
          assert(!primaries(rig).includes(n2));
        }
        assertEquals(primaries(rig), [n1]);
      }
    });
  }
}

Deno.test("a current third replica spares the wait", async () => {
  const rig = await patched({ ...DATABASE, nodes: 3 });
  await assertUnhindered(rig, "standby");
  assertEquals(primaries(rig), [n3]);
});

Deno.test("a disabled or unmanaged database does not hinder a standby", async () => {
  for (const line of ["stop data", "unmanage data"]) {
    const rig = cluster(DATABASE);
    for (const one of ["standby n2", line, "standby n1"]) await assertUnhindered(rig, one);
  }
});

Deno.test("a group waits for its replicated storage", async () => {
  const rig = await patched(REPLICATED_STORAGE);
  assertMatch(await hb(rig, n1, "standby"), /^\[0\].*data is still starting on n2/s);
  assertEquals(rig.actions[0], "start db n2");
  assertEquals(rig.nodesRunning("nginx"), [n2]);
});

Deno.test("a group on shared storage moves immediately, however slowly it starts", async () => {
  await assertUnhindered(await patched(STORAGE), "standby");
});

Deno.test("a stateless proxy keeps serving until the other instance has started", async () => {
  for (
    const [node, line] of [[n1, "standby"], [n1, "tool hb_standby"], [n2, "takeover"]] as const
  ) {
    const rig = await patched(PROXY);
    assertMatch(await hb(rig, node, line), /^\[0\]/);
    assertEquals(rig.actions[0], "start nginx n2", line);
    assertEquals(rig.nodesRunning("vip"), [n2]);
  }
  await assertUnhindered(cluster(PROXY), "standby");
});

Deno.test("a proxy is not handed to an instance that fails its health check", async () => {
  const rig = cluster(PROXY);
  rig.check = (node) => node === n2 ? { verdict: "failed", cause: "timeout", detail: "" } : null;
  rig.during(60_000);
  await assertRefused(rig, "standby", /nginx .* n2/);
  await assertUnhindered(rig, "standby n2");
});

Deno.test("a standby or ban is refused if the service has failed on the other node", async () => {
  const rig = cluster(STORAGE);
  rig.agent = (node, { action, resource }) =>
    node === n2 && action === "start" && resource.id === "fs"
      ? { kind: "exited", status: 1, output: "", notes: [] }
      : null;
  assertMatch(await hb(rig, n1, "move web"), /^\[1\]/);
  rig.agent = () => null;
  for (const line of ["standby", "ban web"]) await assertRefused(rig, line, /cleanup fs --node n2/);
  await hb(rig, n1, "cleanup fs --node n2");
  await assertUnhindered(rig, "standby");
});

const PINNED = '[[location]]\nresource = "report"\nnode = "n2"\nscore = "-INFINITY"';

Deno.test("the last node of an ordinary service enters standby only with --force", async () => {
  for (const shape of [STORAGE, PROXY]) {
    for (const absence of ["standby n2", "ban web n2", null]) {
      const rig = cluster(shape);
      if (absence === null) rig.crash(n2);
      else await assertUnhindered(rig, absence);
      rig.during(10_000);
      const refusal = absence === null ? /^\[1\].*n2 is not online/s : /^\[1\].*web.* would stop/s;
      assertMatch(await hb(rig, n1, "standby"), refusal);
      assertMatch(await hb(rig, n1, "standby --force"), /^\[0\].*Warning: web.* will stop/s);
      assertEquals(rig.runsOn(n1), []);
    }
  }
});

Deno.test("a service that is tied to the node must stop first, and the standby then waits for a replica", async () => {
  const shape = { ...DATABASE, alone: ["db", "report"], more: [...DATABASE.more!, PINNED] };
  const rig = await patched(shape);
  assertMatch(await hb(rig, n1, "standby"), /^\[1\].*report would stop.*hb stop report/s);
  assertEquals(primaries(rig), [n1]);
  assertMatch(await hb(rig, n1, "stop report"), /^\[0\]/);
  assertMatch(await hb(rig, n1, "standby"), /^\[0\].*Command postponed: /s);
  assertEquals(primaries(rig), [n2]);
});

Deno.test("a move does not evict a resource that has no other node", async () => {
  const avoids = '[[colocation]]\nresource = "report"\nwith = "web"\nscore = "-INFINITY"';
  const more = [PINNED.replace("n2", "n1"), avoids];
  const rig = cluster({ ...STORAGE, alone: ["report"], more });
  await assertRefused(rig, "move web n2", /report would stop/);
  assertMatch(await hb(rig, n1, "move web n2 --force"), /Warning: report will stop/);
});

Deno.test("a standby of all nodes stops a database, with a warning", async () => {
  for (const nodes of ["--all", "n1 n2", "n2 n1"]) {
    const rig = cluster(DATABASE);
    assertMatch(await hb(rig, n1, `tool pcs node standby ${nodes}`), /^\[0\].*data will stop/s);
    rig.during(1000);
    assertEquals(rig.nodesRunning("db"), []);
  }
});

Deno.test("an agent's ban or standby and a ban with an ID never wait", async () => {
  const ban = { kind: "ban", name: "data", nodes: [n1], except: false, promoted: true } as const;
  const ways: readonly ((rig: ServiceRig) => unknown)[] = [
    (rig) => hb(rig, n1, "tool crm_resource --ban -r data", AGENT),
    (rig) => hb(rig, n1, "tool crm_standby -v on", AGENT),
    (rig) => hb(rig, n1, "tool crm resource ban data", AGENT),
    (rig) => submitRequest(rig, n1, { ...ban, id: "drbd-fence-by-handler" }),
  ];
  for (const way of ways) {
    const rig = await patched(DATABASE, 15_000);
    const start = rig.now;
    const demotions: number[] = [];
    rig.agent = (_, { action }) => (action === "demote" && demotions.push(rig.now), null);
    await way(rig);
    rig.run(1000);
    assert(demotions[0]! - start < 1000, `${way}`);
  }
});

Deno.test("a shutdown hands the primary over to a replica that was still starting", async () => {
  const rig = await patched(DATABASE, 15_000);
  rig.sendInput(n1, { kind: "leave" });
  rig.until(() => rig.host(n2).promoted.size > 0, 60_000);
  assertEquals([n1, n2].map((node) => rig.host(node).promoted.size), [0, 1]);
});

Deno.test("a client that does not repeat its request gets a refusal that explains itself", async () => {
  const rig = await patched(DATABASE);
  assertMatch(
    submitRequest(rig, n1, { kind: "standby", node: n1, on: true }) ?? "",
    /^data is still starting on n2\. Nothing was changed.*Repeat the command later/,
  );
  const move = { kind: "move", unit: asUnitName("data"), to: n2 } as const;
  assertMatch(submitRequest(rig, n1, move) ?? "", /wait until it has caught up/);
});

Deno.test("the client does not repeat a request that an older daemon has refused", async () => {
  const rig = cluster(DATABASE);
  const bodies: unknown[] = [];
  const output = await hb(rig, n1, "standby", {
    request: (_socket, method, _path, body) => {
      if (method === "GET") {
        return Promise.resolve(ok({ status: 200, body: JSON.stringify(rig.status()) }));
      }
      bodies.push(body);
      return Promise.resolve(ok({ status: 409, body: '{"problem": "n2 is not ready"}' }));
    },
  });
  assertMatch(output, /^\[1\].*n2 is not ready/);
  assertEquals(bodies, [{ node: n1, keepServices: true }]);
});

Deno.test("a large cluster judges concurrent commands in turn, and in several steps", () => {
  const alone = ["db", ...Array.from({ length: 60 }, (_, at) => `r${at}`)];
  const rig = cluster({ ...DATABASE, alone, nodes: 3 });
  submitRequest(rig, n1, { kind: "maintenance", node: n3, on: true });
  for (const [id, node] of [[101, n2], [102, n1]] as const) {
    const request = { kind: "standby", node, on: true } as const;
    rig.sendInput(n1, { kind: "request", id, request, confirm: true, wall: rig.now });
  }
  rig.run(5000);
  const replies = rig.effects(n1, "reply").filter(({ id }) => id > 100);
  assertEquals(replies.map(({ problem }) => problem === null).toSorted(), [false, true]);
  assertMatch(replies.map(({ problem }) => problem).join(), /primary of data, r\d+, .* \d+ more/);
  assertEquals(primaries(rig).length, 1);
});
