/** Executes a `RunSpec`: injects its faults, repairs them, and checks that the cluster recovers. */
import { Random } from "../../src/base/mod.ts";
import { later, type NodeName } from "../../src/model/mod.ts";
import { BanWatch } from "./bans.ts";
import { mend, Watch } from "./checks.ts";
import { ClientWatch } from "./clients.ts";
import { Cluster } from "./cluster.ts";
import { comeRight } from "./come_right.ts";
import { isKept } from "./files.ts";
import { HarmWatch } from "./harm.ts";
import { breakFor } from "./lasting.ts";
import { type Coverage, Lookout } from "./coverage.ts";
import type { Stage } from "./scene.ts";
import { attempt, type Run } from "./run.ts";
import { isPromised, type Story, summarize } from "./story.ts";
import { stayRight } from "./stay_right.ts";
import { strike } from "./strike.ts";
import { printTold } from "./told.ts";

export interface Playing {
  /** If true, the run records a trace. */
  readonly telling?: boolean;
  /** If true, the run ends after the faults, without the recovery check. */
  readonly short?: boolean;
  /** Receives the coverage counts of the run. */
  readonly coverage?: Coverage;
}

export function playStory(
  story: Story,
  { telling = false, short = false, coverage }: Playing = {},
): Run {
  const { seed, config, weather, temper, make, starts, faults, lasting } = story;
  const { files } = story;
  const cluster = new Cluster(config, new Random(seed), weather, temper, make, files);
  cluster.telling = telling;
  if (faults.some(({ fault }) => fault.kind === "replay")) cluster.mail.keep();
  cluster.recording = faults.some(({ fault }) => fault.kind === "revert");
  const last = files?.at(-1) ?? null;
  const stage: Stage = { load: "world", config, last, cluster, strict: isPromised(story) };
  const watch = new Watch(stage);
  const lookout = coverage === undefined ? null : new Lookout(cluster, coverage);
  const bans = new BanWatch(cluster);
  const harm = new HarmWatch(cluster, story);
  const clients = story.clients && new ClientWatch(cluster, story.clients);
  const { onEffect } = cluster;
  cluster.onEffect = (name, effect) => {
    onEffect(name, effect);
    harm.onEffect(name, effect);
  };
  cluster.onWatchdog = (name) => harm.onSelfFence(name, "its watchdog expired");
  cluster.onLoss = (name, id) => harm.onLoss(name, id);
  cluster.afterStep = (name, daemon) => {
    harm.afterStep();
    watch.afterStep(name, daemon);
    lookout?.afterStep(name);
  };
  cluster.onAgent = (name, operation, outcome) => {
    watch.onAgent(name, operation, outcome);
    harm.onAgent(name, operation, outcome);
    clients?.onAgent(name, operation, outcome);
    if (operation.action === "start" && outcome === null) {
      bans.checkStart(name, operation.resource.id);
    }
    lookout?.onAgent(name, operation, outcome === null);
  };
  const violation = attempt(() => {
    for (const name of cluster.names) {
      cluster.at(atStart(cluster, starts, name), () => cluster.start(name));
    }
    const begin = cluster.now;
    if (lasting !== undefined) {
      cluster.at(later(begin, lasting.at), () => breakFor(cluster, lasting));
    }
    for (const { at, fault } of faults) {
      cluster.run(begin + at - cluster.now);
      harm.onFault(fault);
      if (!bans.submit(fault)) strike(cluster, fault);
    }
    const end = Math.max(endOf(faults) + config.deadtime * 2, story.clients?.until ?? 0);
    cluster.run(begin + end - cluster.now);
    harm.end();
    if (story.load === "transactions") {
      mend(stage);
      cluster.admin.verify();
    }
    // If the cluster may have split into two, only an administrator can merge them, so recovery is
    // not checked.
    if (short || !isKept(story)) return;
    if (lasting === undefined) comeRight(stage, watch);
    else stayRight(stage, watch, lasting, new Random(seed));
    bans.checkOutcome();
  });
  return {
    summary: summarize(story),
    events: cluster.events,
    seconds: cluster.now / 1000,
    violation,
    log: cluster.log.map(printTold),
  };
}

/**
 * Returns the time of the last fault. For rollbacks, cloned hosts and receive loss, the end of the
 * fault counts.
 */
const endOf = (faults: Story["faults"]): number =>
  Math.max(
    0,
    ...faults.map(({ at, fault }) => {
      const lasts = fault.kind === "revert" || fault.kind === "twin" || fault.kind === "deaf";
      return at + (lasts ? fault.for : 0);
    }),
  );

const atStart = (
  { now }: Cluster,
  starts: Story["starts"],
  name: NodeName,
): Cluster["now"] => (now + (starts[name] ?? 0)) as Cluster["now"];
