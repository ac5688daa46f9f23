/** Tests the comparison of ports, firewalls and files between the nodes of a simulated cluster. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { ok, refuse } from "../../../../src/base/mod.ts";
import {
  type ClientFirewall,
  type Listener,
  NOTHING_OBSERVED,
  type ObservedHost,
  type PortRange,
} from "../../../../src/engine/node/mod.ts";
import {
  FileComparison,
  findFileDifferences,
} from "../../../../src/engine/node/readiness/file_comparison.ts";
import {
  asNodeName,
  asResourceId,
  type ClusterKey,
  type FileDigests,
  type Instant,
  type NodeName,
  type VersionVector,
} from "../../../../src/model/mod.ts";
import { nagiosResultOf } from "../../../../src/views/status/mod.ts";
import { warnOfDifferences } from "../../../../src/views/status/warnings/differences.ts";
import { n1, n2, statusDocumentOf, web } from "../../views/status/documents.ts";
import { FailoverTracker } from "../../../../src/engine/failover/mod.ts";
import {
  checkNodeCanTakeOver,
  findUnitViewByName,
} from "../../../../src/views/status/http/health_endpoints.ts";
import {
  failoverHeadlineClauses,
  failoverReadinessMetricSamples,
} from "../../../../src/views/status/warnings/failover.ts";
import { activeOn, engineOf, hb } from "../../cli/simulated_cluster.ts";
import { Rig, WEB } from "./rig.ts";

const n3 = asNodeName("n3");
const [vip, nginx] = [asResourceId("vip"), asResourceId("nginx")];
const HTTPS: Listener = {
  protocol: "tcp",
  address: "0.0.0.0",
  port: 443,
  owners: [nginx],
  isActivated: false,
  occupant: null,
  yieldsTo: [],
};
const FOREIGN: Listener = { ...HTTPS, owners: [], occupant: "nginx (PID 7)" };

class Cluster {
  readonly rig: Rig;
  readonly #facts = new Map<NodeName, ObservedHost>();

  constructor(nodes = 2, more: readonly string[] = [], nginx: readonly string[] = []) {
    const resource = {
      nginx: ['agent = "ocf:sim:nginx"', ...nginx],
      vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24" }'],
    };
    this.rig = Rig.settled({ nodes, ...WEB, resource, more });
    this.rig.readiness.enable();
    this.rig.run(1000);
  }

  observe(node: NodeName, changes: Partial<ObservedHost>): this {
    const facts = { ...this.#facts.get(node) ?? NOTHING_OBSERVED, ...changes };
    this.#facts.set(node, facts);
    this.rig.sendInput(node, { kind: "hostObserved", facts });
    this.rig.run(100);
    return this;
  }

  listen(node: NodeName, ...listeners: readonly Listener[]): this {
    return this.observe(node, { listeners: ok(listeners) });
  }

  filter(node: NodeName, firewall: ClientFirewall): this {
    return this.observe(node, { firewalls: ok(new Map([[vip, firewall]])) });
  }

  store(node: NodeName, files: Readonly<Record<string, string>>, received?: VersionVector): this {
    const hashes = new Map(Object.entries(files));
    return this.observe(node, {
      files: [{ resource: nginx, selection: "/etc", hashes, received }],
    });
  }

  /** Repeats the facts, as the daemons do. */
  wait(seconds: number): this {
    for (let left = seconds; left > 0; left -= 10) {
      this.rig.run(10_000);
      for (const node of this.#facts.keys()) this.observe(node, {});
    }
    return this;
  }

  snapshot(node: NodeName = n1) {
    return this.rig.daemons.get(node)!.node.snapshot(this.rig.now);
  }

  warnings(node: NodeName = n1): string {
    return warnOfDifferences(this.snapshot(node)).map(({ text }) => text).join("\n");
  }

  unready(node: NodeName = n2): string {
    const { readiness } = this.snapshot(node).nodes.find(({ name }) => name === node)!;
    return readiness!.failed.map(({ reason }) => reason).join();
  }
}

const zone = (
  open: readonly PortRange[],
  uncertain: readonly PortRange[] = [],
): ClientFirewall => ({
  zone: "public",
  tcp: { open, uncertain },
  udp: { open: [], uncertain: [] },
});
const [OPEN, CLOSED, ACCEPT] = [zone([[443, 443]]), zone([[80, 80]]), zone([[0, 65_535]])];

Deno.test("a port that only the standby's firewall closes is a warning until it is opened", () => {
  const cluster = new Cluster();
  cluster.listen(n1, HTTPS, { ...HTTPS, address: "::" }).filter(n1, OPEN).filter(n2, CLOSED);
  for (const node of [n1, n2]) {
    assertEquals(
      cluster.warnings(node),
      "Firewall port closed: nginx listens on 443/tcp, which is open on n1 but closed on n2 " +
        "(firewalld zone public), so clients cannot reach it on n2. Run on n2: firewall-cmd " +
        "--zone=public --add-port=443/tcp && firewall-cmd --permanent --zone=public " +
        "--add-port=443/tcp",
    );
  }
  assertEquals(nagiosResultOf(statusDocumentOf(cluster.snapshot())).code, 1);
  assertEquals(cluster.unready(), "");
  assertEquals(cluster.filter(n2, OPEN).warnings(), "");
});

Deno.test("a closed port allows a forced move, and the warning stays after it", () => {
  const cluster = new Cluster().listen(n1, HTTPS).filter(n1, ACCEPT).filter(n2, CLOSED);
  assertEquals(cluster.rig.sendRequest(n1, { kind: "move", unit: web, to: n2, force: true }), null);
  cluster.rig.run(3000);
  assertEquals(cluster.rig.runsOn(n2), ["vip", "nginx"]);
  assertMatch(cluster.listen(n1).warnings(), /closed on n2/);
  assertMatch(cluster.listen(n2, HTTPS).wait(70).warnings(), /closed on n2/);
});

Deno.test("planned commands refuse a node that closes a port which the active node admits", async () => {
  for (const keys of [[], ["stateless = true"]]) {
    const cluster = new Cluster(2, [], keys).listen(n1, HTTPS).filter(n1, OPEN).filter(n2, CLOSED);
    const { rig } = cluster;
    for (const command of ["move web", "standby n1", "ban web n1"]) {
      assertMatch(
        await hb(rig, n1, command),
        /^\[1\].*443\/tcp of nginx is open on n1 but closed on n2/,
      );
    }
    assertMatch(await hb(rig, n1, "move web --force"), /^\[0\]/);
    assertMatch(await hb(rig, n1, "move web"), /^\[0\]/);
    cluster.filter(n2, OPEN);
    assertMatch(await hb(rig, n1, "standby n1"), /^\[0\]/);
  }
});

Deno.test("a closed port allows a failover, and its warning outlasts the node that admitted it", () => {
  const cluster = new Cluster().listen(n1, HTTPS).filter(n1, OPEN).filter(n2, CLOSED);
  cluster.rig.crash(n1);
  cluster.rig.run(10_000);
  assertEquals(cluster.rig.runsOn(n2), ["vip", "nginx"]);
  assertMatch(cluster.listen(n2, HTTPS).warnings(n2), /closed on n2/);
  assertEquals(cluster.filter(n2, OPEN).warnings(n2), "");
});

const FIREWALLS: readonly [string, Listener, ClientFirewall, ClientFirewall, string | null][] = [
  ["closed on both nodes", HTTPS, CLOSED, CLOSED, null],
  ["open in a range on the standby", HTTPS, OPEN, zone([[400, 500]]), null],
  ["possibly open on the standby", HTTPS, OPEN, zone([], [[443, 443]]), null],
  ["possibly open on the active node", HTTPS, zone([], [[443, 443]]), CLOSED, null],
  ["without firewalld on the standby", HTTPS, OPEN, "off", null],
  ["without firewalld on the active node", HTTPS, "off", CLOSED, "n2"],
  ["private, and the standby accepts everything", HTTPS, CLOSED, ACCEPT, null],
  ["private, and the standby has no firewalld", HTTPS, CLOSED, "off", null],
  ["opened only on the standby", HTTPS, CLOSED, OPEN, "n1"],
  ["of the other protocol", { ...HTTPS, protocol: "udp" }, OPEN, CLOSED, null],
  ["bound to the virtual IP", { ...HTTPS, address: "10.0.0.9" }, OPEN, CLOSED, "n2"],
  ["bound to the node's address", { ...HTTPS, address: "10.0.0.1" }, OPEN, CLOSED, null],
  ["of another program", FOREIGN, OPEN, CLOSED, null],
];
for (const [name, listener, active, standby, closedOn] of FIREWALLS) {
  Deno.test(`a port ${name} causes ${closedOn === null ? "no" : "a"} firewall warning`, () => {
    const cluster = new Cluster().listen(n1, listener).filter(n1, active).filter(n2, standby);
    assertEquals(/closed on (n\d)/.exec(cluster.warnings())?.[1] ?? null, closedOn);
  });
}

Deno.test("a firewall that cannot be read is an unfinished test, not a closed port", () => {
  const cluster = new Cluster().listen(n1, HTTPS).filter(n1, OPEN).filter(n2, CLOSED)
    .observe(n2, { firewalls: refuse("timed out") });
  assertEquals(
    cluster.warnings(),
    "Test not finished: n2 cannot compare the firewall: timed out",
  );
  assertEquals(nagiosResultOf(statusDocumentOf(cluster.snapshot())).code, 1);
});

Deno.test("a failed scan of the files is a warning, and a skipped file is a notice", () => {
  const lineWith = (gap: string): string =>
    nagiosResultOf(statusDocumentOf(new Cluster().observe(n2, { fileGaps: [gap] }).snapshot()))
      .line;
  assertMatch(lineWith("the files of nginx: the scan failed"), /^CLUSTER WARN: Test not finished/);
  assertMatch(lineWith("all files of nginx: /geo.db exceeds 4 MiB"), /^CLUSTER OK.*incomplete/);
});

Deno.test("a node from which the resource is banned may differ", () => {
  const ban = '[[location]]\nresource = "web"\nnode = "n2"\nscore = "-INFINITY"';
  const cluster = new Cluster(2, [ban]).listen(n1, HTTPS).filter(n1, OPEN).filter(n2, CLOSED);
  assertEquals(cluster.store(n1, { "/etc/a": "1" }).store(n2, {}).wait(200).warnings(), "");
});

Deno.test("an occupied port makes the standby unready and refuses a move, until the port is free", () => {
  const cluster = new Cluster().listen(n1, HTTPS).listen(n2, FOREIGN);
  const { rig } = cluster;
  const move = (): string | null => {
    rig.steps.length = 0;
    const request = { kind: "move", unit: web, to: n2 } as const;
    rig.sendInput(n1, { kind: "request", id: 7, request, confirm: true, wall: rig.now });
    rig.run(5000);
    return rig.effects(n1, "reply")[0]!.problem;
  };
  assertEquals(rig.reports(n2).filter(({ kind }) => kind === "readiness").length, 1);
  assertMatch(
    move() ?? "",
    /n2 is not ready to run nginx: port 443\/tcp is in use by nginx \(PID 7/,
  );
  assertEquals(cluster.listen(n2).unready(), "");
  assertEquals(move(), null);
  assertEquals(rig.runsOn(n2), ["vip", "nginx"]);
});

const OCCUPANTS: readonly [string, readonly Listener[], Listener, boolean][] = [
  ["one address of a wildcard", [HTTPS], { ...FOREIGN, address: "127.0.0.1" }, true],
  ["the wildcard of an address", [{ ...HTTPS, address: "10.0.0.9" }], FOREIGN, true],
  [
    "another address",
    [{ ...HTTPS, address: "10.0.0.9" }],
    { ...FOREIGN, address: "10.0.0.2" },
    false,
  ],
  ["another protocol", [HTTPS], { ...FOREIGN, protocol: "udp" }, false],
  ["another port", [HTTPS], { ...FOREIGN, port: 80 }, false],
  ["another address family", [HTTPS], { ...FOREIGN, address: "::" }, false],
  ["the resource's own unit", [HTTPS], HTTPS, false],
  ["a socket that the start inherits", [HTTPS], { ...FOREIGN, yieldsTo: [nginx] }, false],
  ["a port that the active node shares too", [HTTPS, FOREIGN], FOREIGN, false],
  ["a port that systemd passes to the service", [{ ...HTTPS, isActivated: true }], FOREIGN, false],
];
for (const [name, active, standby, isOccupied] of OCCUPANTS) {
  Deno.test(`a listener on the standby ${isOccupied ? "occupies" : "does not occupy"} the port: ${name}`, () => {
    const cluster = new Cluster().listen(n1, ...active).listen(n2, standby);
    assertEquals([cluster.unready(n1), cluster.unready(n2) !== ""], ["", isOccupied]);
  });
}

Deno.test("a failover avoids the standby whose port is occupied", () => {
  for (const [occupied, free] of [[n2, n3], [n3, n2]] as const) {
    const { rig } = new Cluster(3).listen(n1, HTTPS).listen(occupied, FOREIGN);
    rig.crash(n1);
    for (let second = 0; second < 8; second += 1) {
      rig.sendInput(occupied, {
        kind: "hostObserved",
        facts: { ...NOTHING_OBSERVED, listeners: ok([FOREIGN]) },
      });
      rig.run(1000);
    }
    assertEquals([rig.runsOn(occupied), rig.runsOn(free)], [[], ["vip", "nginx"]]);
  }
});

Deno.test("a port is no longer needed after the service has given it up", () => {
  const cluster = new Cluster().listen(n1, HTTPS).listen(n2, FOREIGN);
  assertEquals(cluster.listen(n1, { ...HTTPS, port: 8443 }).unready(), "");
  assertMatch(cluster.listen(n1, HTTPS).listen(n1).unready(), /443/);
  assertEquals(cluster.wait(70).unready(), "");
});

Deno.test("only a lasting difference between files is a warning, which names them but shows no digest", () => {
  const files = { "/etc/same": "1", "/etc/edited": "2", "/etc/old": "3" };
  const cluster = new Cluster().store(n1, files).store(n2, { ...files, "/etc/edited": "4" });
  assertEquals(cluster.wait(150).warnings(), "");
  assertEquals(cluster.store(n2, files).wait(60).warnings(), "");
  cluster.store(n2, { "/etc/same": "1", "/etc/edited": "4", "/etc/new": "5" });
  assertEquals(cluster.wait(150).warnings(), "");
  assertEquals(
    cluster.wait(50).warnings(n2),
    "Files differ: /etc/edited differs between n1 and n2, /etc/new exists on n2 but not on n1, " +
      "/etc/old exists on n1 but not on n2. nginx may behave differently after a failover. If " +
      "they must differ, add them to compare_exclude with hb config edit. Otherwise, on the node " +
      "with the correct files, run: hb deploy nginx --force --delete",
  );
  assertEquals(cluster.unready(), "");
  const digests = cluster.rig.messagesSentBy(n2).flatMap((message) =>
    message.kind === "report" ? message.report.observations?.files ?? [] : []
  ).flatMap(({ basis, buckets, differing }) => [
    basis,
    ...buckets.filter((digest) => digest !== "-"),
    ...differing.flatMap(({ files }) => files!.map(({ digest }) => digest)),
  ]);
  const status = JSON.stringify([
    statusDocumentOf(cluster.snapshot()),
    cluster.rig.daemons.get(n1)!.node.clusterState(cluster.rig.now),
  ]);
  assert(digests.length > 0);
  assertEquals(digests.filter((digest) => status.includes(digest)), []);
  assertEquals(cluster.store(n2, files).warnings(), "");
});

Deno.test("a node that joins with different files causes a warning immediately", () => {
  const files = { "/etc/haproxy.cfg": "1" };
  const joined = (content: Readonly<Record<string, string>>): Cluster =>
    new Cluster().store(n1, files).wait(70).store(n2, content);
  for (const node of [n1, n2]) {
    assertMatch(joined({ "/etc/haproxy.cfg": "2" }).warnings(node), /^Files differ: .etc.haproxy/);
  }
  assertEquals(joined(files).store(n2, {}).wait(150).warnings(), "");
});

Deno.test("unchanged observations are not sent again", () => {
  const cluster = new Cluster().listen(n1, HTTPS).store(n1, { "/etc/a": "1" });
  const { rig } = cluster;
  rig.steps.length = 0;
  cluster.wait(20);
  assertEquals(rig.effects(n1, "send").filter(({ messageKind }) => messageKind === "report"), []);
  rig.readiness.breakOn(n1, "nginx");
  rig.readiness.enable();
  rig.run(1000);
  const reports = rig.messagesSentBy(n1)
    .flatMap((message) => message.kind === "report" ? [message.report] : []);
  assert(reports.length > 0 && reports.every(({ observations }) => observations === undefined));
  assertMatch(cluster.listen(n2, FOREIGN).unready(), /443/);
});

Deno.test("the report limits the number of ports, and the status shows that", () => {
  const many = Array.from({ length: 500 }, (_, at) => ({ ...HTTPS, port: 1000 + at }));
  const cluster = new Cluster().listen(n1, ...many);
  assertEquals(cluster.warnings(n2), "Comparison incomplete: n1 cannot compare more than 64 ports");
});

const keyOf = (byte: number): ClusterKey => ({
  id: `${byte}`,
  secret: new Uint8Array(32).fill(byte),
});

/** Two nodes that exchange their digests directly. */
function pairWith(...contents: readonly Readonly<Record<string, string>>[]) {
  const nodes = contents.map((content) => ({
    comparison: new FileComparison(),
    own: [{ resource: nginx, selection: "", hashes: new Map(Object.entries(content)) }],
  }));
  const sent: (readonly FileDigests[])[] = [[], []];
  return (minute: number, ...keys: readonly ClusterKey[]) => {
    const gaps = [0, 1, 0, 1].map((at) => {
      const { comparison, own } = nodes[at]!;
      const result = comparison.update(own, sent[1 - at]!, keys[at]!, minute * 60_000 as Instant);
      sent[at] = result.files;
      return result.gaps;
    }).slice(2).flat();
    return { gaps, sent, found: findFileDifferences(n2, sent[1]!, [[n1, sent[0]!]]) };
  };
}

Deno.test("a key rotation changes the digests, but neither causes nor postpones a warning", () => {
  const [old, next] = [keyOf(1), keyOf(2)];
  const [same, different] = [pairWith({ a: "1" }, { a: "1" }), pairWith({ a: "1" }, { a: "2" })];
  const before = same(0, old, old).sent[0]![0]!.buckets.join();
  assertEquals([same(1, next, old).found, same(2, next, old).gaps], [[], []]);
  const stuck = same(10, next, old);
  assertEquals(stuck.found, []);
  assertMatch(stuck.gaps[0] ?? "", /different key/);
  const after = same(11, next, next);
  assertEquals([after.found, after.gaps], [[], []]);
  assert(after.sent[0]![0]!.buckets.join() !== before);
  different(0, old, old);
  different(2, next, old);
  assertEquals(different(3, next, next).found.map(({ path }) => path), ["a"]);
});

Deno.test("the report names one different file among a thousand, and stays small if all differ", () => {
  const key = keyOf(1);
  const tree = (hash: string) =>
    Object.fromEntries(
      Array.from({ length: 1000 }, (_, at) => [`/etc/nginx/conf.d/site-${at}.conf`, hash]),
    );
  const one = pairWith(tree("1"), { ...tree("1"), "/etc/nginx/conf.d/site-77.conf": "2" });
  const all = pairWith(tree("1"), tree("2"));
  for (const pair of [one, all]) assert(JSON.stringify(pair(0, key, key).sent[0]).length < 300);
  assertEquals(one(3, key, key).found.map(({ path }) => path), ["/etc/nginx/conf.d/site-77.conf"]);
  const { sent, found } = all(3, key, key);
  assert(JSON.stringify(sent[0]).length < 9500);
  assert(found[0]?.path !== null && found.at(-1)?.path === null);
});

Deno.test("a missing file or program is a warning on all nodes, and refuses no move", () => {
  const cluster = new Cluster();
  cluster.observe(n2, { missing: ok([{ resource: vip, message: "drain needs nft" }]) });
  const { code, line } = nagiosResultOf(statusDocumentOf(cluster.snapshot(n1)));
  assertEquals(code, 1);
  assertMatch(line, /File or program missing on n2: drain needs nft/);
  assertEquals(cluster.rig.sendRequest(n1, { kind: "move", unit: web, to: n2 }), null);
  cluster.rig.run(5000);
  assertEquals(cluster.rig.runsOn(n2), ["vip", "nginx"]);
  cluster.observe(n2, { missing: ok([]) });
  assertEquals(warnOfDifferences(cluster.snapshot(n1)), []);
});

Deno.test("a compared path is a notice only while every node reports that it lacks the path", () => {
  const cluster = new Cluster();
  const lack = (node: NodeName, paths: readonly string[]): Cluster =>
    cluster.observe(node, {
      missing: ok(paths.map((path) => ({ resource: vip, message: path, comparedPath: path }))),
    });
  const conditions = (): readonly string[] =>
    warnOfDifferences(cluster.snapshot(n1)).map(({ code, text }) => `${code} ${text}`);
  const removed = Array.from({ length: 40 }, (_, at) => `/removed/${at}`);
  lack(n1, removed);
  assertMatch(conditions().join("\n"), /^file_missing .* on n1: .removed.0[^\n]*$/);
  for (const node of cluster.rig.config.nodes) lack(node.name, removed);
  for (const one of conditions()) {
    assertMatch(one, /^comparison_incomplete .* no node has: .removed.0 and 39 more/);
  }
  assertEquals(nagiosResultOf(statusDocumentOf(cluster.snapshot(n1))).code, 0);
  lack(n2, [...removed, "/needed"]);
  assertEquals(
    conditions().filter((one) => one.startsWith("file_missing")),
    ["file_missing File or program missing on n2: /needed"],
  );
  cluster.rig.crash(n2);
  cluster.rig.run(10_000);
  lack(n1, removed);
  assertMatch(conditions()[0] ?? "", /^file_missing .* on n1: .removed.0/);
});

/** What the status, a metric, the headline and /standby on n2 say about its readiness. */
function viewsOf({ rig }: Cluster) {
  const tracker = new FailoverTracker();
  while (tracker.advance(engineOf(rig, n2).failoverInput(rig.now), rig.now));
  const snapshot = engineOf(rig, n2).snapshot(rig.now);
  const document = { ...statusDocumentOf(snapshot), madeBy: n2, failover: tracker.view };
  return {
    isOk: nagiosResultOf(document).code === 0,
    metric: failoverReadinessMetricSamples(document).every(([, isReady]) => isReady),
    headline: failoverHeadlineClauses(document).includes("n2 is ready to take over"),
    standby: checkNodeCanTakeOver(document, findUnitViewByName(snapshot, "web")!)
      .every(({ problem }) => problem === null),
  };
}

const all = (value: boolean) => ({ isOk: value, metric: value, headline: value, standby: value });

Deno.test("no view calls a node ready to which hb refuses a move", async () => {
  for (const keys of [[], ["stateless = true"]]) {
    for (
      const spoil of [
        (cluster: Cluster) => cluster.filter(n2, CLOSED),
        (cluster: Cluster) =>
          cluster.store(n1, NEW_FILES, { n1: 2 }).store(n2, OLD_FILES, { n1: 1 }),
        ({ rig }: Cluster) => hb(rig, n1, "ban web n2"),
      ]
    ) {
      const cluster = new Cluster(2, [], keys).listen(n1, HTTPS).filter(n1, OPEN).filter(n2, OPEN);
      assertEquals(viewsOf(cluster), all(true));
      await spoil(cluster);
      assertMatch(await hb(cluster.rig, n1, "move web n2"), /^\[1\]/);
      assertEquals(viewsOf(cluster), all(false));
    }
  }
});

Deno.test("a closed port moves no service, but a failover avoids it", () => {
  for (const keys of [[], ["stateless = true"]]) {
    for (const [closed, open] of [[n2, n3], [n3, n2]] as const) {
      const cluster = new Cluster(3, [], keys).listen(n1, HTTPS).filter(open, OPEN);
      const { rig } = cluster.filter(closed, CLOSED).filter(n1, CLOSED);
      rig.run(3000);
      assertEquals(activeOn(rig, "vip"), [n1]);
      rig.crash(n1);
      rig.run(10_000);
      assertEquals(activeOn(rig, "vip"), [open]);
    }
  }
});

Deno.test("a deployment in progress raises no alarm, unless it never ends", () => {
  const cluster = new Cluster().store(n1, OLD_FILES, { n1: 1 }).store(n2, OLD_FILES, { n1: 1 });
  cluster.store(n1, NEW_FILES, { n1: 2 });
  assertEquals(viewsOf(cluster), { ...all(true), headline: false });
  assertEquals(viewsOf(cluster.wait(200)), all(false));
});

const [OLD_FILES, NEW_FILES] = [{ "/etc/a": "1" }, { "/etc/a": "2" }];

Deno.test("a missed deployment refuses a planned move, but no failover", async () => {
  const cluster = new Cluster().store(n1, NEW_FILES, { n1: 2 }).store(n2, OLD_FILES, { n1: 1 });
  for (const command of ["move web", "standby n1"]) {
    assertMatch(await hb(cluster.rig, n1, command), /^\[1\].*n2 missed a deployment of nginx/);
  }
  assertMatch(cluster.warnings(), /Deployment missed: n2 .* Run on n1: hb deploy nginx/);
  cluster.rig.crash(n1);
  cluster.rig.run(10_000);
  assertEquals(cluster.rig.runsOn(n2), ["vip", "nginx"]);
});

Deno.test("a mere difference of files allows a planned move", async () => {
  const histories: readonly ((cluster: Cluster) => Cluster)[] = [
    (cluster) => cluster.store(n2, OLD_FILES, { n1: 2 }),
    (cluster) => cluster.store(n2, OLD_FILES, undefined),
    (cluster) => cluster.store(n2, NEW_FILES, {}).store(n2, OLD_FILES, {}),
  ];
  for (const history of histories) {
    const { rig } = history(new Cluster().store(n1, NEW_FILES, { n1: 2 }));
    assertMatch(await hb(rig, n1, "move web"), /^\[0\]/);
  }
});

const filesOf = (files: Readonly<Record<string, string>>) => (
  { resource: nginx, selection: "/etc", hashes: new Map(Object.entries(files)), received: {} }
);

Deno.test("a host's own file does not warn, and its neighbours can become equal", () => {
  const cluster = new Cluster();
  // These two paths share a bucket.
  const own = (node: NodeName, certificate: string, common: string[]) => ({
    ...filesOf(OLD_FILES),
    named: { ...filesOf({ "/tls/a": node, "/tls/q": certificate }), common: new Set(common) },
  });
  for (const node of [n1, n2]) cluster.observe(node, { files: [own(node, "1", [])] });
  assertEquals(cluster.wait(200).warnings(), "");
  assertEquals(
    cluster.rig.daemons.get(n1)!.node.compareFiles(own(n1, "1", [])).get(n2),
    { isEqual: true, equalNamed: ["/tls/q"] },
  );
  cluster.observe(n1, { files: [own(n1, "2", ["/tls/q"])] });
  assertMatch(cluster.wait(20).warnings(), /^Files differ: .tls.q differs between n1 and n2\. /);
});

Deno.test("a node has missed a deployment of named files, unless they may differ", () => {
  for (const common of [["/tls/q"], []]) {
    const own = (certificate: string, received: VersionVector) => ({
      ...{ ...filesOf(OLD_FILES), received },
      named: { ...filesOf({ "/tls/q": certificate }), common: new Set(common) },
    });
    const cluster = new Cluster().observe(n1, { files: [own("2", { n1: 5 })] }).wait(70);
    const warnings = cluster.observe(n2, { files: [own("1", {})] }).wait(10).warnings();
    assertMatch(warnings, common.length > 0 ? /^Deployment missed: n2 /m : /^$/);
    assertEquals(cluster.observe(n2, { files: [own("2", {})] }).wait(10).warnings(), "");
  }
});

const loading = (isLoaded: boolean | undefined, files = NEW_FILES): Partial<ObservedHost> => (
  { files: [{ ...filesOf(files), isLoaded }] }
);

Deno.test("a server that has not loaded its peer's files warns after three minutes, until it does", () => {
  const cluster = new Cluster().observe(n1, loading(true)).observe(n2, loading(false));
  assertEquals(cluster.wait(160).warnings(), "");
  cluster.wait(30);
  for (const node of [n1, n2]) {
    assertMatch(cluster.warnings(node), /^Files not loaded: .* on n1, .* on n2: hb reload nginx$/);
  }
  assertEquals(cluster.observe(n2, loading(true)).wait(10).warnings(), "");
});

Deno.test("each host's own certificate does not delay the warning of unloaded files", () => {
  const cluster = new Cluster();
  for (const node of [n1, n2]) {
    const named = { ...filesOf({ "/tls/own": node }), common: new Set<string>() };
    cluster.observe(node, { files: [{ ...filesOf(NEW_FILES), named, isLoaded: node === n1 }] });
  }
  assertMatch(cluster.wait(200).warnings(), /^Files not loaded: .*$/);
});

Deno.test("unloaded files do not warn unless a peer is known to have loaded the same ones", () => {
  // A stopped server reports nothing.
  for (const [one, other] of [[false, false], [undefined, false], [true, undefined]]) {
    const cluster = new Cluster().observe(n1, loading(one)).observe(n2, loading(other));
    assertEquals(cluster.wait(200).warnings(), "");
  }
  const edited = new Cluster().observe(n1, loading(true, OLD_FILES)).observe(n2, loading(false));
  assertMatch(edited.wait(200).warnings(), /^Files differ: .*$/);
});

Deno.test("an unused leftover causes no warning", () => {
  const own = { ...filesOf({ ...OLD_FILES, "/etc/a~": "0" }), inUse: filesOf(OLD_FILES) };
  const cluster = new Cluster().observe(n1, { files: [own] }).store(n2, OLD_FILES, {});
  assertEquals(cluster.wait(200).warnings(), "");
});
