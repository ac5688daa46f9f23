/**
 * Checks votes and witnesses: some node must be able to run resources, and quorum must be possible.
 */
import { formatScore } from "../../model/mod.ts";
import { type ConfigValidationRule, definedEntriesWithIndex } from "./checking.ts";

export const validateVotesAndWitnesses: ConfigValidationRule = (checking) => {
  const { node } = checking.draft;
  if (!node?.length) return;
  if (node.every((each) => each?.witness === true)) {
    checking.error(
      ["node", 0, "witness"],
      "Cannot form a cluster: every node is a witness, so no node can run resources; " +
        "remove witness = true",
    );
  }
  if (node.every((each) => each?.votes === 0)) {
    checking.error(
      ["node", 0, "votes"],
      "Cannot form a cluster: no node has a vote, so quorum is impossible; remove votes = 0",
    );
  }
  for (const { index, value: { name, votes, witness } } of definedEntriesWithIndex(node)) {
    if (witness !== true || votes !== 0) continue;
    checking.error(
      ["node", index, "votes"],
      `Cannot use node ${name ?? ""}: a witness needs a vote; remove votes = 0`,
    );
  }
  for (const { path, it: { resource, where } } of checking.constraints.locations) {
    if (where.kind !== "node" || where.score <= 0) continue;
    if (!checking.directory.isWitness(where.node)) continue;
    checking.error(
      path,
      `Cannot place ${resource} on "${where.node}" with score ${formatScore(where.score)}: ` +
        "a witness cannot run resources; remove this constraint",
    );
  }
};
