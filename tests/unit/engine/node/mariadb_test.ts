/** The address of two MariaDB servers that replicate to each other. It starts on n1. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { outdatedReplicaNotes } from "../../../../src/cli/control/outdated_replicas.ts";
import type { AdminOrAgentRequest } from "../../../../src/engine/node/mod.ts";
import type { Channel, MariadbServer, NodeName, UnitName } from "../../../../src/model/mod.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";

const unit = "main" as UnitName;
const MOVE = { kind: "move", unit, to: n2 } as const;
const STANDBY = { kind: "standby", node: n1, on: true } as const;
const CONSENT = { kind: "acceptDataLoss", unit, node: n2 } as const;
const COMMITTING = { final: undefined, isCommitting: true } as const;

const at = (offset: number) => ({ file: 1, offset });

class Servers extends ServiceRig {
  /** The position of n1's server. */
  written = 10;
  /** These replace the facts of healthy servers. `channel` is that of n2. */
  source: Partial<MariadbServer> = {};
  replica: Partial<MariadbServer> = {};
  channel: Partial<Channel> = {};
  isPending = false;

  constructor(address: readonly string[] = []) {
    super({
      nodes: 2,
      groups: ["main: vip prefer n1"],
      resource: {
        vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24" }', ...address],
      },
      group: ['replicated = "mariadb"'],
    });
    this.boot();
    for (const node of [n1, n2]) {
      this.setCheck(node, "1");
      this.pass(2000);
    }
    assertEquals(this.holders, [n1]);
  }

  get holders(): readonly NodeName[] {
    return this.nodesRunning("vip");
  }

  setCheck(node: NodeName, value: string): void {
    this.sendRequest(node, {
      kind: "attribute",
      node,
      name: "mariadb-check",
      value,
      scope: "reboot",
    });
  }

  /** Lets time pass while both daemons report, and returns the nodes with the address. */
  pass(millis: number): readonly NodeName[] {
    for (let left = millis; left > 0; left -= 200) {
      this.#report(n1, 1, this.written, 5, {}, this.source);
      this.#report(n2, 2, 5, this.written, this.channel, this.replica);
      this.run(200);
    }
    return this.holders;
  }

  #report(
    node: NodeName,
    serverId: number,
    own: number,
    other: number,
    channel: Partial<Channel>,
    more: Partial<MariadbServer>,
  ): void {
    if (!this.daemons.has(node)) return;
    const healthy = { link: "up", isApplying: true, isIntact: true } as const;
    const positions = { serverId: 3 - serverId, received: at(other), applied: at(other) };
    const channels = [{ ...healthy, ...positions, ...channel }];
    const mariadb = {
      state: "writable",
      serverId,
      written: at(own),
      final: at(own),
      channels,
    } as const;
    const pending = node === n1 && this.isPending &&
      { isPending: true, mariadb: { ...mariadb, final: undefined } };
    const facts = { "mariadb-check": pending || { mariadb: { ...mariadb, ...more } } };
    this.sendInput(node, { kind: "databases", facts });
  }

  /** n1 takes a write, and n2 stays behind as `channel` specifies. */
  write(channel: Partial<Channel>): void {
    this.channel = { applied: at(this.written), ...channel };
    this.written += 10;
  }

  /** Sends a guarded command, and returns its problem. */
  command(request: AdminOrAgentRequest): string | null {
    this.steps.length = 0;
    this.sendInput(n1, { kind: "request", id: 7, request, confirm: true, wall: this.now });
    while (this.effects(n1, "reply").length === 0) this.pass(200);
    return this.effects(n1, "reply")[0]!.problem;
  }

  /** The probe after the next stop of the address finds a running statement. */
  removeWhileCommitting(): void {
    this.isPending = true;
    this.pass(200);
    this.agent = (node, { action, resource }) => {
      if (node === n1 && action === "stop" && resource.id === "vip") {
        [this.source, this.isPending] = [COMMITTING, false];
      }
      return null;
    };
  }

  crashSource(): readonly NodeName[] {
    this.crashPermanently(n1);
    this.channel = { link: "connecting", ...this.channel };
    return this.pass(8000);
  }

  stopServer(): readonly NodeName[] {
    this.source = { state: "silent", channels: undefined, final: undefined, ...this.source };
    this.channel = { link: "connecting", ...this.channel };
    assertEquals(this.pass(6000), [n1]);
    this.setCheck(n1, "0");
    return this.pass(8000);
  }
}

Deno.test("the address moves at once to a server that has applied every write", () => {
  const pair = new Servers();
  assertMatch(pair.nagios(), /OK/);
  assertEquals([pair.command(MOVE), pair.pass(400)], [null, [n2]]);
});

Deno.test("a lagging server ends OK, and holds back a move, a standby and a shutdown", () => {
  const pair = new Servers();
  pair.write({});
  assertMatch(pair.command(MOVE) ?? "", /lacks writes|has not applied/);
  pair.pass(6000);
  assertMatch(pair.nagios(), /n2 has not applied all writes from n1/);
  for (const request of [MOVE, { ...MOVE, force: true }, STANDBY]) {
    assertMatch(pair.command(request) ?? "", /n2 has not applied all writes from n1/);
  }
  pair.sendInput(n1, { kind: "leave" });
  assertEquals(pair.pass(10_000), [n1]);
  pair.channel = {};
  assertEquals(pair.pass(3000), [n2]);
});

Deno.test("a shutdown keeps the address until a lag that has just begun is over", () => {
  const pair = new Servers();
  pair.write({});
  pair.pass(200);
  pair.sendInput(n1, { kind: "leave" });
  assertEquals(pair.pass(3000), [n1]);
  pair.channel = {};
  assertEquals(pair.pass(1000), [n2]);
});

Deno.test("the removed address waits for the last write, and otherwise returns", () => {
  for (const catchesUp of [true, false]) {
    const pair = new Servers();
    pair.write({});
    pair.pass(200);
    pair.sendRequest(n1, MOVE);
    assertEquals(pair.pass(2000), []);
    if (catchesUp) pair.channel = {};
    assertEquals(pair.pass(5000), [catchesUp ? n2 : n1]);
    pair.channel = {};
    assertEquals(pair.pass(5000), [catchesUp ? n2 : n1], "no later move");
  }
});

Deno.test("no planned command goes to a server that does not replicate", () => {
  const cases = [
    [{ isApplying: false }, {}, /has stopped on n2/],
    [{ serverId: 9 }, {}, /does not replicate from n1/],
    [{}, { channels: undefined }, /server on n2 cannot be queried/],
  ] as const;
  for (const [channel, replica, problem] of cases) {
    const pair = Object.assign(new Servers(), { channel, replica });
    pair.pass(400);
    for (const request of [MOVE, STANDBY]) assertMatch(pair.command(request) ?? "", problem);
  }
});

Deno.test("a server that has dropped writes gets the address only with consent", () => {
  const cases = [
    [{ source: { omitted: { [n2]: "blog" } } }, /n2 lacks writes.*filter omits the database blog/],
    [{ replica: { hasSkipped: true } }, /n2 lacks writes.*slave_skip_errors/],
  ] as const;
  for (const [facts, problem] of cases) {
    for (const fail of ["crashSource", "stopServer"] as const) {
      const pair = Object.assign(new Servers(), facts);
      pair.pass(1000);
      assertMatch(pair.nagios(), problem);
      for (const request of [MOVE, STANDBY]) assertMatch(pair.command(request) ?? "", problem);
      assertEquals(pair[fail](), []);
      assertEquals([pair.sendRequest(n2, CONSENT), pair.pass(1000)], [null, [n2]]);
    }
    const pair = Object.assign(new Servers(), facts);
    pair.pass(1000);
    Object.assign(pair, { source: {}, replica: {} }).pass(1000);
    assertEquals([pair.command(MOVE), pair.pass(400)], [null, [n2]]);
  }
});

Deno.test("a survivor that has only lost its source takes over, after its relay log", () => {
  for (const fail of ["crashSource", "stopServer"] as const) {
    assertEquals(new Servers()[fail](), [n2]);
    const pair = new Servers();
    pair.write({});
    pair.pass(10_000);
    assertEquals(pair[fail](), []);
    pair.channel = { link: "connecting" };
    assertEquals(pair.pass(1000), [n2]);
  }
});

Deno.test("a failover needs consent if the replication had stopped before", () => {
  for (const link of ["stopped", "connecting"] as const) {
    const pair = new Servers();
    assertMatch(pair.sendRequest(n2, CONSENT) ?? "", /runs on n1/);
    pair.write({ link, received: at(10) });
    pair.pass(link === "stopped" ? 1000 : 4000);
    assertEquals(pair.crashSource(), []);
    assertMatch(pair.nagios(n2), /hb accept-data-loss main n2/);
    assertEquals([pair.sendRequest(n2, CONSENT), pair.pass(1000)], [null, [n2]]);
  }
});

Deno.test("a failover needs consent if the survivor may have discarded its relay log", () => {
  const pair = new Servers();
  pair.channel = { isIntact: false };
  assertEquals(pair.crashSource(), []);
});

Deno.test("the address waits for a restarting source whose last write is missing", () => {
  const pair = new Servers();
  pair.write({ received: at(10) });
  assertEquals(pair.stopServer(), []);
  pair.source = {};
  pair.setCheck(n1, "1");
  assertEquals(pair.pass(1000), [n1]);
});

Deno.test("the address follows a replica that an administrator has promoted", () => {
  const pair = new Servers();
  pair.replica = { state: "readOnly" };
  pair.setCheck(n2, "0");
  assertEquals(pair.stopServer(), []);
  pair.replica = { channels: [] };
  pair.setCheck(n2, "1");
  assertEquals(pair.pass(1000), [n2]);
});

Deno.test("servers with their own quorum need no positions", () => {
  for (const overlap of [true, false]) {
    const pair = new Servers([`overlap = ${overlap}`]);
    pair.source = pair.replica = { channels: [], isClustered: !overlap };
    pair.pass(6000);
    assert(pair.status().snapshot.outdatedReplicas === undefined);
    assertEquals(pair.crashSource(), [n2]);
  }
});

Deno.test("the removed address waits for a running statement, and otherwise returns", () => {
  for (const [request, ends] of [[MOVE, true], [MOVE, false], [STANDBY, false]] as const) {
    const pair = new Servers();
    pair.removeWhileCommitting();
    pair.sendRequest(n1, request);
    assertEquals(pair.pass(2000), []);
    if (ends) pair.source = {};
    assertEquals(pair.pass(6000), ends ? [n2] : request === MOVE ? [n1] : []);
    pair.source = {};
    assertEquals(pair.pass(8000), ends || request === STANDBY ? [n2] : [n1], "no later move");
  }
});

Deno.test("a node that leaves while a statement may commit has no current successor", () => {
  for (const probe of ["committing", "pending", "idle"]) {
    const pair = new Servers();
    if (probe === "committing") pair.source = COMMITTING;
    pair.isPending = probe === "pending";
    pair.pass(200);
    pair.sendInput(n1, { kind: "leave" });
    assertEquals(pair.pass(probe === "idle" ? 3000 : 125_000), probe === "idle" ? [n2] : []);
  }
});

Deno.test("a source that passes its check but gives no status ends OK, and refuses a move", () => {
  for (const state of ["silent", "refusing"] as const) {
    const pair = new Servers();
    pair.source = { state, channels: undefined };
    pair.pass(1000);
    assertMatch(pair.nagios(), /WARN.*n1 cannot be queried.*or stop that server/);
    assertMatch(pair.command(MOVE) ?? "", /n1 cannot be queried/);
  }
});

Deno.test("a replica that loses its link to a refusing source is not current", () => {
  for (const link of ["up", "connecting"] as const) {
    const pair = new Servers();
    pair.source = { state: "refusing", channels: undefined };
    pair.channel = { link };
    pair.pass(8000);
    assertEquals(pair.crashSource(), link === "up" ? [n2] : []);
  }
});

Deno.test("half a transaction does not delay a failover, even if the link seems up", () => {
  for (const isDrained of [true, false]) {
    const pair = new Servers();
    pair.write({ link: "up", isDrained });
    pair.pass(400);
    assertEquals(pair.crashSource(), isDrained ? [n2] : []);
  }
});

Deno.test("a failed start does not make a node the source", () => {
  const pair = new Servers();
  pair.source = { channels: [] };
  pair.agent = (node, { action, resource }) =>
    node === n2 && action === "start" && resource.id === "vip"
      ? { kind: "exited", status: 1, output: "", notes: [] }
      : null;
  pair.pass(1000);
  pair.command(MOVE);
  assertEquals(pair.pass(20_000), [n1]);
});

Deno.test("a restarted replica needs its source's server back, not a repair", () => {
  const pair = new Servers();
  pair.channel = { serverId: 0 };
  assertEquals(pair.stopServer(), []);
  assertMatch(pair.nagios(n2), /bring the server on n1 back/);
  pair.crashSource();
  assertMatch(outdatedReplicaNotes(pair.status(n2)).join(), /hb does not start main/);
});

Deno.test("a move whose address has returned to a slow server is over", () => {
  const pair = new Servers();
  let slowUntil = 0;
  pair.agent = (node, { action, resource }) => {
    if (node === n1 && action === "stop" && resource.id === "vip") slowUntil = pair.now + 8000;
    return null;
  };
  pair.isPending = true;
  pair.pass(200);
  pair.sendRequest(n1, MOVE);
  slowUntil = pair.now + 8000;
  for (let step = 0; step < 200; step++) {
    pair.isPending = pair.now < slowUntil;
    pair.pass(200);
  }
  assertEquals(pair.actions.filter((one) => one === "stop vip n1").length, 1);
  assertEquals(pair.holders, [n1]);
});
