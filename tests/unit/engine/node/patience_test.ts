/** Tests that hb stops nothing that would recover, and leaves nothing down that could run. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import type { HealthCheckResult, NodeName } from "../../../../src/model/mod.ts";
import { exited } from "../executor/executor_rig.ts";
import { MINUTE, n1, n2, ServiceRig } from "./service_rig.ts";

const FROZEN = { verdict: "failed", cause: "timeout", detail: "no response" } as const;
const OCCUPIED = { ...FROZEN, hasRequests: true } as const;
const CHECK = 'check = { http = "http://127.0.0.1/", interval = "1s" }';
const APP = ['agent = "ocf:heartbeat:Dummy"', CHECK];

const pair = (app: readonly string[]) =>
  new ServiceRig({ nodes: 2, groups: ["web: vip app prefer n1"], resource: { app } }).boot();

/** The seconds until each first action, after the check on n1 has begun to fail. */
function secondsUntil(rig: ServiceRig, result: HealthCheckResult, ...actions: string[]): number[] {
  rig.check = (node) => node === n1 ? result : null;
  const log = Array.from({ length: 130 }, () => rig.during(1000));
  return actions.map((one) => log.findIndex((all) => all.includes(one)));
}

const about = (seconds: number[]) => seconds.map((one) => 10 * Math.round(one / 10));

Deno.test("a frozen stateless service loses its address at once, and its requests late", () => {
  const cases = [[FROZEN, "", 10], [OCCUPIED, "", 120], [OCCUPIED, ", fall = 2", 10]] as const;
  for (const [result, fall, expected] of cases) {
    const rig = pair([APP[0]!, CHECK.replace(" }", `${fall} }`), "stateless = true"]);
    assertEquals(about(secondsUntil(rig, result, "start vip n2", "stop app n1")), [0, expected]);
  }
});

Deno.test("a single instance that may be working gets more time, unless fall is set", () => {
  const full = { verdict: "failed", cause: "status", detail: "503", isTemporary: true } as const;
  const exit = { verdict: "failed", cause: "exit", detail: "exit status 1" } as const;
  const cases = [
    [FROZEN, 10],
    [OCCUPIED, 30],
    [full, 10],
    [{ ...full, servesClients: true }, 120],
    [exit, 0],
    [{ ...exit, hasProcess: true }, 10],
  ] as const;
  for (const [result, expected] of cases) {
    assertEquals(about(secondsUntil(pair(APP), result, "stop app n1")), [expected], result.detail);
    const strict = pair([APP[0]!, CHECK.replace(" }", ", fall = 2 }")]);
    assertEquals(about(secondsUntil(strict, result, "stop app n1")), [0], result.detail);
  }
});

Deno.test("an address whose check fails stays if it has no other node", () => {
  const vip = ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24" }', CHECK];
  const rig = new ServiceRig({ nodes: 2, groups: ["web: app vip prefer n1"], resource: { vip } })
    .boot();
  rig.crash(n2);
  rig.during(5000);
  assertEquals(secondsUntil(rig, FROZEN, "stop vip n1"), [-1]);
});

/** Both instances freeze, and their stops fail. */
function stall(agent: string, more: readonly string[] = [], down = () => "inactive"): ServiceRig {
  const app = [`agent = "${agent}"`, CHECK, "stateless = true", ...more];
  const rig = new ServiceRig({ nodes: 2, groups: ["web: vip app prefer n1"], resource: { app } });
  let isStalled = false;
  rig.check = () => isStalled ? FROZEN : null;
  rig.agent = (node, { action, resource: { id, agent } }) => {
    if (id === "app" && action === "stop" && isStalled) return exited(1, "processes survive");
    if (agent.class !== "systemd" || (action !== "probe" && action !== "monitor")) return null;
    const state = rig.runsOn(node).includes(id) ? "active\nSubState=running" : down();
    return exited(0, `LoadState=loaded\nActiveState=${state}\n`);
  };
  rig.boot().during(20_000);
  isStalled = true;
  assertEquals(rig.during(5 * MINUTE), ["stop app n2"]);
  isStalled = false;
  return rig;
}

const end = (rig: ServiceRig, node: NodeName) => rig.host(node).running.delete("app" as never);

Deno.test("a failed stop spares the last copy, and ends when the control group is empty", () => {
  const rig = stall("systemd:app");
  assertEquals(rig.during(MINUTE), [], "the process survives");
  end(rig, n2);
  assertEquals(rig.during(10_000), ["start app n2"]);
});

Deno.test("a failed stop lasts for an agent, and with an explicit on_fail", () => {
  const block = ['operation = [{ name = "stop", on_fail = "block" }]'];
  for (const rig of [stall("ocf:heartbeat:Dummy"), stall("systemd:app", block)]) {
    end(rig, n2);
    assertEquals(rig.during(5 * MINUTE), []);
  }
});

Deno.test("a failed stop lasts while a part of the unit runs", () => {
  let part = "\nPartRuns=worker.service";
  const rig = stall("systemd:app", [], () => `inactive${part}`);
  end(rig, n2);
  assertEquals(rig.during(MINUTE), []);
  part = "";
  assertEquals(rig.during(10_000), ["start app n2"]);
});

Deno.test("a frozen last copy is restarted unless the other's start has timed out", () => {
  for (const result of ["exit-code", "timeout"]) {
    const rig = pair(['agent = "systemd:app"', CHECK, "stateless = true"]);
    let isBroken = false;
    rig.agent = (node, { action, resource: { id } }) => {
      if (id !== "app" || action === "stop") return null;
      if (action === "start") {
        return isBroken && node === n2 ? exited(1, `Result=${result}\n`) : null;
      }
      const state = rig.runsOn(node).includes(id) ? "active\nSubState=running" : "inactive";
      return exited(0, `LoadState=loaded\nActiveState=${state}\n`);
    };
    rig.during(20_000);
    isBroken = true;
    end(rig, n2);
    rig.during(10 * MINUTE);
    assertEquals(secondsUntil(rig, FROZEN, "stop app n1").includes(-1), result === "timeout");
  }
});
