/**
 * The daemon: connects the engine to this host's clocks, links, agents, files and sockets. It
 * starts in this order:
 *
 * 1. The caller loads cluster.toml and the keys, and opens the state directory.
 * 2. The constructor creates the engine.
 * 3. `start` opens the control socket and the links, and starts the engine.
 * 4. It begins to read the agents' meta-data in the background.
 * 5. It opens the status port and sends `READY` to systemd.
 *
 * A startup error ends the daemon before it has sent anything except its early heartbeat
 * (`early_heartbeat.ts`). After startup, it exits only when the engine decides to, or on a bug
 * outside the guard (`base/guard.ts`).
 */
import type { AgentTraitsMap } from "../../engine/executor/mod.ts";
import { type Guarantee, guaranteesOf } from "../../config/mod.ts";
import { describeBug, type Result } from "../../base/mod.ts";
import type { ClusterConfig, LogConfig, NodeName } from "../../model/mod.ts";
import {
  chooseStartupConfig,
  type Effect,
  type EngineExitCode,
  type Event,
  Node,
} from "../../engine/node/mod.ts";
import {
  addConfigRevisionRoutes,
  addEventRoutes,
  createControlApp,
  createStatusHttpApp,
  describeInternalError,
  isNodeUp,
  RECHECK_FAILOVER_STATUS_URL_PATH,
  renderStatusPageUpdate,
  type StatusDocument,
} from "../../views/status/mod.ts";
import { AgentTraitsCache } from "../agent/metadata.ts";
import { ownUnit } from "./own_unit.ts";
import { probeLiveState } from "../agent/start_guard/live_states.ts";
import { StartGuards } from "../agent/start_guard/start_guard.ts";
import { ConditionWatcher } from "../alert/condition_watcher.ts";
import { IncidentWatcher } from "../alert/incident_watcher.ts";
import { ExternalCheckScheduler } from "../checks/external/monitor.ts";
import { handleUncaughtErrors } from "../../host/system/own_process.ts";
import type { DaemonSignals } from "../../host/system/signals.ts";
import { bootId, bootNow, wallNow } from "../../host/system/clock.ts";
import { guard } from "../../host/system/guard.ts";
import type { LoadedConfigAndKeys } from "./cluster_files.ts";
import { type ControlServer, openControlSocket } from "../http/control_server.ts";
import {
  absolutePath,
  buildAgentExecutionEnvironment,
  buildFenceAgentPathsAndNames,
  type DaemonOptions,
  type DaemonPaths,
} from "./paths.ts";
import { LocalEventAndStatusStore } from "./node_history.ts";
import { ClusterEventHistory } from "./cluster_history.ts";
import { Driver } from "./driver.ts";
import { FailoverReadinessMonitor } from "./failover_monitor.ts";
import { runConfigFileTask } from "./file_task.ts";
import { hangTimeout, type HangWatchdog } from "./hang_watchdog.ts";
import { IncidentCache } from "../http/incident_cache.ts";
import { LiveStatusFeed } from "../http/live_feed.ts";
import { type Logger, openLogger } from "../log/log.ts";
import { logSummaryKeyOf, SummarizingEventLog } from "../log/mass_events.ts";
import { workQueue } from "../../host/system/work_queue.ts";
import type { DaemonStateAfterEarlyHeartbeat } from "./early_heartbeat.ts";
import type { Heartbeat3Identity } from "../state/heartbeat_files.ts";
import { ConfigSourceTexts, SAVED_CONFIG_UNUSABLE_WARNING } from "../state/saved_config.ts";
import { ConfigHistory } from "../state/config_history.ts";
import { LeaseFile } from "../state/lease_file.ts";
import { LinkManager } from "../link/links.ts";
import { NotifyScriptDispatcher } from "../notify/notifier.ts";
import { createClusterEngine } from "./make_engine.ts";
import { ConfigReloader } from "./reloader.ts";
import {
  awaitPendingDiskWrites,
  checkResourcesSurviveDaemonRestart,
  checkResourcesSurviveReexec,
} from "./restart.ts";
import { notifySystemd } from "../log/systemd.ts";
import { createHostPowerControl, selfFenceHost } from "../fence/panic.ts";
import { prefetchAndLockProgramPages } from "../../host/system/realtime.ts";
import { adviseOnPerl } from "../agent/perl.ts";
import { verifyCrmAttributeIsRunnable } from "../agent/tools.ts";
import { AgentRunner } from "../agent/run_agent.ts";
import { DiskOperations } from "../checks/disks/operations.ts";
import { FenceOperationRunner } from "../fence/run_fence.ts";
import { detectWatchdogResetOncePerBoot } from "../fence/watchdog_reset.ts";
import { CrashLoopBackoff } from "../state/crash_loop.ts";
import type { OpenedStateDirectory, StateDirectoryWriter } from "../state/state.ts";
import { StatusHttpServer } from "../http/status_endpoint.ts";
import { withPacemakerToolEndpoint } from "../http/tool_endpoint.ts";
import { DutyRunner } from "../databases/pgsql/duty_runner.ts";
import { Databases } from "../databases/databases.ts";
import { serviceStateOf } from "../vip/drain_view.ts";
import { Drainer } from "../vip/drainer.ts";
import { AddressStandIns } from "../vip/stand_in/mod.ts";
import { runOnDrain } from "../checks/readiness/on_drain.ts";
import { missingVipRestorer } from "../vip/vip.ts";
import { newHostNameIfRenamed } from "./node_name.ts";
import { EarlyHeartbeatDataWriter } from "./restart_hint_writer.ts";
import { DaemonBackgroundServices } from "./services.ts";
import { ConfigFileDriftWatcher } from "./unloaded_file.ts";

/** The exit status after an internal error: EX_SOFTWARE of sysexits(3). */
export const EXIT_INTERNAL_ERROR = 70;

/** A committed revision that runs in place of cluster.toml. */
export interface StandIn {
  readonly id: string;
  readonly text: string;
  readonly config: ClusterConfig;
}

export class Daemon {
  readonly #self: NodeName;
  readonly #store: StateDirectoryWriter;
  readonly #driver: Driver;
  readonly #catalog: AgentTraitsCache;
  readonly #disks: DiskOperations;
  readonly #runner: AgentRunner;
  readonly #startGuards: StartGuards;
  readonly #drainer: Drainer;
  /** Null in a Heartbeat 3 cluster. */
  readonly #standIns: AddressStandIns | null;
  readonly #links: LinkManager;
  readonly #services: DaemonBackgroundServices;
  readonly #notifier: NotifyScriptDispatcher;
  readonly #conditions: ConditionWatcher;
  readonly #incidents: IncidentWatcher;
  readonly #duties: DutyRunner;
  readonly #databases: Databases;
  readonly #external: ExternalCheckScheduler | null;
  /**
   * Checks whether the resources could fail over. Null if this node is part of a Heartbeat 3
   * cluster, because hb does not place resources there.
   */
  readonly #failover: FailoverReadinessMonitor | null;
  readonly #lease: LeaseFile;
  readonly #restartHint: EarlyHeartbeatDataWriter;
  readonly #endpoint: StatusHttpServer;
  readonly #nodeHistory: LocalEventAndStatusStore;
  readonly #clusterHistory: ClusterEventHistory;
  readonly #history: ConfigHistory;
  readonly #reloader: ConfigReloader;
  readonly #unloadedFile: ConfigFileDriftWatcher;
  readonly #events = new SummarizingEventLog((level, text) => {
    this.#logger[level](text);
    if (level !== "debug") notifySystemd("STATUS", text);
  });
  readonly #texts = new ConfigSourceTexts();
  readonly #end = Promise.withResolvers<number>();
  #config: ClusterConfig;
  /**
   * The split-brain guarantees of the active configuration, as shown in the status. They are
   * cached, because agents request the status a dozen times in a row.
   */
  #guarantees: readonly Guarantee[];
  #logger: Logger;
  #control: ControlServer | null = null;
  /** The reason why the engine rejected the file that is being loaded, or null if it did not. */
  #refusal: string | null = null;
  /** Resolves when the HTTP status server has applied the active configuration. */
  #configured: Promise<void> = Promise.resolve();

  constructor(
    private readonly options: DaemonOptions,
    private readonly paths: DaemonPaths,
    private files: LoadedConfigAndKeys,
    standIn: StandIn | null,
    { store, generation, saved, config: kept }: OpenedStateDirectory,
    private readonly crashLoop: CrashLoopBackoff,
    private readonly hangWatchdog: HangWatchdog,
    private readonly signals: DaemonSignals,
    earlyHeartbeat: DaemonStateAfterEarlyHeartbeat | null,
    heartbeat: Heartbeat3Identity | null,
  ) {
    const { config: file, text, keys, self } = files;
    this.#self = self;
    this.#texts.note(file, text);
    const before = kept === null ? null : this.#texts.parse(kept, self);
    if (standIn !== null) this.#texts.note(standIn.config, standIn.text);
    const resumed = chooseStartupConfig(standIn?.config ?? file, before);
    const { config } = resumed;
    this.#config = config;
    this.#guarantees = guaranteesOf(config);
    this.#store = store;
    this.#logger = openLogger(config.log, self);
    guard.onBug = (bug, thrown) => this.#logBug(describeInternalError(bug), thrown);
    this.#nodeHistory = new LocalEventAndStatusStore(
      paths,
      self,
      config,
      () => this.#document(),
      (warning) => this.#logger.warning(warning),
    );
    this.#clusterHistory = new ClusterEventHistory(paths.state, {
      config: () => this.#config,
      snapshot: () => this.#driver.snapshot(),
      send: (to, message) => this.#driver.turn({ kind: "sendTransfer", to, message }),
      tail: (bytes) => this.#nodeHistory.tail(bytes),
      wall: wallNow,
    });
    this.#history = new ConfigHistory(
      paths.state,
      absolutePath(options.config),
      (warning) => this.#logger.warning(warning),
    );
    if (kept !== null && before === null) this.#logger.warning(SAVED_CONFIG_UNUSABLE_WARNING);
    this.#links = earlyHeartbeat?.links ?? new LinkManager();
    this.#services = new DaemonBackgroundServices(
      self,
      config,
      (input) => this.#driver.turn(input),
      (input) => this.#driver.post(input),
      (level, text) => this.#logger[level](text),
      paths.runtime,
      paths.state,
      () => this.#driver.snapshot(),
      (files) => this.#driver.compareFiles(files),
      (node) => this.#driver.disksOf(node),
      () => newHostNameIfRenamed(this.options),
    );
    this.#notifier = new NotifyScriptDispatcher(
      self,
      `${paths.runtime}/notify-states`,
      () => this.#driver.snapshot(),
      (level, text) => this.#logger[level](text),
    );
    this.#conditions = new ConditionWatcher(paths.state, {
      now: bootNow,
      document: () => this.#document(),
      alerts: () => this.#config.alerts,
      send: (alert, targets) => this.#services.sendAlert(alert, targets),
      log: (level, text) => this.#logger[level](text),
    });
    this.#incidents = new IncidentWatcher({
      outbox: this.#services.outbox,
      now: bootNow,
      wall: wallNow,
      snapshot: () => this.#driver.snapshot(),
      config: () => this.#config,
      timeline: () => this.#clusterHistory.recent(),
      alerts: () => this.#config.alerts,
      send: (alert, targets) => this.#services.sendAlert(alert, targets),
    });
    missingVipRestorer.supervisor = {
      mayClaim: (resource) => this.#driver.mayClaimAddress(resource),
      hasOnlinePeer: () =>
        this.#driver.snapshot().nodes.some(({ name, standing }) =>
          name !== self && standing === "online"
        ),
      onLost: (resource) =>
        this.#driver.post({ kind: "addressInterface", resource, state: "down" }),
      log: (text, subject) => this.#events.log("warning", text, subject),
    };
    this.#links.watchInterfaces((interfaces) => this.#services.review(interfaces));
    this.#external = heartbeat !== null ? null : new ExternalCheckScheduler(self, config, {
      snapshot: () => this.#driver.snapshot(),
      report: (report) => this.#driver.turn({ kind: "externalChecks", report }),
    });
    this.#catalog = new AgentTraitsCache(
      paths.state,
      (agents) => this.#driver.turn({ kind: "agents", agents }),
      (warning) => this.#logger.warning(warning),
    );
    this.#drainer = new Drainer(self, () => this.#config, {
      peers: () =>
        this.#driver.snapshotOfStep().nodes.filter((node) => node.name !== self && isNodeUp(node))
          .map(({ name, attributes, state }) => ({
            name,
            attributes: attributes.transient,
            isJoining: state === "joining",
          })),
      isReleasing: () => this.#driver.snapshotOfStep().phase === "releasing",
      stateOf: (id) => serviceStateOf(id, this.#driver.snapshotOfStep()),
      dismissClients: (service, isDue) =>
        runOnDrain(service, {
          isDue,
          resources: this.#config.resources,
          compareFiles: this.#driver.compareFiles,
          log: (level, text) => this.#logger[level](text),
        }),
      setAttribute: (name, value) => this.#services.setAttribute(name, value),
      report: (event) => this.#report(event),
      log: (text) => this.#logger.warning(text),
    });
    this.#duties = new DutyRunner(paths.socket, {
      config: () => this.#config,
      snapshot: () => this.#driver.snapshot(),
      request: (request) => this.#driver.post({ kind: "request", id: 0, request, wall: wallNow() }),
      log: (level, text) => this.#logger[level](text),
      pgsql: (id) => this.#databases.pgsql(id),
    });
    const agents = buildAgentExecutionEnvironment(config.name, self, paths);
    this.#databases = new Databases(self, {
      agents,
      config: () => this.#config,
      snapshot: () => this.#driver.snapshot(),
      report: (facts) => this.#driver.post({ kind: "databases", facts }),
      warn: (text) => this.#logger.warning(text),
    });
    this.#disks = new DiskOperations(
      this.#services.disks,
      agents,
      (text) => this.#logger.warning(text),
      (id) => {
        const isBlocked = this.#driver.snapshot().units.some(({ isDiskBusy, resources }) =>
          isDiskBusy && resources.some((one) => one.id === id)
        );
        const [local] = isBlocked && engine instanceof Node
          ? engine.localControl((one) => one === id, bootNow())
          : [];
        const isIdle = local?.phase === "stopped" && !local.isManual;
        return isIdle ? this.#config.resources.find((one) => one.id === id) : undefined;
      },
    );
    this.#runner = new AgentRunner(
      agents,
      (operation, outcome, took) =>
        this.#driver.post({ kind: "agentFinished", operation, outcome, wall: wallNow(), took }),
      (resource) => this.#driver.post({ kind: "processEnded", resource }),
      ({ level, text }) => this.#logger[level](text),
      {
        around: (operation, run) =>
          (this.#standIns?.standby ?? this.#drainer).around(operation, run),
      },
      {
        around: async (operation, run) => {
          await this.#startGuards.prepare(operation);
          return await this.#disks.around(operation, () => this.#databases.around(operation, run));
        },
        after: (operation) => this.#databases.after(operation),
      },
    );
    const fencer = new FenceOperationRunner(
      buildFenceAgentPathsAndNames(config.name, self),
      (operation, outcome, took) =>
        this.#driver.turn({ kind: "fenceFinished", operation, outcome, wall: wallNow(), took }),
      (problem) => this.#logger.error(problem),
    );
    this.#lease = new LeaseFile(paths.runtime, bootId());
    this.#restartHint = new EarlyHeartbeatDataWriter(store, paths.runtime, options.version);
    this.#reloader = new ConfigReloader(options, paths.runtime, {
      logger: () => this.#logger,
      upgrade: (beforeExec) => this.#upgrade(beforeExec),
      load: (files, isFile) => this.#load(files, isFile),
    });
    this.#unloadedFile = new ConfigFileDriftWatcher(options.config, () => this.files.text);
    const engine = createClusterEngine({
      resumed,
      text,
      standIn: standIn?.id ?? null,
      self,
      generation,
      keys,
      version: options.version,
      saved,
      lease: this.#lease.read(),
      hangTimeout: this.hangWatchdog.expiredTimeout(config.deadtime),
      earlyHeartbeatAt: earlyHeartbeat?.at ?? null,
      heartbeat,
    });
    this.#standIns = engine instanceof Node
      ? new AddressStandIns(self, () => this.#config, engine, this.#drainer, {
        offer: (offers) => this.#driver.post({ kind: "standInOffers", offers }),
        mayClaim: (id) => this.#driver.mayClaimAddress(id),
        snapshot: () => this.#driver.snapshotOfStep(),
        setAttribute: (name, value) => this.#services.setAttribute(name, value),
        report: (event) => this.#report(event),
      })
      : null;
    this.#startGuards = new StartGuards(self, absolutePath(paths.state), {
      control: (which) =>
        engine instanceof Node ? engine.localControl(which, bootNow()) : undefined,
      mounts: () => this.#services.disks.unmanaged(),
      ownUnit,
      probe: (id) => probeLiveState(this.#config, id, agents),
      holdsDisk: (id) => this.#services.disks.holdsDisk(id),
      report: (resource, live) => {
        this.#driver.post({ kind: "liveState", resource, live });
        this.#services.disks.scanSoon();
      },
      warn: (problem) => this.#logger.warning(problem),
    });
    this.#driver = new Driver(engine, {
      now: bootNow,
      wall: wallNow,
      send: (datagram, to, kind, confirmed) => this.#links.send(datagram, to, kind, confirmed),
      waiting: () => this.#links.waiting(),
      runAgent: (operation) => {
        if (operation.action === "start") this.#services.nonlocalBind.ensure();
        return this.#runner.run(operation);
      },
      cancelAgent: (operation) => this.#runner.cancel(operation),
      runFence: (operation) => fencer.run(operation),
      askArbiter: (request) => this.#services.arbiter.ask(request),
      feedWatchdog: () => this.#services.watchdog.feed(),
      progress: () => {
        this.#noteProgress();
        this.#startGuards.review();
        this.#standIns?.review();
        if (engine instanceof Node) this.#nodeHistory.noteNews(engine.news);
      },
      ping: () => this.#services.pings.askAll(),
      checkServices: (services) => this.#services.peerServices.ask(services, this.#drainer),
      pingVirtualIps: (resources) => this.#services.virtualIpPings.ask(resources),
      verifyReadiness: (resources, isRequested) =>
        void this.#services.readiness.verify(resources, isRequested),
      searchDisks: () => void this.#services.readiness.answerSearch(this.#services.disks.search()),
      scanFiles: (request) => this.#services.readiness.scanFiles(request),
      watchSites: (interest) => this.#services.readiness.watchSites(interest),
      cleanUp: (resource) => this.#disks.cleanUp(resource),
      transferReceived: (from, message) => this.#clusterHistory.transfers.receive(from, message),
      panic: (why) => this.#panic(why),
      persist: (state) => store.save(state),
      keepsEntries: () => store.marker.mayExist,
      config: (effect) => this.#applyConfigEffect(effect),
      file: (task) =>
        runConfigFileTask(task, options.config, {
          validate: (text) => this.#reloader.validate(text),
          activate: (text) => this.#reloader.activate(text),
          reload: () => this.#reloader.apply(),
        }),
      revision: (revision, text) => this.#history.record(revision, text),
      lease: (left) => this.#lease.write(left),
      report: (event) => this.#report(event),
      exit: (code) => void this.#finish(code),
      crash: (error) => this.#crash(error),
    });
    this.#failover = engine instanceof Node ? this.#monitorFailover(engine) : null;
    this.#links.listen({
      onDatagram: (link, bytes) => {
        const { accepted } = engine;
        this.#driver.turn({ kind: "datagram", link, bytes });
        return engine.accepted > accepted;
      },
      onFlood: (warning) => this.#logger.warning(warning),
      onState: (link, state, why) => this.#driver.turn({ kind: "linkState", link, state, why }),
    });
    const incidents = new IncidentCache(() => this.#clusterHistory.recent());
    const feed = new LiveStatusFeed(() =>
      renderStatusPageUpdate(this.#document(), incidents.peek())
    );
    this.#endpoint = new StatusHttpServer(
      createStatusHttpApp(() => this.#document(), [], () => feed.open(), () => incidents.get())
        .fetch,
      (problem) => this.#logger.error(problem),
    );
  }

  #monitorFailover(engine: Node): FailoverReadinessMonitor {
    return new FailoverReadinessMonitor(this.#self, {
      input: () => {
        const input = engine.failoverInput(bootNow());
        return this.#services.arbiterWrites.result?.problem
          ? { ...input, hasArbiter: false }
          : input;
      },
      settled: (view) => this.#standIns?.holder.offer(view),
      report: (event) => this.#report(event),
    });
  }

  /** Resolves to the exit status when the shutdown is complete. */
  get ended(): Promise<number> {
    return this.#end.promise;
  }

  /** Starts the daemon. Returns null on success, or the reason why it cannot run. */
  async start(
    warnings: readonly string[],
    standIn: Result<StandIn, string> | null,
  ): Promise<string | null> {
    for (const warning of warnings) this.#logger.warning(warning);
    const app = createControlApp(
      () => this.#document(),
      (request, by) => this.#driver.request(request, by),
      {
        config: () => this.#texts.of(this.#config),
        loaded: () => this.files.text,
        clusterState: () => this.#driver.clusterState(),
        uid: Deno.uid(),
        testAlert: (name, id) => this.#services.testAlert(name, id, this.#self),
      },
    );
    addConfigRevisionRoutes(app, this.#history, Deno.uid());
    addEventRoutes(app, this.#clusterHistory);
    const handler = withPacemakerToolEndpoint(
      (request, caller) => {
        if (request.url.endsWith(RECHECK_FAILOVER_STATUS_URL_PATH)) this.#failover?.refresh();
        return app.fetch(request, caller);
      },
      () => this.#document(),
      (call) => this.#runner.logRefusal(call),
    );
    // The engine's first step can hang too.
    this.#noteProgress();
    await this.hangWatchdog.enabled();
    const control = await openControlSocket(this.paths.socket, handler);
    if (!control.ok) {
      this.hangWatchdog.suspend();
      return control.problem;
    }
    this.#control = control.value;
    this.#links.configure(this.#config.links, this.#self);
    handleUncaughtErrors((text) => this.#logger.warning(text), (error) => this.#crash(error));
    this.#store.saveAccepted(this.files.text);
    if (standIn !== null) this.#reloader.logActivation(standIn.ok ? null : standIn.problem);
    void guard.runAsync("the report of a hang", async () => {
      const hang = await this.hangWatchdog.previousHang();
      if (hang !== null) this.#report(hang);
    });
    this.#standIns?.standby.start();
    this.#driver.start();
    const own = this.#driver.snapshotOfStep().nodes.find(({ name }) => name === this.#self);
    this.#drainer.start(own?.attributes.transient ?? {});
    workQueue.beforeSlice = () => this.#driver.wakeIfDue();
    const reset = detectWatchdogResetOncePerBoot(this.paths.runtime);
    if (reset !== null) this.#report(reset);
    void prefetchAndLockProgramPages();
    this.#reloader.start(this.files, this.#learnAgents());
    this.#services.start();
    this.#startGuards.configure(this.#config);
    this.#notifier.configure(this.#config);
    this.#external?.configure(this.#config);
    this.#failover?.start();
    this.#unloadedFile.start();
    this.#conditions.start();
    this.#incidents.start();
    this.#duties.configure();
    this.#databases.configure();
    this.#nodeHistory.follow(() => this.#driver.snapshot());
    await this.#configureStatus(this.#config);
    notifySystemd("READY");
    void this.signals.shutdown.then(() => this.#leave());
    this.signals.onReload(() => void this.#reloader.reload());
    void this.#restartHint.prepare(this.#config, this.files);
    void guard.runAsync("the test of crm_attribute", () => this.#testTools());
    return null;
  }

  #noteProgress(): void {
    this.hangWatchdog.feed(hangTimeout(this.#config.deadtime, this.#services.watchdog.timeout));
  }

  /**
   * Reads the resource agents' meta-data. This is slow, so it runs only after the first heartbeat.
   * Otherwise the peers could declare a restarted daemon dead in the meantime.
   */
  async #learnAgents(): Promise<void> {
    const resources = [...this.#config.resources, ...this.files.config.resources];
    const agents = await this.#askAgents({ ...this.#config, resources });
    this.#driver.turn({ kind: "agents", agents });
  }

  async #testTools(): Promise<void> {
    if (!this.#config.resources.some(({ agent }) => agent.class === "ocf")) return;
    for (const advice of adviseOnPerl(this.#config)) this.#logger.warning(advice);
    const problem = await verifyCrmAttributeIsRunnable(this.paths.tools);
    if (problem !== null) this.#logger.warning(problem);
  }

  #askAgents({ name, resources }: ClusterConfig): Promise<AgentTraitsMap> {
    return this.#catalog.load(
      resources,
      buildAgentExecutionEnvironment(name, this.#self, this.paths),
    );
  }

  #document(): StatusDocument {
    const snapshot = this.#driver.snapshot();
    return {
      madeAt: wallNow(),
      madeBy: this.#self,
      version: this.options.version,
      snapshot: {
        ...snapshot,
        counters: {
          ...snapshot.counters,
          ...this.#links.counters(),
          "turnedOut.status": this.#endpoint.rejected,
          "turnedOut.control": this.#control?.rejected ?? 0,
        },
      },
      ...this.#nodeHistory.statusFields,
      loopTurnedAgo: this.#driver.turnedAgo(),
      deadtime: this.#config.deadtime,
      promises: this.#guarantees,
      addressRepairs: Object.fromEntries(missingVipRestorer.counts),
      programs: this.#services.programs,
      failingAlerts: this.#services.failingAlerts,
      rejected: this.#reloader.rejected,
      hasUnloadedFile: this.#unloadedFile.exists,
      changedHostName: newHostNameIfRenamed(this.options),
      ...this.#failover && { failover: this.#failover.view },
      internalErrors: guard.bugs,
      arbiterWriteCheck: this.#services.arbiterWrites.result,
    };
  }

  #report(event: Event): void {
    if (event.kind === "configRefused") this.#refusal = event.why;
    const level = guard.run("the event log", () => {
      const { level, text } = this.#nodeHistory.add(event);
      this.#events.log(level, text, logSummaryKeyOf(event));
      return level;
    });
    this.#services.sendAlerts(event, () => this.#driver.snapshotOfStep());
    this.#services.udpFlows.onEvent(event);
    if (level === "debug") return;
    this.#notifier.onEvent(event);
    this.#conditions.onEvent(event);
    this.#incidents.onEvent(event);
  }

  async #leave(): Promise<void> {
    notifySystemd("STOPPING");
    const restart = await checkResourcesSurviveDaemonRestart(
      this.options,
      this.#config,
      this.#lease.read(),
    );
    if (restart !== null) {
      const why = restart.why ?? await this.#prepareRestart();
      if (why === null) {
        this.hangWatchdog.suspend();
        Deno.exit(0);
      }
      this.#logger.warning(`Restart requires moving resources off this node first: ${why}`);
    }
    const conditions = guard.run("the shutdown warning", () => this.#driver.snapshot().conditions);
    const risk = conditions?.find(({ code }) => code === "peer_needed_after_reboot");
    if (risk !== undefined) this.#logger.warning(risk.text);
    this.#driver.turn({ kind: "leave" });
  }

  /**
   * Flushes pending writes before the daemon restarts. It also logs a `restarting` event, which
   * tests that the disk works. Returns null if the process may exit and leave its resources
   * running, or else the reason why it may not.
   */
  async #prepareRestart(): Promise<string | null> {
    await this.#services.settleAlerts();
    this.#events.flush();
    this.#report({ kind: "restarting" });
    this.crashLoop.forget();
    return await awaitPendingDiskWrites([
      this.#store.idle(),
      this.#nodeHistory.idle(),
      this.#history.idle(),
      this.#conditions.idle(),
      this.#logger.idle(),
    ]);
  }

  async #upgrade(beforeExec: () => void): Promise<string | null> {
    const update = await checkResourcesSurviveReexec(
      this.options,
      this.#config,
      this.#lease.read(),
    );
    if (update === null) return null;
    if (update.why !== null) return update.why;
    return await this.#prepareRestart() ?? await this.signals.reexec(() => {
      beforeExec();
      this.hangWatchdog.handOver();
    });
  }

  async #load(files: LoadedConfigAndKeys, isFile: boolean): Promise<string | null> {
    const { config, text, keys, warnings } = files;
    this.#texts.note(config, text);
    const agents = await this.#askAgents(config);
    for (const warning of warnings) this.#logger.warning(warning);
    this.#refusal = null;
    this.#driver.turn({ kind: "reconfigure", config, keys, agents, text: isFile ? text : null });
    if (this.#refusal !== null) return this.#refusal;
    if (isFile) {
      this.files = files;
      this.#store.saveAccepted(text);
      this.#restartHint.note(this.#config, this.files);
    }
    await this.#configured;
    return null;
  }

  /**
   * Applies and saves the active configuration. Links and the arbiter are set up from
   * `effect.working`, which during a configuration change also includes those of the new
   * configuration.
   */
  #applyConfigEffect(effect: Effect & { kind: "config" }): Promise<string | null> {
    const { working, active } = effect;
    this.#links.configure(working.links, this.#self);
    this.#services.arbiter.configure(working.arbiter);
    if (active !== this.#config) this.#configure(active);
    return this.#store.saveConfig(this.#texts.print(effect));
  }

  #configure(config: ClusterConfig): void {
    this.#logAs(config.log);
    this.#config = config;
    this.#guarantees = guaranteesOf(config);
    this.#restartHint.note(this.#config, this.files);
    this.#services.configure(config);
    this.#startGuards.configure(config);
    this.#notifier.configure(config);
    this.#external?.configure(config);
    this.#nodeHistory.configure(config);
    this.#duties.configure();
    this.#databases.configure();
    this.#configured = this.#configured.then(() => this.#configureStatus(config));
  }

  #configureStatus({ status, nodes }: ClusterConfig): Promise<void> {
    return this.#endpoint.configure(status, nodes.map(({ name }) => name));
  }

  #logAs(log: LogConfig): void {
    if (JSON.stringify(log) === JSON.stringify(this.#config.log)) return;
    this.#logger.close();
    this.#logger = openLogger(log, this.#self);
  }

  #panic(why: string): void {
    const logProblem = (problem: string) => this.#logger.error(problem);
    logProblem(`Self-fencing this host now: ${why}`);
    selfFenceHost(
      this.#config.fencing.panic,
      createHostPowerControl(buildFenceAgentPathsAndNames(this.#config.name, this.#self)),
      logProblem,
    );
  }

  /** Shuts down all components. The links close last, after the final heartbeat has been sent. */
  async #finish(code: EngineExitCode): Promise<void> {
    // The engine has ended, and the rest may wait long for disks and scripts.
    this.hangWatchdog.suspend();
    this.#external?.close();
    this.#failover?.close();
    this.#unloadedFile.close();
    this.#conditions.close();
    this.#incidents.close();
    this.#duties.close();
    this.#disks.close();
    this.#standIns?.standby.close();
    const guardsClosed = this.#startGuards.close(code !== "again");
    this.#databases.close();
    this.#events.flush();
    this.#nodeHistory.close();
    await this.#configured;
    await Promise.all([
      this.#control?.close(),
      this.#endpoint.close(),
      this.#catalog.close(),
      this.#store.close(code !== "again"),
      awaitPendingDiskWrites([this.#history.idle(), this.#conditions.idle()]),
      this.#drainer.close(),
      this.#services.leave(),
    ]);
    this.#links.close();
    this.#lease.close();
    this.#services.close(code !== 1);
    // Wait for the notify scripts only after closing the services, which normally disarms the
    // watchdog. Otherwise a slow script could let the watchdog reset the host.
    await Promise.all([this.#notifier.close(), this.#services.closeAlerts(), guardsClosed]);
    this.crashLoop.forget();
    if (code !== "again") return this.#end.resolve(code);
    const problem = await this.signals.reexec(() => this.hangWatchdog.handOver());
    this.#logger.error(`Cannot re-execute the daemon: ${problem}`);
    this.#end.resolve(1);
  }

  /**
   * Exits without cleanup, because the engine cannot be trusted after a bug. The other nodes take
   * over.
   */
  #crash(error: unknown): never {
    this.#logBug(
      `Internal error: ${describeBug(error)}. hb is exiting without stopping its resources. ` +
        `Please report this bug with this line, the hb version (${this.options.version}) and ` +
        "the preceding log",
      error,
    );
    this.crashLoop.note(`internal error in hb: ${describeBug(error)}`);
    Deno.exit(EXIT_INTERNAL_ERROR);
  }

  #logBug(text: string, error: unknown): void {
    this.#logger.error(text);
    if (Deno.env.get("HB_DEBUG") === "1" && error instanceof Error) {
      this.#logger.error(error.stack ?? error.message);
    }
  }
}
