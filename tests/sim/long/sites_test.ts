/**
 * hb is never worse than no manager. Under random faults of two sites' services and nodes, each
 * address is somewhere while any node runs the server, and it ends on a node that serves its site.
 */
import "../../support/pure.ts";
import { assert } from "@std/assert";
import { Random } from "../../../src/base/mod.ts";
import { SITES, SitesRig } from "../../unit/engine/node/sites_rig.ts";

const SEEDS = Deno.args.filter((one) => /^\d+$/.test(one)).map(Number);
/** The time of a failover, and the time in which hb must have found the best node. */
const [GRACE, SETTLING, STEP] = [4000, 40_000, 500];

function strike(rig: SitesRig, random: Random): string {
  const down = rig.names.find((name) => !rig.daemons.has(name));
  const node = random.pick(rig.names);
  if (random.chance(0.2)) {
    if (down === undefined) rig.cutPower(node, "the test");
    else rig.start(down);
    return down === undefined ? `power loss of ${node}` : `boot of ${down}`;
  }
  const id = random.pick(["nginx", "shop", "blogger"] as const);
  const health = random.pick(["well", "well", "dead", "wrong"] as const);
  const nodes = random.chance(0.5) ? [node] : rig.names;
  rig.make(id, health, ...nodes);
  return `${id} ${health} on ${nodes.join()}`;
}

for (const seed of SEEDS.length > 0 ? SEEDS : [1, 2, 3, 4]) {
  Deno.test(`each address is on a node that serves its site, or at least listens (seed ${seed})`, () => {
    const random = new Random(seed);
    const cluster = [`auto_failback = ${random.chance(0.5)}`];
    const rig = new SitesRig({ nodes: random.pick([2, 2, 3]), cluster }).settled();
    const story = [`${rig.names.length} nodes, ${cluster}`];
    const metAt = new Map<string, number>();
    /** Fails if the rule has not held for `limit`. */
    const require = (rule: string, holds: boolean, limit: number): void => {
      if (holds || !metAt.has(rule)) metAt.set(rule, rig.now);
      assert(rig.now - metAt.get(rule)! <= limit, `${rule}, but is on ${rig.holders}: ${story}`);
    };
    for (let faults = 0; faults < 8; faults++) {
      story.push(strike(rig, random));
      for (const rule of metAt.keys()) if (rule.endsWith("served")) metAt.delete(rule);
      for (let time = 0; time <= SETTLING; time += STEP) {
        rig.during(STEP);
        for (const [vip, application] of Object.entries(SITES)) {
          const [holders, servers] = [rig.nodesRunning(vip), rig.nodesRunning("nginx")];
          const able = rig.names.filter((node) => rig.serves(node, application));
          const isAmong = (nodes: readonly string[]) =>
            nodes.length === 0 || holders.some((one) => nodes.includes(one));
          require(`${vip} must be somewhere`, servers.length === 0 || holders.length > 0, GRACE);
          require(`${vip} must be beside nginx`, isAmong(servers), 3 * GRACE);
          require(`${vip} must be served`, isAmong(able), SETTLING / 2);
        }
      }
    }
  });
}
