import { assertEquals, assertMatch } from "@std/assert";
import {
  asFenceDeviceName,
  asLinkName,
  asPingNodeName,
  asResourceId,
  type Event,
  INFINITY,
} from "../../../../src/model/mod.ts";
import { describeEvent } from "../../../../src/views/status/mod.ts";
import { CONFIG_EVENTS, type EventDescriptionCases } from "./config_events.ts";
import { n1, n2, web } from "./documents.ts";

const vip = asResourceId("vip");
const link = asLinkName("ucast:eth1");
const ipmi = asFenceDeviceName("ipmi");
const gateway = asPingNodeName("192.0.2.1");

/** At least one case for each kind of event. A missing kind is a type error. */
const TABLE: EventDescriptionCases = {
  ...CONFIG_EVENTS,
  sameName: [[
    { node: n2, generation: 3 },
    "error",
    "Duplicate node name n2: rejected the second host (generation 3). Rename that host or " +
    "stop hb on it",
  ]],
  putBack: [[
    {},
    "error",
    "Snapshot rollback or cloned VM detected: peers have received messages that this node " +
    "has no record of sending. Stopping all resources and rejoining the cluster",
  ]],
  stillThere: [[
    { node: n2, generation: 3 },
    "error",
    "Fenced node still running: n2 sends heartbeats although it was fenced or confirmed " +
    "powered off. Check its fence device",
  ]],
  started: [[{ generation: 4 }, "info", "hb started: generation 4"]],
  coordinator: [
    [{ node: n1, epoch: 7 }, "info", "DC elected: n1 (epoch 7)"],
    [{ node: null, epoch: 7 }, "warning", "DC lost: no DC is known (last epoch 7)"],
  ],
  quorum: [
    [{ held: true, votes: 2, of: 3 }, "info", "Quorum acquired: 2 of 3 votes"],
    [{ held: false, votes: 1, of: 3 }, "error", "Quorum lost: 1 of 3 votes"],
  ],
  peerAlive: [
    [{ node: n2, generation: 9, after: null }, "info", "Node online: n2, generation 9"],
    [
      { node: n2, generation: 9, after: 12_300 },
      "info",
      "Node online: n2 after 12.3s without heartbeats, generation 9",
    ],
  ],
  fencing: [
    [
      { node: n2, action: "reboot", because: "it stopped sending heartbeats", delay: 5000 },
      "warning",
      "Fencing scheduled: n2 (reboot) after 5s, because it stopped sending heartbeats",
    ],
    [
      { node: n2, action: "on", because: "an administrator requested it", delay: 0 },
      "info",
      "Fencing scheduled: n2 (on), because an administrator requested it",
    ],
  ],
  fenced: [
    [
      { node: n2, action: "off", devices: [ipmi], by: [n1] },
      "warning",
      "Node fenced: n2 (off) by ipmi, executed on n1",
    ],
    [
      { node: n2, action: "off", devices: [ipmi], by: [] },
      "warning",
      "Node fenced: n2 (off) by ipmi",
    ],
    [
      { node: n2, action: "on", devices: [ipmi], by: [n1] },
      "info",
      "Node powered on: n2 by ipmi, executed on n1",
    ],
  ],
  fencingFailed: [[
    { node: n2, why: "ipmi on n1: login failed", again: 4000 },
    "error",
    "Fencing failed: n2: ipmi on n1: login failed. Retrying in 4s. If you are sure that " +
    "the node is powered off, run: hb fence confirm n2",
  ]],
  fenceBegun: [[
    { node: n2, action: "off", device: ipmi, because: "it stopped sending heartbeats" },
    "info",
    "Fence action started: ipmi for n2 (off), because it stopped sending heartbeats",
  ]],
  fenceEnded: [
    [
      { node: n2, action: "off", device: ipmi, good: true, why: "", took: 1200 },
      "info",
      "Fence action succeeded: ipmi for n2 (off) after 1.2s",
    ],
    [
      { node: n2, action: "off", device: ipmi, good: false, why: "login failed", took: 1200 },
      "error",
      "Fence action failed: ipmi for n2 (off) after 1.2s: login failed",
    ],
  ],
  sbd: [
    [{ device: ipmi, problem: null }, "info", "SBD ready: ipmi can fence this node"],
    [
      { device: ipmi, problem: "sbd is not running" },
      "warning",
      "SBD not ready: ipmi cannot fence this node: sbd is not running",
    ],
  ],
  strayFound: [[
    { node: n2, stray: { resource: asResourceId("data"), kind: "fstab", name: "srv.mount" } },
    "warning",
    "Unit enabled: /etc/fstab on n2 starts srv.mount outside of hb, at boot or with mount -a. " +
    "Add the option " +
    "noauto to its entry. Run on n2: systemctl daemon-reload",
  ]],
  strayServiceFound: [[
    {
      node: n2,
      stray: { resource: asResourceId("app"), kind: "service", name: "port 80", process: "conmon" },
    },
    "warning",
    "Service active outside of hb: port 80 on n2 passes the health check of app, but hb has not " +
    "started app there, so it may run twice. Stop the copy behind conmon. If it is a container, " +
    "also remove its restart policy",
  ]],
  strayServiceCleared: [[
    {
      node: n2,
      stray: { resource: asResourceId("app"), kind: "service", name: "port 80", process: "conmon" },
    },
    "info",
    "Warning cleared: port 80 on n2 is no longer reported as active outside of hb",
  ]],
  strayCleared: [[
    { node: n2, stray: { resource: asResourceId("nginx"), kind: "unit", name: "nginx.service" } },
    "info",
    "Warning cleared: nginx.service on n2 is no longer reported as active outside of hb",
  ]],
  externalCheckFailed: [[
    {
      node: n1,
      from: n2,
      resource: asResourceId("nginx"),
      check: "tcp://10.0.0.9:80",
      detail: "refused",
      advice: "Open it",
    },
    "warning",
    "External health check failed: nginx (tcp://10.0.0.9:80) passes on n1 but fails from n2 " +
    "(refused), so clients may be unable to reach it. Open it",
  ]],
  externalCheckCleared: [[
    { node: n1, resource: asResourceId("nginx") },
    "info",
    "External health check warning cleared: nginx on n1",
  ]],
  readiness: [
    [
      { node: n2, resource: vip, problem: null },
      "info",
      "Node ready: n2 passed the readiness verification of vip",
    ],
    [
      { node: n2, resource: vip, problem: "eth1 is missing" },
      "warning",
      "Node not ready: n2 would fail to start vip: eth1 is missing",
    ],
  ],
  failoverImpossible: [[
    { units: ["web"], why: "n2 is in standby; run: hb online n2" },
    "warning",
    "Failover not possible: web could not fail over now, because n2 is in standby; run: hb online n2",
  ]],
  failoverPossible: [[
    { units: ["a", "b", "c", "d"] },
    "info",
    "Failover warning cleared: a, b and 2 more",
  ]],
  deployment: [[
    { resource: vip, node: n2, by: n1, isUndo: false, count: 3, paths: ["/a"], failed: null },
    "info",
    "Files deployed: vip on n2, from n1 (/a and 2 more)",
  ], [
    { resource: vip, node: n2, by: n1, isUndo: false, count: 0, paths: [], failed: "reload" },
    "warning",
    "Deployment failed: vip on n2, from n1 (no changed file): the reload failed",
  ]],
  watchdogReset: [[
    { device: "/dev/watchdog0" },
    "warning",
    "Watchdog reset: /dev/watchdog0 rebooted this host because it was not fed in time. For the " +
    "cause, see journalctl -b -1, or /var/log/messages",
  ]],
  daemonHung: [[
    { length: 10_000 },
    "error",
    "Hung daemon replaced: hb made no progress for 10s, so systemd restarted it. Unless the " +
    "host was overloaded, please report this as a bug",
  ]],
  unfenced: [[
    { device: ipmi },
    "info",
    "Node unfenced: this node has storage access through ipmi",
  ]],
  storageAccessLost: [[
    { device: ipmi },
    "error",
    "Storage access lost: this node was fenced (ipmi). It stops all resources, and " +
    "unfences itself after it has rejoined the cluster",
  ]],
  fenceDevice: [
    [
      { device: ipmi, works: false, why: "no route to host" },
      "error",
      "Fence device failed: ipmi: no route to host",
    ],
    [{ device: ipmi, works: true, why: "" }, "info", "Fence device recovered: ipmi"],
  ],
  peerLate: [[
    { node: n2, silent: 5010 },
    "warning",
    "Late heartbeat: no heartbeat from n2 for 5s",
  ]],
  peerRecovered: [[
    { node: n2, silent: 6200 },
    "warning",
    "Heartbeat resumed: n2 responded after 6.2s, within deadtime",
  ]],
  peerDead: [
    [{ node: n2, silent: 10_020 }, "error", "Node declared dead: n2 (no heartbeat for 10s)"],
    [
      { node: n2, silent: null },
      "warning",
      "Node declared dead: n2 (no heartbeat since hb started)",
    ],
  ],
  peerLeft: [[{ node: n2 }, "info", "Node left: n2 shut down cleanly"]],
  isolation: [[{ isolated: false }, "info", "Node isolation ended"]],
  quorumOverride: [
    [
      { nodes: [n2] },
      "warning",
      "Quorum overridden: this node casts the votes of n2 until a majority is online",
    ],
    [{ nodes: [] }, "info", "Quorum override ended"],
  ],
  addressHold: [
    [
      { node: n2, address: "10.0.0.5", held: true },
      "error",
      "Takeover held back: virtual IP 10.0.0.5 answered a ping, so n2 may be running resources " +
      "although no heartbeat has arrived from it. Start hb on n2, or check the firewall and the " +
      "keys on both nodes. If n2 is powered off, run: hb fence confirm n2",
    ],
    [
      { node: n2, address: "10.0.0.5", held: false },
      "info",
      "Takeover no longer held back by virtual IP 10.0.0.5",
    ],
  ],
  takeoverHeld: [[
    { node: n2 },
    "error",
    "Takeover held back: n2 sends heartbeats but does not receive them. " +
    "Check the network and the firewall on n2",
  ]],
  notHeard: [[
    { node: n2 },
    "error",
    "One-way connectivity: n2 is not receiving heartbeats from this node. Check the " +
    "network and the firewall on n2",
  ]],
  link: [
    [{ link, node: n2, up: true, why: "" }, "info", "Link up: ucast:eth1 to n2"],
    [{ link, node: n2, up: false, why: "" }, "warning", "Link down: ucast:eth1 to n2"],
    [
      { link, node: null, up: false, why: "no carrier on eth1" },
      "warning",
      "Link down: ucast:eth1: no carrier on eth1",
    ],
  ],
  ping: [
    [{ ping: gateway, reached: true, silent: 20 }, "info", "Ping node reachable: 192.0.2.1"],
    [
      { ping: gateway, reached: false, silent: 10_040 },
      "error",
      "Ping node unreachable: 192.0.2.1 (no reply for 10s)",
    ],
  ],
  arbiterVote: [
    [{ held: true, wanted: true, why: "" }, "info", "Arbiter vote acquired"],
    [
      { held: false, wanted: true, why: "n2 has it" },
      "error",
      "Arbiter vote lost: n2 has it",
    ],
    [
      { held: false, wanted: false, why: "" },
      "info",
      "Arbiter vote released: this node no longer needs it",
    ],
  ],
  arbiterFails: [[
    { why: "no answer within 500ms" },
    "warning",
    "Arbiter unreachable: no answer within 500ms. Its vote is unavailable",
  ]],
  arbiterAnswers: [[{}, "info", "Arbiter reachable again"]],
  heldUp: [[
    { by: 640 },
    "warning",
    "High load: this node was delayed by 640ms. Running fewer agents concurrently until it " +
    "recovers",
  ]],
  paused: [[
    { length: 61_000 },
    "error",
    "Node stalled: this node did not run for 1m 1s (paused or overloaded)",
  ]],
  releasing: [[
    { why: "quorum is lost", resources: [vip, asResourceId("nginx")] },
    "error",
    "Stopping resources: vip and nginx, because quorum is lost",
  ]],
  released: [[{ took: 250 }, "info", "Finished stopping resources after 250ms"]],
  operation: [
    [
      { resource: vip, action: "start", good: true, meaning: "ok", reason: "", took: 3 },
      "info",
      "Result of start of vip: ok after 3ms",
    ],
    [
      { resource: vip, action: "monitor", good: true, meaning: "ok", reason: "", took: 3 },
      "debug",
      "Result of monitor of vip: ok after 3ms",
    ],
    [
      {
        resource: vip,
        action: "monitor",
        good: false,
        meaning: "not running",
        reason: "address is gone",
        took: 3,
      },
      "warning",
      "Result of monitor of vip: not running (address is gone) after 3ms",
    ],
    [
      {
        resource: vip,
        action: "stop",
        good: false,
        meaning: "timed out",
        reason: "",
        took: 20_000,
      },
      "error",
      "Result of stop of vip: timed out after 20s",
    ],
  ],
  healthCheck: [
    [
      { resource: vip, check: "/bin/a", state: "unknown", detail: "/bin/a does not exist" },
      "warning",
      "Cannot run health check: /bin/a of vip: /bin/a does not exist",
    ],
    [
      { resource: vip, check: "/bin/a", state: "passing", detail: "exit status 0" },
      "info",
      "Health check passed: /bin/a of vip: exit status 0",
    ],
  ],
  notLooked: [
    [
      { resource: vip, action: "monitor", why: "Cannot start /bin/a: Too many open files" },
      "error",
      "Cannot monitor vip: Cannot start /bin/a: Too many open files; assuming that its state " +
      "is unchanged",
    ],
  ],
  drained: [[
    { resource: vip, end: { kind: "finished" }, connections: 0, took: 4000 },
    "info",
    "Draining finished: all connections to vip ended within 4s",
  ], [
    { resource: vip, end: { kind: "failed", why: "nft timed out" }, connections: 1, took: 2000 },
    "warning",
    "Draining failed: hb cut 1 connection to vip because nft timed out",
  ]],
  unitRestarted: [[
    { resource: vip, timeout: 110_000 },
    "info",
    "Unit restarted outside of hb: vip, for example by systemctl restart",
  ]],
  stoodIn: [[
    { node: n2, resources: [vip], silent: 420 },
    "info",
    "Standing in: this node serves vip, because the host n2 has been silent for 420ms",
  ]],
  standInAbandoned: [[
    { resources: [vip], why: "it is disabled" },
    "warning",
    "Stand-in ended: this node gave up vip, because it is disabled",
  ]],
  adopted: [[{ resource: vip }, "info", "Resource adopted: vip is already running on this node"]],
  failures: [
    [
      { resource: vip, count: 2, threshold: 3 },
      "warning",
      "Fail count increased: vip has fail-count 2 on this node (migration-threshold 3)",
    ],
    [
      { resource: vip, count: INFINITY, threshold: INFINITY },
      "warning",
      "Fail count increased: vip has fail-count INFINITY on this node (migration-threshold " +
      "INFINITY)",
    ],
  ],
  renamed: [[
    { resource: vip, from: asResourceId("ip") },
    "info",
    "Resource renamed: the service of ip keeps running as vip",
  ]],
  failuresForgotten: [
    [{ resource: vip, why: "cleanup" }, "info", "Fail count cleared: vip: cleanup requested"],
    [
      { resource: vip, why: "expired" },
      "info",
      "Fail count cleared: vip: failure-timeout expired",
    ],
    [
      { resource: vip, why: "interfaceUp" },
      "info",
      "Fail count cleared: vip: its interface is up again",
    ],
  ],
  action: [[
    { node: n1, resource: vip, action: "start", because: "n2 is dead" },
    "info",
    "Scheduled start of vip on n1: n2 is dead",
  ]],
  blocked: [[
    { unit: web, why: "no node may run it" },
    "error",
    "Resource blocked: web: no node may run it",
  ]],
  unblocked: [[{ unit: web }, "info", "Resource unblocked: web"]],
  severalHolders: [[
    { unit: web, holders: [n1, n2], kept: n1, rule: "it holds it longer" },
    "error",
    "Split brain detected: web is active on n1 and n2. Keeping it on n1 (it holds it " +
    "longer) and stopping it elsewhere",
  ]],
  oneHolder: [[
    { unit: web, kept: n1, together: 340 },
    "warning",
    "Split brain resolved: web is active only on n1, after 340ms on multiple nodes",
  ]],
  serves: [
    [
      { unit: web, node: n2, promoted: false, resources: [vip] },
      "info",
      "Resource active: web runs on n2",
    ],
    [
      { unit: web, node: n2, promoted: true, resources: [vip] },
      "info",
      "Resource active: web is promoted on n2",
    ],
  ],
  addressAnswered: [
    [
      { resource: vip, address: "10.0.0.1", mac: "02:00:00:00:00:07" },
      "error",
      "Address conflict: another host with MAC address 02:00:00:00:00:07 also answers for 10.0.0.1 (vip)",
    ],
    [
      { resource: vip, address: "10.0.0.1", mac: null },
      "info",
      "Address conflict resolved: no other host answers for 10.0.0.1 (vip)",
    ],
  ],
  setting: [
    [
      { what: "n2 is in standby", by: n1, user: null },
      "info",
      "Runtime change: n2 is in standby, set on n1",
    ],
    [
      { what: "n2 is in standby", by: n1, user: "alice (uid 1001)" },
      "info",
      "Runtime change: n2 is in standby, by alice (uid 1001) on n1",
    ],
  ],
  excess: [[
    { what: "attributes", by: n2, why: "a node is limited to 500 attributes" },
    "warning",
    "Cannot store the node attributes received from n2: a node is limited to 500 attributes",
  ], [
    { what: "settings", by: n2, why: "3 are too long" },
    "warning",
    "Cannot store the runtime settings received from n2: 3 are too long",
  ], [
    { what: "report", by: n2, why: "the report for 9 resources exceeds the message size limit" },
    "error",
    "Cannot send the resource report: the report for 9 resources exceeds the message size limit",
  ]],
  junk: [[
    { junk: "badSignature", link, count: 3 },
    "warning",
    "Packets rejected: 3 packets on ucast:eth1: bad signature",
  ], [
    { junk: "unknownLevel", link, count: 1 },
    "warning",
    "Packets rejected: 1 packet on ucast:eth1: unknown level",
  ], [
    { junk: "unknownKind", link, count: 2 },
    "info",
    "Unknown message type: ignored 2 messages from a newer hb version on ucast:eth1",
  ]],
  reportsMissing: [[
    { node: n2, mtu: 1280 },
    "error",
    "Resource reports missing: heartbeats from n2 arrive but its reports do not. The network " +
    "drops many packets, or all large ones; check that the path MTU is at least 1280",
  ]],
  notUnderstood: [[
    {
      node: n2,
      release: { version: "2.0.0", lowest: 3, highest: 4 },
      own: { version: "0.1.0", lowest: 1, highest: 1 },
    },
    "error",
    "Incompatible versions: n2 runs hb 2.0.0 (protocol levels 3 to 4) and this node runs " +
    "hb 0.1.0 (protocol level 1). Upgrade the older node",
  ]],
  stateNotSaved: [[
    { problem: "no space left on device" },
    "error",
    "Cannot save the state: no space left on device. Continuing without saving; check the " +
    "free disk space",
  ]],
  stateSaved: [[{}, "info", "State saved: the state file is writable again"]],
  restarting: [[{}, "info", "hb is restarting: resources keep running"]],
  shutdownDelayed: [[
    { why: "db is still starting on n2", limit: 120_000 },
    "info",
    "Shutdown delayed: db is still starting on n2. The primary keeps running here for up to 2m",
  ]],
  shutdownDelayExpired: [[
    { why: "db is still starting on n2" },
    "warning",
    "Shutdown delay expired: db is still starting on n2. No primary may be available until this node returns",
  ]],
  leaving: [[{}, "info", "hb is stopping: moving resources off this node first"]],
  left: [[{}, "info", "hb left the cluster: handover complete"]],
};

for (const [kind, cases] of Object.entries(TABLE)) {
  Deno.test(`the event "${kind}" has a fixed log level and a one-line log message`, () => {
    for (const [fields, level, text] of cases) {
      assertEquals(describeEvent({ kind, ...fields } as Event), { level, text });
      assertMatch(text, /^[^\n]+[^.\n]$/);
    }
  });
}

Deno.test("an unknown event from a newer daemon is described by its kind", () => {
  const event = { kind: "solved", by: 3 } as unknown as Event;
  assertEquals(describeEvent(event), {
    level: "info",
    text: "Unknown event: solved (not supported by this hb version)",
  });
});
