/** Tests the comparison of the nodes' sites and routes, with the daemon's real schedule of requests. */
import { assertEquals, assertLess, assertMatch } from "@std/assert";
import { type SiteList, SiteWatch } from "../../../../src/daemon/checks/observe/site_watch.ts";
import { NOTHING_OBSERVED } from "../../../../src/engine/node/mod.ts";
import {
  asResourceId,
  type NodeName,
  type Observations,
  type SiteAnswer,
  type SiteAnswers,
} from "../../../../src/model/mod.ts";
import { MessageSniffer } from "../../../sim/cluster/message_sniffer.ts";
import { TEST_KEYS } from "../../../sim/cluster/cluster.ts";
import { hb } from "../../cli/simulated_cluster.ts";
import { n1, n2 } from "./service_rig.ts";
import { SitesRig, USES_NGINX } from "./sites_rig.ts";

const MISSING = { fault: 1, text: "http://wiki/: HTTP status 404" };
const BROKEN = { fault: 2, text: "http://wiki/: HTTP status 502" };
const serial = (serial: number) => ({ serial, text: `the zone wiki: serial ${serial}` });

type Answers = (node: NodeName, site: number) => SiteAnswer | null;

/** Each node has the second address's page, or else `count` sites of nginx. */
class Pair {
  answers: Answers = () => ({});
  requests = 0;
  /** The requests that n2's server allows in a second. */
  limit = Infinity;
  readonly #times: Record<string, number[]> = {};
  /** Only n1's configuration names the first site. */
  isUndeployed = false;
  readonly #watches;

  constructor(readonly count = 0, readonly rig = new SitesRig({ compares: true })) {
    this.#watches = [n1, n2].map((node) => {
      const report = (sites: readonly SiteAnswers[]) =>
        rig.sendInput(node, { kind: "hostObserved", facts: { ...NOTHING_OBSERVED, sites } });
      const watch = new SiteWatch(count && 1000, report, () => rig.now);
      // The test takes the steps.
      watch.close();
      const targets = Array.from({ length: count || 1 }, (_, at) => ({
        site: count ? `${at}` : "",
        key: `${at}`,
        rest: count ? 45_000 : 5000,
        request: () => (this.requests++, Promise.resolve(this.#respond(node, at))),
      }));
      return { node, watch, targets, lists: undefined as SiteList[] | undefined };
    });
    rig.readiness.enable();
    rig.settled();
  }

  #respond(node: NodeName, site: number) {
    const recent = (this.#times[node] ??= []).filter((time) => time > this.rig.now - 1000);
    if (node === n2 && recent.length >= this.limit) return { answer: BROKEN, isLimited: true };
    this.#times[node] = [...recent, this.rig.now];
    return { answer: this.answers(node, site) };
  }

  /** Returns each different status. */
  async run(seconds: number): Promise<string[]> {
    const seen = new Set<string>();
    for (let step = 0; step < 5 * seconds; step++) {
      for (const one of this.#watches) {
        const { node, watch, targets } = one;
        const resource = asResourceId(this.count ? "nginx" : "vip2");
        const interest = this.rig.siteInterests.get(node) ?? new Map();
        const [first, ...others] = targets;
        const foreign = interest.get(resource)?.foreign.includes("0")
          ? [{ ...first!, isForeign: true as const }]
          : [];
        one.lists ??= [{ resource, targets }];
        const lacksSite = this.isUndeployed && node === n2;
        watch.update(
          lacksSite ? [{ resource, targets: [...foreign, ...others] }] : one.lists,
          interest,
        );
        await watch.step();
      }
      this.rig.during(200);
      if (step % 5 === 4) seen.add(this.rig.nagios().split("|")[0]!);
    }
    return [...seen];
  }

  async sweep(): Promise<void> {
    for (const { watch } of this.#watches) await watch.sweep();
    this.rig.during(200);
  }
}

const on = (broken: NodeName, answer: SiteAnswer, others: SiteAnswer = {}): Answers => (node, at) =>
  at > 0 ? {} : node === broken ? answer : others;
const assertOk = (statuses: string[]) =>
  statuses.forEach((status) => assertMatch(status, /^CLUSTER OK/));

Deno.test("a page that keeps failing only on the standby refuses only its own site's move", async () => {
  const pair = new Pair();
  const { rig } = pair;
  assertOk(await pair.run(10));
  pair.answers = on(n2, BROKEN);
  assertMatch((await pair.run(15)).at(-1)!, /^CLUSTER WARN.*vip2 answers worse on n2 than on n1/);
  assertMatch(await hb(rig, n1, "move blog n2"), /^\[1\].*502/);
  assertMatch(await hb(rig, n1, "move web n2"), /^\[0\]/);
  pair.answers = () => ({});
  assertMatch((await pair.run(6)).at(-1)!, /^CLUSTER OK/);
  assertMatch(await hb(rig, n1, "move blog n2"), /^\[0\]/);
});

Deno.test("a page's repeated answer travels in the form that 0.10.0 sends and reads", async () => {
  const pair = new Pair();
  const [sent, sniffer] = [new Map<NodeName, Observations>(), new MessageSniffer(TEST_KEYS)];
  pair.rig.onEffect = (node, effect) => {
    const message = effect.kind === "send" ? sniffer.read(effect.datagram)?.message : undefined;
    const observations = message?.kind === "report" && message.report.observations;
    if (observations) sent.set(node, observations);
  };
  await pair.run(10);
  pair.answers = on(n2, BROKEN);
  await pair.sweep();
  // That release takes every entry as proven.
  assertEquals([sent.get(n2)?.pages, sent.get(n2)?.sites?.length], [undefined, 1]);
  await pair.run(15);
  assertEquals(
    [sent.get(n1)?.pages, sent.get(n2)?.pages],
    [
      [{ resource: asResourceId("vip2"), failure: null }],
      [{ resource: asResourceId("vip2"), failure: BROKEN.text }],
    ],
  );
  // The warning and the refusal therefore need no other field.
  assertEquals([sent.get(n1)?.sites, sent.get(n2)?.sites], [undefined, undefined]);
  assertMatch(pair.rig.nagios(), /^CLUSTER WARN.*vip2 answers worse on n2/);
  assertMatch(await hb(pair.rig, n1, "standby"), /^\[1\].*502/);
});

Deno.test("a site that nobody declared warns on either node, and moves no address", async () => {
  const cases = [
    [MISSING, {}],
    [BROKEN, MISSING],
    [serial(1), serial(2)],
    [serial(2 ** 32 - 1), serial(1)],
  ];
  for (const node of [n1, n2]) {
    for (const [worse, better] of cases) {
      const pair = new Pair(3);
      pair.answers = on(node, worse!, better);
      assertMatch(
        (await pair.run(20)).at(-1)!,
        RegExp(`Site fails: nginx answers worse on ${node}.*wiki`),
      );
      assertEquals(pair.rig.holders, "n1 n1");
      assertMatch(await hb(pair.rig, n1, "standby n1"), node === n2 ? /^\[1\].*wiki/ : /^\[0\]/);
    }
  }
});

Deno.test("a standby whose site fails still takes over", async () => {
  const pair = new Pair(3);
  pair.answers = on(n2, BROKEN);
  await pair.run(20);
  pair.rig.cutPower(n1, "the test");
  pair.rig.during(5000);
  assertEquals(pair.rig.holders, "n2 n2");
});

Deno.test("a shared backend's failure and recovery never warn, although the nodes ask seldom", async () => {
  for (const count of [0, 3]) {
    const pair = new Pair(count);
    await pair.run(20);
    await pair.sweep();
    pair.answers = () => BROKEN;
    assertOk(await pair.run(70));
    pair.answers = () => ({});
    assertOk(await pair.run(70));
  }
});

Deno.test("unknown answers and the active node's loopback page prove nothing", async () => {
  const [unknown, page] = [new Pair(3), new Pair()];
  unknown.answers = (node) => node === n1 ? null : BROKEN;
  page.answers = on(n1, BROKEN);
  for (const pair of [unknown, page]) assertOk(await pair.run(20));
});

Deno.test("one fresh failure postpones a move, and refuses none", async () => {
  const pair = new Pair(3);
  await pair.run(10);
  pair.answers = on(n2, BROKEN);
  await pair.sweep();
  assertMatch(pair.rig.nagios(), /^CLUSTER OK/);
  assertMatch(
    await hb(pair.rig, n1, "standby --timeout 3s"),
    /^\[1\] Command postponed.*502/,
  );
  pair.answers = () => ({});
  await pair.run(3);
  assertMatch(await hb(pair.rig, n1, "standby"), /^\[0\]/);
});

Deno.test("hb online fails for a site that works only on the other node", async () => {
  const pair = new Pair(3);
  await hb(pair.rig, n1, "standby n2");
  pair.answers = on(n2, MISSING);
  assertMatch((await pair.run(20)).at(-1)!, /^(?!.*Site fails)/);
  const pause = async () => void await pair.run(0.2);
  assertMatch(
    await hb(pair.rig, n2, "online --timeout 15s", { pause }),
    /^\[1\] Node cannot serve.*404/,
  );
});

Deno.test("many sites cost one request a second, also if they all fail on one node", async () => {
  const pair = new Pair(200);
  await pair.run(60);
  pair.requests = 0;
  await pair.run(60);
  assertLess(pair.requests, 2 * 62);
  pair.answers = (node) => node === n2 ? BROKEN : {};
  await pair.sweep();
  assertMatch((await pair.run(10)).at(-1)!, /Site fails/);
  await pair.run(120);
  pair.requests = 0;
  await pair.run(60);
  assertLess(pair.requests, 2 * 130);
});

Deno.test("a site that needs a service with state is not compared", async () => {
  const more = [
    ...USES_NGINX,
    '[[resource]]\nname = "db"\nagent = "ocf:heartbeat:Dummy"',
    '[[clone]]\nname = "copies"\nof = "db"',
    '[[colocation]]\nresource = "blog"\nwith = "copies"',
  ];
  for (const count of [0, 3]) {
    const pair = new Pair(count, new SitesRig({ more, compares: true }));
    pair.answers = on(n2, BROKEN);
    assertOk(await pair.run(20));
  }
});

Deno.test("a node that lacks the default route of another warns, and is no successor", async () => {
  for (
    const [first, second] of [[true, false], [false, true], [false, false], [undefined, false]]
  ) {
    const rig = new SitesRig();
    rig.readiness.enable();
    rig.settled();
    [first, second].forEach((isPresent, at) => {
      const routes = isPresent === undefined ? [] : [{ resource: asResourceId("vip"), isPresent }];
      rig.sendInput([n1, n2][at]!, {
        kind: "hostObserved",
        facts: { ...NOTHING_OBSERVED, routes },
      });
    });
    rig.during(3000);
    assertMatch(rig.nagios(), first || second ? /Default route missing/ : /^CLUSTER OK/);
    assertEquals(rig.holders, "n1 n1");
    assertMatch(await hb(rig, n1, "move web n2"), first ? /^\[1\].*default route/ : /^\[0\]/);
  }
});

Deno.test("a site that only one node's files name is compared, and hides no other", async () => {
  const cases: [Answers, RegExp][] = [
    [on(n2, MISSING), /Site fails: nginx answers worse on n2/],
    [(node, at) => node === n2 && at === 1 ? BROKEN : {}, /Site fails: nginx answers worse on n2/],
    [on(n1, MISSING), /^CLUSTER OK/],
  ];
  for (const [answers, status] of cases) {
    const pair = Object.assign(new Pair(3), { answers, isUndeployed: true });
    assertMatch((await pair.run(25)).at(-1)!, status);
  }
});

Deno.test("a rate limit delays a repeated command by seconds, and refuses none", async () => {
  const pair = Object.assign(new Pair(40), { limit: 10 });
  await pair.run(20);
  for (let attempt = 0; attempt < 8; attempt++) {
    await pair.sweep();
    assertOk(await pair.run(1));
  }
  await pair.sweep();
  assertMatch(await hb(pair.rig, n1, "standby --timeout 1s"), /^\[0\]/);
});

Deno.test("one bad answer on the working node does not admit a move to the broken one", async () => {
  for (const count of [0, 3]) {
    const pair = new Pair(count);
    pair.answers = on(n2, BROKEN);
    await pair.run(20);
    pair.answers = on(n2, BROKEN, BROKEN);
    await pair.sweep();
    pair.answers = on(n2, BROKEN);
    assertMatch(await hb(pair.rig, n1, "move blog n2 --timeout 2s"), /^\[1\]/);
    await pair.run(3);
    assertMatch(await hb(pair.rig, n1, "move blog n2 --timeout 2s"), /^\[1\]/);
    assertEquals(pair.rig.holders, "n1 n1");
  }
});
