/** Tests that a server which answers overrules its agent, and that no other does. */
import { assertEquals } from "@std/assert";
import { servesUnderOverload } from "../../../src/daemon/databases/overload.ts";
import { sleep } from "../../../src/daemon/databases/probe.ts";
import { SecondOpinion } from "../../../src/daemon/databases/second_opinion.ts";
import type { Answer } from "../../../src/daemon/databases/server.ts";
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";

const TIMEOUT = 30_000;
const PRIMARY: Answer = { isPrimary: true, refusal: null };
const LOGIN: Answer = { isPrimary: undefined, refusal: "login", remedy: "Allow it" };
const FULL: Answer = { isPrimary: false, refusal: "full" };

const exited = (status: number, output = "INFO: x\nrefused. rc=2"): RawAgentRunResult => (
  { kind: "exited", status, output, notes: [] }
);
const timedOut = (after: number): RawAgentRunResult => ({ kind: "timedOut", after, output: "" });

/** Returns the status and the problem that the engine gets, and whether hb stopped the server. */
async function review(
  action: string,
  outcome: RawAgentRunResult,
  answer: Answer | null,
  {
    opinion = new SecondOpinion(() => {}),
    params = {},
    stops = true,
    isOverloaded = false,
    found = answer as Pick<Answer, "isPrimary"> | null,
    ...instance
  } = {},
) {
  let note = "";
  const server = {
    ask: () => Promise.resolve(answer),
    isOverloaded: () => isOverloaded,
    find: () => Promise.resolve(found),
    stop: () => Promise.resolve((note = " stopped") && stops),
  };
  const operation = { action, resource: { id: "db", params }, timeout: TIMEOUT };
  const result = await opinion.review(operation as ResourceAgentOperation, outcome, {
    server,
    isReplicated: true,
    isResponsive: true,
    ...instance,
  });
  if (result.kind !== "exited") return result.kind;
  return `${result.status}${result.agentProblem ? ` ${result.agentProblem}` : ""}${note}`;
}

Deno.test("a failed check counts only if the server does not answer", async () => {
  for (const action of ["monitor", "probe"]) {
    assertEquals(await review(action, exited(1), PRIMARY), "8 refused. rc=2");
    assertEquals(await review(action, exited(7, ""), PRIMARY), "8 it has exited with 7");
    assertEquals(await review(action, exited(1), FULL), "0");
    assertEquals(await review(action, exited(1), null), "1");
    assertEquals(await review(action, exited(7), null), "7");
  }
  assertEquals(await review("start", exited(1), PRIMARY), "1");
  const single = { isReplicated: false } as object;
  assertEquals(await review("monitor", exited(1), PRIMARY, single), "0 refused. rc=2");
  assertEquals(
    await review("monitor", exited(1), FULL, single),
    "0 it has no free connection slot",
  );
});

Deno.test("a timeout is overruled only if hb's own queries work", async () => {
  assertEquals(await review("monitor", timedOut(TIMEOUT), PRIMARY), "8 it has timed out");
  assertEquals(await review("monitor", timedOut(0), PRIMARY), "timedOut");
  const frozen = { isResponsive: false } as object;
  assertEquals(await review("monitor", timedOut(TIMEOUT), PRIMARY, frozen), "timedOut");
});

Deno.test("a timeout on an overloaded host is overruled, although no query works", async () => {
  const busy = { opinion: new SecondOpinion(() => {}), isOverloaded: true, isResponsive: false };
  await review("promote", exited(0), null, busy);
  assertEquals(await review("monitor", timedOut(TIMEOUT), null, busy), "8 it has timed out");
  assertEquals(await review("monitor", timedOut(0), null, busy), "timedOut");
  assertEquals(await review("monitor", exited(7), null, busy), "7");
});

Deno.test("overload needs both runnable tasks and recent data from the server", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  using client = await Deno.connect({ hostname: "127.0.0.1", port });
  using served = await listener.accept();
  const [runnable, blocked] = ["9000 1 1 9000/9100 5", "9000 1 1 2/9100 5"];
  await client.write(new Uint8Array(1));
  assertEquals(servesUnderOverload(port, TIMEOUT, runnable), false);
  await served.write(new Uint8Array(1));
  assertEquals(servesUnderOverload(port, TIMEOUT, runnable), false, "that may be a replica");
  using others = new DisposableStack();
  for (let count = 0; count < 2; count++) {
    others.use(await Deno.connect({ hostname: "127.0.0.1", port }));
    await others.use(await listener.accept()).write(new Uint8Array(1));
  }
  assertEquals(servesUnderOverload(port, TIMEOUT, runnable), true);
  assertEquals(servesUnderOverload(port, TIMEOUT, blocked), false);
  await sleep(200);
  assertEquals(servesUnderOverload(port, 100, runnable), false);
});

Deno.test("a server that hides its role keeps the one that its agent has confirmed", async () => {
  const opinion = new SecondOpinion(() => {});
  assertEquals(await review("probe", exited(1), LOGIN, { opinion }), "1");
  await review("promote", exited(0), LOGIN, { opinion });
  assertEquals(await review("monitor", exited(1), LOGIN, { opinion }), "8 refused. rc=2. Allow it");
});

Deno.test("an administrator's own query decides, unless it never ran", async () => {
  const params = { monitor_sql: "select from orders" };
  assertEquals(await review("monitor", exited(1, "rc=1"), PRIMARY, { params }), "1");
  assertEquals(await review("monitor", exited(1, "rc=2"), PRIMARY, { params }), "8 rc=2");
  assertEquals(await review("monitor", timedOut(TIMEOUT), PRIMARY, { params }), "timedOut");
  const marking = { ...timedOut(TIMEOUT), output: "INFO: Changing db-data-status on n2" };
  assertEquals(await review("monitor", marking, PRIMARY, { params }), "8 it has timed out");
});

Deno.test("a server that outlasts its agent's stop or demotion is stopped, or the stop fails", async () => {
  assertEquals(await review("stop", exited(0), null), "0");
  assertEquals(await review("stop", exited(0), FULL), "0 stopped");
  assertEquals(await review("stop", exited(0), PRIMARY, { stops: false }), "1 stopped");
  assertEquals(await review("demote", exited(0), PRIMARY), "0 stopped");
  assertEquals(await review("demote", exited(0), FULL), "0");
});

Deno.test("a server that runs but refuses every client has failed, and has not stopped", async () => {
  const found = { isPrimary: true };
  assertEquals(await review("monitor", exited(7), null, { found }), "7");
  assertEquals(await review("stop", exited(0), null, { found }), "0 stopped");
  assertEquals(await review("demote", exited(0), null, { found }), "0 stopped");
});
