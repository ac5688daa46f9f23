/** Gives each stop its purpose, which decides how its node treats a disk (`model/state/disk.ts`). */
import {
  type AgentRef,
  BLOCK_DEVICE_AGENT,
  type ClusterConfig,
  isServiceAgent,
  isStorageAgent,
  isTimer,
  serviceOfAgent,
  type StopPurpose,
} from "../../../../model/mod.ts";
import type { Reason } from "../../problem.ts";
import type { Schedule, Step } from "../../terms.ts";

/** These rule the node out, so a resource that stops for one of them cannot return. */
const FAULTS: readonly Reason["kind"][] = ["failures", "cannotRun", "held", "noQuorum", "kept"];

/** The stock agents that provide a device, beside those of `BLOCK_DEVICE_AGENT`. */
const VOLUME =
  /^(ZFS|vdo-vol|AoEtarget|Evms\w+|ManageRAID|ServeRAID|LinuxSCSI|ICP|clvm|lvmlockd|gcp-pd-move|openstack-cinder-volume|systemd-cryptsetup@.*)$/;

/** Another vendor's OCF agent that hb does not know may provide a device too. */
const mayBeVolume = (agent: AgentRef): boolean =>
  BLOCK_DEVICE_AGENT.test(agent.type) || VOLUME.test(agent.type) ||
  (agent.class === "ocf" && !["heartbeat", "pacemaker"].includes(agent.provider) &&
    isServiceAgent(agent) && serviceOfAgent(agent) === undefined);

export function purposesOf(
  { steps }: Schedule,
  { resources }: ClusterConfig,
): ReadonlyMap<Step, StopPurpose> {
  const stops = steps.filter(({ task }) => task === "stop");
  if (stops.length === 0) return new Map();
  const starts = new Set(steps.flatMap(({ task, copy }) => task === "start" ? copy : []));
  const volumes = new Set(
    resources.flatMap(({ id, agent }) => mayBeVolume(agent) ? id : []),
  );
  // A volume cannot stop while the disk on it is not free.
  const followed = new Set(
    steps.filter(({ task, copy }) =>
      (task === "stop" || task === "demote") && volumes.has(copy.service.member.id)
    ).flatMap(({ after }) => after),
  );
  for (const { after } of followed) after.forEach((one) => followed.add(one));
  // A restart spares a timer's job, which must not run while its disk is unmounted.
  const agents = new Map(resources.map(({ id, agent }) => [id, agent]));
  const stopsOf = (matches: (agent: AgentRef) => boolean): readonly Step[] =>
    stops.filter(({ copy }) => [agents.get(copy.service.member.id) ?? []].flat().some(matches));
  const unmounted = new Set(stopsOf(isStorageAgent).map(({ copy }) => copy.service.unit));
  for (const step of stopsOf(isTimer)) {
    if (unmounted.has(step.copy.service.unit)) followed.add(step);
  }
  return new Map(stops.map((step): [Step, StopPurpose] => {
    const { copy, reason } = step;
    const restarts = starts.has(copy) || (reason.kind === "operator" && reason.does === "restarts");
    if (restarts) return [step, followed.has(step) ? "planned" : "restart"];
    const isFinal = copy.host.standing === "leaving" || FAULTS.includes(reason.kind);
    return [step, isFinal ? "final" : "planned"];
  }));
}
