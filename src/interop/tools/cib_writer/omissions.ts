/** Warns about settings that a CIB cannot express, or that Pacemaker interprets differently. */
import { escapeUnprintable } from "../../../base/mod.ts";
import { tomlKeyOfField } from "../../../config/mod.ts";
import {
  type ClusterConfig,
  compareNames,
  type FenceDeviceConfig,
  formatAgentRef,
  isBuiltIn,
  isFencingEnabled,
  isVirtualIp,
  type ResourceConfig,
} from "../../../model/mod.ts";
import { isCalledByAgentOrDrbdHandler } from "../shown_config.ts";
import type { ImitatedToolInvocation } from "../tool.ts";
import { PLACEHOLDER_FENCE_AGENT } from "./fencing.ts";
import { toValidXmlName } from "./unique_ids.ts";
import { VIP_PARAMS_SUPPORTED_BY_IPADDR2 } from "./virtual_ips.ts";

type Lines = readonly string[];

const when = (condition: unknown, text: string): Lines => condition ? [text] : [];

/**
 * Prints a warning for each setting that the exported CIB cannot represent exactly. Calls from
 * agents get no warnings, because DRBD's handlers poll the CIB and would log them each time.
 */
export function warnOfCibOmissions(config: ClusterConfig, call: ImitatedToolInvocation): void {
  if (isCalledByAgentOrDrbdHandler(call)) return;
  call.printError(omissionsOf(config).map((text) => `${call.name}: inexact CIB: ${text}`));
}

/**
 * Describes each setting that the exported CIB omits or alters. Links, timers and other daemon
 * settings never belong in a CIB, so they are not listed.
 */
function omissionsOf(config: ClusterConfig): Lines {
  const { nodes, resources, groups, clones, fencing } = config;
  const names = [
    ...resources.map(({ id }) => id),
    ...[...groups, ...clones, ...fencing.devices].map(({ name }) => name),
  ];
  const runners = nodes.filter(({ witness }) => !witness).map(({ name }) => name);
  return [
    ...when(
      !config.autoFailback &&
        resources.some(({ stickiness }) => stickiness !== 0 && stickiness !== 1),
      "every stickiness appears as INFINITY, because auto_failback is false",
    ),
    ...when(
      !isFencingEnabled(fencing) &&
        resources.some(({ onFail, monitors }) =>
          [...Object.values(onFail), ...monitors.map((one) => one.onFail)].includes("fence")
        ),
      'Pacemaker rejects on_fail = "fence" while fencing is disabled',
    ),
    ...when(config.failbackDelay, "failback_delay is omitted; Pacemaker fails back immediately"),
    ...when(
      runners.join() !== runners.toSorted(compareNames).join(),
      "the order of the nodes is lost; Pacemaker breaks ties by node name",
    ),
    ...nodes.flatMap(({ name, witness, votes }) => [
      ...when(witness, `witness ${name} appears as a node in standby, which Pacemaker may fence`),
      ...when(votes !== 1, `node ${name}: votes is omitted; set quorum_votes in corosync.conf`),
    ]),
    ...when(config.arbiter, "[arbiter] is omitted; use corosync-qdevice"),
    ...when(config.watchdog, "[watchdog] needs sbd under Pacemaker"),
    ...when(fencing.panic !== "reboot", "fencing.panic is omitted; set PCMK_panic_action"),
    ...config.pings.map(({ name }) => `[[ping]] ${name} is omitted; use ocf:pacemaker:ping`),
    ...config.alerts.flatMap(({ name, command }) =>
      when(command === null, `[[alert]] ${name} is omitted; Pacemaker needs an alert agent`)
    ),
    ...config.alerts.flatMap(({ name, command, on }) =>
      (["condition", "incident"] as const).flatMap((kind) =>
        when(
          command !== null && on.includes(kind),
          `[[alert]] ${name}: Pacemaker sends no "${kind}" alerts`,
        )
      )
    ),
    ...when(config.notifyScripts.length, "[[notify]] is omitted; use an alert agent"),
    ...config.runs.map(({ name }) => `[[run]] ${name} is omitted; use a systemd unit`),
    ...resources.flatMap((resource) =>
      resourceOmissions(resource).map((text) => `resource ${resource.id}: ${text}`)
    ),
    ...fencing.devices.flatMap((device) =>
      deviceOmissions(device).map((text) => `fence device ${device.name}: ${text}`)
    ),
    ...names.flatMap((name) =>
      when(
        toValidXmlName(name) !== name,
        `${name} is not a valid XML id, and appears as ${toValidXmlName(name)}`,
      )
    ),
  ];
}

/** The resource keys that Pacemaker lacks. */
export const UNEXPORTED_KEYS = [
  "check",
  "preflight",
  "onDrain",
  "overlap",
  "stateless",
  "compare",
  "compareExclude",
] as const;

function resourceOmissions(resource: ResourceConfig): Lines {
  const { agent, params } = resource;
  return [
    ...UNEXPORTED_KEYS.flatMap((key) => when(resource[key], `${tomlKeyOfField(key)} is omitted`)),
    ...Object.keys(isVirtualIp(agent) ? params : {}).flatMap((key) =>
      when(
        !VIP_PARAMS_SUPPORTED_BY_IPADDR2.includes(key),
        `params.${key} is omitted; IPaddr2 has no such parameter`,
      )
    ),
    ...when(
      !isVirtualIp(agent) && (isBuiltIn(agent) || agent.class === "heartbeat"),
      `Pacemaker cannot run ${formatAgentRef(agent).split("::")[0]}; replace the agent`,
    ),
    ...paramOmissions(params),
  ];
}

const deviceOmissions = ({ agent, params, delay, randomDelay }: FenceDeviceConfig): Lines => [
  ...when(
    agent.kind === "command",
    `Pacemaker cannot run a command; replace the placeholder ${PLACEHOLDER_FENCE_AGENT} with a fence agent`,
  ),
  ...when(agent.kind === "manual", "it appears as meatware, which needs cluster-glue"),
  ...when(agent.kind === "watchdog", "it appears as stonith-watchdog-timeout, which needs sbd"),
  ...when(
    randomDelay > 0 && Object.keys(delay).length > 0,
    "hb adds random_delay to delay, but pcmk_delay_max limits their sum",
  ),
  ...paramOmissions(params),
];

const paramOmissions = (params: Readonly<Record<string, string>>): Lines =>
  Object.entries(params).flatMap(([key, value]) => {
    const text = value.replace(/[\t\n\r]/g, "");
    return when(
      escapeUnprintable(text) !== text,
      `params.${key} has control characters, which are escaped`,
    );
  });
