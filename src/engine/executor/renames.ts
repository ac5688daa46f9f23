/** Relates removed resources to new ones that may manage the same service under another name. */
import { formatAgentRef, isVirtualIp, type ResourceConfig } from "../../model/mod.ts";
import { busyWith, isSameService, type ResourceRecord } from "./resource_record.ts";

/** Whether a probe of `adopted` has found the service of this removed resource. */
export function isFormerName(record: ResourceRecord, adopted: ResourceConfig): boolean {
  const { config, runningAs, state } = record;
  const busy = busyWith(record);
  return config === null && runningAs !== null && isSameService(runningAs, adopted) &&
    state !== "stopFailed" && (busy === null || busy === "probe");
}

/** Whether the stop of `removed` may have hit this resource's service. hb watches virtual IPs itself. */
export const mayShareService = ({ runningAs }: ResourceRecord, removed: ResourceConfig): boolean =>
  runningAs !== null && !isVirtualIp(removed.agent) &&
  formatAgentRef(runningAs.agent) === formatAgentRef(removed.agent);
