/**
 * Exports a configuration as a CIB that Pacemaker 2.1 accepts, and from which it computes the same
 * plan as hb. Parameters are written unchanged, so the caller must redact the configuration first.
 */
import type { XmlElement } from "../../../base/xml/mod.ts";
import {
  type AlertConfig,
  type ClusterConfig,
  formatScore,
  isFencingEnabled,
  type NodeConfig,
  PACEMAKER_DEFAULT_CLUSTER_OPTIONS,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { banConstraintElement, bansInCib } from "../ban_xml.ts";
import {
  formatPacemakerTime,
  pacemakerMetaAttributePairs,
  type PacemakerNameValuePairs,
  utilizationAttributePairs,
} from "../pacemaker_format.ts";
import { buildNvpairElements, buildXmlElement, elementIfHasChildren } from "../xml.ts";
import { constraintElements } from "./constraints.ts";
import { buildNvpairSetElement, nullIfDefault, toNameValuePairs } from "./elements.ts";
import {
  exportsStonithEnabled,
  fencingLevelElements,
  provesStopsByWatchdog,
  stonithElements,
  stonithLocationElements,
} from "./fencing.ts";
import { nodeStateElement } from "./node_state.ts";
import { cibResourceDefaultsOf, resourceElements } from "./resources.ts";
import { withUniqueIds } from "./unique_ids.ts";
import { replaceVipsWithIpaddr2 } from "./virtual_ips.ts";

/** The schema of Pacemaker 2.1.0, which introduced the role names Promoted and Unpromoted. */
const SCHEMA = "pacemaker-3.7";

/**
 * Builds the CIB's XML tree from a configuration.
 * @param snapshot supplies the runtime settings and the status section. If null, both are omitted.
 * @param isForAgent DRBD's handlers read `stonith-enabled` to decide whether to wait for a fencing.
 */
export function buildCibFromConfig(
  configured: ClusterConfig,
  snapshot: ClusterStatusSnapshot | null,
  isForAgent = false,
): XmlElement {
  const config = replaceVipsWithIpaddr2(configured);
  const options = "cib-bootstrap-options";
  const properties = buildNvpairElements(options, propertiesOf(configured, snapshot, isForAgent));
  const configuration = buildXmlElement("configuration", {}, [
    buildXmlElement("crm_config", {}, [
      buildXmlElement("cluster_property_set", { id: options }, properties),
    ]),
    buildXmlElement("nodes", {}, config.nodes.map((one, index) => node(one, index + 1, snapshot))),
    buildXmlElement("resources", {}, [
      ...resourceElements(config, snapshot?.wishes),
      ...stonithElements(config),
    ]),
    buildXmlElement("constraints", {}, [
      ...constraintElements({ ...configured, colocations: config.colocations }),
      ...stonithLocationElements(config),
      ...snapshot === null ? [] : bansInCib(snapshot).map(banConstraintElement),
    ]),
    ...elementIfHasChildren("fencing-topology", {}, fencingLevelElements(config)),
    buildXmlElement(
      "rsc_defaults",
      {},
      buildNvpairSetElement(
        "meta_attributes",
        "rsc_defaults",
        pacemakerMetaAttributePairs(cibResourceDefaultsOf(config)),
      ),
    ),
    ...elementIfHasChildren("alerts", {}, config.alerts.flatMap(alert)),
  ]);
  const attributes = {
    "validate-with": SCHEMA,
    admin_epoch: 0,
    epoch: snapshot?.revisions?.loaded.number ?? 1,
    num_updates: 0,
    ...snapshot === null ? {} : { "have-quorum": snapshot.quorum.held ? 1 : 0 },
  };
  return buildXmlElement("cib", attributes, [
    withUniqueIds(configuration),
    buildXmlElement("status", {}, snapshot?.nodes.map(nodeStateElement)),
  ]);
}

/** Returns the named section of the CIB, or null if there is none. */
export const cibSectionOf = (cib: XmlElement, name: string): XmlElement | null =>
  [cib, ...cib.children].flatMap((part) => [part, ...part.children])
    .find((section) => section.name === name) ?? null;

function propertiesOf(
  config: ClusterConfig,
  snapshot: ClusterStatusSnapshot | null,
  isForAgent: boolean,
): PacemakerNameValuePairs {
  const { options, fencing, watchdog, noQuorum } = config;
  const { nodeHealth: health } = options;
  const isFencing = isFencingEnabled(fencing);
  const usesWatchdog = fencing.devices.some(({ agent }) => agent.kind === "watchdog") ||
    provesStopsByWatchdog(config);
  const scores = (["base", "red", "yellow", "green"] as const)
    .filter((name) => health[name] !== PACEMAKER_DEFAULT_CLUSTER_OPTIONS.nodeHealth[name])
    .map((name) => [`node-health-${name}`, formatScore(health[name])]);
  const configured = toNameValuePairs({
    "cluster-name": config.name,
    "have-watchdog": watchdog !== null,
    "maintenance-mode": snapshot?.wishes.maintenance ?? options.maintenanceMode,
    "no-quorum-policy": noQuorum !== "fence" ? noQuorum : isFencing ? "suicide" : "stop",
    "stonith-enabled": isForAgent ? isFencing : exportsStonithEnabled(config),
    "stop-all-resources": options.stopAllResources,
    "symmetric-cluster": options.symmetric,
    "enable-startup-probes": nullIfDefault(true, options.enableStartupProbes),
    "start-failure-is-fatal": nullIfDefault(true, options.startFailureIsFatal),
    "placement-strategy": nullIfDefault("default", options.placementStrategy),
    "batch-limit": nullIfDefault(0, options.batchLimit),
    "node-action-limit": nullIfDefault(0, options.nodeActionLimit),
    "node-health-strategy": nullIfDefault("none", health.strategy),
    ...Object.fromEntries(scores),
    "stonith-action": nullIfDefault("reboot", fencing.action),
    "startup-fencing": nullIfDefault(true, fencing.startup),
    "priority-fencing-delay": fencing.devices.length > 0 || fencing.priorityDelay > 0
      ? formatPacemakerTime(fencing.priorityDelay)
      : null,
    // The sbd manual recommends setting this property to twice the watchdog's timeout.
    "stonith-watchdog-timeout": usesWatchdog && watchdog
      ? formatPacemakerTime(2 * watchdog.timeout)
      : null,
  });
  // Include the cluster properties that resource agents have stored at runtime. Pacemaker's schema
  // forbids the infrastructure `heartbeat`.
  return Object.entries({ ...snapshot?.properties, ...Object.fromEntries(configured) })
    .filter(([name, value]) => name !== "cluster-infrastructure" || value !== "heartbeat");
}

function node(config: NodeConfig, id: number, snapshot: ClusterStatusSnapshot | null): XmlElement {
  const view = snapshot?.nodes.find(({ name }) => name === config.name);
  const attributes = {
    ...view?.attributes.permanent ?? config.attributes,
    ...config.witness || view?.standby ? { standby: "on" } : {},
    ...view?.maintenance ? { maintenance: "on" } : {},
  };
  const capacity = view
    ? Object.entries(view.attributes.utilization)
    : utilizationAttributePairs(config.utilization);
  const set = `nodes-${config.name}`;
  return buildXmlElement("node", {
    id,
    uname: config.name,
    ...config.witness ? { description: "witness" } : {},
  }, [
    buildXmlElement(
      "instance_attributes",
      { id: set },
      buildNvpairElements(set, Object.entries(attributes)),
    ),
    ...buildNvpairSetElement("utilization", set, capacity),
  ]);
}

const ALERT_SELECTORS = {
  node: "select_nodes",
  fencing: "select_fencing",
  resource: "select_resources",
} as const;

const alert = (
  { name: id, command, recipients, on, timeout }: AlertConfig,
): readonly XmlElement[] =>
  command === null ? [] : [
    buildXmlElement("alert", { id, path: command }, [
      ...buildNvpairSetElement("meta_attributes", id, [["timeout", formatPacemakerTime(timeout)]]),
      buildXmlElement(
        "select",
        {},
        [...new Set(on)].filter((kind) => kind !== "condition" && kind !== "incident").map((kind) =>
          buildXmlElement(ALERT_SELECTORS[kind])
        ),
      ),
      ...recipients.map((value) => buildXmlElement("recipient", { id: `${id}-recipient`, value })),
    ]),
  ];
