/** `hb takeover`: moves groups to this node with `hb move`, like Heartbeat's hb_takeover. */
import { firstActiveNodeOf } from "../../views/status/mod.ts";
import { AWAIT_REQUEST_CLI_OPTIONS, printResultIfQuorate } from "./await_effect.ts";
import type { Command } from "../command.ts";
import { fetchDaemonStatus, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { FORCE_MOVE_OPTION } from "./force_move.ts";

export const takeoverCommand: Command = {
  name: "takeover",
  operands: "[GROUP…]",
  summary: "Move the named groups, or all groups, to this node",
  details: "hb moves the groups one at a time, as hb move does.",
  examples: [{ args: "web", purpose: "Move the group web to this node" }],
  options: [FORCE_MOVE_OPTION, ...AWAIT_REQUEST_CLI_OPTIONS],
  run: async (given, io, { run }) => {
    const status = await fetchDaemonStatus(given, io);
    if (!status.ok) return printCommandFailure(status.problem, io);
    const { madeBy, snapshot } = status.value;
    const elsewhere = snapshot.units.filter((unit) => {
      const activeNode = firstActiveNodeOf(unit, snapshot);
      return unit.clone === null && activeNode !== null && activeNode !== madeBy;
    });
    const names = given.operands.length > 0 ? given.operands : elsewhere.map(({ name }) => name);
    if (names.length === 0) {
      const text = `No resources on other nodes can move to ${madeBy}`;
      const result = { what: "take over resources", code: ExitCode.done, text };
      return await printResultIfQuorate(result, status.value, given, io);
    }
    const options = [
      ...[...given.flags].map((flag) => `--${flag}`),
      ...[...given.values].map(([name, value]) => `--${name}=${value}`),
    ];
    let worst: number = ExitCode.done;
    for (const name of names) {
      worst = Math.max(worst, await run(["move", name, madeBy, ...options], io));
    }
    return worst;
  },
};
