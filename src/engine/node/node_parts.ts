/**
 * Creates the components of a node's cluster logic, and connects them to each other. The `Node`
 * class then passes each input to these components in turn. Every other file declares the
 * components that it needs.
 */
import {
  deriveResourceExecutorConfig,
  Executor,
  resourceStatesAfterReboot,
} from "../executor/mod.ts";
import { AbsentNodes, Leadership, PeerReportStore, RemovedResources } from "../coordinator/mod.ts";
import { Membership, PeerVersions } from "../membership/mod.ts";
import { WallClock } from "../../model/mod.ts";
import { ConfigActivationStateMachine, ConfigTransactions } from "../reconfiguration/mod.ts";
import { MessageCodec } from "../wire/mod.ts";
import { PauseRecovery } from "./pause_recovery.ts";
import { AddressHold } from "./safeguards/address_hold.ts";
import { ServiceHold } from "./safeguards/service_hold.ts";
import { StandInWatch } from "./safeguards/stand_in_watch.ts";
import { TransientAttributes } from "./settings/attributes.ts";
import { StandbyHealthCheckResultStore } from "./resources/external_results.ts";
import { DatagramInbox } from "./messaging/inbox.ts";
import { LeaseExemption } from "./resources/lease_exemption.ts";
import { Interruptions } from "./resources/interruptions.ts";
import { HangRecovery } from "./hang_recovery.ts";
import { Lifecycle } from "./lifecycle.ts";
import { SettingExpiry } from "./settings/setting_expiry.ts";
import { ManualControl } from "./resources/manual_control.ts";
import { type NodeEngineOptions, stateSavedInThisBoot } from "./node_init.ts";
import { NodeEntries } from "./node_entries.ts";
import { Outbox } from "./messaging/outbox.ts";
import { LocalLinkStateTracker } from "./messaging/own_links.ts";
import { LoadThrottle } from "./load_throttle.ts";
import { SavedStateWriteTracker } from "./persistence.ts";
import { DataComparison } from "./readiness/data_comparison.ts";
import { ObservationTracker } from "./readiness/observations.ts";
import { ResourceReadinessTracker } from "./readiness/readiness.ts";
import { ManualStarts } from "./resources/manual_starts.ts";
import { RejoiningNodeTracker } from "./resources/rejoining.ts";
import { Safeguards } from "./safeguards/safeguards.ts";
import { ShutdownStallDetector } from "./shutdown_progress.ts";
import { StrayResourceTracker } from "./resources/strays.ts";
import { RuntimeSettings } from "./settings/runtime_settings.ts";
import { Replicas } from "./replicas/replicas.ts";

export type NodeParts = Readonly<ReturnType<typeof createNodeParts>>;

export function createNodeParts(init: NodeEngineOptions) {
  const { self, generation, saved, lease, boot, guard, random, now } = init;
  const {
    resources = resourceStatesAfterReboot(saved?.resources ?? {}),
    attributes: kept = {},
    unfenced = [],
  } = stateSavedInThisBoot(init) ?? {};
  const change = new ConfigActivationStateMachine(init);
  const { config, members, peers } = change.active;
  const { name, encrypt } = config;
  const codec = new MessageCodec(name, self, generation, init.keys, peers, init.release, encrypt);
  codec.admitInherited(lease?.heard ?? {});
  const membership = new Membership(members, self, generation, now, lease);
  const rules = deriveResourceExecutorConfig(config, init.agents, self);
  const executor = new Executor(
    rules,
    resources,
    (resource) => change.active.digests.ofResource(resource),
  );
  const reports = new PeerReportStore();
  const epoch = saved?.epoch ?? 0;
  const leadership = new Leadership(self, generation, epoch, membership, reports, random.fork());
  const runtimeSettings = new RuntimeSettings(
    self,
    saved?.settings ?? {},
    saved?.cleaned ?? {},
    now,
  );
  const exemption = new LeaseExemption(
    self,
    membership,
    reports,
    executor,
    runtimeSettings,
    {
      unacknowledged: saved?.unacknowledged ?? null,
      shutDownCleanly: lease === null,
    },
  );
  const attributes = new TransientAttributes(self, generation, reports, kept, now);
  const shutdown = new ShutdownStallDetector(executor, leadership, reports, attributes);
  const wall = new WallClock();
  wall.note(init.wall, now);
  const watched = { self, membership, reports, leadership };
  const entries = new NodeEntries(watched, saved?.nodes ?? {}, stateSavedInThisBoot(init) !== null);
  const serviceHold = new ServiceHold(self, membership, entries, executor);
  const observations = new ObservationTracker(self, generation, membership, reports, executor);
  return {
    self,
    absentNodes: new AbsentNodes(membership, reports, leadership),
    addressHold: new AddressHold(membership, entries, serviceHold),
    serviceHold,
    attributes,
    change,
    codec,
    data: new DataComparison(self, boot),
    entries,
    executor,
    exemption,
    external: new StandbyHealthCheckResultStore(self),
    guard,
    inbox: new DatagramInbox(self, codec, membership),
    leadership,
    settingExpiry: new SettingExpiry(self, runtimeSettings, leadership, wall),
    lifecycle: new Lifecycle(
      membership,
      executor,
      leadership,
      runtimeSettings,
      exemption,
      shutdown,
      new Interruptions(executor, membership, reports),
      new HangRecovery(membership, init.hangTimeout, lease?.heard ?? {}, config, now),
      new PauseRecovery(self, membership, executor),
      () => observations.disksOf(self) ?? [],
    ),
    links: new LocalLinkStateTracker(self, config.links),
    manualControl: new ManualControl(self, executor, reports, runtimeSettings),
    manualStarts: new ManualStarts(self, membership, reports, executor, runtimeSettings),
    membership,
    removed: new RemovedResources(config),
    observations,
    outbox: new Outbox(codec, membership, executor, init),
    throttle: new LoadThrottle(init.processors),
    persistence: new SavedStateWriteTracker(boot, saved?.nodes ?? {}),
    readiness: new ResourceReadinessTracker(self, generation, membership, reports, executor, guard),
    rejoining: new RejoiningNodeTracker(watched),
    replicas: new Replicas({ ...watched, entries, executor, wall }, config, init, now),
    reports,
    standIns: new StandInWatch(self, membership, reports),
    safeguards: new Safeguards(
      config,
      { ...watched, entries },
      saved?.fencing ?? [],
      unfenced,
      random.fork(),
      now,
    ),
    strays: new StrayResourceTracker(self, executor, runtimeSettings),
    transactions: new ConfigTransactions(
      { ...watched, generation, change, entries, executor, wall, runtimeSettings },
      init,
      saved?.revision ?? null,
      now,
    ),
    versions: new PeerVersions(membership, saved?.versions ?? {}),
    wall,
    runtimeSettings,
  };
}
