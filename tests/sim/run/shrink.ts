/** Shrinks a failing run to a minimal one that still violates the same rule. */
import { type ClusterConfig, type NodeName, unitsOf } from "../../../src/model/mod.ts";
import { withoutNode } from "../generate/config_edits.ts";
import { type NetworkPath, nodesInFault } from "../faults/fault.ts";
import { executeRun } from "./execute.ts";
import type { PermanentFaults } from "../faults/permanent_faults.ts";
import type { RunSpec } from "../generate/run_spec.ts";
import { violatedRuleOf } from "../checks/violation.ts";

/**
 * Returns the smallest failing run that it finds. The search ends when `hasTimeLeft` returns false.
 */
export function shrinkRun(spec: RunSpec, violation: string, hasTimeLeft: () => boolean): RunSpec {
  const rule = violatedRuleOf(violation);
  const fails = (smaller: RunSpec): boolean => {
    const { violation: found } = executeRun(smaller);
    return found !== null && violatedRuleOf(found) === rule;
  };
  let best = spec;
  for (let before: RunSpec | null = null; before !== best && hasTimeLeft();) {
    before = best;
    best = withFewerFaults(best, fails, hasTimeLeft);
    for (const simplify of simplifications(best)) {
      const simpler = simplify(best);
      if (hasTimeLeft() && fails(simpler)) best = simpler;
    }
  }
  return best;
}

/**
 * Delta debugging: tries to remove halves of the faults, then quarters, and finally single faults.
 */
function withFewerFaults(
  spec: RunSpec,
  fails: (smaller: RunSpec) => boolean,
  hasTimeLeft: () => boolean,
): RunSpec {
  let best = spec;
  for (let size = Math.ceil(best.faults.length / 2); size >= 1; size = Math.floor(size / 2)) {
    for (let from = 0; from < best.faults.length && hasTimeLeft();) {
      const faults = best.faults.toSpliced(from, size);
      const smaller = { ...best, faults };
      if (fails(smaller)) best = smaller;
      else from += size;
    }
  }
  return best;
}

/**
 * Returns functions that each simplify a failing simulation run by removing one of these:
 * - a permanently broken network path;
 * - a resource, group or clone;
 * - a node;
 * - a version of cluster.toml;
 * - packet loss, clock drift or random agent failures.
 */
function simplifications(
  { config, permanentFaults, files }: RunSpec,
): readonly ((spec: RunSpec) => RunSpec)[] {
  return [
    ...(permanentFaults?.ways ?? []).map((way) => (spec: RunSpec) => withoutPath(spec, way)),
    ...unitsOf(config).slice(1).map(({ name }) => (spec: RunSpec) =>
      withFiles(spec, (file) => withoutUnit(file, name))
    ),
    ...config.nodes.slice(1).map(({ name }) => (spec: RunSpec) => withoutNodeIn(spec, name)),
    ...(files ?? []).slice(1).map((file) => (spec: RunSpec) => withoutFile(spec, file)),
    (spec) => ({
      ...spec,
      networkConditions: { ...spec.networkConditions, loss: 0, doubling: 0, late: 0 },
    }),
    (spec) => ({ ...spec, hardware: { ...spec.hardware, rates: {}, arbiterRate: 1 } }),
    (spec) => ({ ...spec, agentProfile: { ...spec.agentProfile, startFails: 0, halfDone: 0 } }),
  ];
}

const withFiles = (spec: RunSpec, change: (file: ClusterConfig) => ClusterConfig): RunSpec => ({
  ...spec,
  config: change(spec.config),
  ...spec.files === undefined ? {} : { files: spec.files.map(change) },
});

/**
 * Removes one version of cluster.toml (`gone`) from the simulation run. The preceding version is
 * used in its place.
 */
function withoutFile(spec: RunSpec, gone: ClusterConfig): RunSpec {
  const files = spec.files ?? [];
  return {
    ...spec,
    files: files.map((file, nth) => file === gone ? files[nth - 1] ?? file : file),
  };
}

function withoutUnit(config: ClusterConfig, name: string): ClusterConfig {
  const unit = unitsOf(config).find((each) => each.name as string === name);
  const gone = new Set<string>([
    name,
    ...unit?.clone === null || unit === undefined ? [] : [unit.clone.of],
    ...unit?.members.map(({ id }) => id) ?? [],
  ]);
  const stays = (...names: readonly string[]) => names.every((one) => !gone.has(one));
  return {
    ...config,
    groups: config.groups.filter((group) => stays(group.name)),
    clones: config.clones.filter((clone) => stays(clone.name)),
    resources: config.resources.filter(({ id }) => stays(id)),
    locations: config.locations.filter(({ resource }) => stays(resource)),
    colocations: config.colocations.filter((one) => stays(one.resource, one.with)),
    orders: config.orders.filter(({ first, then }) => stays(first, then)),
  };
}

function withoutNodeIn(spec: RunSpec, name: NodeName): RunSpec {
  const { faults, permanentFaults } = spec;
  return {
    ...withFiles(spec, (file) => withoutNode(file, name)),
    ...permanentFaults === undefined ? {} : { permanentFaults: withoutIn(permanentFaults, name) },
    faults: faults.filter(({ fault }) => !nodesInFault(fault).includes(name)).map((scheduled) =>
      scheduled.fault.kind === "cut"
        ? {
          ...scheduled,
          fault: {
            ...scheduled.fault,
            ways: scheduled.fault.ways.filter(({ from, to }) => from !== name && to !== name),
          },
        }
        : scheduled
    ),
  };
}

const withoutIn = (lasting: PermanentFaults, name: NodeName): PermanentFaults => ({
  ...lasting,
  ways: lasting.ways.filter(({ from, to }) => from !== name && to !== name),
  dead: lasting.dead.filter((one) => one !== name),
  withoutArbiter: lasting.withoutArbiter.filter((one) => one !== name),
});

function withoutPath(spec: RunSpec, gone: NetworkPath): RunSpec {
  if (spec.permanentFaults === undefined) return spec;
  const ways = spec.permanentFaults.ways.filter((way) => way !== gone);
  return { ...spec, permanentFaults: { ...spec.permanentFaults, ways } };
}
