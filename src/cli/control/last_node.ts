/** Asks before a standby of the last node, which is as often a mistake as a site shutdown. */
import { formatMillis, type Millis, type NodeName } from "../../model/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import type { CliIo } from "../io.ts";

/** A shutdown script may have a terminal that nobody watches, so silence means yes. */
const PATIENCE: Millis = 15_000;

export const isLastNode = (node: NodeName, { snapshot }: StatusDocument): boolean =>
  snapshot.nodes.every(({ name, witness, standby, standing }) =>
    name === node || witness || standby || (standing !== "online" && standing !== "pending")
  );

/** True if another node is down without a standby, so that no site shutdown is under way. */
export const hasOfflinePeer = (node: NodeName, { snapshot }: StatusDocument): boolean =>
  snapshot.nodes.some(({ name, witness, standby, standing }) =>
    name !== node && !witness && !standby && (standing === "offline" || standing === "unclean")
  );

export async function confirmsLastStandby(
  node: NodeName,
  services: readonly string[],
  io: CliIo,
): Promise<boolean> {
  const question = `No other node is online, so the standby of ${node} stops ` +
    `${services.join(", ")}. Continue? [y/n; yes after ${formatMillis(PATIENCE)}]`;
  return await io.confirmWithin(question, PATIENCE) ?? true;
}
