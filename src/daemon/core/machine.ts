/**
 * Lets a renamed host start as the node that it was.
 *
 * A copy of the host has the same files, machine ID and often addresses, and must never become that
 * node. So the name is saved with the hardware: the firmware's UUID, which containers share with
 * their host, and the MAC addresses of the node's links, which a bridge derives from the machine ID.
 * The name is valid only while both are unchanged.
 */
import {
  type ClusterConfig,
  linkInterfaceOnNode,
  networkLinksOfNode,
  type NodeName,
} from "../../model/mod.ts";
import { writeFileDurably } from "../../host/file/durable_file.ts";
import { readText } from "../../host/file/text_file.ts";
import { readNetworkInterfaces } from "../../host/net/interfaces.ts";
import { formatMac } from "../vip/packet_socket.ts";

/** Its lines are the node's name, the UUID, and one or more MAC addresses. */
const FILE = "machine";

export interface Hardware {
  /** Empty if the firmware has none. */
  readonly uuid: string;
  /** By the name of the interface. */
  readonly macs: ReadonlyMap<string, string>;
}

export async function readHardware(): Promise<Hardware> {
  const uuid = await readText("/sys/class/dmi/id/product_uuid");
  const interfaces = readNetworkInterfaces();
  const macs = [...interfaces.ok ? interfaces.value.values() : []].flatMap(({ name, mac }) =>
    mac === null ? [] : [[name, formatMac(mac)] as const]
  );
  return { uuid: uuid.ok ? uuid.value.trim() : "", macs: new Map(macs) };
}

/** A failure is not reported, because the state's own writes show a broken directory. */
export async function saveMachine(
  directory: string,
  { links }: Pick<ClusterConfig, "links">,
  self: NodeName,
  { uuid, macs }: Hardware,
): Promise<void> {
  const own = networkLinksOfNode(links, self)
    .flatMap((link) => macs.get(linkInterfaceOnNode(link, self)) ?? []);
  const text = [self, uuid, ...own, ""].join("\n");
  const saved = await readText(`${directory}/${FILE}`);
  if (own.length === 0 || (saved.ok && saved.value === text)) return;
  await writeFileDurably(directory, FILE, text).catch(() => {});
}

/** Returns the node as which this very machine last ran, or null. */
export async function formerNodeOf(directory: string, hardware: Hardware): Promise<string | null> {
  const saved = await readText(`${directory}/${FILE}`);
  const [node = null, uuid, ...macs] = saved.ok ? saved.value.trimEnd().split("\n") : [];
  const present = new Set(hardware.macs.values());
  const isSame = uuid === hardware.uuid && macs.length > 0 && macs.every((mac) => present.has(mac));
  return isSame ? node : null;
}
