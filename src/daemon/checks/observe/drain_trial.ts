/** Tries the rules of a drain in advance, because a kernel can lack the modules that they need. */
import type { Requirement } from "../../../config/mod.ts";
import {
  mayDrain,
  NFT_PATHS,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
} from "../../../model/mod.ts";
import { tryRules } from "../../vip/drain_host.ts";
import { vipsOf } from "../../vip/params.ts";

export class DrainTrial {
  /** The kernel does not change while hb runs, so each definition needs to pass only once. */
  readonly #passed = new WeakSet<ResourceConfig>();

  /** Describes the virtual IPs whose rules this host refuses. */
  async run(
    resources: readonly ResourceConfig[],
    node: NodeName,
    missing: readonly Requirement[],
  ): Promise<readonly { resource: ResourceId; message: string }[]> {
    const untried = resources.filter((one) => mayDrain(one) && !this.#passed.has(one));
    if (untried.length === 0 || missing.some(({ names }) => names === NFT_PATHS)) return [];
    const problem = await tryRules(untried.flatMap(({ params }) => vipsOf(params, node)));
    if (problem === null) untried.forEach((one) => this.#passed.add(one));
    return problem === null ? [] : untried.map(({ id }) => ({
      resource: id,
      message: `Moving ${id} resets its connections: the rules for drain are refused: ${problem}`,
    }));
  }
}
