/**
 * Runs notify scripts as real processes, triggered by changes in the node's status snapshot. The
 * expected sequences of calls are those of keepalived 2.2.7.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { Fixture } from "./notify_fixture.ts";

const UP = { up: "1" };

Deno.test("notify scripts receive the same state names and effective priority as under keepalived", async () => {
  const fixture = new Fixture();
  fixture.start();
  await fixture.play(
    ["unknown", {}],
    ["stopped", {}],
    ["started", UP],
    ["stopped", { up: "0" }],
    ["started", { ...UP, fast: "1" }],
    ["stopped", {}, "leaving"],
  );
  await fixture.logged(6);
  assertEquals(
    await fixture.finish(),
    "BACKUP 120, MASTER 120, FAULT 120, BACKUP 140, MASTER 140, STOP 140",
  );
});

Deno.test("notify scripts receive BACKUP before MASTER even if the resource starts immediately", async () => {
  const fixture = new Fixture();
  fixture.start();
  fixture.report("start");
  await fixture.play(["started", UP]);
  await fixture.logged(2);
  assertEquals(await fixture.finish(), "BACKUP 120, MASTER 120, STOP 120");
});

Deno.test("after a daemon restart, hb does not run a notify script again if the resource's state is unchanged", async () => {
  const fixture = new Fixture();
  fixture.start();
  await fixture.play(["started", UP]);
  await fixture.logged(1);
  fixture.start();
  await fixture.play(["unknown", {}], ["started", UP]);
  assertEquals(await fixture.finish(), "MASTER 120, STOP 120");
});

Deno.test("a notify script that hangs or fails is logged, and the next one runs", async () => {
  const fixture = new Fixture();
  fixture.start(
    [
      'command = ["sleep", "600"]\ntimeout = "1s"',
      'command = ["sh", "-c", "echo broken; exit 3"]',
      'command = ["true"]\nuser = "no-such-user"',
      'command = ["false"]\nnodes = ["n2"]',
    ].map((keys) => `[[notify]]\nresource = "web"\non = ["MASTER"]\n${keys}\n`).join(""),
  );
  await fixture.play(["started", UP]);
  await fixture.logged(4);
  assertEquals(await fixture.finish(), "MASTER 120, STOP 120");
  ["killed after 1 s", "exit status 3; broken", "no-such-user", "completed"]
    .forEach((text, index) => assertStringIncludes(fixture.log[index] ?? "", text));
});

Deno.test("if hb shuts down in maintenance mode and leaves a resource running, notify scripts do not receive STOP", async () => {
  for (const maintenance of ["node", "resource"] as const) {
    const fixture = new Fixture();
    fixture.start();
    await fixture.play(["started", UP]);
    await fixture.logged(1);
    fixture.maintenance = maintenance;
    await fixture.play(["started", UP, "leaving"]);
    assertEquals(await fixture.finish(), "MASTER 120");
  }
});

Deno.test("the winner of a split brain runs only the scripts that ask for it, and only once", async () => {
  const fixture = new Fixture();
  fixture.start(`[[notify]]
resource = "web"
on = ["MASTER_RX_LOWER_PRI"]
command = ["sh", "-c", "echo won >>${fixture.directory}/calls"]`);
  await fixture.play(["started", UP]);
  fixture.report("announce");
  fixture.report("announce");
  await fixture.play(["started", UP], ["started", UP]);
  fixture.report("announce");
  await fixture.play(["stopped", UP]);
  await fixture.logged(3);
  assertEquals(await fixture.finish(), "MASTER 120, won, BACKUP 120, STOP 120");
});
