/** `hb fence add` and `hb fence remove`: the [[fence]] tables of cluster.toml. */
import {
  addPlaceholder,
  composeTomlEdits,
  type ConfigTextTransform,
  describePlaceholder,
  missingPlaceholders,
  removeConfigObjects,
} from "../../config/mod.ts";
import { ok } from "../../base/mod.ts";
import type { Command } from "../command.ts";
import type { CliIo } from "../io.ts";
import {
  buildAddResourceOrFenceEdit,
  defineEditCommand,
  defineSetKeyValueCliFlag,
} from "./edit_command.ts";

/** Released scripts remove a placeholder themselves, so a real device does not replace it. */
const addPlaceholders = (io: CliIo): ConfigTextTransform => (text) => {
  const missing = missingPlaceholders(text);
  for (const one of missing) {
    io.printError(`Warning: ${describePlaceholder(one)}. Then run: hb fence remove ${one.name}`);
  }
  return composeTomlEdits(missing.map(addPlaceholder))(text);
};

export const fenceAddCommand: Command = defineEditCommand({
  name: "fence add",
  operands: "NAME AGENT [PARAM…]",
  publicOperands: 1,
  summary: "Add a fence device",
  details:
    "Each PARAM is the agent's KEY=VALUE. The first device enables fencing, so hb may then\n" +
    "fence an offline node. A node without a device gets a manual one. See also hb fence test.",
  examples: [
    {
      args: "pdu fence_apc ip=10.0.1.9 --set nodes.node1=7 --set nodes.node2=8",
      purpose: "Fence two nodes by their plugs",
    },
    {
      args: "ipmi1 fence_ipmilan ip=10.0.1.1 --set nodes=node1",
      purpose: "Add the device of node1",
    },
  ],
  options: [defineSetKeyValueCliFlag("fence")],
  prepare: (given, io) => {
    const edit = buildAddResourceOrFenceEdit("fence", given);
    return edit.ok ? ok(composeTomlEdits([edit.value, addPlaceholders(io)])) : edit;
  },
});

export const fenceRemoveCommand: Command = defineEditCommand({
  name: "fence remove",
  operands: "DEVICE…",
  summary: "Remove fence devices",
  details: "Removing the last device disables fencing. hb fence list shows the devices.",
  examples: [{ args: "ipmi1", purpose: "Remove the device ipmi1" }],
  options: [],
  prepare: ({ operands }) => ok(removeConfigObjects(operands, ["fence"])),
});
