/** `hb fence add` and `hb fence remove`: the [[fence]] tables of cluster.toml. */
import { removeConfigObjects } from "../../config/mod.ts";
import { ok } from "../../base/mod.ts";
import type { Command } from "../command.ts";
import {
  buildAddResourceOrFenceEdit,
  defineEditCommand,
  defineSetKeyValueCliFlag,
} from "./edit_command.ts";

export const fenceAddCommand: Command = defineEditCommand({
  name: "fence add",
  operands: "NAME AGENT [PARAM…]",
  publicOperands: 1,
  summary: "Add a fence device",
  details:
    "Each PARAM is a parameter of the fence agent in the form KEY=VALUE. The first device\n" +
    "enables fencing, so hb may then fence a node that is offline. To check the device, run\n" +
    "hb fence test NAME.",
  examples: [
    {
      args: "pdu fence_apc ip=10.0.1.9 --set nodes.node1=7 --set nodes.node2=8",
      purpose: "Fence two nodes by their plugs",
    },
    {
      args: "ipmi1 fence_ipmilan ip=10.0.1.1 --set nodes=node1",
      purpose: "Add a second device for node1",
    },
  ],
  options: [defineSetKeyValueCliFlag("fence")],
  prepare: (given) => buildAddResourceOrFenceEdit("fence", given),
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
