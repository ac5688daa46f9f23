/** Converts a pair of keepalived hosts that track one check. */
import { assert } from "@std/assert";
import { parseConfig } from "../../../../src/config/mod.ts";
import { ConvertedConfigBuilder } from "../../../../src/interop/convert/draft.ts";
import { convertKeepalived } from "../../../../src/interop/convert/keepalived/keepalived.ts";
import { StatementConversionTracker } from "../../../../src/interop/convert/statement.ts";
import { STOPPED_RESOURCE_REPORT } from "../../../../src/model/mod.ts";
import { forecastPlan, initialScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import {
  DEFAULT_CLUSTER_STATE,
  DEFAULT_NODE,
} from "../../engine/scheduler/default_cluster_state.ts";

/**
 * Converts the keepalived.conf of two hosts, "a" (priority 110) and "b" (priority 100), which both
 * track a check named "c". Commas in `definition` stand for line breaks.
 */
export function converted(kind: string, definition: string, onB = definition) {
  const files = [["a", 110, definition], ["b", 100, onB]].map(([host, priority, text]) => ({
    name: `${host}/keepalived.conf`,
    text: (`${text}, vrrp_instance V { interface eth0, virtual_router_id 1, priority ${priority},` +
      `virtual_ipaddress { 10.0.0.9/24 }, track_${kind} { c } }`).replaceAll(",", "\n"),
  }));
  const account = new StatementConversionTracker();
  const draft = new ConvertedConfigBuilder(account);
  convertKeepalived({ files, draft, account, randomBytes: (count) => new Uint8Array(count) });
  const { config, problems } = parseConfig(draft.lines.join("\n"), "");
  assert(config !== null, JSON.stringify(problems));
  const activeAfter = (active: string, values: Readonly<Record<string, number>>): string => {
    const nodes = config.nodes.map(({ name }) => ({
      ...DEFAULT_NODE,
      name,
      standing: "online" as const,
      attributes: Object.fromEntries(name in values ? [["c", String(values[name])]] : []),
      resources: {
        c: { ...STOPPED_RESOURCE_REPORT, state: "started" },
        V: { ...STOPPED_RESOURCE_REPORT, state: name === active ? "started" : "stopped" },
      } as const,
    }));
    const state = { ...DEFAULT_CLUSTER_STATE, config, nodes, isFailbackDue: true } as const;
    return forecastPlan(initialScheduleInput(state)).outcome
      .nodes
      .filter(({ resources }) =>
        Object.entries(resources ?? {}).some(([id, { state }]) => id === "V" && state === "started")
      )
      .map(({ name }) => name).join();
  };
  return {
    activeAfter,
    params: config.resources.filter(({ agent }) => agent.type === "check").map((one) => one.params),
    remarks: account.remarks.filter(({ outcome }) => outcome === "left" || outcome === "refused")
      .map((
        { text },
      ) => text).join("\n"),
  };
}
