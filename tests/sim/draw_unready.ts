/** Adds failing readiness verifications around the faults of another run. */
import { Random } from "../../src/base/mod.ts";
import type { Struck } from "./fault.ts";
import type { Story } from "./story.ts";

export function withUnreadyNodes(story: Story): Story {
  const random = new Random(story.seed).fork();
  const { nodes, resources } = story.config;
  const added = story.faults.map(({ at }): Struck => ({
    at: Math.max(0, at - random.between(0, 500)),
    fault: {
      kind: "unready",
      node: random.pick(nodes).name,
      resource: random.pick(resources).id,
      for: random.between(500, 20_000),
    },
  }));
  const faults = [...story.faults, ...added].toSorted((one, other) => one.at - other.at);
  return { ...story, load: "unready", faults };
}
