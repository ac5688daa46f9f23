/** The warning that confirming a node as off does not promote an outdated replica. */
import { describeOutdatedReplica, outdatedReplicaRemedy } from "../../model/mod.ts";
import { promotedNodesOf, type StatusDocument, upNodeNames } from "../../views/status/mod.ts";

export function outdatedReplicaNotes({ snapshot }: StatusDocument): readonly string[] {
  const up = upNodeNames(snapshot);
  const left = snapshot.nodes.filter(({ name, witness }) => up.has(name) && !witness);
  return snapshot.units.flatMap((unit) => {
    const outdated = (snapshot.outdatedReplicas ?? [])
      .filter((one) => one.unit === unit.name && up.has(one.node));
    if (outdated.length < left.length || promotedNodesOf(unit, snapshot).length > 0) return [];
    return outdated.map((one) =>
      `hb does not ${unit.clone ? "promote" : "start"} ${unit.name}, because ${
        describeOutdatedReplica(one)
      }. ` +
      outdatedReplicaRemedy(one)
    );
  });
}
