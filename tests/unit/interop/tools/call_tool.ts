/** Runs a tool as an agent on n1 would, against a fake daemon that serves a fixed status. */
import { runImitatedTool } from "../../../../src/interop/tools/mod.ts";
import { ok, refuse } from "../../../../src/base/mod.ts";
import { asUnitName } from "../../../../src/model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../../src/engine/node/mod.ts";
import {
  localNodeView,
  peerView,
  reportOnNode,
  resourceViewOf,
  statusDocumentOf,
  unitViewOf,
} from "../../views/status/documents.ts";

const N1 = localNodeView().name;
const N2 = peerView().name;

/**
 * The fixture cluster's status: pg is promoted on n1 and unpromoted on n2, and vip runs on n1. Each
 * node has its own attributes.
 */
export const TOOL_SNAPSHOT: Partial<ClusterStatusSnapshot> = {
  properties: { "no-quorum-policy": "stop", pg_REPL_INFO: "n1|1" },
  nodes: [
    localNodeView({
      attributes: {
        transient: { "master-pg": "1000", "pg-status": "PRI" },
        permanent: { site: "north" },
        utilization: { cpu: "4" },
      },
    }),
    peerView({
      attributes: { transient: { "master-pg": "100" }, permanent: {}, utilization: {} },
    }),
  ],
  units: [
    unitViewOf([
      resourceViewOf("vip", "hb:vip", [reportOnNode(N1, "started"), reportOnNode(N2, "stopped")]),
    ], {
      name: asUnitName("vip"),
      isGroup: false,
    }),
    unitViewOf([
      resourceViewOf("pg", "ocf:heartbeat:pgsql", [
        reportOnNode(N1, "started", { promoted: true }),
        reportOnNode(N2, "started", {
          failures: [
            { action: "monitor", interval: 9000, role: "promoted", count: 2, wall: 0 },
            { action: "start", interval: 0, role: null, count: 1, wall: 0 },
          ],
        }),
      ]),
    ], {
      name: asUnitName("pg-clone"),
      isGroup: false,
      clone: { of: asUnitName("pg"), promotable: true, unique: false, max: 2, promotedMax: 1 },
    }),
    unitViewOf([resourceViewOf("gone", "ocf:heartbeat:Dummy", [reportOnNode(N1, "stopped")])], {
      name: asUnitName("gone"),
      isGroup: false,
    }),
  ],
};

/** The cluster.toml of the cluster that `TOOL_SNAPSHOT` describes. */
export const TOOL_CONFIG = `
[cluster]
name = "shop"
[[node]]
name = "n1"
attributes = { site = "north" }
[[node]]
name = "n2"
[[link]]
kind = "bcast"
interface = "eth0"
[defaults]
migration_threshold = 3

[[resource]]
name = "vip"
agent = "hb:vip"
prefer = ["n1"]
params = { address = "10.0.0.100/24", interface = "eth0" }
[[resource]]
name = "pg"
agent = "ocf:heartbeat:pgsql"
params = { pgdata = "/pg data", repuser = "rep", password = "Geheim1" }
[[resource.operation]]
name = "monitor"
role = "promoted"
interval = "9s"
[[clone]]
name = "pg-clone"
of = "pg"
promotable = true
[[resource]]
name = "gone"
agent = "ocf:heartbeat:Dummy"
target_role = "stopped"

[[location]]
name = "near"
resource = "gone"
rule = "site eq north"
score = 50
[[order]]
name = "first-vip"
first = "vip"
then = "gone"
`;

export interface ToolResult {
  readonly status: number | null;
  /** The hb commands to which the tool delegated. */
  readonly hb: readonly string[];
  /** cluster.toml after the requested edit, or null if there is none. */
  readonly edited: string | null;
  readonly printed: readonly string[];
  readonly complaints: readonly string[];
  /** The path and body of each request to the daemon. */
  readonly asked: readonly (readonly [string, unknown])[];
}

export interface ToolTestOptions {
  readonly env?: Readonly<Record<string, string>>;
  /** The text of cluster.toml for this test. Defaults to `TOOL_CONFIG`. */
  readonly config?: string;
  readonly refusal?: string;
  readonly noDaemon?: boolean;
  readonly watched?: boolean;
  /** Overrides fields of `TOOL_SNAPSHOT`. */
  readonly scene?: Partial<ClusterStatusSnapshot>;
}

/** Runs a tool's command line, which is split at spaces. */
export async function callTool(typed: string, options: ToolTestOptions = {}): Promise<ToolResult> {
  const printed: string[] = [];
  const complaints: string[] = [];
  const asked: (readonly [string, unknown])[] = [];
  const [name = "", ...args] = typed.split(" ");
  const outcome = await runImitatedTool(name, args, {
    print: (text) => void printed.push(...text.split("\n")),
    printError: (text) => void complaints.push(text),
    environment: (variable) => ({ HB_NODE: "n1", ...options.env })[variable],
    status: () =>
      Promise.resolve(
        options.noDaemon
          ? refuse("there is no such socket")
          : ok(statusDocumentOf({ ...TOOL_SNAPSHOT, ...options.scene })),
      ),
    config: () =>
      Promise.resolve(
        options.noDaemon ? refuse("there is no such socket") : ok(options.config ?? TOOL_CONFIG),
      ),
    ask: (path, body) => {
      asked.push([path, body]);
      return Promise.resolve(options.refusal ?? null);
    },
    watched: options.watched ?? false,
  });
  const request = typeof outcome === "object" && outcome !== null ? outcome : { hb: [] };
  const instead = "hb" in request ? request.hb : request.afterwards ?? [];
  const edited = "edit" in request ? request.edit(options.config ?? TOOL_CONFIG) : null;
  return {
    status: typeof outcome === "number" ? outcome : null,
    hb: instead.map((words) => words.join(" ")),
    edited: edited?.ok ? edited.value : null,
    printed,
    complaints,
    asked,
  };
}
