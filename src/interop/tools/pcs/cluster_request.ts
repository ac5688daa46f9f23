/** The work on hosts that `pcs cluster` and `pcs host` pass to hb's SSH code. */
import type { PcsNode } from "../../convert/mod.ts";
import type { Millis } from "../../../model/mod.ts";

export interface NodesRequest {
  readonly action: "auth" | "start" | "stop" | "enable" | "disable" | "destroy";
  /** An empty list selects this host. */
  readonly nodes: readonly string[] | "all";
  readonly force: boolean;
  /** The time of `--wait`; null without that option. */
  readonly timeout: Millis | null;
}

export interface SetupRequest extends Pick<NodesRequest, "timeout"> {
  readonly action: "setup";
  readonly name: string;
  readonly nodes: readonly PcsNode[];
  readonly deadtime: Millis;
  /** Null selects hb's default. */
  readonly waitForAll: boolean | null;
  readonly start: boolean;
  readonly enable: boolean;
}
