/**
 * Tests the resources that a killed daemon leaves running. The next hb process must either monitor
 * them or stop them.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { sendControlRequest } from "../../../src/daemon/mod.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { nagiosResultOf } from "../../../src/views/status/mod.ts";
import {
  type DaemonSandbox,
  daemonTest,
  isDummyActive,
  SINGLE_NODE_CONFIG,
  waitForDaemonExit,
} from "./daemon_sandbox.ts";

const dummy = (name: string): string =>
  `[[resource]]\nname = "${name}"\nagent = "ocf:heartbeat:Dummy"\n`;

/** The Dummy resources that are running, according to their state files. */
const running = ({ dir }: DaemonSandbox): readonly string[] =>
  [...Deno.readDirSync(`${dir}/run/agents`)]
    .flatMap(({ name }) => /^Dummy-(.*)\.state$/.exec(name)?.[1] ?? []).toSorted();

async function startAndKill(
  room: DaemonSandbox,
  command?: readonly [string, unknown],
): Promise<void> {
  const daemon = room.start();
  await room.until("all run", ({ snapshot }) => snapshot.units.every((u) => u.holder === "n1"));
  if (command !== undefined) {
    await sendControlRequest(room.socket, "POST", `/control/${command[0]}`, command[1]);
    await until("the setting is saved", 30_000, async () => {
      const text = await Deno.readTextFile(`${room.dir}/run/kept/state.json`).catch(() => null);
      return text !== null && Object.keys(JSON.parse(text).settings).length > 0;
    });
  }
  daemon.kill("SIGKILL");
  await daemon.status;
}

const BAD_FILES: Readonly<Record<string, string>> = {
  "has a typo": SINGLE_NODE_CONFIG.replace("deadtime", "deadtyme"),
  "renames the cluster": SINGLE_NODE_CONFIG.replace('"test"', '"other"'),
};

for (const [fault, text] of Object.entries(BAD_FILES)) {
  daemonTest(
    `a restarted daemon uses the last accepted configuration if cluster.toml ${fault}`,
    async (room) => {
      await startAndKill(room);
      await room.write(text);
      const daemon = room.start();
      const { code, line } = nagiosResultOf(
        await room.until("the resource is adopted", isDummyActive),
      );
      assertEquals(code, 1);
      assertStringIncludes(line, "Configuration file refused on n1");
      await room.write(SINGLE_NODE_CONFIG);
      daemon.kill("SIGHUP");
      await room.until("the warning is gone", ({ rejected }) => rejected?.length === 0);
      await room.write(text);
      daemon.kill("SIGHUP");
      await room.until(
        "the reload is refused",
        ({ rejected }) => rejected?.[0] === "configuration",
      );
      assertEquals(running(room), ["dummy"]);
    },
  );
}

daemonTest("a daemon that cannot start stops the managed resources in order", async (room) => {
  const order = '[[order]]\nfirst = "dummy"\nthen = "db"\n';
  await room.write(SINGLE_NODE_CONFIG + dummy("db") + dummy("manual") + order);
  await startAndKill(room, ["unmanage", { resource: "manual" }]);
  await Deno.remove(`${room.dir}/keys`);
  await Deno.remove(`${room.dir}/cluster.toml`);
  const { code, said } = await waitForDaemonExit(room.start());
  assertEquals([code, running(room)], [78, ["manual"]], said);
  assertEquals(said.match(/\b(db|dummy)\b/g), ["db", "dummy"], said);
});

daemonTest(
  "hb run --cleanup=local stops resources despite maintenance mode if no peer has acknowledged the maintenance setting",
  async (room) => {
    await startAndKill(room, ["maintenance", { on: true }]);
    const file = `${room.dir}/run/kept/state.json`;
    const saved = JSON.parse(await Deno.readTextFile(file));
    await Deno.writeTextFile(file, JSON.stringify({ ...saved, unacknowledged: ["dummy"] }));
    const { code, said } = await waitForDaemonExit(room.start(room.socket, "--cleanup=local"));
    assertEquals([code, running(room)], [0, []], said);
  },
);

for (const mode of ["handover", "local"]) {
  const cleanUp = (room: DaemonSandbox) =>
    waitForDaemonExit(room.start(room.socket, `--cleanup=${mode}`));

  daemonTest(
    `hb run --cleanup=${mode} stops the resources that a killed daemon left running, and a second run does nothing`,
    async (room) => {
      await startAndKill(room);
      const { code, said } = await cleanUp(room);
      assertEquals([code, running(room)], [0, []], said);
      assertEquals(await cleanUp(room), { code: 0, said: "" });
    },
  );

  daemonTest(`--cleanup ${mode} leaves resources running in maintenance mode`, async (room) => {
    await startAndKill(room, ["maintenance", { on: true }]);
    const { code, said } = await cleanUp(room);
    assertEquals([code, running(room)], [0, ["dummy"]], said);
  });
}

daemonTest(
  "if a daemon is already running, a second hb run exits with 1 and stops no resource, even with --cleanup",
  async (room) => {
    room.start();
    await room.until("the resource runs", isDummyActive);
    for (const options of [[], ["--cleanup=local"]]) {
      const { code, said } = await waitForDaemonExit(room.start(room.socket, ...options));
      assertEquals([code, running(room)], [1, ["dummy"]], said);
    }
  },
);

daemonTest(
  "if a daemon receives SIGTERM during start-up, it stops the resources that the previous daemon left running",
  async (room) => {
    await startAndKill(room);
    // Detect that start-up has begun: create the file `next-life`, and wait until it is gone. The
    // daemon deletes that file early, before it loads most of its code.
    const file = `${room.dir}/run/next-life`;
    await Deno.writeTextFile(file, "");
    const daemon = room.start();
    const isRemoved = () => Deno.stat(file).then(() => false, () => true);
    await until("start-up has begun", 30_000, isRemoved, () => "", 1);
    assert(room.hasDummyStateFile);
    daemon.kill("SIGTERM");
    const { code, said } = await waitForDaemonExit(daemon);
    assertEquals([code, running(room)], [0, []], said);
  },
);
