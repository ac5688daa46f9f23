/** Tests the warnings and alerts for an application that fails behind a working proxy. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { ConditionTracker, statusWarningsOf } from "../../../../src/views/status/mod.ts";
import { n1, n2, ServiceRig } from "../../engine/node/service_rig.ts";
import { statusDocumentOf } from "./documents.ts";

const SHOP = asResourceId("shop");

class Site extends ServiceRig {
  readonly #tracker = new ConditionTracker(this.now, [], true);
  /** The nodes on which shop exits. */
  broken: readonly NodeName[] = [];

  /** @param startFails false if shop exits only after its start. */
  constructor(startFails: boolean) {
    const stateless = ['agent = "ocf:heartbeat:Dummy"', "stateless = true", 'monitor = "1s"'];
    super({
      nodes: 2,
      groups: ["web: vip nginx shop prefer n1"],
      resource: {
        vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.100/24" }'],
        nginx: [...stateless, 'check = { http = "http://127.0.0.1/" }'],
        shop: stateless,
      },
    });
    this.agent = (node, { resource, action }) => {
      const fails = action === "monitor" || (action === "start" && startFails);
      return resource.id === SHOP && this.broken.includes(node) && fails
        ? { kind: "exited", status: 7, output: "", notes: [] }
        : null;
    };
    this.check = (node) =>
      this.broken.includes(node) ? { verdict: "failed", cause: "status", detail: "502" } : null;
    this.boot();
  }

  /** Returns the alerts of the period, and the first warning of each second. */
  watch(seconds: number): { readonly alerts: string[]; readonly warnings: string[] } {
    const [alerts, warnings]: [string[], string[]] = [[], []];
    for (let second = 0; second < seconds; second++) {
      this.during(1000);
      const snapshot = this.daemons.get(n1)!.node.snapshot(this.now);
      const document = statusDocumentOf(snapshot, {
        madeAt: this.now,
        deadtime: this.config.deadtime,
      });
      const conditions = statusWarningsOf(document);
      const { toLog } = this.#tracker.update(document, conditions, this.now);
      alerts.push(...toLog.map(({ state, condition }) => `${state} ${condition.code}`));
      warnings.push(conditions[0]?.text ?? "");
    }
    return { alerts, warnings };
  }
}

Deno.test("an application that is dead on both nodes is the first warning and the only alert", () => {
  for (const startFails of [true, false]) {
    const site = new Site(startFails);
    site.broken = [n1, n2];
    const { alerts, warnings } = site.watch(90);
    assertEquals(alerts, ["began service_failed"]);
    for (const text of startFails ? warnings.slice(3) : [warnings[4]!]) {
      assertMatch(text, /^Service failed: shop .* on n1 and n2: .* run: hb cleanup shop$/);
    }
    site.broken = [];
    site.sendRequest(n1, { kind: "cleanup", resource: SHOP, node: null });
    assertEquals(site.watch(20).alerts, ["ended service_failed"]);
  }
});

Deno.test("an application that works on one node, or that was stopped, has not failed everywhere", () => {
  const site = new Site(true);
  site.broken = [n1];
  assertNotMatch(site.watch(15).warnings.join(), /Service failed/);
  site.broken = [n1, n2];
  site.watch(5);
  site.sendRequest(n1, { kind: "target", name: "shop", role: "stopped" });
  assertNotMatch(site.watch(2).warnings.join(), /Service failed/);
});

Deno.test("the loss of the address is a further alert", () => {
  const site = new Site(true);
  site.broken = [n1, n2];
  site.watch(20);
  const usual = site.agent;
  site.agent = (node, operation) =>
    operation.resource.id === "vip" && operation.action !== "stop"
      ? { kind: "exited", status: operation.action === "start" ? 1 : 7, output: "", notes: [] }
      : usual(node, operation);
  assertMatch(site.watch(45).alerts.join(), /began (resource_blocked|not_running)/);
});

Deno.test("a service that recovers from separate crashes has not failed", () => {
  const site = new Site(false);
  site.sendRequest(n1, { kind: "standby", node: n2, on: true, force: true });
  for (let crashes = 0; crashes < 2; crashes++) {
    site.watch(20);
    site.host(n1).running.delete(SHOP);
    assertNotMatch(site.watch(8).warnings.slice(2).join(), /Service failed/);
  }
});
