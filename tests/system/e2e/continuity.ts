/**
 * Asserts that a service was not interrupted. A gap between responses cannot show that, because a
 * busy machine also causes gaps. The evidence is the service's instance: the web server's process
 * and the kernel's stamp of the virtual IP. Any stop changes it, however short.
 */
import { assert, assertEquals } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import {
  type DemoLab,
  type LabHttpPoller,
  type LabNode,
  labNow,
} from "../../../src/cli/demo/lab/mod.ts";
import { WEB_SERVER_PID_FILE } from "../../../src/cli/demo/lab/web_service.ts";
import { eventually } from "../../support/eventually.ts";
import { addressStamp } from "../../support/lab/address_stamp.ts";
import {
  awaitAllReportActive,
  EVENTUAL_TIMEOUT_MS,
  SERVICE_ADDRESS,
  type ServingCluster,
} from "./scenario.ts";

/** A lab node or a booted host. */
type Host = Pick<LabNode, "name" | "space" | "shell">;
type Assertion = () => Promise<void>;

/** A zombie has no `exe`. */
const PRINT_LIVE_PID = `for pid in $(cat /run/nginx.pid ${WEB_SERVER_PID_FILE} 2>/dev/null); do
  [ ! -e /proc/$pid/exe ] || echo $pid
done`;

/** Returns an assertion that `host` still runs the instance that it runs now. */
export async function watchInstance(host: Host): Promise<Assertion> {
  const read = () =>
    Promise.all([host.shell(PRINT_LIVE_PID), addressStamp(host.space, SERVICE_ADDRESS)]);
  const [pid, stamp] = await read();
  return async () => {
    assert(pid !== "" && stamp !== null, `the service did not run on ${host.name}`);
    const [pidNow, stampNow] = await read();
    assertEquals(pidNow, pid, `the web server stopped on ${host.name}`);
    assertEquals(stampNow, stamp, `the virtual IP was removed from ${host.name}`);
  };
}

/**
 * Waits until `host` serves the client. Returns an assertion that the same instance still does, and
 * that no other node has answered or added the virtual IP since.
 */
export async function watchService(
  host: Host,
  { probe, addressMonitor }: Pick<ServingCluster, "probe" | "addressMonitor">,
): Promise<Assertion> {
  await awaitServedBy(probe, host.name);
  const assertSameInstance = await watchInstance(host);
  const began = labNow();
  return async () => {
    await assertSameInstance();
    const overlaps = addressMonitor.overlaps(SERVICE_ADDRESS).filter(({ to }) => to > began);
    assertEquals(overlaps, [], "another node had the virtual IP");
    await awaitServedBy(probe, host.name);
    const foreign = probe.answers.find(({ at, from }) => at > began && from !== host.name);
    assertEquals(foreign, undefined, "another node answered");
  };
}

/** Waits for a new response from `node`. */
export async function awaitServedBy(probe: LabHttpPoller, node: string): Promise<void> {
  const since = labNow();
  await eventually(() => probe.firstFrom(node, since) !== null, `${node} serves the client`);
}

/** Stops the client from rechecking its ARP cache, which would hide a missing gratuitous ARP. */
export async function pinClientArpCache({ client }: DemoLab): Promise<void> {
  const command = "echo 3600 >/proc/sys/net/ipv4/neigh/eth0/delay_first_probe_time";
  await runOrThrow(client.enter(["sh", "-c", command]));
}

/** Ends a partition with `heal`. One node must keep its instance and serve the client. */
export async function assertHeals(
  { lab, probe, addressMonitor }: ServingCluster,
  heal: () => Promise<void>,
): Promise<void> {
  await pinClientArpCache(lab);
  const assertions = await Promise.all(lab.nodes.map(watchInstance));
  await heal();
  const active = () => addressMonitor.nodesWith(SERVICE_ADDRESS);
  await eventually(() => active().length === 1, "exactly one node is active");
  const [kept = ""] = active();
  await awaitAllReportActive(lab, kept, EVENTUAL_TIMEOUT_MS);
  await awaitServedBy(probe, kept);
  await assertions[lab.names.indexOf(kept)]!();
}
