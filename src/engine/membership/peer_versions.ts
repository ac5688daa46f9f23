/**
 * Remembers the version of hb that each peer last ran, also across restarts. An absent peer cannot
 * reject a configuration that it would not understand, so its version must answer for it.
 */
import type { NodeName } from "../../model/mod.ts";
import type { Membership } from "./membership.ts";
import { lastHeartbeatOfAlivePeer } from "./peer.ts";

export class PeerVersions {
  /** @param last is replaced on each change, so that callers can compare it by identity. */
  constructor(
    private readonly membership: Pick<Membership, "names" | "peer">,
    public last: Readonly<Record<NodeName, string>>,
  ) {}

  settle(): void {
    const { names } = this.membership;
    for (const name of names) {
      const version = lastHeartbeatOfAlivePeer(this.membership.peer(name))?.release.version;
      if (version && version !== this.last[name]) this.last = { ...this.last, [name]: version };
    }
    const isMember = (name: string): boolean => names.includes(name as NodeName);
    if (Object.keys(this.last).every(isMember)) return;
    this.last = Object.fromEntries(Object.entries(this.last).filter(([name]) => isMember(name)));
  }
}
