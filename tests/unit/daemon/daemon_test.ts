/** Runs the daemon as a process, with one node, no network and a real OCF agent. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { userWords } from "../../../src/host/facts/host.ts";
import { request } from "../../../src/daemon/mod.ts";
import { nagios, type StatusDocument } from "../../../src/views/status/mod.ts";
import { CONFIG, ending, inRoom, runs, saidBy } from "./daemon_room.ts";

inRoom(
  "the daemon starts its resource, records a command's user, and stops the resource on SIGTERM",
  async (room) => {
    const child = room.start();
    await room.until("the resource runs", runs);
    assert(room.isDummyThere);
    const body = { name: "note", value: "1" };
    assert((await request(room.socket, "POST", "/control/property", body)).ok);
    const { events } = await room.until(
      "the command is logged",
      ({ events }) => events.some(({ event }) => event.kind === "setting"),
    );
    const told = events.flatMap(({ event }) => event.kind === "setting" ? [event.user] : []);
    assertEquals(told, [userWords(Deno.uid()!)]);
    child.kill("SIGTERM");
    const { code, said } = await ending(child);
    assertEquals([code, room.isDummyThere], [0, false], said);
    assertEquals((await request(room.socket, "GET", "/")).ok, false);
  },
);

inRoom(
  "a resource survives SIGKILL of the daemon, and the next generation adopts it without a restart",
  async (room) => {
    const first = room.start();
    const before = await room.until("the resource runs", runs);
    first.kill("SIGKILL");
    await first.status;
    assert(room.isDummyThere);
    const { mtime } = Deno.statSync(`${room.dir}/run/agents/Dummy-dummy.state`);
    const second = room.start();
    const after = await room.until("it is adopted", runs);
    assert(after.snapshot.generation > before.snapshot.generation);
    assertEquals(Deno.statSync(`${room.dir}/run/agents/Dummy-dummy.state`).mtime, mtime);
    second.kill("SIGTERM");
    assertEquals((await ending(second)).code, 0);
  },
);

inRoom(
  "SIGHUP rejects an invalid file with all its errors, and loads a valid file",
  async (room) => {
    const child = room.start();
    await room.until("the resource runs", runs);
    const said = saidBy(child);
    await room.write(CONFIG.replace("deadtime", "deadtyme").replace("200ms", "soon"));
    child.kill("SIGHUP");
    await said((text) => text.includes("active configuration is unchanged"));
    await said((text) => text.includes("deadtyme") && text.includes('"soon"'));
    assertEquals((await room.until("it still runs", runs)).deadtime, 1000);
    await room.write(CONFIG.replace('deadtime = "1s"', 'deadtime = "1500ms"'));
    child.kill("SIGHUP");
    await room.until("the new deadtime is active", ({ deadtime }) => deadtime === 1500);
    child.kill("SIGTERM");
    await said((text) => text.includes("left the cluster: handover complete"));
    assertEquals((await child.status).code, 0);
  },
);

inRoom(
  "the daemon does not start with an invalid file, and prints all its errors",
  async (room) => {
    await room.write(CONFIG.replace("keepalive", "keepalife").replace('"1s"', '"soon"'));
    const { code, said } = await ending(room.start());
    assertEquals(code, 78);
    assertMatch(said, /cluster\.toml:\d+:\d+: error: .*keepalife/);
    assertStringIncludes(said, "soon");
  },
);

inRoom(
  "a second daemon cannot use the same state directory, and the first keeps running",
  async (room) => {
    const first = room.start();
    await room.until("the resource runs", runs);
    const { code, said } = await ending(room.start(`${room.dir}/other.sock`));
    assertEquals(code, 1);
    assertStringIncludes(said, "another hb daemon is using state directory");
    await room.until("the first still runs it", runs);
    first.kill("SIGTERM");
    assertEquals((await ending(first)).code, 0);
  },
);

const PROMOTABLE = `${CONFIG}
[[resource]]
name = "st"
agent = "ocf:heartbeat:Stateful"
monitor = "1s"
[[clone]]
name = "st-clone"
of = "st"
promotable = true
`;

inRoom(
  "agents set promotion scores and query attributes with Pacemaker's tools",
  async (room) => {
    await room.write(PROMOTABLE);
    const child = room.start();
    const score = ({ snapshot }: StatusDocument) =>
      snapshot.nodes[0]?.attributes.transient["master-st"];
    // The Stateful agent sets the score 5 after a start and 10 after a promotion.
    await room.until("it is promoted for its score", (status) => score(status) === "10");
    const call = async (tool: string, ...args: readonly string[]) => {
      const { code, stdout } = await new Deno.Command(`${room.dir}/run/bin/${tool}`, {
        args: [...args],
        env: { HB_NODE: "n1", HB_SOCKET: room.socket },
        stderr: "null",
      }).output();
      return `${new TextDecoder().decode(stdout).trim()} [${code}]`;
    };
    assertEquals(await call("crm_attribute", "-N", "n1", "-p", "st", "-Gq"), "10 [0]");
    assertEquals(await call("attrd_updater", "-n", "pingd", "-U", "a b'c\"d"), " [0]");
    assertEquals(
      await call("attrd_updater", "-n", "pingd", "-Q"),
      `name="pingd" host="n1" value="a b'c"d" [0]`,
    );
    assertEquals(await call("crm_attribute", "-N", "n1", "-n", "none", "-G"), " [105]");
    assertEquals(
      await call("crm_resource", "-W", "-r", "st"),
      "resource st is running on: n1 Promoted [0]",
    );
    child.kill("SIGTERM");
    assertEquals((await ending(child)).code, 0);
    assertEquals(await call("crm_node", "-l"), " [102]", "nobody answers");
  },
);

inRoom("the status warns about a changed file until it is reloaded", async (room) => {
  const child = room.start();
  const isWarned = (status: StatusDocument) => /file not loaded on n1/.test(nagios(status).line);
  assert(!isWarned(await room.until("the resource runs", runs)));
  await room.write(`${CONFIG}# A change.\n`);
  assertEquals(nagios(await room.until("the status warns", isWarned)).code, 1);
  child.kill("SIGHUP");
  await room.until("the warning ends", (status) => !isWarned(status));
});
