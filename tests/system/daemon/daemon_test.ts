/** Runs the daemon as a process, with one node, no network and a real OCF agent. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { formatUserNameAndUid } from "../../../src/host/facts/host.ts";
import { sendControlRequest } from "../../../src/daemon/mod.ts";
import { nagiosResultOf, type StatusDocument } from "../../../src/views/status/mod.ts";
import {
  daemonLogWaiter,
  daemonTest,
  isDummyActive,
  SINGLE_NODE_CONFIG,
  waitForDaemonExit,
} from "./daemon_sandbox.ts";

daemonTest(
  "the daemon starts its resource, logs each command's user, and stops the resource on SIGTERM",
  async (sandbox) => {
    const child = sandbox.start();
    await sandbox.until("the resource runs", isDummyActive);
    assert(sandbox.hasDummyStateFile);
    const body = { name: "note", value: "1" };
    assert((await sendControlRequest(sandbox.socket, "POST", "/control/property", body)).ok);
    const { events } = await sandbox.until(
      "the command is logged",
      ({ events }) => events.some(({ event }) => event.kind === "setting"),
    );
    const users = events.flatMap(({ event }) => event.kind === "setting" ? [event.user] : []);
    assertEquals(users, [formatUserNameAndUid(Deno.uid()!)]);
    child.kill("SIGTERM");
    const { code, output } = await waitForDaemonExit(child);
    assertEquals([code, sandbox.hasDummyStateFile], [0, false], output);
    assertEquals((await sendControlRequest(sandbox.socket, "GET", "/")).ok, false);
  },
);

daemonTest(
  "a resource survives SIGKILL of the daemon, and the next generation adopts it without a restart",
  async (sandbox) => {
    const first = sandbox.start();
    const before = await sandbox.until("the resource runs", isDummyActive);
    first.kill("SIGKILL");
    await first.status;
    assert(sandbox.hasDummyStateFile);
    const { mtime } = Deno.statSync(`${sandbox.dir}/run/agents/Dummy-dummy.state`);
    const second = sandbox.start();
    const after = await sandbox.until("the resource is adopted", isDummyActive);
    assert(after.snapshot.generation > before.snapshot.generation);
    assertEquals(Deno.statSync(`${sandbox.dir}/run/agents/Dummy-dummy.state`).mtime, mtime);
    second.kill("SIGTERM");
    assertEquals((await waitForDaemonExit(second)).code, 0);
  },
);

daemonTest(
  "SIGHUP rejects an invalid file with all its errors, and loads a valid file",
  async (sandbox) => {
    const child = sandbox.start();
    await sandbox.until("the resource runs", isDummyActive);
    const awaitLog = daemonLogWaiter(child);
    await sandbox.write(
      SINGLE_NODE_CONFIG.replace("deadtime", "deadtyme").replace("200ms", "soon"),
    );
    child.kill("SIGHUP");
    await awaitLog((text) => text.includes("active configuration is unchanged"));
    await awaitLog((text) => text.includes("deadtyme") && text.includes('"soon"'));
    assertEquals((await sandbox.until("the resource still runs", isDummyActive)).deadtime, 1000);
    await sandbox.write(SINGLE_NODE_CONFIG.replace('deadtime = "1s"', 'deadtime = "1500ms"'));
    child.kill("SIGHUP");
    await sandbox.until("the new deadtime is active", ({ deadtime }) => deadtime === 1500);
    child.kill("SIGTERM");
    await awaitLog((text) => text.includes("left the cluster: handover complete"));
    assertEquals((await child.status).code, 0);
  },
);

daemonTest(
  "the daemon does not start with an invalid file, and prints all its errors",
  async (sandbox) => {
    await sandbox.write(
      SINGLE_NODE_CONFIG.replace("keepalive", "keepalife").replace('"1s"', '"soon"'),
    );
    const { code, output } = await waitForDaemonExit(sandbox.start());
    assertEquals(code, 78);
    assertMatch(output, /cluster\.toml:\d+:\d+: error: .*keepalife/);
    assertStringIncludes(output, "soon");
  },
);

daemonTest(
  "a second daemon cannot use the same state directory, and the first keeps running",
  async (sandbox) => {
    const first = sandbox.start();
    await sandbox.until("the resource runs", isDummyActive);
    const { code, output } = await waitForDaemonExit(sandbox.start(`${sandbox.dir}/other.sock`));
    assertEquals(code, 1);
    assertStringIncludes(output, "another hb daemon is using state directory");
    await sandbox.until("the first daemon still runs the resource", isDummyActive);
    first.kill("SIGTERM");
    assertEquals((await waitForDaemonExit(first)).code, 0);
  },
);

const PROMOTABLE = `${SINGLE_NODE_CONFIG}
[[resource]]
name = "st"
agent = "ocf:heartbeat:Stateful"
monitor = "1s"
[[clone]]
name = "st-clone"
of = "st"
promotable = true
`;

daemonTest(
  "resource agents can set promotion scores and query node attributes through hb's imitations of Pacemaker's tools",
  async (sandbox) => {
    await sandbox.write(PROMOTABLE);
    const child = sandbox.start();
    const score = ({ snapshot }: StatusDocument) =>
      snapshot.nodes[0]?.attributes.transient["master-st"];
    // The Stateful agent sets the score 5 after a start and 10 after a promotion.
    await sandbox.until(
      "the instance is promoted because of its score",
      (status) => score(status) === "10",
    );
    const call = async (tool: string, ...args: readonly string[]) => {
      const { code, stdout } = await new Deno.Command(`${sandbox.dir}/run/bin/${tool}`, {
        args: [...args],
        env: { HB_NODE: "n1", HB_SOCKET: sandbox.socket },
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
    assertEquals((await waitForDaemonExit(child)).code, 0);
    assertEquals(await call("crm_node", "-l"), " [102]", "no daemon responds");
  },
);

daemonTest(
  "the status warns about an edited cluster.toml until it is reloaded",
  async (sandbox) => {
    const child = sandbox.start();
    const isWarned = (status: StatusDocument) =>
      /file not loaded on n1/.test(nagiosResultOf(status).line);
    assert(!isWarned(await sandbox.until("the resource runs", isDummyActive)));
    await sandbox.write(`${SINGLE_NODE_CONFIG}# A change.\n`);
    assertEquals(nagiosResultOf(await sandbox.until("the status warns", isWarned)).code, 1);
    child.kill("SIGHUP");
    await sandbox.until("the warning ends", (status) => !isWarned(status));
  },
);
