/** Of three and more nodes none ever runs what another runs, however links come and go. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { Random } from "../../../../src/base/mod.ts";
import type { NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "./rig.ts";

/** What has run on two hosts at once while `play` ran; empty: nothing. */
function doubledIn(rig: Rig, play: () => void): readonly string[] {
  const found = new Set<string>();
  rig.afterStep = () => {
    for (const { id } of rig.config.resources) {
      const on = rig.names.filter((name) => rig.host(name).running.has(id));
      if (on.length > 1) found.add(`${id} on ${on.join(" and ")}`);
    }
  };
  play();
  return [...found];
}

/**
 * The coordinator and the holder do not hear each other; the third hears the coordinator again
 * after `silence`, and then the holder no more.
 */
function coordinatorComesBack(silence: number): readonly string[] {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const coordinator = rig.names.find((name) => rig.daemons.get(name)?.node.lastPlan)!;
  const holder = rig.names.find((name) => rig.runsOn(name).length > 0)!;
  const third = rig.names.find((name) => name !== coordinator && name !== holder);
  if (third === undefined) throw new Error("the holder coordinates");
  return doubledIn(rig, () => {
    rig.network.cut(holder, coordinator);
    for (const name of [holder, third]) rig.network.cut(coordinator, name);
    rig.run(silence);
    rig.network.heal();
    for (const name of [coordinator, third]) {
      rig.network.cut(holder, name);
      rig.network.cut(name, holder);
    }
    rig.run(5000);
  });
}

/**
 * The third hears the holder no more, then the coordinator does not either; `silence` later the third
 * hears the holder again, and the coordinator the third no more: it knows of the third what is past.
 */
function memberHearsHolderAgain(silence: number): readonly string[] {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const coordinator = rig.names.find((name) => rig.daemons.get(name)?.node.lastPlan)!;
  const holder = rig.names.find((name) => rig.runsOn(name).length > 0)!;
  const third = rig.names.find((name) => name !== coordinator && name !== holder);
  if (third === undefined) throw new Error("the holder coordinates");
  return doubledIn(rig, () => {
    rig.network.cut(holder, third);
    rig.run(5000);
    rig.network.cut(holder, coordinator);
    rig.run(silence);
    rig.network.heal();
    for (const name of [holder, third]) rig.network.cut(name, coordinator);
    rig.run(5000);
  });
}

/** Single directions of links, cut and mended at random, many within one deadtime. */
function flicker(seed: number): readonly string[] {
  const random = new Random(seed);
  const rig = new Rig(clusterConfig({ nodes: random.pick([3, 3, 4, 5]), ...WEB }), seed);
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  return doubledIn(rig, () => {
    for (let change = 0; change < 12; change += 1) {
      if (random.chance(0.5)) rig.network.heal();
      for (const from of rig.names) {
        for (const to of rig.names) if (random.chance(0.35)) rig.network.cut(from, to);
      }
      rig.run(random.between(50, 1800));
    }
  });
}

Deno.test("a silent coordinator that comes back to one member takes nothing over too soon", () => {
  for (let silence = 100; silence <= 2000; silence += 100) {
    assertEquals(coordinatorComesBack(silence), [], `after ${silence} ms`);
  }
});

Deno.test("what a member said before it heard the holder again gives the coordinator no leave to take over", () => {
  for (let silence = 100; silence <= 2000; silence += 100) {
    assertEquals(memberHearsHolderAgain(silence), [], `after ${silence} ms`);
  }
});

Deno.test("links that flicker in single directions never make two holders", () => {
  const found = [77, 616, 1024, 1187];
  for (const seed of [...Array.from({ length: 30 }, (_, index) => index + 1), ...found]) {
    assertEquals(flicker(seed), [], `seed ${seed}`);
  }
});

/**
 * Of three the holder stops, comes back out of the third's hearing and gets the service again; then the
 * coordinator's daemon starts anew, remembers nothing of that, and makes a majority with the third.
 */
function cameBackUnheard(deafness: number): readonly string[] {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const [n1, n2, n3] = rig.names as [NodeName, NodeName, NodeName];
  rig.tell(n1, { kind: "leave" });
  rig.run(2000);
  return doubledIn(rig, () => {
    for (const name of [n1, n2]) {
      rig.network.cut(n3, name);
      rig.network.cut(name, n3);
    }
    rig.run(1500);
    rig.start(n1);
    rig.until(() => rig.runsOn(n1).length === 2, 10_000);
    rig.network.heal();
    for (const name of [n2, n3]) rig.network.cut(n1, name);
    rig.kill(n2);
    rig.run(100);
    rig.start(n2);
    rig.run(deafness);
    rig.network.heal();
    rig.run(5000);
  });
}

Deno.test("a node that has left and come back unheard is not taken for gone", () => {
  for (const deafness of [100, 200, 300, 400, 500, 600]) {
    assertEquals(cameBackUnheard(deafness), [], `deaf for ${deafness} ms`);
  }
});

Deno.test("where quorum does not matter the last of three has all", () => {
  const cluster = ['no_quorum = "ignore"'];
  const rig = Rig.settled({ nodes: 3, ...WEB, groups: ["web: vip nginx prefer n2"], cluster });
  const [last, ...others] = rig.names;
  others.forEach((name) => rig.crash(name));
  rig.run(10_000);
  assertEquals(rig.runsOn(last!), ["vip", "nginx"]);
});
