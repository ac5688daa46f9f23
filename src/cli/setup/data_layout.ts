/** Decides from the place of a service's data on which nodes it runs. hb itself copies no data. */
import { findDataPlaces, isSharedPath } from "../check/data_places.ts";
import { isCheapToRestart, serviceKindOf } from "../../model/mod.ts";
import { abortProcedure, runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { dataChoices, type SetupCommandOptions } from "./request.ts";

export interface DataLayout extends Pick<SetupCommandOptions, "stateless" | "preferred"> {
  /** For the plan: what happens to the data. */
  readonly notes: readonly string[];
}

/** Aborts if a move would leave the data of a known service behind. */
export async function chooseDataLayout(
  { service, stateless, replicated, allowsLocalData, check }: SetupCommandOptions,
  hosts: readonly RootShellHost[],
): Promise<DataLayout> {
  if (service === null) return { stateless, notes: [] };
  const units = await runAllOrAbort(
    hosts,
    async (host) => ({ ...await host.unit(service), name: host.name }),
  );
  const running = units.filter(({ isActive }) => isActive).map(({ name }) => name);
  const layout = (notes: readonly string[], isStateless = stateless): DataLayout => ({
    stateless: isStateless,
    ...running[0] !== undefined && { preferred: running[0] },
    notes,
  });
  if (stateless) return layout([]);
  if (replicated) {
    return layout([
      `hb will move only the virtual IP, and never starts or stops ${service}. A failover ` +
      "loses the writes that the other node has not received.",
      check?.preflight === undefined
        ? "hb does not test the replication, or whether a server accepts writes."
        : "The virtual IP avoids a read-only server. If a server's replication stops, hb warns " +
          "and refuses a planned move to it. hb does not measure the lag.",
      ...units.filter(({ isEnabled }) => !isEnabled).map(({ name }) =>
        `${service} does not start at boot on ${name}. Run there: systemctl enable ${service}`
      ),
    ]);
  }
  const places = await runAllOrAbort(
    hosts,
    (host) => findDataPlaces(service, host.runUtility),
  );
  const paths = [...new Set(places.flat().map(({ path }) => path))];
  const local = paths.filter((path) => !isSharedPath(path, places));
  if (paths.length > 0 && local.length === 0) {
    return layout([
      `${service} will run on one node at a time, with its data in ${paths.join(", ")}.`,
    ]);
  }
  if (paths.length > 0 && local.length === paths.length && !allowsLocalData) {
    const where = `in ${local.join(", ")}, which the nodes do not share`;
    if (serviceKindOf(service) === "mail") {
      return layout([
        `${service} will run on every node, as with --stateless, because its queue is ${where}.`,
      ], true);
    }
    abortProcedure([
      `${service} keeps its data ${where}. hb copies no data, so clients would lose their writes ` +
      "in a move.",
      ...dataChoices(service),
    ].join("\n"));
  }
  return layout([
    `${service} will run on one node at a time. hb copies no data: ` +
    (local.length > 0
      ? `each node has its own ${local.join(", ")}.`
      : "after a move, it finds only what is on shared storage."),
    ...running.length < 2 || isCheapToRestart(service) ? [] : [
      `It now runs on ${running.join(", ")}, each with its own data. Clients will see that of ` +
      `${running[0]}. If it replicates its data, use --replicated, which stops no instance.`,
    ],
    ...serviceKindOf(service) === "data" ? [] : [
      "If it stores no data, add --stateless: it then runs on every node, and only the virtual " +
      "IP moves.",
    ],
  ]);
}
