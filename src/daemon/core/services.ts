/**
 * The services that run beside the engine, such as the watchdog, the arbiter client, pings and
 * alerts. They follow the active configuration.
 */
import { addressesOfVipResources, requirementsOf } from "../../config/mod.ts";
import {
  type AlertConfig,
  type ClusterConfig,
  type Disk,
  type Event,
  type NodeName,
  UNPLUGGED_ATTRIBUTE,
  vipConnectivityAttributeUpdates,
} from "../../model/mod.ts";
import type { ClusterStatusSnapshot, EngineInput } from "../../engine/node/mod.ts";
import {
  type Alert,
  alertForEvent,
  alertForTest,
  type AlertTrial,
  type SupervisedProgramStatus,
  targetsForEvent,
} from "../../views/status/mod.ts";
import { SystemdDropInWriter } from "../agent/unit_overrides.ts";
import { AlertDispatcher } from "../alert/alerts.ts";
import type { Outbox } from "../alert/outbox.ts";
import { findStoppedMailServer } from "../alert/mail.ts";
import { wallNow } from "../../host/system/clock.ts";
import { guard } from "../../host/system/guard.ts";
import { missingSwapProtectionWarning } from "./swap.ts";
import { ArbiterRequestDispatcher } from "../arbiter/etcd.ts";
import { ArbiterWriteChecker } from "../arbiter/write_check.ts";
import { SbdMonitor } from "../fence/sbd_monitor.ts";
import { Watchdog } from "../fence/watchdog.ts";
import { PingNodeMonitor } from "../ping/pings.ts";
import { PeerServices } from "../checks/external/peer_services.ts";
import { VirtualIpPinger } from "../ping/virtual_ip_pings.ts";
import type { NetworkInterfaces } from "../../host/net/interfaces.ts";
import { warnOfFirewalledHeartbeatPorts } from "../../host/facts/closed_link_ports.ts";
import { readText } from "../../host/file/text_file.ts";
import { runHostUtility } from "../../host/process/run_tool.ts";
import { collectHostFacts } from "../../host/facts/host.ts";
import { isVirtualMachine } from "../fence/virtual_machine.ts";
import { DiskWatch } from "../checks/disks/watch.ts";
import { StartPrerequisiteVerifier } from "../checks/readiness/verifier.ts";
import { type CompareFiles, SharedFiles } from "../checks/observe/shared_files.ts";
import { ProgramSupervisor } from "../programs/program_supervisor.ts";
import { StrayCandidateScanner } from "../checks/strays/scanner.ts";
import { NonlocalBind } from "../vip/nonlocal_bind.ts";
import { VipInterfaceMonitor } from "../vip/address_interfaces.ts";
import { UdpFlowSweeper } from "../vip/udp_flows.ts";
import {
  hostAddressTracker,
  missingVipRestorer,
  updateVipsAfterInterfaceChange,
} from "../vip/vip.ts";

const ALERTS = "the alerts";

export class DaemonBackgroundServices {
  readonly arbiter: ArbiterRequestDispatcher;
  readonly arbiterWrites: ArbiterWriteChecker;
  readonly watchdog: Watchdog;
  readonly pings: PingNodeMonitor;
  readonly virtualIpPings: VirtualIpPinger;
  readonly peerServices: PeerServices;
  readonly readiness: StartPrerequisiteVerifier;
  readonly disks: DiskWatch;
  readonly #sharedFiles: SharedFiles;
  readonly #sbd: SbdMonitor;
  readonly udpFlows: UdpFlowSweeper;
  readonly nonlocalBind: NonlocalBind;
  readonly #alerts: AlertDispatcher;
  readonly #units: SystemdDropInWriter;
  readonly #strays: StrayCandidateScanner;
  readonly #programs: ProgramSupervisor;
  readonly #addresses: VipInterfaceMonitor;

  /**
   * @param turn passes one input to the engine.
   * @param post passes an input of a kind that may arrive in bursts, with one input for each
   * resource.
   * @param log writes a message to the log.
   * @param runtime a directory whose content survives a daemon restart, but not a reboot.
   * @param state a directory whose content also survives a reboot.
   */
  constructor(
    private readonly self: NodeName,
    private config: ClusterConfig,
    turn: (input: EngineInput) => void,
    private readonly post: (input: EngineInput) => void,
    private readonly log: (level: "info" | "warning" | "error", text: string) => void,
    runtime: string,
    state: string,
    snapshot: () => ClusterStatusSnapshot,
    compareFiles: CompareFiles,
    disksOf: (node: NodeName) => readonly Disk[],
    newHostName: () => string | null,
  ) {
    const logProblem = (problem: string) => log("warning", problem);
    this.arbiter = new ArbiterRequestDispatcher(
      config.arbiter,
      (request, answer) => turn({ kind: "arbiterAnswered", request, answer }),
    );
    this.arbiterWrites = new ArbiterWriteChecker(log);
    this.watchdog = new Watchdog({
      onState: (state) =>
        void isVirtualMachine().then((isVirtual) =>
          turn({ kind: "watchdog", state: { ...state, ...isVirtual && { isVirtual } } })
        ),
      onWarning: logProblem,
    });
    this.watchdog.configure(config.watchdog);
    this.#sbd = new SbdMonitor(self, (reports) => turn({ kind: "sbd", reports }));
    this.pings = new PingNodeMonitor({
      onAnswer: (ping) => turn({ kind: "pingAnswered", ping }),
      onProblem: logProblem,
    });
    this.virtualIpPings = new VirtualIpPinger(
      self,
      (address) => turn({ kind: "virtualIpAnswered", address }),
      logProblem,
    );
    this.peerServices = new PeerServices((service) => turn({ kind: "serviceAnswered", service }));
    this.#sharedFiles = new SharedFiles(state, compareFiles, logProblem);
    this.readiness = new StartPrerequisiteVerifier(
      self,
      () => collectHostFacts(this.config.keysFile),
      (input) => {
        const renamedTo = input.kind === "readinessVerified" && newHostName();
        turn({ ...input, ...renamedTo && { renamedTo } });
        if (input.kind === "hostObserved") this.#sharedFiles.note(input.facts.files);
      },
      () => requirementsOf(this.config, self),
      () => this.disks.verify(),
      () => this.config,
    );
    this.disks = new DiskWatch(
      self,
      () => this.config,
      (all) => this.readiness.noteDisks(all),
      () => this.config.nodes.flatMap(({ name }) => name === self ? [] : disksOf(name)),
    );
    this.udpFlows = new UdpFlowSweeper(
      () => addressesOfVipResources(this.config.resources),
      logProblem,
    );
    this.#alerts = new AlertDispatcher(logProblem, {
      directory: state,
      stoppedMailServer: () =>
        guard.run(ALERTS, () => findStoppedMailServer(this.config, snapshot)) ?? null,
    });
    this.#units = new SystemdDropInWriter(logProblem);
    this.#strays = new StrayCandidateScanner(
      self,
      (findings) => turn({ kind: "hostScanned", findings }),
      logProblem,
      snapshot,
    );
    this.nonlocalBind = new NonlocalBind(self, log);
    this.nonlocalBind.configure(config);
    this.#programs = new ProgramSupervisor(`${runtime}/run`, log);
    hostAddressTracker.configure(addressesOfVipResources(config.resources), config.links, self);
    this.#addresses = new VipInterfaceMonitor(self, hostAddressTracker, missingVipRestorer, {
      onSwitch: (resource, isOn) =>
        post({ kind: "addressInterface", resource, state: isOn ? "up" : "down" }),
      onConnectivity: (resource, connectivity) => {
        for (const { name, value } of vipConnectivityAttributeUpdates(resource, connectivity)) {
          this.setAttribute(name, value);
        }
      },
      onUnplugged: (isUnplugged) =>
        this.setAttribute(UNPLUGGED_ATTRIBUTE, isUnplugged ? "true" : null),
      onDefaultRoutes: (routes) => this.readiness.noteRoutes(routes),
      onProblem: logProblem,
    }, runtime);
  }

  /** Sets or deletes a transient attribute of this node. */
  setAttribute(name: string, value: string | null): void {
    const request = { kind: "attribute", node: this.self, scope: "reboot", name, value } as const;
    this.post({ kind: "request", id: 0, request, wall: wallNow() });
  }

  /**
   * Starts the services, once the engine can accept their inputs. The constructor has already armed
   * the watchdog.
   */
  start(): void {
    this.pings.configure(this.config.pings);
    this.#sbd.configure(this.config.fencing);
    this.arbiterWrites.configure(this.config.arbiter);
    void this.#units.configure(this.config);
    this.#programs.start(this.config.runs);
    this.readiness.start();
    this.#strays.start(this.config);
    void guard.runAsync(ALERTS, () => this.#alerts.configure(this.config.alerts));
    const swap = guard.run("the swap check", missingSwapProtectionWarning);
    if (swap) this.log("warning", swap);
    void guard.runAsync("the check of the heartbeat ports", () => this.#warnOfFirewall());
  }

  /**
   * Warns if the firewall blocks the ports of the cluster links. It runs in the background, because
   * firewall-cmd is slow.
   */
  async #warnOfFirewall(): Promise<void> {
    const closed = await warnOfFirewalledHeartbeatPorts(this.config, this.self, {
      runTool: (argv, keptBytes) => runHostUtility(argv, undefined, keptBytes),
      readFile: readText,
      hostFacts: collectHostFacts,
    });
    for (const { message } of closed) this.log("warning", message);
  }

  /**
   * The status of the programs that hb supervises on this node, as configured in [[run]] tables.
   */
  get programs(): readonly SupervisedProgramStatus[] {
    return this.#programs.views;
  }

  get failingAlerts(): readonly string[] {
    return this.#alerts.failing;
  }

  /**
   * Applies a new configuration to all services except the arbiter client. That client is
   * configured separately, because during a configuration change it must serve both the old and the
   * new configuration.
   */
  configure(config: ClusterConfig): void {
    this.config = config;
    this.nonlocalBind.configure(config);
    hostAddressTracker.configure(
      addressesOfVipResources(config.resources),
      config.links,
      this.self,
    );
    this.pings.configure(config.pings);
    this.#sbd.configure(config.fencing);
    this.arbiterWrites.configure(config.arbiter);
    this.watchdog.configure(config.watchdog);
    void this.#units.configure(config);
    this.#strays.configure(config);
    this.#programs.configure(config.runs);
    void guard.runAsync(ALERTS, () => this.#alerts.configure(config.alerts));
  }

  /** Sends the alerts for an event. `snapshot` is called only if alerts are configured. */
  sendAlerts(event: Event, snapshot: () => ClusterStatusSnapshot): void {
    const alerts = targetsForEvent(event, this.config.alerts);
    if (alerts.length === 0) return;
    void guard.runAsync(ALERTS, async () => {
      const alert = alertForEvent(event, snapshot());
      if (alert !== null) await this.#alerts.send(alert, alerts);
    });
  }

  testAlert(name: string, id: string, self: NodeName): AlertTrial | null {
    const target = this.config.alerts.find((alert) => alert.name === name);
    return target ? this.#alerts.test(alertForTest(this.config.name, self), target, id) : null;
  }

  /** Sends an alert to `targets`, and resolves when the outbox has saved it, or has failed to. */
  sendAlert(alert: Alert, targets: readonly AlertConfig[]): Promise<void> {
    void guard.runAsync(ALERTS, () => this.#alerts.send(alert, targets));
    return this.outbox.flush();
  }

  get outbox(): Outbox {
    return this.#alerts.outbox;
  }

  settleAlerts(): Promise<void> {
    return guard.runAsync(ALERTS, () => this.#alerts.settle());
  }

  /**
   * Updates the services that depend on this host's network interfaces. Call it whenever the
   * interfaces may have changed.
   */
  review(interfaces: NetworkInterfaces): void {
    updateVipsAfterInterfaceChange(interfaces);
    this.readiness.noteInterfaceChange();
    this.#strays.review(interfaces);
    this.#addresses.review(interfaces, this.config);
  }

  /**
   * Performs the slow part of the daemon's shutdown. It releases the arbiter's vote, and waits for
   * the programs from `[[run]]` tables to exit.
   */
  async leave(): Promise<void> {
    this.readiness.close();
    this.disks.close();
    this.#sharedFiles.close();
    this.#strays.close();
    await Promise.all([this.arbiter.close(), this.#programs.close()]);
  }

  /** Call it after `close`, because it can wait for a mail server. */
  closeAlerts(): Promise<void> {
    return guard.runAsync(ALERTS, () => this.#alerts.close());
  }

  /**
   * Closes all other services, and disarms the watchdog if that is safe.
   * @param isIdle false if a resource could not be stopped. The watchdog then stays armed, because
   * nothing monitors that resource any more.
   */
  close(isIdle: boolean): void {
    this.pings.close();
    this.virtualIpPings.close();
    this.peerServices.close();
    this.#sbd.close();
    void this.arbiterWrites.close();
    this.#units.close();
    this.#addresses.close();
    this.udpFlows.close();
    this.nonlocalBind.close();
    if (isIdle) return this.watchdog.disarm();
    if (!this.watchdog.isArmed) return;
    this.log(
      "error",
      "Watchdog left armed: some resources could not be stopped, so the watchdog will reset " +
        "this host soon",
    );
  }
}
