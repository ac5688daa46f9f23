/**
 * Property tests for fencing. A reported fencing result must match what really happened, despite
 * random device faults and lost nodes.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import type {
  ConfirmedFenceResult,
  FenceAgentOperation,
} from "../../../../src/engine/fencing/mod.ts";
import type { FenceDeviceConfig, FenceDeviceName, NodeName } from "../../../../src/model/mod.ts";
import {
  device,
  done,
  fails,
  FencingSimulation,
  isOff,
  n1,
  n2,
  n3,
  need,
  NODES,
  type ScriptedResult,
} from "./fencing_simulation.ts";

/** The outcome of the next call to a fence device, regardless of which node makes the call. */
type DeviceBehaviour = "does" | "fails" | "hangs" | "doesAndFails";

const devices: fc.Arbitrary<readonly FenceDeviceConfig[]> = fc.array(
  fc.record({
    level: fc.integer({ min: 1, max: 3 }),
    action: fc.constantFrom(null, "off" as const, "reboot" as const),
    verify: fc.boolean(),
    retries: fc.integer({ min: 0, max: 2 }),
    monitor: fc.constantFrom(0, 60_000),
    randomDelay: fc.constantFrom(0, 3000),
    from: fc.subarray([...NODES], { minLength: 1 }),
  }),
  { minLength: 1, maxLength: 4 },
).map((drawn) => drawn.map((each, at) => device(`d${at}`, each)));

const behaviours = fc.iterator(
  fc.constantFrom<DeviceBehaviour>("does", "does", "fails", "hangs", "doesAndFails"),
  { minLength: Infinity },
);

type Happening =
  | { readonly kind: "runs"; readonly length: number }
  | { readonly kind: "loses"; readonly node: NodeName }
  | { readonly kind: "restarts"; readonly node: NodeName }
  | {
    readonly kind: "wants";
    readonly nodes: readonly NodeName[];
    readonly action: "off" | "reboot";
  };

const happening: fc.Arbitrary<Happening> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant("runs" as const),
      length: fc.integer({ min: 1, max: 30_000 }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant("loses" as const),
      node: fc.constantFrom(n2, n3),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant("restarts" as const),
      node: fc.constantFrom(...NODES),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant("wants" as const),
      nodes: fc.subarray([...NODES]),
      action: fc.constantFrom("off" as const, "reboot" as const),
    }),
  },
);

/** Simulates the devices' power outlets, and records the actions that they confirm. */
class Power {
  readonly off = new Map<NodeName, Set<FenceDeviceName>>();
  /**
   * The fence actions that the devices performed and confirmed. `generation` is the generation of the
   * target's daemon at that time.
   */
  readonly confirmed: {
    device: FenceDeviceName;
    action: string;
    target: NodeName;
    generation: number;
  }[] = [];
  constructor(private readonly generations: ReadonlyMap<NodeName, number>) {}

  obey(
    { device: { name }, action, target }: FenceAgentOperation,
    behaviour: DeviceBehaviour,
  ): ScriptedResult {
    if (target === null) return behaviour === "fails" ? fails("unwell") : done();
    const off = this.off.get(target) ?? new Set();
    this.off.set(target, off);
    switch (behaviour) {
      case "hangs":
        return null;
      case "fails":
        return fails("refused");
      case "does":
      case "doesAndFails":
        if (action === "off") off.add(name);
        if (action === "on") off.delete(name);
        if (behaviour === "doesAndFails") return fails("connection lost");
        if (action === "status" && !off.has(name)) return done();
        this.confirmed.push({
          device: name,
          action,
          target,
          generation: this.generations.get(target) ?? 0,
        });
        return action === "status" ? isOff() : done();
    }
  }
}

function play(
  configured: readonly FenceDeviceConfig[],
  behaviour: IterableIterator<DeviceBehaviour>,
  happenings: readonly Happening[],
  seed: number,
  judge: (result: ConfirmedFenceResult, power: Power) => void,
): FencingSimulation {
  const generations = new Map<NodeName, number>();
  const power = new Power(generations);
  const cluster = new FencingSimulation(
    configured,
    (operation) => power.obey(operation, behaviour.next().value ?? "does"),
    seed,
  );
  let judged = 0;
  const checkResults = () => {
    for (const [node, generation] of cluster.generations) generations.set(node, generation);
    for (; judged < cluster.results.length; judged += 1) {
      const result = cluster.results[judged];
      if (result !== undefined) judge(result, power);
    }
  };
  checkResults();
  for (const happened of happenings) {
    switch (happened.kind) {
      case "runs":
        cluster.run(happened.length);
        break;
      case "loses":
        cluster.lose(happened.node);
        break;
      case "restarts":
        cluster.generations.set(happened.node, (cluster.generations.get(happened.node) ?? 0) + 1);
        break;
      case "wants":
        cluster.needs = happened.nodes.map((node) => need(node, { action: happened.action }));
    }
    checkResults();
  }
  return cluster;
}

Deno.test("a node counts as fenced only after every device of one fencing level has confirmed the fencing", async () => {
  let confirmations = 0;
  await fc.assert(
    fc.property(
      devices,
      behaviours,
      fc.array(happening, { maxLength: 40 }),
      fc.integer(),
      (configured, behaviour, happenings, seed) => {
        play(configured, behaviour, happenings, seed, (result, { confirmed }) => {
          assert(result.kind === "fenced");
          confirmations += 1;
          const { level } = configured.find(({ name }) => name === result.devices[0]) ?? {};
          const whole = configured.filter((each) => each.level === level);
          assertEquals(result.devices, whole.map(({ name }) => name));
          for (const { name, action, verify } of whole) {
            const asked = whole.length > 1 ? "off" : action ?? result.action;
            const last = asked === "off" && verify ? "status" : asked;
            const generation =
              confirmed.findLast((each) =>
                each.device === name && each.target === result.target && each.action === last
              )?.generation ?? -1;
            assert(
              generation >= result.generation,
              `${name} ended ${generation}, not ${result.generation}`,
            );
          }
        });
      },
    ),
    { numRuns: 400 },
  );
  assert(confirmations > 20, `${confirmations} fence confirmations`);
});

Deno.test("a fence device runs one operation at a time, only allowed nodes use it, and no node fences itself", async () => {
  await fc.assert(fc.property(
    devices,
    behaviours,
    fc.array(happening, { maxLength: 40 }),
    fc.integer(),
    (configured, behaviour, happenings, seed) => {
      const cluster = play(configured, behaviour, happenings, seed, () => {});
      for (const call of cluster.calls) {
        const [, by, name, action, target] = /^(\S+): (\S+) (\S+)(?: (\S+))?$/.exec(call) ?? [];
        const from = configured.find((each) => each.name === name)?.from ?? [];
        assert(from.some((node) => node === by), call);
        assert(action === "monitor" || by !== target, call);
      }
      assertEquals(cluster.overlaps, []);
    },
  ));
});

Deno.test("fencing succeeds within 200 seconds after the devices recover", async () => {
  await fc.assert(fc.property(
    devices,
    behaviours,
    fc.array(happening, { maxLength: 20 }),
    fc.integer(),
    (configured, behaviour, happenings, seed) => {
      const everyone = configured.map((each) => ({ ...each, from: [n1, n3] }));
      let healed = false;
      const drawn = (function* (): IterableIterator<DeviceBehaviour> {
        for (;;) yield healed ? "does" : behaviour.next().value ?? "does";
      })();
      const cluster = play(everyone, drawn, happenings, seed, () => {});
      healed = true;
      const before = cluster.results.length;
      cluster.needs = [need(n2, { action: "off" })];
      cluster.run(200_000);
      assert(cluster.results.length > before);
    },
  ));
});
