/** `hb history`: what this node has told, also where no daemon runs. */
import type { Command } from "./command.ts";
import { formatMoment, type KeptEvent, momentOf, readEvents, STATE_DIR } from "./event_file.ts";
import { ExitCode, misused } from "./exit_code.ts";
import type { World } from "./world.ts";

export const history: Command = {
  name: "history",
  operands: "",
  summary: "Show the event history of this node",
  details:
    "The history covers the last few weeks, oldest event first, and includes administrator\n" +
    "commands. Each node keeps its own history. The node that was DC at the time also records\n" +
    "the reason for each action. To see the timeline of one incident, use hb why.",
  examples: [{ args: "--since 2h", purpose: "Show the events of the last two hours" }],
  options: [
    {
      name: "since",
      value: "TIME",
      help: "Start time: 30m or 2h (ago), 03:10 (last 24 hours) or 2026-12-23T03:10",
    },
    { name: "json", help: "Print each event as a line of JSON, with all its fields" },
    STATE_DIR,
  ],
  run: async (given, world) => {
    const typed = given.values.get("since");
    const since = typed === undefined ? 0 : momentOf(typed, world.wallClock() * 1000);
    if (since === null) return misused("history", `${typed} is not a valid time`, world);
    const events = await readEvents(given, world);
    if (!events.ok) {
      world.complain(events.problem);
      return ExitCode.couldNot;
    }
    print(events.value.filter(({ wall }) => wall >= since), given.flags.has("json"), world);
    return ExitCode.done;
  },
};

function print(told: readonly KeptEvent[], asJson: boolean, world: World): void {
  if (told.length === 0) return;
  world.print(told.map(({ wall, level, text, line }) => {
    const mark = level === "info" ? "" : `${level}: `;
    return asJson ? line : `${formatMoment(wall)}  ${mark}${text}`;
  }));
}
