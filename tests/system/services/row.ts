/** Registers the test of one row of the table: a service, and its events in sequence. */
import { bareHostScenario } from "../hosts/host_scenario.ts";
import { type EventName, play, setUp } from "./events.ts";
import { CACHE } from "./packages.ts";
import { Pair } from "./pair.ts";
import type { Service } from "./service.ts";

/** The text of each cell that has run. */
export type Row = Partial<Record<"set-up" | EventName, string>>;

/** Returns the row, which the test fills when it runs. A failure ends the row. */
export function testService(service: Service, events: readonly EventName[]): Row {
  const row: Row = {};
  const fill = async (cell: keyof Row, run: () => Promise<string>): Promise<void> => {
    row[cell] = "FAILED";
    row[cell] = await run();
    console.log(`${service.title}, ${cell}: ${row[cell]}`);
  };
  bareHostScenario(`${service.title}: set-up, ${events.join(", ")}`, async (lab) => {
    const pair = new Pair(lab, service);
    try {
      await fill("set-up", async () => {
        await pair.prepare();
        await setUp(pair);
        return "passed";
      });
      for (const event of events) {
        await fill(event, async () => {
          const { cleanups } = pair;
          const downtime = await play(pair, event);
          if (event === "power loss") await service.afterPowerLoss?.(pair);
          return `${downtime.toFixed(1)} s${pair.cleanups > cleanups ? "*" : ""}`;
        });
      }
    } catch (cause) {
      await saveJournals(pair);
      throw cause;
    }
  }, service.needsFileServer ? 3 : 2);
  return row;
}

async function saveJournals({ nodes, service }: Pair): Promise<void> {
  await Deno.mkdir(CACHE, { recursive: true });
  for (const node of nodes) {
    const path = `${CACHE}/${service.title.replaceAll(" ", "-")}-${node.name}.log`;
    await Deno.writeTextFile(path, await node.journal());
    console.error(`The journal of ${node.name} is in ${path}`);
  }
}
