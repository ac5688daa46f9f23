/** Describes one row of the table in `docs/start/services.md`. */
import type { Pair } from "./pair.ts";

export interface Service {
  readonly title: string;
  /** The options of `hb setup` after the hosts and the virtual IP. */
  readonly options: string;
  /** hb manages only the virtual IP of a `replicated` service. */
  readonly kind: "stateless" | "single" | "replicated";
  /** The Debian packages of the server and its client. */
  readonly packages: readonly string[];
  /** The lab has a third host, which is not a node. */
  readonly needsFileServer?: true;
  /** The name of the server's process. */
  readonly process: string;
  /** The systemd unit that contains the server's processes. A container has none. */
  readonly unit?: string;
  /** The seconds for which the status may stay OK after a fault, if the check is slow. */
  readonly detection?: number;
  /** A client command that exits with 0 only if `$address` has completed the request `$number`. */
  readonly request: string;
  /** The seconds after which the client abandons a request, if one is too few. */
  readonly timeout?: number;
  /** A client command that prints the number of each stored request on its own line. */
  readonly stored?: string;
  /** Configures the server and starts it on both nodes, as it would run before hb. */
  readonly start: (pair: Pair) => Promise<void>;
  /** Asserts that `hb setup` rejects a mistake, and then corrects the mistake. */
  readonly beforeSetup?: (pair: Pair) => Promise<void>;
  /** Runs before the client starts. */
  readonly afterSetup?: (pair: Pair) => Promise<void>;
  readonly aroundMove?: (pair: Pair, move: () => Promise<void>) => Promise<void>;
  /** Runs after the last event, and may break the rule of one instance. */
  readonly afterPowerLoss?: (pair: Pair) => Promise<void>;
}
