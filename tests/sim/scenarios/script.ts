/**
 * Runs scenario scripts on a simulated cluster with real engines. All durations are fixed, so the
 * output is exact: a start takes 100 ms, a stop 50 ms, a monitor 10 ms, a fence device 500 ms, a
 * boot 5 s, and a datagram no time.
 *
 * The commands, separated here by `·`:
 *
 *     nodes 2 · cluster auto_failback = true · defaults migration_threshold = 3
 *     node n3 witness = true
 *     group web vip nginx prefer n1 · alone db · toml [[clone]] (a literal line of cluster.toml)
 *     start all · start n1 · run 2s · wait web on n2 (prints how long that took)
 *     cut n1 | n2 n3 · cut n1 > n2 · unplug n1 · heal
 *     crash n1 · kill n1 (only the daemon) · pause n1 · resume n1 · leave n1
 *     die nginx on n1 · break nginx on n1 (starts fail) · stick nginx on n1 (stops fail)
 *     mend nginx on n1 (undoes break and stick)
 *     standby n1 · online n1 · move web n2 · move web · cleanup
 *     stop web · start web · restart web · unmanage web · manage web
 *     maintenance on · maintenance off n1
 *     hang stop nginx on n1 (until the timeout)
 *     sleep n1 · wake n1 (pauses the machine and its clock) · clock n1 5s (jumps ahead)
 *     power n1 off · power n1 on · device ipmi fails (or works, dead, late, mute)
 *     device ipmi cut n1 · fence n1 · fence n1 off · confirm n1
 *     arbiter down · arbiter up · arbiter cut n1 · ping 10.0.0.1 lost n1 n2 · ping 10.0.0.1 back
 *     attribute n1 master-db 10 (as an agent on n1 would set it)
 *     status · events (prints the new events) · forget (discards them)
 *     why n2 (prints the latest timeline from n2's events)
 */
import { Random } from "../../../src/base/mod.ts";
import {
  asFenceDeviceName,
  asNodeName,
  asResourceId,
  asUnitName,
  type NodeName,
  unitsOf,
} from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../src/engine/node/mod.ts";
import { describeEvent, narrateIncidents } from "../../../src/views/status/mod.ts";
import { assertExplainMatchesPlan } from "./explained.ts";
import { clusterConfig, type ClusterShape } from "../../support/cluster_config.ts";
import { IDEAL_HARDWARE, SimulatedCluster, TEST_LINK } from "../cluster/cluster.ts";
import { SCRIPTED_BEHAVIOURS } from "../cluster/fence_devices.ts";
import { exitOutcome } from "../cluster/host.ts";

const DURATIONS = {
  start: 100,
  stop: 50,
  promote: 100,
  demote: 50,
  migrate_to: 100,
  migrate_from: 100,
  probe: 10,
  monitor: 10,
  notify: 10,
  reload: 10,
  announce: 10,
};
const INSTANT_NETWORK = { loss: 0, doubling: 0, slowest: 0 };

export function runScenarioScript(lines: readonly string[]): string {
  const script = new Script(lines);
  script.play();
  return script.output.join("\n") + "\n";
}

class Script {
  readonly output: string[] = [];
  readonly #cluster: SimulatedCluster;
  /** The operations that fail, as keys such as `start nginx on n1`. */
  readonly #failing = new Set<string>();
  /** Resources that run on several hosts at this moment. */
  readonly #doubled = new Map<string, string>();
  #events: string[] = [];
  #read = 0;

  constructor(private readonly lines: readonly string[]) {
    const shape = shapeOf(lines);
    this.#cluster = new SimulatedCluster(
      clusterConfig(shape),
      new Random(1),
      INSTANT_NETWORK,
      { slowestStart: 1, slowestStop: 1, startFails: 0 },
      { ...IDEAL_HARDWARE, boot: 5000 },
    );
    this.#cluster.external.devices.duration = () => 500;
    for (const [name, host] of this.#cluster.hosts) {
      host.duration = ({ action }) => DURATIONS[action];
      const perform = host.perform.bind(host);
      host.perform = (operation, ...more) =>
        this.#failing.has(`${operation.action} ${operation.resource.id} on ${name}`)
          ? exitOutcome(1)
          : perform(operation, ...more);
    }
    this.#cluster.afterStep = () => this.#noteSplitBrain();
  }

  play(): void {
    for (const line of this.lines) {
      const [verb = "", ...words] = line.split(/\s+/);
      if (!CONFIG_COMMANDS.includes(verb)) this.#execute(verb, words, line);
    }
    for (const [name, { node }] of this.#cluster.daemons) {
      assertExplainMatchesPlan(node, this.#cluster.host(name).clock.at(this.#cluster.now));
    }
  }

  #execute(verb: string, words: readonly string[], line: string): void {
    const cluster = this.#cluster;
    const [first = "", second = "", third = ""] = words;
    const name = asNodeName(first);
    switch (verb) {
      case "start":
        if (first !== "all" && !cluster.names.includes(name)) return this.#target(verb, first);
        for (const each of first === "all" ? cluster.names : [name]) cluster.start(each);
        return;
      case "run":
        return cluster.run(millis(first));
      case "wait":
        return this.#wait(first, asNodeName(third));
      case "cut":
        return this.#cut(words);
      case "unplug":
        this.#cut([name, "|", ...cluster.names.filter((each) => each !== name)]);
        return this.#link(name, "down");
      case "heal":
        cluster.network.heal();
        for (const each of cluster.names) this.#link(each, "up");
        return;
      case "crash":
        return cluster.crash(name);
      case "kill":
        return cluster.kill(name);
      case "pause":
        return cluster.pause(name);
      case "resume":
        return cluster.resume(name);
      case "leave":
        return this.#deliver(name, { kind: "leave" });
      case "die":
        cluster.host(asNodeName(third)).running.delete(asResourceId(first));
        return;
      case "break":
        this.#failing.add(`start ${first} on ${third}`);
        return;
      case "stick":
        this.#failing.add(`stop ${first} on ${third}`);
        return;
      case "hang":
        cluster.host(asNodeName(words[3] ?? "")).agentFaults.set(`${first} ${second}`, "hangs");
        return;
      case "sleep":
        return cluster.freeze(name, "stands");
      case "wake":
        return cluster.thaw(name);
      case "clock":
        return cluster.jumpClock(name, millis(second));
      case "power":
        return second === "off" ? cluster.cutPower(name, "a hand") : cluster.restorePower(name);
      case "device":
        return this.#device(first, second, third);
      case "arbiter":
        return this.#arbiter(first, asNodeName(second));
      case "ping":
        return this.#ping(first, second === "lost" ? words.slice(2) : []);
      case "fence": {
        const action = second === "off" || second === "on" ? second : "reboot";
        return this.#submit({ kind: "fence", node: name, action });
      }
      case "confirm":
        return this.#submit({ kind: "fenceConfirm", node: name });
      case "mend":
        for (const action of ["start", "stop"]) {
          this.#failing.delete(`${action} ${first} on ${third}`);
        }
        return;
      case "standby":
      case "online":
        return this.#submit({ kind: "standby", node: name, on: verb === "standby" });
      case "move":
        return this.#submit({
          kind: "move",
          unit: asUnitName(first),
          to: second === "" ? null : asNodeName(second),
        });
      case "stop":
        return this.#target(verb, first);
      case "restart":
        return this.#submit({ kind: "restart", name: first });
      case "manage":
      case "unmanage":
        return this.#submit({ kind: "manage", name: first, on: verb === "manage" });
      case "maintenance":
        return this.#submit({
          kind: "maintenance",
          on: first === "on",
          node: second === "" ? null : asNodeName(second),
        });
      case "cleanup":
        return this.#submit({ kind: "cleanup", resource: null, node: null });
      case "attribute":
        return this.#deliver(name, {
          kind: "request",
          id: 1,
          request: { kind: "attribute", node: name, name: second, value: third, scope: "reboot" },
          wall: this.#cluster.now,
        });
      case "status":
        return this.#printStatus();
      case "why":
        return this.#printTimeline(name);
      case "events":
        this.#takeEvents();
        this.output.push("> events", ...this.#events, "");
        this.#events = [];
        return;
      case "forget":
        this.#takeEvents();
        this.#events = [];
        return;
      default:
        throw new Error(`unknown scenario command "${line}"`);
    }
  }

  #device(device: string, what: string, node: string): void {
    const { behaviours, unreachable } = this.#cluster.external.devices;
    const behaviour = SCRIPTED_BEHAVIOURS.find((each) => each === what);
    if (behaviour !== undefined) behaviours.set(asFenceDeviceName(device), behaviour);
    if (behaviour === "works") unreachable.clear();
    if (what === "cut") unreachable.add(`${device}<${node}`);
  }

  #arbiter(what: string, node: NodeName): void {
    const { arbiter } = this.#cluster.external;
    if (what === "up") arbiter.repair();
    if (what === "down") arbiter.isUp = false;
    if (what === "cut") arbiter.unreachableFrom.add(node);
  }

  #ping(ping: string, nodes: readonly string[]): void {
    const { unreachablePings } = this.#cluster.external;
    if (nodes.length === 0) unreachablePings.clear();
    for (const node of nodes) unreachablePings.add(`${ping}<${node}`);
  }

  #target(verb: "start" | "stop", name: string): void {
    this.#submit({ kind: "target", name, role: verb === "start" ? "started" : "stopped" });
  }

  #deliver(name: NodeName, input: Parameters<SimulatedCluster["deliver"]>[2]): void {
    const daemon = this.#cluster.daemons.get(name);
    if (daemon !== undefined) this.#cluster.deliver(name, daemon, input);
  }

  #link(name: NodeName, state: "up" | "down"): void {
    const why = state === "up" ? "" : "no carrier";
    this.#deliver(name, { kind: "linkState", link: TEST_LINK, state, why });
  }

  /** Submits a request to the first running daemon. */
  #submit(request: AdminOrAgentRequest): void {
    const [name] = this.#cluster.daemons.keys();
    if (name !== undefined) {
      this.#deliver(name, { kind: "request", id: 1, request, wall: this.#cluster.now });
    }
  }

  #cut(words: readonly string[]): void {
    const at = words.findIndex((word) => word === "|" || word === ">");
    for (const here of words.slice(0, at)) {
      for (const there of words.slice(at + 1)) {
        this.#cluster.network.cut(here, there);
        if (words[at] === "|") this.#cluster.network.cut(there, here);
      }
    }
  }

  #wait(unit: string, name: NodeName): void {
    const { config } = this.#cluster;
    const members = config.groups.find((group) => group.name === unit)?.members ??
      [asResourceId(unit)];
    const start = this.#cluster.now;
    const there = () => members.every((id) => this.#cluster.host(name).running.has(id));
    while (!there() && this.#cluster.now - start < 60_000) this.#cluster.run(10);
    const took = ((this.#cluster.now - start) / 1000).toFixed(2);
    const what = there() ? `${unit} runs on ${name} after ${took} s` : `${unit} never on ${name}`;
    this.output.push(`> wait ${unit} on ${name}`, what, "");
  }

  #printStatus(): void {
    const cluster = this.#cluster;
    const lines = cluster.names.map((name) => {
      const daemon = cluster.daemons.get(name);
      const { running: active, promoted } = cluster.host(name);
      const running = [...active].map((id) => promoted.has(id) ? `${id} (promoted)` : id)
        .join(" ") || "nothing";
      if (daemon === undefined) return `${name}: no daemon; runs ${running}`;
      const { phase, coordinator, quorum } = daemon.node.snapshot(cluster.now);
      const words = [
        daemon.paused ? "paused" : phase,
        coordinator === name ? "coordinates" : coordinator === null ? "" : `follows ${coordinator}`,
        quorum.held ? "" : "no quorum",
      ].filter((word) => word !== "");
      return `${name}: ${words.join(", ")}; runs ${running}`;
    });
    const blocked = [...cluster.daemons.values()].flatMap(({ node }) => {
      const { node: self, coordinator, units } = node.snapshot(cluster.now);
      if (coordinator !== self) return [];
      return units.flatMap(({ name, blocked }) => blocked === null ? [] : `${name}: ${blocked}`);
    });
    this.output.push("> status", ...lines, ...blocked, "");
  }

  /** Prints the latest timeline of `hb why`, built from the node's own log. */
  #printTimeline(self: NodeName): void {
    const events = this.#cluster.log.flatMap(({ at: wall, who, what }) =>
      who === self && typeof what !== "string" && describeEvent(what).level !== "debug"
        ? [{ wall, event: what }]
        : []
    );
    const timeline = narrateIncidents(events, self).at(-1);
    const steps = timeline?.steps.map(({ at, text }) => `${stamp(at)}  ${text}`) ?? ["nothing"];
    this.output.push(`> why ${self}`, ...steps, "");
  }

  /** Adds an event as soon as a resource begins or ceases to run on several hosts. */
  #noteSplitBrain(): void {
    const { names, config } = this.#cluster;
    const many = new Set(
      unitsOf(config).flatMap(({ clone, members }) => clone === null ? [] : members),
    );
    for (const resource of config.resources) {
      const { id } = resource;
      const on = names.filter((name) => {
        const { running, promoted } = this.#cluster.host(name);
        // Find the hosts on which the resource is active, to detect a split brain. A clone may run
        // on several hosts, so count only its promoted instances.
        return (many.has(resource) ? promoted : running).has(id);
      });
      const hosts = on.length > 1 ? on.join(" and ") : "";
      if (hosts === (this.#doubled.get(id) ?? "")) continue;
      this.#doubled.set(id, hosts);
      this.#takeEvents();
      const text = hosts === "" ? `${id} runs on one host again` : `${id} RUNS ON ${hosts}`;
      this.#events.push(`${stamp(this.#cluster.now)}  !!  ${text}`);
    }
  }

  /** Collects the events since the last call, formatted as in the nodes' logs. */
  #takeEvents(): void {
    const news = this.#cluster.log.slice(this.#read);
    this.#read = this.#cluster.log.length;
    for (const { at, who, what } of news) {
      if (who === "power") this.#events.push(`${stamp(at)}  !!  ${what}`);
      if (typeof what === "string") continue;
      const { level, text } = describeEvent(what);
      if (level !== "debug") this.#events.push(`${stamp(at)}  ${who}  ${text}`);
    }
  }
}

/** The commands that define the cluster's configuration before the scenario runs. */
const CONFIG_COMMANDS: readonly string[] = [
  "nodes",
  "node",
  "cluster",
  "defaults",
  "group",
  "alone",
  "toml",
];

function shapeOf(lines: readonly string[]): ClusterShape {
  const of = (verb: string) =>
    lines.filter((line) => line.startsWith(`${verb} `)).map((line) => line.slice(verb.length + 1));
  return {
    nodes: Number(of("nodes")[0] ?? 2),
    node: Object.fromEntries(
      of("node").map((line) => [line.split(" ")[0], [line.slice(line.indexOf(" ") + 1)]]),
    ),
    cluster: of("cluster"),
    defaults: ['monitor = "1s"', ...of("defaults")],
    groups: of("group").map((line) => line.replace(" ", ": ")),
    alone: of("alone"),
    more: of("toml"),
    resource: {
      vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.100/24", interface = "eth0" }'],
    },
  };
}

/** Formats a time as seconds since the start of the scenario. */
const stamp = (now: number): string => ((now - 1000) / 1000).toFixed(3).padStart(7);

const millis = (text: string): number =>
  Number.parseFloat(text) * (text.endsWith("ms") ? 1 : text.endsWith("m") ? 60_000 : 1000);
