/** Tests when a restart may load a database's edited password. */
import { assertEquals } from "@std/assert";
import { findStartObstacle } from "../../../../src/engine/node/replicas/start_obstacle.ts";
import type { NodeView, ResourceView } from "../../../../src/engine/node/snapshot/snapshot.ts";
import { RESTART_LOADS_PASSWORD } from "../../../../src/model/mod.ts";

Deno.test("an edited password is an obstacle while a replica's start waits for its primary", () => {
  const nodes = ["n1", "n2"].map((name) => ({
    name,
    standing: "online",
    because: "heard",
  })) as NodeView[];
  const isRefused = (busy: string | null): boolean => {
    const on = [{ node: "n1", agentProblem: RESTART_LOADS_PASSWORD }, { node: "n2", busy }];
    return findStartObstacle([{ id: "db", on } as unknown as ResourceView], nodes) !== null;
  };
  assertEquals([isRefused(null), isRefused("start")], [false, true]);
});
