/** The --force option of the commands that move resources. */
import type { StatusDocument } from "../status/mod.ts";
import type { Given, Option } from "./command.ts";

export const FORCE_MOVE: Option = {
  name: "force",
  help: "Move resources even to a node that is not ready",
};

/** An older daemon does not verify readiness, and rejects requests that refer to it. */
export const verifiesReadiness = ({ snapshot }: StatusDocument): boolean =>
  snapshot.nodes.some(({ readiness }) => readiness !== undefined);

export const forced = (given: Given, status: StatusDocument): { readonly force?: true } =>
  given.flags.has("force") && verifiesReadiness(status) ? { force: true } : {};
