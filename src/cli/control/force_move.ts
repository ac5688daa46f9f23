/** The --force option of the commands that move resources. */
import { forceField, type StatusDocument } from "../../views/status/mod.ts";
import type { CommandOption, ParsedArgs } from "../command.ts";

export const FORCE_MOVE: CommandOption = {
  name: "force",
  help: "Move resources even to a node that is not ready",
};

export const forceMoveField = (
  given: ParsedArgs,
  status: StatusDocument,
): { readonly force?: true } => forceField(given.flags.has("force"), status.snapshot);
