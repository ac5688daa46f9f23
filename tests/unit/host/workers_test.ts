import { assertEquals } from "@std/assert";
import { loadTimeOf, type Workers } from "../../../src/host/process/workers.ts";

Deno.test("only workers show that a server has certainly not loaded a change", () => {
  const startedAt = (started: number) => ({ pid: started, started, channel: "" });
  const timesOf = (pool: Workers["pool"]) => {
    const [master, workers] = [startedAt(1), [startedAt(5), startedAt(9)]];
    const server = { invocation: "", isIdle: true, master, workers, pool };
    return [loadTimeOf(server, "possibly"), loadTimeOf(server, "certainly")];
  };
  assertEquals(timesOf("fixed"), [9, 9]);
  assertEquals(timesOf("elastic"), [5, 9]);
  assertEquals(timesOf(undefined), [1, null]);
});
