/** `hb acknowledge`: clears the warning about a past split brain. */
import type { StatusDocument } from "../../views/status/mod.ts";
import {
  AWAIT_REQUEST_CLI_OPTIONS,
  statusDependentCommand,
  WAITING_FOR_REQUEST_PROPAGATION,
} from "./await_effect.ts";
import type { Command } from "../command.ts";

export const acknowledgeCommand: Command = {
  name: "acknowledge",
  operands: "[RESOURCE]",
  summary: "Clear the warning about a past split brain",
  details: "hb repairs no data, so check file systems and replication first. The default is all\n" +
    "resources.",
  examples: [{ args: "web", purpose: "Acknowledge the split brain of web" }],
  options: AWAIT_REQUEST_CLI_OPTIONS,
  run: statusDependentCommand(({ operands: [resource = null] }, before) => {
    const pending = ({ snapshot: { splitBrains = [] } }: StatusDocument): readonly string[] =>
      splitBrains.filter(({ unit }) => unit === (resource ?? unit))
        .map(({ unit }) => unit ?? "further resources");
    const cleared = pending(before);
    const text = cleared.length === 0
      ? "no split brain was recorded"
      : `acknowledged the split brain of ${cleared.join(", ")}`;
    return {
      what: `acknowledge ${resource ?? "all split brains"}`,
      path: "/control/acknowledge",
      body: { resource },
      asked: "acknowledgement requested",
      judge: (document) =>
        pending(document).length === 0 ? { kind: "done", text } : WAITING_FOR_REQUEST_PROPAGATION,
    };
  }),
};
