/** The pcs commands that create, start, stop and resize a cluster. hb uses SSH in place of pcsd. */
import {
  parseNameValueWords,
  parsePcsClusterSetup,
  parsePcsNodeArguments,
  PCS_CLUSTER_SETUP_USAGE,
  type PcsCommandLine,
  throwPcsError,
} from "../../convert/mod.ts";
import type { ImitatedToolInvocation } from "../tool.ts";
import type { PcsClusterSetupRequest, PcsNodeActionRequest } from "./cluster_request.ts";
import { requirePcsToolDependencies } from "./host.ts";
import type { PcsRuntimeCommand } from "./runtime.ts";

/** Corosync 3.1's default token timeout. */
const DEFAULT_TOKEN = "3000";

/** The `totem` options of pcs that only tune Corosync's protocol. */
const TOTEM_TUNING: readonly string[] = (
  "block_unlisted_ips consensus downcheck fail_recv_const heartbeat_failures_allowed hold join " +
  "max_messages max_network_delay merge miss_count_const send_join seqno_unchanged_const " +
  "token_coefficient token_retransmit token_retransmits_before_loss_const window_size"
).split(" ");

/** Validates a host name, because ssh may pass it to a shell, for example in a ProxyCommand. */
const validHost = (name: string): string =>
  /^\w[\w.-]*$/.test(name) ? name : throwPcsError(`invalid node name '${name}'`);

const onNodes = (action: PcsNodeActionRequest["action"], usage: string): PcsRuntimeCommand => ({
  usage,
  waitsItself: true,
  run: ({ words, options }, call, timeout) => {
    if (options.has("--all") && words.length > 0) throwPcsError("specify either nodes or --all");
    return requirePcsToolDependencies(call).administer({
      action,
      nodes: options.has("--all") ? "all" : words.map(validHost),
      force: options.has("--force"),
      timeout,
    });
  },
});

function authenticate(
  { words, options }: PcsCommandLine,
  call: ImitatedToolInvocation,
): Promise<number> {
  const nodes = words.length === 0 ? null : parsePcsNodeArguments(words);
  if (options.has("-u") || options.has("-p")) {
    call.printError("Note: hb connects by SSH, so it ignores -u and -p");
  }
  if (nodes?.some(({ addresses }) => addresses.length > 0)) {
    call.printError(
      "Note: hb does not save addr=. SSH uses the node name; repeat addr= in the setup",
    );
  }
  return requirePcsToolDependencies(call).administer({
    action: "auth",
    nodes: nodes?.map(({ name }) => validHost(name)) ?? "all",
    force: false,
    timeout: null,
  });
}

function setupRequest(
  line: PcsCommandLine,
  call: ImitatedToolInvocation,
): Omit<PcsClusterSetupRequest, "timeout"> {
  const { name, nodes, clauses } = parsePcsClusterSetup(line);
  nodes.forEach((node) => validHost(node.name));
  if (new Set(nodes.map(({ addresses }) => addresses.length || 1)).size > 1) {
    throwPcsError("all nodes must have the same number of addresses");
  }
  const ignored: string[] = [];
  const settings = clauses.flatMap(({ keyword, words }) =>
    words.flatMap((word) => {
      if (/^transport (?:knet|udpu)$/.test(`${keyword} ${word}`)) return [];
      const option = /^(\w+)=./.exec(word)?.[1] ?? "";
      if (keyword === "totem" && TOTEM_TUNING.includes(option)) {
        ignored.push(option);
        return [];
      }
      return /^(?:totem token=\d+|quorum wait_for_all=[01])$/.test(`${keyword} ${word}`)
        ? word
        : throwPcsError(
          `hb does not support ${keyword} ${word}; omit it, and see hb help config cluster`,
        );
    })
  );
  const values = parseNameValueWords(settings);
  if (ignored.length > 0) {
    call.printError(
      `Note: hb ignores the totem options ${ignored.join(", ")}, because it does not use Corosync`,
    );
  }
  return {
    action: "setup",
    name,
    nodes,
    deadtime: Number(values.get("token") ?? DEFAULT_TOKEN),
    waitForAll: values.has("wait_for_all") ? values.get("wait_for_all") === "1" : null,
    start: line.options.has("--start"),
    enable: line.options.has("--enable"),
  };
}

const SYNC: PcsRuntimeCommand = {
  usage: "",
  run: (_, call) => {
    call.printError("Note: hb applies /etc/hb/cluster.toml; it does not read corosync.conf");
    return { hb: [["apply", "/etc/hb/cluster.toml"]] };
  },
};

export const PCS_CLUSTER_SUBCOMMANDS: Readonly<Record<string, PcsRuntimeCommand>> = {
  "host|cluster auth": { usage: "[NODE…] [-u USER] [-p PASSWORD]", run: authenticate },
  "cluster setup": {
    usage: PCS_CLUSTER_SETUP_USAGE,
    waitsItself: true,
    run: (line, call, timeout) =>
      requirePcsToolDependencies(call).administer({ ...setupRequest(line, call), timeout }),
  },
  "cluster start": onNodes("start", "[NODE…] [--all] [--wait]"),
  "cluster stop": onNodes("stop", "[NODE…] [--all] [--force]"),
  "cluster enable": onNodes("enable", "[NODE…] [--all]"),
  "cluster disable": onNodes("disable", "[NODE…] [--all]"),
  "cluster destroy": onNodes("destroy", "[--all] [--force] [--yes]"),
  "cluster sync": SYNC,
  "cluster sync|reload corosync": SYNC,
  "cluster node add": {
    usage: "NODE… [--start] [--enable] [--wait]",
    waitsItself: true,
    run: ({ words: [node = "", ...rest], options }, call, timeout) => {
      if (rest.length > 0) {
        throwPcsError(
          `hb does not support ${rest[0]} here; it adds one node, and detects its addresses`,
        );
      }
      if (!options.has("--start") || !options.has("--enable")) {
        call.printError("Note: hb always starts and enables a new node");
      }
      const limit = timeout === null ? [] : ["--timeout", `${timeout}ms`];
      return { hb: [["node", "add", validHost(node), "--yes", ...limit]] };
    },
  },
  "cluster node delete|remove": {
    usage: "NODE",
    run: ({ words: [node = ""] }) => ({ hb: [["node", "remove", validHost(node), "--yes"]] }),
  },
};
