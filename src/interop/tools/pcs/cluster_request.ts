/**
 * The requests that `pcs cluster` and `pcs host` pass to hb's SSH code, which runs them on the
 * hosts.
 */
import type { PcsNode } from "../../convert/mod.ts";
import type { Millis } from "../../../model/mod.ts";

export interface PcsNodeActionRequest {
  readonly action: "auth" | "start" | "stop" | "enable" | "disable" | "destroy";
  /** The nodes to act on. An empty list selects this host. */
  readonly nodes: readonly string[] | "all";
  readonly force: boolean;
  /** The timeout of `--wait`. Null if that option is absent. */
  readonly timeout: Millis | null;
}

export interface PcsClusterSetupRequest extends Pick<PcsNodeActionRequest, "timeout"> {
  readonly action: "setup";
  readonly name: string;
  readonly nodes: readonly PcsNode[];
  readonly deadtime: Millis;
  /** The value of the quorum option `wait_for_all`. Null selects hb's default. */
  readonly waitForAll: boolean | null;
  readonly start: boolean;
  readonly enable: boolean;
}
