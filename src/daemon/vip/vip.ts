/**
 * The built-in agent `hb:vip`: a virtual IP address on an interface of this host.
 *
 * Each action reads the kernel's state first, and start and stop are idempotent. The exit codes are
 * OCF's (Resource Agent API 1.1, 4.3), so the engine treats it like any other agent.
 */
import {
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../engine/executor/mod.ts";
import type { Result } from "../../base/mod.ts";
import {
  type AgentAction,
  type Millis,
  millisBetween,
  type NodeName,
  type ResourceId,
} from "../../model/mod.ts";
import { VipAddressChangeBatch } from "./address_batch.ts";
import { type GratuitousArpRepeatSettings, GratuitousArpSender } from "./gratuitous_arp.ts";
import {
  INTERFACE_NOT_READY_TEXTS,
  type InterfaceNotReadyReason,
  VipInterfaceReadinessTracker,
} from "./host_addresses.ts";
import { bootNow } from "../../host/system/clock.ts";
import { workPriorityOfAction, workQueue } from "../../host/system/work_queue.ts";
import {
  interfaceCache,
  type NetworkInterfaces,
  readNetworkInterfaces,
} from "../../host/net/interfaces.ts";
import { setDefaultRouteSource } from "../../host/net/routes.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import { runProgram } from "../../host/process/program.ts";
import { isOutOfOsResourcesErrno, type SystemError } from "../../host/system/libc.ts";
import type { DuplicateAddressProbeTiming } from "./packet_socket.ts";
import { MissingVipRestorer } from "./repairs.ts";
import {
  createVipOnInterface,
  type IpAddrAddOrDelOperation,
  type VipOnInterface,
} from "./address.ts";
import {
  explainMissingInterface,
  findVipInterface,
  formatVipAddress,
  readVipParams,
  type VipParams,
  vipsOf,
} from "./params.ts";
import { addVipRoutes, removeVipRoutes } from "./vip_routes.ts";

/**
 * The timing of duplicate address probes. RFC 5227 waits for seconds, but a live host that is not
 * busy replies within a millisecond.
 */
const PROBE_TIMING: DuplicateAddressProbeTiming = { probes: 5, wait: 30 };

const REPEATED: DuplicateAddressProbeTiming = { probes: 2, wait: 50 };

/**
 * If a duplicate address probe takes longer than this, the daemon must have been paused. Another
 * host may have taken the address meanwhile, so the probe is repeated.
 */
const MAX_PROBE_DURATION: Millis = 400;

/** The context of one action on one address. */
interface ActionContext {
  readonly address: VipOnInterface;
  readonly vip: VipParams;
  readonly resource: ResourceId;
  readonly signal: AbortSignal;
}

type Exited = Extract<RawAgentRunResult, { kind: "exited" }>;

/**
 * Sends gratuitous ARP. The whole process shares one sender, so that a stop can cancel the repeats
 * that an earlier start has scheduled.
 */
const arpSender = new GratuitousArpSender();

/**
 * The delays after which hb sets a virtual IP's routes again, once it has restored the missing
 * address. One attempt is not enough: a network manager adds its default route some time after it
 * removes the addresses.
 */
const ROUTE_RETRIES: readonly Millis[] = [100, 300, 1000, 3000];

export const hostAddressTracker: VipInterfaceReadinessTracker = new VipInterfaceReadinessTracker();

export const missingVipRestorer: MissingVipRestorer = new MissingVipRestorer({
  async checkConflict(address) {
    const other = await probeWithoutStall({ address, signal: new AbortController().signal });
    if (!other.ok) return describeProbeError(other.problem);
    return other.value === null ? "" : inUse(other.value);
  },
  announce(resource, vip, address) {
    for (const delay of vip.isSource || vip.routes.length > 0 ? ROUTE_RETRIES : []) {
      Deno.unrefTimer(setTimeout(() => mayClaim(resource) && setRoutes(vip, address), delay));
    }
    const context = { resource, vip, address, signal: new AbortController().signal };
    const { output } = announceHeld(context);
    if (vip.conflict === "warn") probeInBackground(context);
    return output;
  },
}, hostAddressTracker);

const mayClaim = (resource: ResourceId): boolean =>
  missingVipRestorer.supervisor?.mayClaim(resource) ?? false;

const refreshOf = ({ resource, vip, address }: ActionContext): GratuitousArpRepeatSettings => ({
  interval: vip.refresh,
  delay: vip.garpDelay,
  isAllowed: () => mayClaim(resource),
  // Another host can take the address at any time, as after a typing error or a restored clone.
  onRefresh: () => probeInBackground({ address, signal: new AbortController().signal }, REPEATED),
});

/**
 * Passes the current network interfaces to the components that track addresses, send gratuitous ARP
 * and restore missing virtual IPs. Call it whenever the interfaces may have changed.
 */
export function updateVipsAfterInterfaceChange(interfaces: NetworkInterfaces): void {
  hostAddressTracker.observe(interfaces);
  arpSender.review(interfaces);
  missingVipRestorer.review(interfaces);
}

/** Announces an address that this host already has. */
export function announceVip(resource: ResourceId, vip: VipParams): void {
  const interfaces = readNetworkInterfaces();
  const place = interfaces.ok ? findVipInterface(vip, interfaces.value) : undefined;
  if (!interfaces.ok || place === undefined) return;
  const address = createVipOnInterface(vip, place, interfaces.value);
  arpSender.announce(
    address,
    refreshOf({ resource, vip, address, signal: new AbortController().signal }),
  );
}

const batch = new VipAddressChangeBatch(missingVipRestorer, hostAddressTracker);

/**
 * Queues the addresses of a starting or stopping resource, so that one system call can add or
 * remove many addresses. The caller must still queue `runVipAction` afterwards to run the action
 * itself.
 */
export function queueVipAddressChanges(
  { action, resource, isLocal }: ResourceAgentOperation,
  signal: AbortSignal,
  node: NodeName,
  isDraining = false,
): void {
  if (action !== "start" && action !== "stop") return;
  const vips = readVipParams(resource.params, node);
  if (!vips.ok) return;
  if (action === "start") batch.add(resource.id, vips.value, signal);
  else batch.remove(resource.id, vips.value, signal, isLocal || isDraining);
}

/**
 * Runs one action on all of a resource's addresses. After `signal` is aborted it changes nothing
 * more.
 */
export async function runVipAction(
  operation: ResourceAgentOperation,
  signal: AbortSignal,
  node: NodeName,
): Promise<RawAgentRunResult> {
  const { action, resource: { id, params }, before } = operation;
  const vips = readVipParams(params, node);
  if (!vips.ok) return exited(OCF.notConfigured, vips.problem);
  // Handle the first address immediately, and queue a separate task for each further address. Each
  // task then sees the interface changes that were made for the previous addresses.
  const runAll = async (action: AgentAction, vips: readonly VipParams[]) =>
    combineOutcomes(
      await Promise.all(vips.map(async (vip, index) => {
        const begin = (): Promise<RawAgentRunResult> => runOne(action, vip, signal, id);
        const outcome = index === 0
          ? begin()
          : workQueue.run(workPriorityOfAction(action), begin, signal);
        return await outcome ?? exited(OCF.error, "cancelled");
      })),
    );
  // Remove the addresses in reverse order, so that secondary addresses go first. Removing a primary
  // address makes the kernel promote or drop its secondary addresses.
  if (action === "stop") return await runAll(action, vips.value.toReversed());
  if (action !== "reload") return await runAll(action, vips.value);
  const old = vipsOf(before?.params ?? params, node);
  const problems = removeObsoleteRoutes(old, vips.value);
  const stopped = await runAll("stop", changedVips(old, vips.value));
  const isStopped = stopped.kind === "exited" && stopped.status === OCF.success;
  if (!isStopped) return stopped;
  // A route that cannot be removed is reported, but does not fail the reload.
  return combineOutcomes([
    exited(OCF.success, problems.join("; ")),
    stopped,
    await runAll("start", vips.value),
  ]);
}

/**
 * Returns the old addresses that a reload must remove, because they are no longer configured or
 * have changed.
 */
function changedVips(
  old: readonly VipParams[],
  wanted: readonly VipParams[],
): readonly VipParams[] {
  // Compare only the parameters whose change requires removing the address.
  const asText = (
    { address, prefix, interface: name, label, isSource, preferredLifetime }: VipParams,
  ) => JSON.stringify([address, prefix, name, label, isSource, preferredLifetime]);
  const stay = new Set(wanted.map(asText));
  return old.filter((vip) => !stay.has(asText(vip)));
}

function removeObsoleteRoutes(
  old: readonly VipParams[],
  wanted: readonly VipParams[],
): readonly string[] {
  const stay = new Set(wanted.flatMap(({ routes }) => routes).map(({ text }) => text));
  return removeVipRoutes(old.flatMap(({ routes }) => routes).filter(({ text }) => !stay.has(text)));
}

/**
 * Combines the results for a resource's addresses into one result. The resource has failed if any
 * address failed, or if only some of its addresses are present.
 */
function combineOutcomes(outcomes: readonly RawAgentRunResult[]): RawAgentRunResult {
  const exits = outcomes.filter((outcome) => outcome.kind === "exited");
  const isPlain = ({ status }: Exited) => status === OCF.success || status === OCF.notRunning;
  const failed = outcomes.find((outcome) => outcome.kind !== "exited" || !isPlain(outcome));
  if (failed !== undefined) return failed;
  const gone = exits.filter(({ status }) => status === OCF.notRunning);
  const [first] = gone;
  if (first !== undefined) {
    return gone.length === exits.length ? first : exited(
      OCF.error,
      `${first.output}; other addresses of the resource are still assigned`,
    );
  }
  const outputs = exits.map(({ output }) => output).filter((output) => output !== "");
  return { ...exited(OCF.success, outputs.join("; ")), notes: exits.flatMap(({ notes }) => notes) };
}

async function runOne(
  action: AgentAction,
  vip: VipParams,
  signal: AbortSignal,
  resource: ResourceId,
): Promise<RawAgentRunResult> {
  // Record that this address is a virtual IP. The configuration may no longer list it, because hb
  // also probes and stops resources that have been removed.
  hostAddressTracker.noteVirtual(vip.address);
  if (action === "stop") missingVipRestorer.forget(resource, vip);
  const interfaces = readInterfacesFor(vip);
  if (!interfaces.ok) {
    const { text } = interfaces.problem;
    return refusedBy(interfaces.problem, `Cannot read this host's network interfaces: ${text}`);
  }
  // If another program has removed the address, wait for hb to restore it instead of reporting a
  // failure.
  const awaitsRepair = action === "monitor" || action === "announce";
  const repair = awaitsRepair ? missingVipRestorer.repair(resource, vip, interfaces.value) : null;
  if (repair !== null) {
    const obstacle = await repair;
    if (signal.aborted) return exited(OCF.error, "cancelled");
    if (obstacle !== null) return exited(OCF.success);
    return await runOne(action, vip, signal, resource);
  }
  const place = hostAddressTracker.placeOf(vip, interfaces.value);
  if (place === undefined) return outcomeWithoutInterface(action, vip);
  const address = createVipOnInterface(vip, place, interfaces.value);
  if (action === "stop" && hostAddressTracker.isOnlyHostAddress(vip, place, interfaces.value)) {
    return exited(
      OCF.error,
      `Cannot stop ${address.name}: it is this host's only address; give the host an address ` +
        "of its own, then run: hb cleanup",
    );
  }
  return await act(action, { address, vip, resource, signal });
}

/**
 * Returns the cached network interfaces. If they lack this IPv6 virtual IP, it queries the kernel
 * again first. The cache can be outdated, because the kernel does not send a notification for every
 * new IPv6 address.
 */
function readInterfacesFor(vip: VipParams): Result<NetworkInterfaces, SystemError> {
  const interfaces = readNetworkInterfaces();
  if (!interfaces.ok || vip.version === 4) return interfaces;
  const place = findVipInterface(vip, interfaces.value);
  if (place !== undefined && matchingInterfaceAddresses(place, vip.address).length > 0) {
    return interfaces;
  }
  interfaceCache.refreshIpv6(place?.index ?? 0, vip.address);
  return readNetworkInterfaces();
}

async function act(action: AgentAction, context: ActionContext): Promise<RawAgentRunResult> {
  switch (action) {
    case "probe":
    case "monitor":
      return monitor(context);
    case "start":
      return await start(context);
    case "stop":
      return await stop(context);
    case "announce":
      return context.address.held.length > 0 ? announceHeld(context) : monitor(context);
    default:
      return unknown(action);
  }
}

/**
 * Returns the result of a virtual IP action if this host has no network interface for the address.
 */
function outcomeWithoutInterface(action: AgentAction, vip: VipParams): Exited {
  const why = explainMissingInterface(vip);
  switch (action) {
    case "probe":
    case "monitor":
    case "announce":
      return exited(OCF.notRunning, why);
    case "start": {
      // If the configured interface is missing, return a generic error, because it may exist on
      // another node. If no interface is configured and no subnet matches the address, return a
      // configuration error.
      const status = vip.interface === null ? OCF.notConfigured : OCF.error;
      return exited(status, `Cannot start ${formatVipAddress(vip)}: ${why}`);
    }
    case "stop":
      return exited(OCF.success, removeVipRoutes(vip.routes).join("; "));
    default:
      return unknown(action);
  }
}

function monitor(context: ActionContext): Exited {
  const { address, vip, resource } = context;
  const { name, place, held } = address;
  if (held.length === 0) return exited(OCF.notRunning, `${name} is not assigned to ${place.name}`);
  if (held.every(({ refused }) => refused)) {
    return exited(OCF.error, `${name} on ${place.name} failed duplicate address detection`);
  }
  if (!place.up) {
    return exited(OCF.error, `interface ${place.name} with virtual IP ${name} is down`);
  }
  arpSender.found(address, refreshOf(context));
  missingVipRestorer.track(resource, vip, place);
  // Another program, such as NetworkManager, may have removed the routes.
  const problems = setRoutes(vip, address);
  if (arpSender.rivalOf(address) !== null) probeInBackground(context);
  return { ...exited(OCF.success, problems.join("; ")), notes: arpSender.takeNotes(address) };
}

async function start(context: ActionContext): Promise<RawAgentRunResult> {
  const { address: { name, place, held, adding }, vip: { conflict }, signal } = context;
  const cannot = `Cannot start ${name}`;
  if (!place.up) {
    const advice = `bring it up with: ip link set ${place.name} up`;
    return exited(OCF.error, `${cannot}: interface ${place.name} is down; ${advice}`);
  }
  if (held.length > 0) return announceAndProbe(context);
  const obstacle = hostAddressTracker.obstacle(context.vip, place);
  if (obstacle !== null) return deferStart(context, obstacle);
  if (conflict === "refuse") {
    const other = await probeWithoutStall(context);
    if (signal.aborted) return exited(OCF.error, `${cannot}: cancelled`);
    if (!other.ok) {
      return refusedBy(other.problem, `${cannot}: ${describeProbeError(other.problem)}`);
    }
    if (other.value !== null) return exited(OCF.error, `${cannot}: ${inUse(other.value)}`);
    const latest = readNetworkInterfaces();
    const now = latest.ok ? latest.value.get(place.name) : undefined;
    const newObstacle = hostAddressTracker.obstacle(context.vip, now ?? place);
    if (newObstacle !== null) return deferStart(context, newObstacle);
  }
  hostAddressTracker.noteAdded(context.vip.address);
  const added = adding.make();
  if (!added.ok && added.problem.name !== "EEXIST") {
    const why = await retryWithIpCommand(added.problem, "add", adding, context);
    if (why !== null) return refusedBy(added.problem, `${cannot} on ${place.name}: ${why}`);
  }
  return announceAndProbe(context);
}

/**
 * Handles the start of a virtual IP whose network interface is not ready. In the daemon, the start
 * succeeds and the address is added later. Outside the daemon, the start fails.
 */
function deferStart(
  { resource, vip, address: { name, place } }: ActionContext,
  obstacle: InterfaceNotReadyReason,
): Exited {
  if (missingVipRestorer.supervisor === null) {
    const why = `interface ${place.name} ${INTERFACE_NOT_READY_TEXTS[obstacle]}`;
    return exited(OCF.error, `Cannot start ${name}: ${why}`);
  }
  missingVipRestorer.defer(resource, vip, place);
  return exited(OCF.success);
}

/**
 * Sends gratuitous ARP for the address. With `conflict = "warn"`, also checks in the background
 * whether another host has it. A conflict does not fail the start, but the next monitor reports it.
 */
function announceAndProbe(context: ActionContext): Exited {
  const announced = announceHeld(context);
  missingVipRestorer.track(context.resource, context.vip, context.address.place);
  arpSender.forgetRival(context.address);
  if (context.vip.conflict === "warn") probeInBackground(context);
  return announced;
}

/**
 * Checks in the background whether another host has the address. It ignores errors, and a router
 * that answers for any address.
 */
function probeInBackground(
  { address, signal }: Pick<ActionContext, "address" | "signal">,
  timing: DuplicateAddressProbeTiming = PROBE_TIMING,
): void {
  workQueue.add("background", async () => {
    const probes = arpSender.rivalOf(address) === null ? timing : PROBE_TIMING;
    const routers = new Set<string | null>();
    for (;;) {
      const other = await address.probeDuplicate(probes, signal, (mac) => !routers.has(mac));
      if (!other.ok) return;
      const isRouter = other.value !== null &&
        await isProxyRouter(other.value, { address, signal });
      // A cancelled probe sends nothing, so its silence proves nothing.
      if (signal.aborted) return;
      if (!isRouter) {
        // The test for a router has outlasted a stand-in that is giving the address back.
        const again = other.value === null
          ? other
          : await address.probeDuplicate(PROBE_TIMING, signal, (mac) => mac === other.value);
        if (again.ok && !signal.aborted) arpSender.noteAnswer(address, again.value);
        return;
      }
      routers.add(other.value);
    }
  });
}

/** One neighbour would not do, because it may be another address of a real host. */
const PROBED_NEIGHBOURS = 3;

/** A busy router replies late, and a missed reply would raise a false alarm. */
const ROUTER_TIMING: DuplicateAddressProbeTiming = { probes: 5, wait: 200 };

/** True if this MAC also answers for random addresses nearby, whichever host answers first. */
async function isProxyRouter(
  suspect: string,
  { address, signal }: Pick<ActionContext, "address" | "signal">,
): Promise<boolean> {
  for (let probed = 0; probed < PROBED_NEIGHBOURS; probed++) {
    const reply = await address.probeNeighbour(ROUTER_TIMING, signal, (mac) => mac === suspect);
    if (!reply.ok || reply.value === null) return false;
  }
  return true;
}

/**
 * Checks whether another host has the address. Repeats the check if this process was paused during
 * it, because the result may be outdated. The repeat also gives the daemon time to cancel the
 * virtual IP's start.
 */
async function probeWithoutStall(
  { address, signal }: Pick<ActionContext, "address" | "signal">,
): Promise<ProbeResult> {
  for (;;) {
    const began = bootNow();
    const other = await address.probeDuplicate(PROBE_TIMING, signal);
    if (signal.aborted || millisBetween(began, bootNow()) <= MAX_PROBE_DURATION) return other;
  }
}

/** The MAC of another host that has the address, or null if none replied. */
type ProbeResult = Result<string | null, SystemError>;

const inUse = (mac: string): string =>
  `the address is in use by ${mac}; remove it from that host, then run: hb cleanup`;

const describeProbeError = ({ text }: SystemError): string =>
  `cannot check for a duplicate address: ${text}`;

async function stop(context: ActionContext): Promise<RawAgentRunResult> {
  const { address } = context;
  arpSender.stop(address);
  // Remove the routes first and the address last. If the daemon dies in between, the next probe
  // still finds the address and reports the resource as running. A leftover route alone would go
  // unnoticed.
  const problems = removeVipRoutes(context.vip.routes, address.place);
  for (const held of address.held) {
    const removed = held.make();
    if (removed.ok || ["ENODEV", "EADDRNOTAVAIL"].includes(removed.problem.name)) continue;
    const why = await retryWithIpCommand(removed.problem, "del", held, context);
    if (why === null) continue;
    const cannot = `Cannot stop ${address.name} on ${address.place.name}`;
    return refusedBy(removed.problem, `${cannot}: ${why}`);
  }
  // A route that could not be removed does not fail the stop, because that would block the
  // takeover.
  return exited(OCF.success, problems.join("; "));
}

/**
 * Sends gratuitous ARP for the virtual IP and sets its routes. Errors are reported but do not fail
 * the action, because the virtual IP works even if these steps fail.
 */
function announceHeld(context: ActionContext): Exited {
  const { address, vip } = context;
  const refusal = arpSender.announce(address, refreshOf(context), true);
  const effect = "neighbors may use the old MAC address until their cache entries expire";
  const what = `${address.name} on ${address.place.name}`;
  const problems = refusal === null ? [] : [
    `Cannot send gratuitous ARP or neighbor advertisement for ${what}: ${refusal.text}; ` +
    `${effect}`,
  ];
  return exited(OCF.success, [...problems, ...setRoutes(vip, address)].join("; "));
}

/**
 * Sets the virtual IP's routes and returns any error messages. Such errors do not fail the
 * resource: a wrong route would fail on every node, so a failover would not help.
 */
const setRoutes = (vip: VipParams, address: VipOnInterface): readonly string[] => [
  ...addVipRoutes(vip.routes, address.place),
  ...setSourceAddress(vip, address),
];

/**
 * If the virtual IP has `source = true`, makes it the source address of the interface's default
 * route. Returns any error messages. They do not fail the resource, because the address itself
 * still works.
 */
function setSourceAddress(
  { isSource, address }: VipParams,
  { name, place }: VipOnInterface,
): readonly string[] {
  if (!isSource || typeof address !== "number") return [];
  const done = setDefaultRouteSource(place.index, address);
  if (done.ok && done.value) return [];
  const why = done.ok ? `no default route uses ${place.name}` : done.problem.text;
  return [`Cannot set ${name} as the source address: ${why}`];
}

/**
 * Adds or removes the address with the `ip` command if the kernel denied hb's netlink request. `ip`
 * may have permissions that this process lacks. Returns an error message, or null on success.
 */
async function retryWithIpCommand(
  refusal: SystemError,
  verb: "add" | "del",
  { ipArguments }: IpAddrAddOrDelOperation,
  { address: { place }, signal }: ActionContext,
): Promise<string | null> {
  if (!["EPERM", "EACCES", "EOPNOTSUPP"].includes(refusal.name)) return refusal.text;
  const outcome = await runProgram(
    {
      programs: ["/usr/sbin/ip", "/sbin/ip"],
      args: ["addr", verb, ...ipArguments, "dev", place.name],
      env: { PATH: "/usr/sbin:/sbin:/usr/bin:/bin", LANG: "C" },
    },
    { timeout: COMMAND_WITHIN, signal },
  );
  if (outcome.kind === "exited" && outcome.status === 0) return null;
  const why = outcome.kind === "exited"
    ? outcome.output.trim().replaceAll("\n", "; ") || "ip failed"
    : outcome.kind === "timedOut"
    ? "ip timed out"
    : outcome.why;
  return `${refusal.text}; ip addr ${verb}: ${why}`;
}

/** The timeout of `ip`. The operation's abort signal may end it earlier. */
const COMMAND_WITHIN: Millis = 60_000;

/**
 * Converts a system error to an agent result. If the OS has run out of resources, such as memory,
 * the result is a transient failure to run the agent. The virtual IP's state then remains unknown.
 */
const refusedBy = (refusal: SystemError, why: string): RawAgentRunResult =>
  isOutOfOsResourcesErrno(refusal.name)
    ? { kind: "notSpawned", why, transient: true }
    : exited(statusOf(refusal), why);

const unknown = (action: AgentAction): Exited =>
  exited(OCF.unimplemented, `hb:vip does not support the ${action} action`);

const statusOf = ({ name }: SystemError): number =>
  name === "EPERM" || name === "EACCES" ? OCF.forbidden : OCF.error;

const exited = (status: number, output = ""): Exited => ({
  kind: "exited",
  status,
  output,
  notes: [],
});
