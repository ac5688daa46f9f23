/**
 * Tests that a node's report arrives even if it spans many datagrams and the link loses some of
 * them.
 */
import "../../../support/pure.ts";
import { assert } from "@std/assert";
import { Random } from "../../../../src/base/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { LossyRig } from "./lossy_rig.ts";

const CASES = [{ resources: 100, loss: 0.05 }, { resources: 100, loss: 0.2 }] as const;

for (const { resources, loss } of CASES) {
  Deno.test(`a restarted node rejoins with ${resources} resources and ${100 * loss} % packet loss`, () => {
    const alone = Array.from({ length: resources }, (_, index) => `r${index}`);
    const rig = LossyRig.started(
      clusterConfig({ nodes: 3, alone, defaults: ['monitor = "off"'] }),
      8000,
    );
    const { leader } = rig;
    const other = rig.names.find((name) => name !== leader)!;
    const random = new Random(7);
    const carry = rig.network.deliveryDelays.bind(rig.network);
    rig.network.deliveryDelays = (...way) => random.chance(loss) ? [] : carry(...way);
    const generationOf = () =>
      rig.daemons.get(leader)!.node.snapshot(rig.now).nodes.find(({ name }) => name === other)
        ?.generation;
    const before = generationOf();
    rig.kill(other);
    rig.run(200);
    rig.start(other);
    const known = () =>
      generationOf() !== before &&
      rig.daemons.get(leader)!.node.lastPlan?.input.nodes.some(({ name, resources }) =>
        name === other && resources !== null
      ) === true;
    const waited = rig.until(known, 20_000);
    assert(waited !== null, "the node does not join within 20 s");
  });
}
