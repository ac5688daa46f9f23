/** Names the `on_drain` that `hb setup` wrote for HAProxy up to release 0.9.0. */
import type { ConfigParseResult, ConfigProblem } from "../../config/mod.ts";
import { knownServiceOf, type ResourceConfig } from "../../model/mod.ts";

/** An administrator's own command may save the state first. */
const hasGeneratedReload = ({ agent: { type }, onDrain }: ResourceConfig): boolean =>
  knownServiceOf(type)?.units.includes("haproxy") === true &&
  onDrain?.join(" ") === `systemctl kill --kill-who=main --signal=USR2 ${type}`;

export const adviseOnHaproxyDrain = (
  { config, locate }: ConfigParseResult,
  file: string,
): readonly ConfigProblem[] =>
  (config?.resources ?? []).flatMap((resource, index): ConfigProblem[] => {
    if (!hasGeneratedReload(resource)) return [];
    const { id } = resource;
    const message = `Drain erases runtime state: on_drain reloads ${id} at each planned move, ` +
      "which enables any server that you disabled through its socket. Connections also drain " +
      `without it. Run: hb set resource.${id}.on_drain --unset`;
    const position = locate(["resource", index, "on_drain"]);
    return [{ severity: "warning", file, ...position, message, isAdvice: true }];
  });
