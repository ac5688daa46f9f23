/**
 * Simulates the devices outside the cluster's hosts: fence devices, the arbiter's store, watchdogs
 * and ping nodes.
 */
import type { ArbiterRequest, ArbiterResponse } from "../../../src/engine/arbiter/mod.ts";
import type { FenceAgentOperation, FenceAgentResult } from "../../../src/engine/fencing/mod.ts";
import type { ServiceToHealthCheckViaVip as Service } from "../../../src/config/mod.ts";
import type { Random } from "../../../src/base/mod.ts";
import {
  instantAfter,
  type NodeName,
  type PingNodeName,
  type ResourceConfig,
} from "../../../src/model/mod.ts";
import type { Effect } from "../../../src/engine/node/mod.ts";
import { ArbiterStore } from "./arbiter_store.ts";
import type { SimulatedCluster, SimulatedDaemon } from "./cluster.ts";
import { SimulatedFenceDevices } from "./fence_devices.ts";
import { SharedDisk } from "./shared_disk.ts";

/** The latencies of the external devices, and the speed of the arbiter's clock. */
export interface DeviceTiming {
  /** The maximum duration of a successful call to a fence device. */
  readonly slowestDevice: number;
  readonly slowestArbiter: number;
  readonly arbiterRate: number;
}

type ExternalEffect = Extract<
  Effect,
  { kind: "runFence" | "askArbiter" | "feedWatchdog" | "ping" | "pingVirtualIps" | "checkServices" }
>;

/** The daemon reads ping replies after this many milliseconds. */
const PING_REPLY = 50;

const CONNECTION_BROKEN: ArbiterResponse = { kind: "failed", why: "the connection broke" };

export const INSTANT_DEVICES: DeviceTiming = {
  slowestDevice: 0,
  slowestArbiter: 0,
  arbiterRate: 1,
};

export class ExternalDevices {
  readonly devices: SimulatedFenceDevices;
  readonly disk = new SharedDisk();
  readonly arbiter: ArbiterStore;
  /** The ping nodes that a host cannot reach, as keys such as `10.0.0.1<n1`. */
  readonly unreachablePings = new Set<string>();
  /**
   * If true, running virtual IPs answer pings. False by default, because hb must stay safe if a
   * firewall drops the pings.
   */
  virtualIpsAnswer = false;
  /** The nodes whose checks of the peer's services get no answer. */
  readonly cutOffFromServices = new Set<NodeName>();

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly random: Random,
    private readonly timing: DeviceTiming,
  ) {
    this.devices = new SimulatedFenceDevices(random.fork(), timing.slowestDevice);
    this.arbiter = new ArbiterStore(timing.arbiterRate);
  }

  repair(): void {
    this.devices.repair();
    this.arbiter.repair();
    this.unreachablePings.clear();
  }

  /**
   * Sets up the simulated devices for a daemon that has just started. It sends the daemon the
   * watchdog's state, and begins the periodic replies of the ping nodes.
   */
  start(name: NodeName, daemon: SimulatedDaemon): void {
    const { watchdog, pings } = this.cluster.config;
    if (watchdog !== null) {
      this.#reportWatchdog(name, daemon, this.cluster.host(name).resetAt !== null);
    }
    for (const { name: ping, interval } of pings) this.#ping(name, daemon, ping, interval);
  }

  #ping(name: NodeName, daemon: SimulatedDaemon, ping: PingNodeName, interval: number): void {
    if (this.cluster.daemons.get(name) !== daemon) return;
    this.#reply(name, daemon, ping);
    this.cluster.onHost(name, interval, () => this.#ping(name, daemon, ping, interval));
  }

  #reply(name: NodeName, daemon: SimulatedDaemon, ping: PingNodeName): void {
    if (this.unreachablePings.has(`${ping}<${name}`)) return;
    this.cluster.receive(name, daemon, { kind: "pingAnswered", ping });
  }

  execute(name: NodeName, daemon: SimulatedDaemon, effect: ExternalEffect): void {
    switch (effect.kind) {
      case "runFence":
        return this.runFence(name, daemon, effect.operation);
      case "askArbiter":
        return this.askArbiter(name, daemon, effect.request);
      case "feedWatchdog":
        return this.feed(name, daemon);
      case "pingVirtualIps":
        return effect.resources.forEach((resource) => this.#pingVirtualIp(name, daemon, resource));
      case "checkServices":
        return effect.services.forEach((service) => this.#checkService(name, daemon, service));
      case "ping":
        for (const ping of daemon.working.pings) {
          this.cluster.onHost(name, PING_REPLY, () => this.#reply(name, daemon, ping.name));
        }
    }
  }

  #pingVirtualIp(name: NodeName, daemon: SimulatedDaemon, { id, params }: ResourceConfig): void {
    const activeNodes = this.cluster.names.filter((node) =>
      this.cluster.host(node).running.has(id)
    );
    if (!this.virtualIpsAnswer || activeNodes.length === 0 || activeNodes.includes(name)) return;
    const reply = { kind: "virtualIpAnswered", address: params["address"] ?? "" } as const;
    this.cluster.onHost(name, PING_REPLY, () => this.cluster.deliver(name, daemon, reply));
  }

  #checkService(name: NodeName, daemon: SimulatedDaemon, { vip, resource }: Service): void {
    const { cluster } = this;
    const holders = cluster.names.filter((node) => cluster.host(node).running.has(vip));
    const answers = !this.cutOffFromServices.has(name) && !holders.includes(name) &&
      holders.map((node) => cluster.host(node)).some((host) =>
        host.frozen === null && host.running.has(resource) && !host.frozenServices.has(resource)
      );
    const answer = { kind: "serviceAnswered", service: resource } as const;
    if (answers) cluster.onHost(name, PING_REPLY, () => cluster.deliver(name, daemon, answer));
  }

  #reportWatchdog(name: NodeName, daemon: SimulatedDaemon, armed: boolean): void {
    const timeout = this.cluster.config.watchdog?.timeout ?? 0;
    const problem = armed ? null : "not fed yet";
    this.cluster.deliver(name, daemon, { kind: "watchdog", state: { armed, timeout, problem } });
  }

  /**
   * Feeds the watchdog. The first call arms it, and it then resets a host that does not feed it in
   * time.
   */
  feed(name: NodeName, daemon: SimulatedDaemon): void {
    const { watchdog } = this.cluster.config;
    if (watchdog === null) return;
    const host = this.cluster.host(name);
    const wasArmed = host.resetAt !== null;
    host.resetAt = instantAfter(this.cluster.now, watchdog.timeout);
    if (wasArmed) return;
    this.#watch(name, watchdog.timeout);
    this.cluster.onHost(name, 0, () => this.#reportWatchdog(name, daemon, true));
  }

  /**
   * Resets the simulated host if its watchdog is not fed in time. The timer stops while the host is
   * paused, like the watchdog of a paused virtual machine.
   */
  #watch(name: NodeName, wait: number): void {
    this.cluster.onHost(name, wait, () => {
      const { resetAt } = this.cluster.host(name);
      if (resetAt === null) return;
      if (resetAt > this.cluster.now) return this.#watch(name, resetAt - this.cluster.now);
      this.cluster.onWatchdog(name);
      this.cluster.reset(name, "its watchdog");
    });
  }

  runFence(name: NodeName, daemon: SimulatedDaemon, operation: FenceAgentOperation): void {
    const { id, device } = operation;
    const { actsAfter, endsAfter, answer } = this.devices.planCall(operation, name);
    let outcome: FenceAgentResult = { kind: "failed", why: "the device did not act" };
    if (actsAfter !== null) {
      this.cluster.onHost(name, actsAfter, () => {
        outcome = device.unfencing
          ? this.disk.act(operation, name)
          : this.#act(operation, `${device.name}, called by ${name}`);
      });
    }
    this.cluster.onHost(name, endsAfter, () => {
      const wall = this.cluster.now;
      this.cluster.deliver(name, daemon, {
        kind: "fenceFinished",
        operation: id,
        outcome: answer ?? outcome,
        wall,
        took: endsAfter,
      });
    });
  }

  #act({ action, device, target }: FenceAgentOperation, by: string): FenceAgentResult {
    if (target === null) return { kind: "done" };
    if (this.devices.behaviours.get(device.name) === "cannotPowerOn") {
      if (action === "on") return { kind: "failed", why: "the server does not power on" };
      if (action === "reboot") action = "off";
    }
    switch (action) {
      case "off":
        this.cluster.cutPower(target, by);
        return { kind: "done" };
      case "on":
        this.cluster.restorePower(target);
        return { kind: "done" };
      case "reboot":
        this.cluster.reset(target, by);
        return { kind: "done" };
      case "status":
        return { kind: this.cluster.host(target).powered ? "done" : "isOff" };
      case "monitor":
        return { kind: "done" };
    }
  }

  /**
   * Sends a request to the arbiter. The simulated etcd store executes it on arrival, even if the
   * response is then lost or late.
   */
  askArbiter(name: NodeName, daemon: SimulatedDaemon, request: ArbiterRequest): void {
    const { timeout = 0, key = "" } = daemon.working.arbiter ?? {};
    const [there, back] = [this.#delay(), this.#delay()];
    const respond = (after: number, answer: ArbiterResponse) =>
      this.cluster.onHost(name, after, () => {
        this.cluster.deliver(name, daemon, {
          kind: "arbiterAnswered",
          request: request.id,
          answer,
        });
      });
    const isTimely = this.arbiter.isReachableFrom(name) && !this.#isLost() &&
      there + back < timeout;
    if (!isTimely) respond(timeout, { kind: "failed", why: `no answer within ${timeout} ms` });
    this.cluster.at(instantAfter(this.cluster.now, there), () => {
      if (!this.arbiter.isReachableFrom(name)) {
        return isTimely ? respond(back, CONNECTION_BROKEN) : undefined;
      }
      const answer = this.arbiter.answer(key, request, this.cluster.now);
      if (isTimely) respond(back, answer);
    });
  }

  /** Returns a one-way delay to the arbiter, which is occasionally 20 times longer than usual. */
  #delay(): number {
    const { slowestArbiter } = this.timing;
    if (slowestArbiter === 0) return 0;
    return slowestArbiter * this.random.next() * (this.random.chance(0.03) ? 20 : 1);
  }

  #isLost(): boolean {
    return this.timing.slowestArbiter > 0 && this.random.chance(0.02);
  }
}
