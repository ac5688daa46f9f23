/** Converts `stonith`, `stonith_host` and `watchdog` to [[fence]] and [watchdog]. */
import { getOwnProperty } from "../../../base/mod.ts";
import type { ConvertedConfigBuilder } from "../draft.ts";
import {
  type HaCfDirective,
  type HaCfDirectiveLookup,
  nodeNamesEqualIgnoringCase,
} from "./ha_cf.ts";

/**
 * The parameter names of cluster-glue's external plugins, in the order of their values in ha.cf.
 * Source: each plugin's `getconfignames` in cluster-glue 1.0.12.
 */
const PLUGINS: Readonly<Record<string, string>> = {
  "external/drac5": "hostname ipaddr userid",
  "external/dracmc-telnet": "nodename cyclades_ip cyclades_port servername username password",
  "external/hetzner": "hostname remote_ip",
  "external/hmchttp": "hostlist hmc_ipaddr user password",
  "external/ibmrsa": "hostname ipaddr userid passwd type",
  "external/ibmrsa-telnet": "nodename ip_address username password",
  "external/ipmi": "hostname ipaddr userid passwd interface",
  "external/ippower9258": "deviceip username password hostlist",
  "external/libvirt": "hostlist hypervisor_uri reboot_method",
  "external/nut": "hostname ups username password poweron poweroff reset statusvar upscmd upsc",
  "external/rackpdu": "hostlist pduip community",
  "external/ssh": "hostlist",
  "external/xen0": "hostlist dom0",
  "external/xen0-ha": "hostlist dom0_cluster_ip timeout",
};

/** The parameters that name the nodes to fence. */
const TARGETS = ["hostname", "hostlist", "nodename"];

export function convertHaCfFencing(
  settings: HaCfDirectiveLookup,
  nodes: readonly string[],
  draft: ConvertedConfigBuilder,
): void {
  const { account } = settings;
  const fenced = settings.all("stonith_host").flatMap((each) =>
    convertHost(each, settings, nodes, draft)
  );
  for (const { values: [type = "", file], statement } of settings.all("stonith")) {
    account.left(
      statement,
      `add a [[fence]] with agent = "${agentName(type)}" and copy the values from ` +
        `${file ?? "its file"} to params; stonith -t ${type} -n lists the parameter names in ` +
        "order",
    );
  }
  // If only some nodes have a fence device, configure manual fencing for the others. This matches
  // Heartbeat, which does not automatically take over from a node that it cannot fence.
  const bare = nodes.filter((node) => !fenced.includes(node));
  if (fenced.length > 0 && bare.length > 0) {
    draft.table("[[fence]]")
      .note(
        "These nodes have no stonith_host. An administrator must confirm " +
          "that they are off: hb fence confirm NODE",
      )
      .set("name", "operator", "").set("agent", "manual", "").set("nodes", bare, "");
  }
  const watchdog = settings.last("watchdog");
  if (watchdog === null) return;
  const [device = ""] = watchdog.values;
  if (device.startsWith("/")) draft.table("[watchdog]").set("device", device, watchdog.statement);
  else account.refused(watchdog.statement, "expected a device path such as /dev/watchdog");
}

const agentName = (type: string): string =>
  type.startsWith("external/") || type === "" ? type : `stonith:${type}`;

/** Converts `stonith_host FROM TYPE PARAMETERS…`. Returns the nodes that the device fences. */
function convertHost(
  { values: [from = "", type = "", ...written], statement }: HaCfDirective,
  { account }: HaCfDirectiveLookup,
  nodes: readonly string[],
  draft: ConvertedConfigBuilder,
): readonly string[] {
  const names = type === "meatware" ? ["hostlist"] : getOwnProperty(PLUGINS, type)?.split(" ");
  if (names === undefined) {
    account.left(
      statement,
      `add a [[fence]] with agent = "${agentName(type)}" and copy these values to params; ` +
        `stonith -t ${type} -n lists the parameter names in order`,
    );
    return [];
  }
  // The last parameter takes the rest of the line.
  const values = [...written.slice(0, names.length - 1), written.slice(names.length - 1).join(" ")];
  const params = Object.fromEntries(
    names.flatMap((name, at) => values[at] ? [[name, values[at]]] : []),
  );
  const listed = TARGETS.flatMap((name) => getOwnProperty(params, name)?.split(/[\s,]+/) ?? []);
  const targets = nodes.filter((node) =>
    listed.some((each) => nodeNamesEqualIgnoringCase(node, each))
  );
  if (targets.length === 0) {
    account.refused(
      statement,
      `no parameter names a cluster node; the parameters are: ${names.join(" ")}`,
    );
    return [];
  }
  const by = nodes.find((node) => nodeNamesEqualIgnoringCase(node, from));
  if (by === undefined && from !== "*") {
    account.refused(
      statement,
      `ha.cf has no node ${from}; the new file lets any node use the device`,
    );
  }
  const device = draft.table("[[fence]]");
  const name = `${type.replace("external/", "")}-${targets.join("-")}`;
  device.set("name", name, statement).set("agent", type === "meatware" ? "manual" : type, statement)
    .set("nodes", targets, statement);
  if (type !== "meatware") device.set("params", params, statement);
  if (by !== undefined) device.set("from", [by], statement);
  return targets;
}
