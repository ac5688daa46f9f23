/**
 * Finds a Heartbeat or Pacemaker that still manages this cluster's resources. It and hb would each
 * take the other's nodes for dead, and start the resources a second time.
 *
 * Only a migration is examined: a node that has not yet run with hb's own protocol, and whose old
 * configuration names one of the resources. An unrelated cluster may share the host or the network.
 */
import { addressesOfVipResources } from "../../config/mod.ts";
import { readTextFileWithLossyDecoding } from "../../host/file/text_file.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import {
  decodeHeartbeat3Datagram,
  heartbeatMessageFieldValue,
  parseAuthkeys,
} from "../../interop/heartbeat3/protocol/mod.ts";
import type { ClusterConfig, Millis, NodeName } from "../../model/mod.ts";
import { LinkManager } from "../link/links.ts";

/** Sockets belong to a network namespace, so unlike processes they exclude a container's cluster. */
const SOCKETS = "/proc/self/net/unix";
const HEARTBEAT_SOCKET = / \/(var\/)?run\/heartbeat\/register$/m;
const PACEMAKER_SOCKET = / (@|\/(var\/)?run\/)(crmd|pacemakerd)@*$/m;

/** Stays well below the unit's TimeoutStartSec. */
const MAX_WAIT: Millis = 20_000;

/** Returns the reason why hb must not start, or null. */
export async function findFormerManager(
  config: ClusterConfig,
  self: NodeName,
): Promise<string | null> {
  const isWitness = config.nodes.some(({ name, witness }) => name === self && witness);
  if (isWitness || config.options.maintenanceMode) return null;
  if (await isInHaresources(config) || await isInCib("/var/lib/heartbeat/crm/cib.xml", config)) {
    if (HEARTBEAT_SOCKET.test(await read(SOCKETS))) {
      return describe("Heartbeat", self, "Run: systemctl disable --now heartbeat");
    }
    const peer = config.heartbeat === null ? await listenForHeartbeat(config, self) : null;
    if (peer !== null) {
      return describe(
        "Heartbeat",
        peer,
        "Stop Heartbeat on all nodes first, or add [compat] with heartbeat3 = true for a live " +
          "migration",
      );
    }
  }
  return await isInCib("/var/lib/pacemaker/cib/cib.xml", config) &&
      PACEMAKER_SOCKET.test(await read(SOCKETS))
    ? describe("Pacemaker", self, "Run: pcs cluster disable --all; pcs cluster stop --all")
    : null;
}

const describe = (program: string, node: string, remedy: string): string =>
  `Another cluster manager is running: ${program} on ${node} manages the same resources, so hb ` +
  `would start them a second time. ${remedy}`;

async function read(path: string): Promise<string> {
  const text = await readTextFileWithLossyDecoding(path, 64);
  return text.ok ? text.value : "";
}

async function isInHaresources({ resources }: ClusterConfig): Promise<boolean> {
  const text = (await read("/etc/ha.d/haresources")).replaceAll(/#.*/g, "");
  const words = new Set(
    text.split(/\s+/).flatMap((word) => [
      word.replace(/::.*/, ""),
      word.replace(/^IP\w+::/, "").replace(/\/.*/, ""),
    ]),
  );
  return [...addressesOfVipResources(resources), ...resources.map(({ agent }) => agent.type)]
    .some((name) => words.has(name));
}

async function isInCib(path: string, { resources }: ClusterConfig): Promise<boolean> {
  const primitives = (await read(path)).matchAll(/<primitive\b[^<>]*? id="([^"]*)"/g);
  const ids = new Set(primitives.map(([, id]) => id));
  return resources.some(({ id }) => ids.has(id));
}

/** Returns the peer that sends signed Heartbeat 3 messages within three keepalive intervals. */
async function listenForHeartbeat(config: ClusterConfig, self: NodeName): Promise<string | null> {
  const authkeys = parseAuthkeys(await read("/etc/ha.d/authkeys"));
  if (!authkeys.ok) return null;
  const heard = Promise.withResolvers<void>();
  let sender: string | null = null;
  const links = new LinkManager();
  links.listen({
    onDatagram: (_link, bytes) => {
      const decoded = decodeHeartbeat3Datagram(bytes, authkeys.value);
      if (!decoded.ok) return false;
      const [type, from, intent] = ["t", "src", "hb"]
        .map((name) => heartbeatMessageFieldValue(decoded.value.message, name)?.toLowerCase());
      const peer = config.nodes.find(({ name }) => name.toLowerCase() === from);
      // An hb that is leaving Heartbeat 3 mode follows this node to the native protocol.
      if (peer === undefined || type !== "status" || intent === "leaves") return false;
      sender = peer.name;
      heard.resolve();
      return true;
    },
    onFlood: () => {},
    onState: () => {},
  });
  links.configure(config.links.filter(({ kind }) => kind !== "serial"), self);
  await awaitWithTimeout(Math.min(3 * config.keepalive, MAX_WAIT), heard.promise);
  links.close();
  return sender;
}
