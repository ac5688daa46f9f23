/**
 * Checks that the configuration can join a Heartbeat 3 cluster: it must have two nodes, and only
 * features that Heartbeat and haresources support.
 */
import { type ConfigValidationRule, definedEntriesWithIndex } from "./checking.ts";

export const checkHeartbeat3Compatibility: ConfigValidationRule = (checking) => {
  const { draft } = checking;
  const { compat, node, group, clone } = draft;
  if (compat?.heartbeat3 !== true) return;
  const at = ["compat", "heartbeat3"];
  const cannot = "Cannot join a Heartbeat 3 cluster";
  if (node !== undefined && node.length !== 2) {
    checking.error(
      at,
      `${cannot}: exactly two nodes are required, but this file has ${node.length}`,
    );
  }
  if (node?.some((one) => one?.witness === true)) {
    checking.error(
      at,
      `${cannot}: Heartbeat does not support witnesses; remove the witness while heartbeat3 ` +
        "is enabled",
    );
  }
  definedEntriesWithIndex(draft.link).filter(({ value }) => value.kind === "serial").forEach((
    { index },
  ) =>
    checking.error(
      ["link", index, "kind"],
      `${cannot}: hb's serial protocol is incompatible with Heartbeat's; remove this link ` +
        "while heartbeat3 is enabled",
    )
  );
  if (draft.cluster?.encrypt === true) {
    checking.error(
      ["cluster", "encrypt"],
      `${cannot}: Heartbeat does not support encryption; remove encrypt while heartbeat3 ` +
        "is enabled",
    );
  }
  if (clone !== undefined && clone.length > 0) {
    checking.error(
      ["clone", 0],
      `${cannot}: Heartbeat does not support clones; remove [[clone]] while heartbeat3 is ` +
        "enabled",
    );
  }
  for (const key of UNUSED) {
    const table = draft[key] ?? [];
    if (Array.isArray(table) && table.length === 0) continue;
    checking.warning(
      [key],
      `${Array.isArray(table) ? `[[${key}]]` : `[${key}]`} has no effect while heartbeat3 ` +
        "is enabled: Heartbeat 3 mode does not support it",
    );
  }
  const groups = definedEntriesWithIndex(group).map(({ value }) => value.name);
  for (const name of Object.keys(compat.lines ?? {})) {
    if (groups.includes(name) || checking.directory.resources.some((one) => one?.name === name)) {
      continue;
    }
    checking.error(
      ["compat", "lines", name],
      `Cannot find group ${name}: this file does not define it`,
    );
  }
};

const UNUSED = [
  "location",
  "colocation",
  "order",
  "fence",
  "watchdog",
  "arbiter",
  "ping",
] as const;
