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
  sandbox: DaemonSandbox,
  command?: readonly [string, unknown],
): Promise<void> {
  const daemon = sandbox.start();
  await sandbox.until(
    "all resources run",
    ({ snapshot }) => snapshot.units.every((u) => u.holder === "n1"),
  );
  if (command !== undefined) {
    await sendControlRequest(sandbox.socket, "POST", `/control/${command[0]}`, command[1]);
    await until("the setting is saved", 30_000, async () => {
      const text = await Deno.readTextFile(`${sandbox.dir}/run/kept/state.json`).catch(() => null);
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
    async (sandbox) => {
      await startAndKill(sandbox);
      await sandbox.write(text);
      const daemon = sandbox.start();
      const { code, line } = nagiosResultOf(
        await sandbox.until("the resource is adopted", isDummyActive),
      );
      assertEquals(code, 1);
      assertStringIncludes(line, "Configuration file refused on n1");
      await sandbox.write(SINGLE_NODE_CONFIG);
      daemon.kill("SIGHUP");
      await sandbox.until("the warning is gone", ({ rejected }) => rejected?.length === 0);
      await sandbox.write(text);
      daemon.kill("SIGHUP");
      await sandbox.until(
        "the reload is refused",
        ({ rejected }) => rejected?.[0] === "configuration",
      );
      assertEquals(running(sandbox), ["dummy"]);
    },
  );
}

daemonTest("a daemon that cannot start stops the managed resources in order", async (sandbox) => {
  const order = '[[order]]\nfirst = "dummy"\nthen = "db"\n';
  await sandbox.write(SINGLE_NODE_CONFIG + dummy("db") + dummy("manual") + order);
  await startAndKill(sandbox, ["unmanage", { resource: "manual" }]);
  await Deno.remove(`${sandbox.dir}/keys`);
  await Deno.remove(`${sandbox.dir}/cluster.toml`);
  const { code, output } = await waitForDaemonExit(sandbox.start());
  assertEquals([code, running(sandbox)], [78, ["manual"]], output);
  assertEquals(output.match(/\b(db|dummy)\b/g), ["db", "dummy"], output);
});

daemonTest(
  "hb run --cleanup=local stops resources despite maintenance mode if no peer has acknowledged the maintenance setting",
  async (sandbox) => {
    await startAndKill(sandbox, ["maintenance", { on: true }]);
    const file = `${sandbox.dir}/run/kept/state.json`;
    const saved = JSON.parse(await Deno.readTextFile(file));
    await Deno.writeTextFile(file, JSON.stringify({ ...saved, unacknowledged: ["dummy"] }));
    const { code, output } = await waitForDaemonExit(
      sandbox.start(sandbox.socket, "--cleanup=local"),
    );
    assertEquals([code, running(sandbox)], [0, []], output);
  },
);

for (const mode of ["handover", "local"]) {
  const cleanUp = (sandbox: DaemonSandbox) =>
    waitForDaemonExit(sandbox.start(sandbox.socket, `--cleanup=${mode}`));

  daemonTest(
    `hb run --cleanup=${mode} stops the resources that a killed daemon left running, and a second run does nothing`,
    async (sandbox) => {
      await startAndKill(sandbox);
      const { code, output } = await cleanUp(sandbox);
      assertEquals([code, running(sandbox)], [0, []], output);
      assertEquals(await cleanUp(sandbox), { code: 0, output: "" });
    },
  );

  daemonTest(`--cleanup ${mode} leaves resources running in maintenance mode`, async (sandbox) => {
    await startAndKill(sandbox, ["maintenance", { on: true }]);
    const { code, output } = await cleanUp(sandbox);
    assertEquals([code, running(sandbox)], [0, ["dummy"]], output);
  });
}

daemonTest(
  "if a daemon is already running, a second hb run exits with 1 and stops no resource, even with --cleanup",
  async (sandbox) => {
    sandbox.start();
    await sandbox.until("the resource runs", isDummyActive);
    for (const options of [[], ["--cleanup=local"]]) {
      const { code, output } = await waitForDaemonExit(sandbox.start(sandbox.socket, ...options));
      assertEquals([code, running(sandbox)], [1, ["dummy"]], output);
    }
  },
);

daemonTest(
  "if a daemon receives SIGTERM during start-up, it stops the resources that the previous daemon left running",
  async (sandbox) => {
    await startAndKill(sandbox);
    // Detect that start-up has begun: create the file `next-life`, and wait until it is gone. The
    // daemon deletes that file early, before it loads most of its code.
    const file = `${sandbox.dir}/run/next-life`;
    await Deno.writeTextFile(file, "");
    // The daemon soon writes the file again, so polling could miss its absence.
    const watcher = Deno.watchFs(`${sandbox.dir}/run`, { recursive: false });
    const daemon = sandbox.start();
    const timeout = setTimeout(() => watcher.close(), 30_000);
    let hasBegun = false;
    for await (const { kind, paths } of watcher) {
      hasBegun = kind === "remove" && paths.includes(file);
      if (hasBegun) break;
    }
    clearTimeout(timeout);
    assert(hasBegun, "start-up has begun");
    assert(sandbox.hasDummyStateFile);
    daemon.kill("SIGTERM");
    const { code, output } = await waitForDaemonExit(daemon);
    assertEquals([code, running(sandbox)], [0, []], output);
  },
);
