/** Adds members to a running group, each at its place in the start order. */
import {
  addResourcesToGroup,
  composeTomlEdits,
  readTomlValue,
  unsetTomlValue,
} from "../../../config/mod.ts";
import {
  type ClusterConfig,
  earlyBackendsOf,
  type GroupConfig,
  isCheckedAsSite,
  isServiceAgent,
  isStorageAgent,
  isTimer,
  mayDrain,
  type ResourceConfig,
  statelessClonesOf,
} from "../../../model/mod.ts";
import { abortProcedure, parseConfigOrAbort, unwrapOrAbort } from "../../ssh/failure.ts";
import { tierOf } from "./request.ts";

export function membersOfGroup(
  { name, members }: GroupConfig,
  config: ClusterConfig,
): readonly ResourceConfig[] {
  const ids: readonly string[] = [
    ...statelessClonesOf(config, name).map(({ of }) => of),
    ...members,
  ];
  return ids.flatMap((id) => config.resources.find((one) => one.id === id) ?? []);
}

/**
 * A disk precedes the services, and a database the other services. An application goes last, so that
 * its failure stops nothing that has worked without it. Only timers follow it.
 */
export function joinGroup(text: string, { name }: GroupConfig, id: string): string {
  const join = (position: { before?: string; after?: string }) =>
    addResourcesToGroup(name, [id], position)(text);
  const appended = unwrapOrAbort(join({}));
  const config = parseConfigOrAbort(appended);
  const added = config.resources.find((one) => one.id === id)!;
  if (added.stateless) {
    // It must not wait for a proxy's check that needs it.
    const [previous, last] = statelessClonesOf(config, name).slice(-2)
      .map(({ of }) => config.resources.find((one) => one.id === of));
    const waitsForProxy = previous !== undefined && last === added &&
      isCheckedAsSite(previous, config) && !earlyBackendsOf(previous, config).includes(added.id);
    // In the output of `hb config`, the proxy is a clone outside the list, and cannot be preceded.
    const inserted = waitsForProxy ? join({ before: previous.id }) : null;
    return inserted?.ok ? inserted.value : appended;
  }
  if (isTimer(added.agent)) return appended;
  const others = membersOfGroup(config.groups.find((one) => one.name === name)!, config)
    .filter((one) => one !== added && !one.stateless);
  const disks = others.findLastIndex(({ agent }) => isStorageAgent(agent));
  const isData = ({ agent }: ResourceConfig): boolean => tierOf(agent.type) === "data";
  const next = others.slice(disks + 1).find((one) =>
    isStorageAgent(added.agent) || isTimer(one.agent) ||
    (isData(added) && isServiceAgent(one.agent) && !isData(one))
  );
  return unwrapOrAbort(join({ before: next?.id }));
}

/**
 * Makes the group's stateless members single instances, and ends its drains. Beside a service or
 * disk that only the active node has, they would fail on a standby.
 */
export function withSingleInstances(
  text: string,
  group: GroupConfig,
  config: ClusterConfig,
): { readonly text: string; readonly notes: readonly string[] } {
  const members = membersOfGroup(group, config);
  const clones = statelessClonesOf(config, group.name);
  const other = config.colocations.find((one) =>
    clones.some(({ name }) => name === one.with) && one.resource !== group.name
  );
  const written = clones.find(({ name }) => readTomlValue(text, ["clone", name]) !== undefined);
  if (other !== undefined || written !== undefined) {
    abortProcedure(
      `${other?.with ?? written?.name} runs on every node${
        other ? ` for ${other.resource} too` : ""
      }, so ` +
        `${group.name} can have no single instance. If the service writes no shared data, add ` +
        "--stateless. Otherwise give it its own virtual IP",
    );
  }
  const edits = members.flatMap((one) =>
    (one.stateless ? [["stateless"], ["on_drain"]] : mayDrain(one) ? [["params", "drain"]] : [])
      .map((key) => unsetTomlValue(["resource", one.id, ...key]))
  );
  const names = clones.map(({ of }) => of).join(", ");
  return {
    text: unwrapOrAbort(composeTomlEdits(edits)(text)),
    notes: [
      `${names || group.name} will run only on the active node from now on, and a move will cut ` +
      "open connections.",
    ],
  };
}
