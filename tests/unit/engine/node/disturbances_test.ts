/** Disturbances that need no failover. A lease lasts 1.5 s, and deadtime is 2 s. */
import { assert, assertEquals } from "@std/assert";
import { Random } from "../../../../src/base/mod.ts";
import { asUnitName, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape, nodes } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];
const PING = '[[ping]]\naddress = "10.0.0.1"';
const FENCE = '[[fence]]\nname = "power"\nagent = "fence_first"\nmonitor = "off"';
const DUMMY = 'agent = "ocf:heartbeat:Dummy"';
const PAIR = { nodes: 2, more: [PING] };
const WITNESS = { nodes: 3, node: { n3: ["witness = true"] } };
const STATELESS = { resource: { nginx: [DUMMY, "stateless = true"] } };

/** Runs web on `active`, although it prefers the other node. */
function webOn(active: NodeName, shape: ClusterShape, slowestStop = 50): Rig {
  const config = clusterConfig({
    groups: [`web: vip nginx prefer ${active === N1 ? N2 : N1}`],
    cluster: ["auto_failback = false"],
    ...shape,
  });
  const rig = new Rig(config, 1, { slowestStart: 50, slowestStop, startFails: 0 });
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  rig.sendInput(N1, {
    kind: "request",
    id: 1,
    wall: rig.now,
    request: { kind: "move", unit: asUnitName("web"), to: active },
  });
  rig.run(5000 + 2 * slowestStop);
  assert(rig.runsOn(active).includes("vip"));
  rig.steps.length = 0;
  return rig;
}

const actions = (rig: Rig, action: string) =>
  rig.names.flatMap((name) =>
    rig.effects(name, "runAgent").filter(({ operation }) => operation.action === action)
      .map(({ operation }) => `${operation.resource.id} ${name}`)
  ).sort();

/** Drops a share of the datagrams and ping replies that the nodes receive. */
function lose(rig: Rig, share: number, ...receivers: NodeName[]): void {
  const [random, deliver] = [new Random(1), rig.deliver.bind(rig)];
  rig.deliver = (name, daemon, input) => {
    const isPacket = input.kind === "datagram" || input.kind === "pingAnswered";
    if (isPacket && receivers.includes(name) && random.chance(share)) return;
    deliver(name, daemon, input);
  };
}

function outage(rig: Rig, length: number): void {
  const { deliver } = rig;
  lose(rig, 1, ...rig.names);
  rig.run(length);
  rig.deliver = deliver;
}

function pause(rig: Rig, name: NodeName, length: number): void {
  rig.freeze(name, "goes on");
  rig.run(length);
  rig.thaw(name);
}

const requests = (rig: Rig, name: NodeName) =>
  rig.effects(name, "send").filter(({ messageKind }) => messageKind === "want").length;

Deno.test("packet loss stops nothing", () => {
  for (const [share, ...receivers] of [[0.4, N1, N2], [0.7, N2]] as const) {
    const rig = webOn(N1, PAIR);
    lose(rig, share, ...receivers);
    rig.run(120_000);
    assertEquals([actions(rig, "stop"), actions(rig, "start")], [[], []]);
    assertEquals(rig.reports(N1).filter(({ kind }) => kind === "ping"), []);
  }
});

Deno.test("a heartbeat confirms only the peers that receive it directly over the only link", () => {
  const confirmed = (rig: Rig) =>
    rig.effects(N1, "send").findLast(({ confirmed }) => confirmed)?.confirmed?.join();
  const cases: [ClusterShape, (rig: Rig) => void, string][] = [
    [PAIR, () => {}, "n2"],
    [PAIR, (rig) => rig.crash(N2), ""],
    [PAIR, (rig) => rig.network.cut(N1, N2), ""],
    [WITNESS, (rig) => rig.network.cut(N1, N2), "n3"],
    [{ ...PAIR, interfaces: ["eth0", "eth1"] }, () => {}, ""],
  ];
  for (const [shape, fault, expected] of cases) {
    const rig = webOn(N1, shape);
    fault(rig);
    rig.run(1750);
    assertEquals(confirmed(rig), expected);
  }
});

Deno.test("a node requests heartbeats only from an overdue acknowledgement until deadtime", () => {
  const rig = webOn(N1, PAIR);
  rig.run(10_000);
  assertEquals([requests(rig, N1), rig.effects(N1, "ping").length], [0, 0]);
  rig.network.cut(N1, N2);
  rig.run(20_000);
  assert(requests(rig, N1) > 20 && requests(rig, N1) <= 64, `${requests(rig, N1)}`);
});

Deno.test("heartbeat requests leave room on a serial link", () => {
  for (const [baud, least, most] of [[115_200, 5, 12], [19_200, 0, 0]] as const) {
    const more = [`[[link]]\nkind = "serial"\ndevice = "/dev/ttyS0"\nbaud = ${baud}`];
    const rig = webOn(N1, { nodes: 2, more });
    rig.crash(N2);
    rig.run(5000);
    assert(requests(rig, N1) >= least && requests(rig, N1) <= most, `${requests(rig, N1)}`);
  }
});

Deno.test("a standby that stalls and acknowledges nothing does not stop the active node", () => {
  const rig = webOn(N1, { nodes: 2 });
  rig.network.cut(N1, N2);
  for (let stalls = 0; stalls < 3; stalls += 1) pause(rig, N2, 1200);
  assertEquals([actions(rig, "stop"), actions(rig, "start")], [[], []]);
  // Without further stalls this is a one-way link, and n1 stops before n2 takes over.
  assert(rig.until(() => actions(rig, "start").length > 0, 5000) !== null);
  assertEquals(rig.runsOn(N1), []);
});

Deno.test("a one-way link stops the active node only if fencing does not make that needless", () => {
  const replicated = '[[clone]]\nname = "dbs"\nof = "db"\npromotable = true';
  const cases: [Partial<ClusterShape>, boolean][] = [
    [{ more: [FENCE] }, true],
    [{}, false],
    [{ more: [FENCE], resource: { vip: [DUMMY, 'requires = "quorum"'] } }, false],
    [{ more: [FENCE, replicated], alone: ["db"] }, false],
  ];
  for (const [shape, keeps] of cases) {
    const rig = webOn(N1, { nodes: 2, ...shape });
    for (const { name } of rig.config.fencing.devices) {
      rig.external.devices.behaviours.set(name, "fails");
    }
    rig.network.cut(N1, N2);
    rig.run(10_000);
    assertEquals(actions(rig, "stop").includes("vip n1"), !keeps, JSON.stringify(shape));
    assert(!keeps || rig.runsOn(N2).length === 0);
  }
});

const DISTURBANCES: Record<string, (rig: Rig, active: NodeName) => void> = {
  "a short outage": (rig) => outage(rig, 1600),
  "a long outage": (rig) => outage(rig, 6000),
  "a pause": (rig, active) => pause(rig, active, 1600),
};

for (const [name, disturb] of Object.entries(DISTURBANCES)) {
  for (const [cluster, shape] of Object.entries({ "a pair": PAIR, "a witness": WITNESS })) {
    Deno.test(`after ${name} with ${cluster}, a group starts again where it ran`, () => {
      for (const [active, stop] of [[N1, 50], [N2, 50], [N1, 5000], [N2, 5000]] as const) {
        const rig = webOn(active, shape, stop);
        disturb(rig, active);
        rig.run(15_000);
        assertEquals(actions(rig, "start"), [`nginx ${active}`, `vip ${active}`]);
      }
    });

    Deno.test(`${name} with ${cluster} withdraws only the address of a stateless service`, () => {
      for (const active of [N1, N2]) {
        const rig = webOn(active, { ...shape, ...STATELESS });
        disturb(rig, active);
        rig.run(name === "a long outage" ? 600 : 200);
        assertEquals(actions(rig, "start"), [`vip ${active}`]);
        rig.run(15_000);
        assertEquals(actions(rig, "stop"), [`vip ${active}`]);
      }
    });
  }
}

Deno.test("the peer takes the address while the isolated node keeps its stateless service", () => {
  const rig = webOn(N1, { ...PAIR, ...STATELESS });
  const { deliver } = rig;
  lose(rig, 1, N1);
  rig.run(2200);
  assertEquals(actions(rig, "start"), ["vip n2"]);
  rig.run(10_000);
  rig.deliver = deliver;
  rig.run(10_000);
  assertEquals(actions(rig, "stop"), ["vip n1"]);
  assertEquals(rig.reports(N2).filter(({ kind }) => kind === "blocked"), []);
});

Deno.test("a lost ping node moves the address, and stops no stateless instance", () => {
  const rig = webOn(N1, { ...PAIR, ...STATELESS });
  rig.external.unreachablePings.add("10.0.0.1<n1");
  rig.run(10_000);
  assertEquals([actions(rig, "stop"), actions(rig, "start")], [["vip n1"], ["vip n2"]]);
});

Deno.test("a stateless service stops without quorum if it needs a resource that must stop", () => {
  const more = [
    PING,
    '[[clone]]\nname = "mounts"\nof = "mount"',
    '[[order]]\nfirst = "mounts"\nthen = "nginx"',
  ];
  const rig = webOn(N1, { nodes: 2, ...STATELESS, alone: ["mount"], more });
  outage(rig, 3000);
  assertEquals([rig.runsOn(N1), rig.runsOn(N2)], [[], []]);
});

Deno.test("a shutdown without quorum stops a stateless service", () => {
  const rig = webOn(N1, { ...WITNESS, ...STATELESS });
  lose(rig, 1, ...rig.names);
  rig.run(3000);
  assertEquals(rig.runsOn(N1), ["nginx"]);
  rig.sendInput(N1, { kind: "leave" });
  rig.run(3000);
  assertEquals([rig.runsOn(N1), rig.daemons.has(N1)], [[], false]);
});

Deno.test("a node that resumes after a takeover does not disturb the new active node", () => {
  for (const shape of [PAIR, WITNESS]) {
    const rig = webOn(N1, shape, 5000);
    pause(rig, N1, 5000);
    rig.run(15_000);
    assertEquals(actions(rig, "stop"), ["nginx n1", "vip n1"]);
    assertEquals(actions(rig, "start"), ["nginx n2", "vip n2"]);
  }
});
