/** Tests when a restarted daemon may send a heartbeat before it has parsed its configuration. */
import { assert, assertEquals } from "@std/assert";
import { bootId } from "../../../src/host/system/clock.ts";
import { daemonPathsOf } from "../../../src/daemon/core/paths.ts";
import { fileFingerprintOf } from "../../../src/host/file/stat.ts";
import { claimEarlyHeartbeatData } from "../../../src/daemon/core/early_heartbeat.ts";
import { LeaseFile } from "../../../src/daemon/state/lease_file.ts";
import { libc } from "../../../src/host/system/libc.ts";
import { writeEarlyHeartbeatData } from "../../../src/daemon/state/restart_hint.ts";
import { openStateDirectory } from "../../../src/daemon/state/state.ts";
import { lockStateDirectory } from "../../../src/daemon/state/own_directory.ts";
import { asNodeName } from "../../../src/model/mod.ts";

/**
 * Load libc outside the tests. It stays open until the process exits, so a test would report it as
 * a leak.
 */
libc();

const WALL = 1_790_000_000_000;
const SECRET = "00112233445566778899aabbccddeeff";

interface Scene {
  readonly directory: string;
  /**
   * Returns true if a daemon that starts with these options may send a heartbeat before it has
   * parsed its configuration.
   */
  readonly speaks: (options?: { node?: string; version?: string; config?: string }) => boolean;
  readonly lease: (generation: number | null, boot?: string) => void;
}

/**
 * Creates the files that a killed daemon leaves behind, and then calls `act`. These include the
 * file that lets the next daemon send a heartbeat before it parses the configuration. The killed
 * daemon's generation number equals `WALL`.
 */
async function afterKill(act: (scene: Scene) => void | Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir();
  const usual = {
    config: `${directory}/c.toml`,
    node: "n1",
    version: "1",
    state: `${directory}/state`,
  };
  const optionsOf = (more = {}) => ({ ...usual, socket: `${directory}/run/hb.sock`, ...more });
  const paths = daemonPathsOf(optionsOf());
  const lease: Scene["lease"] = (generation, boot = bootId()) => {
    const file = new LeaseFile(paths.runtime, boot);
    const rest = { peers: {}, arbiter: null, lent: null, heard: {} };
    file.write(generation === null ? null : { generation, ...rest });
    file.close();
  };
  try {
    await Deno.mkdir(paths.runtime);
    await Deno.writeTextFile(usual.config, "one");
    await Deno.writeTextFile(`${directory}/keys`, `# keys\nk1 ${SECRET}\nk2 ${SECRET}00\n`);
    const opened = await openStateDirectory(paths.state, WALL);
    assert(opened.ok);
    const generation = await opened.value.store.reserveNextGeneration();
    const [config, keys] = [
      fileFingerprintOf(usual.config),
      fileFingerprintOf(`${directory}/keys`),
    ];
    assert(generation !== null && config !== null && keys !== null);
    const from = { version: "1", cluster: "c", self: asNodeName("n1"), configDigest: "d" };
    const numbers = { generation, succeeds: WALL, encrypt: false };
    writeEarlyHeartbeatData(paths.runtime, { ...from, ...numbers, links: [], config, keys });
    lease(WALL);
    await opened.value.store.close();
    await act({
      directory,
      lease,
      speaks: (more) => {
        const heritage = claimEarlyHeartbeatData(optionsOf(more), paths);
        heritage?.unlock();
        const again = lockStateDirectory(paths.state);
        if (again.ok) again.value();
        return heritage !== null;
      },
    });
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("after a daemon is killed, the next daemon may send one early heartbeat before parsing cluster.toml", () =>
  afterKill(({ directory, speaks }) => {
    const options = { config: `${directory}/c.toml`, node: "n1", version: "1" };
    const paths = daemonPathsOf({
      ...options,
      state: `${directory}/state`,
      socket: `${directory}/run/hb.sock`,
    });
    const heritage = claimEarlyHeartbeatData(options, paths);
    assert(heritage !== null);
    assertEquals(heritage.hint.generation, WALL + 1);
    assertEquals(heritage.hint.succeeds, WALL);
    assertEquals([heritage.key.id, heritage.key.secret.length], ["k1", SECRET.length / 2]);
    assert(!lockStateDirectory(paths.state).ok, "the state directory was not locked");
    heritage.unlock();
    assertEquals(speaks(), false);
  }));

const CHANGES: Readonly<Record<string, (scene: Scene) => void | Promise<void>>> = {
  "a reboot": ({ lease }) => lease(WALL, "another boot"),
  "a clean stop": ({ lease }) => lease(null),
  "an in-process restart as a new generation": ({ lease }) => lease(WALL + 400),
  "a later generation that left no restart hint": ({ directory }) =>
    Deno.writeTextFile(`${directory}/state/generation`, `${WALL + 2}\n`),
  "the loss of the generation file": ({ directory }) =>
    Deno.remove(`${directory}/state/generation`),
  "an edit of cluster.toml": ({ directory }) =>
    Deno.writeTextFile(`${directory}/c.toml`, "another"),
  "the replacement of cluster.toml": async ({ directory }) => {
    await Deno.writeTextFile(`${directory}/new`, "one");
    await Deno.rename(`${directory}/new`, `${directory}/c.toml`);
  },
  "the keys file becomes world-readable": ({ directory }) => Deno.chmod(`${directory}/keys`, 0o666),
  "the removal of the keys file": ({ directory }) => Deno.remove(`${directory}/keys`),
};

for (const [what, change] of Object.entries(CHANGES)) {
  Deno.test(`after ${what}, a restarted daemon sends no heartbeat before it parses cluster.toml`, () =>
    afterKill(async (scene) => {
      await change(scene);
      assertEquals(scene.speaks(), false);
    }));
}

Deno.test("after a change of node name, version or configuration path, a restarted daemon does not send an early heartbeat before parsing cluster.toml", async () => {
  for (const given of [{ node: "n2" }, { version: "2" }, { config: "/dev/null" }]) {
    await afterKill(({ speaks }) => assertEquals(speaks(given), false));
  }
});

Deno.test("if another daemon has locked the state directory, a restarted daemon does not send an early heartbeat before parsing cluster.toml", () =>
  afterKill(({ directory, speaks }) => {
    const other = lockStateDirectory(`${directory}/state`);
    assert(other.ok);
    assertEquals(speaks(), false);
    other.value();
    assertEquals(speaks(), true);
  }));
