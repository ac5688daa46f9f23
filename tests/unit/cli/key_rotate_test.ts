/** Tests `hb key rotate` against fake hosts with scripted SSH replies. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { formatClusterKeyLine, parseKeysFile } from "../../../src/config/mod.ts";
import { ok, refuse } from "../../../src/base/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { configTextOf } from "../../sim/cluster/config_distribution.ts";
import { fakeShell, type ShellReplies } from "./fake_shell.ts";
import { hb } from "./simulated_cluster.ts";

const OLD = `old ${"ab".repeat(32)}\n`;
const NAMES: readonly string[] = ["n1", "n2", "n3"];

const cluster = (): Rig => Rig.settled({ ...WEB, nodes: 3 });

const linesOf = (text: string): readonly string[] =>
  parseKeysFile(text, "keys").keys!.map(formatClusterKeyLine);

/** The nodes' keys files, on disk and as the daemons last loaded them. */
class Hosts {
  readonly disk = new Map(NAMES.map((name) => [name, OLD]));
  readonly loaded = new Map(this.disk);
  changes = 0;
  #runs = 0;

  constructor(readonly rig: Rig) {}

  /** Runs `hb key rotate`. All connections fail after `limit` writes and reloads. */
  async rotate(
    { limit = Infinity, hosts = "", unreachable = "", status = {}, replies = {} as ShellReplies } =
      {},
  ): Promise<string> {
    const json = JSON.parse((await hb(this.rig, asNodeName("n1"), "status --json")).slice(3));
    const seed = ++this.#runs;
    this.changes = 0;
    const change = (files: Map<string, string>, name: string, text: string): void => {
      files.set(name, text);
      this.changes++;
      this.#assertCompatible();
    };
    const shellOf = (name: string) =>
      fakeShell("0", {
        "uname -n": name,
        "systemctl show": "ActiveState=active",
        "hb status": JSON.stringify({ ...json, hasUnloadedFile: false, ...status }),
        "cat /etc/hb/cluster.toml": configTextOf(this.rig.config),
        "keys.part": (text) => change(this.disk, name, text),
        "then cat": this.disk.get(name)!,
        "reload hb": () => change(this.loaded, name, this.disk.get(name)!),
        ...replies,
      });
    const output = await hb(this.rig, asNodeName("n1"), `key rotate --yes ${hosts}`.trim(), {
      hostname: () => "workstation",
      randomBytes: (count) => new Uint8Array(count).fill(seed),
      openRootShell: (name) =>
        Promise.resolve(
          name === unreachable ? refuse("no route") : ok({
            close: () => Promise.resolve(),
            run: (script, input) => {
              assert(!/[0-9a-f]{32}/.test(script), `a key is on the command line: ${script}`);
              return this.changes < limit
                ? shellOf(name!).run(script, input)
                : Promise.resolve({ status: 255, stdout: "", stderr: "connection lost" });
            },
          }),
        ),
    });
    assert(!/[0-9a-f]{32}/.test(output), `a key was printed: ${output}`);
    return output;
  }

  /**
   * Asserts that every node accepts every signing key. The files on disk count too, because any
   * daemon may restart and load its file.
   */
  #assertCompatible(): void {
    const all = [...this.disk.values(), ...this.loaded.values()].map(linesOf);
    for (const [signing] of all) assert(all.every((accepted) => accepted.includes(signing!)));
  }
}

Deno.test("if hb key rotate is interrupted at any step, running it again completes the rotation", async () => {
  const rig = cluster();
  const steps = 3 * 2 * NAMES.length;
  const lastWrite = steps - NAMES.length;
  for (let limit = 1; limit <= steps; limit++) {
    const hosts = new Hosts(rig);
    assertMatch(await hosts.rotate({ limit }), /^\[1\].*repeat the command to resume/s);
    const output = await hosts.rotate();
    assertMatch(output, limit < lastWrite ? /^\[0\].*Resuming .* key-01010101/s : /^\[0\]/);
    const [text = "", different] = new Set([...hosts.disk.values(), ...hosts.loaded.values()]);
    assertEquals([different, linesOf(text).length, text.includes(OLD)], [undefined, 1, false]);
  }
});

Deno.test("if a node is offline, is unreachable over SSH or has an invalid keys file, hb key rotate changes nothing", async () => {
  const hosts = new Hosts(cluster());
  const refuses = async (scene: Parameters<Hosts["rotate"]>[0], reason: RegExp): Promise<void> => {
    assertMatch(await hosts.rotate(scene), new RegExp(`^\\[1\\].*${reason.source}`, "s"));
    assertEquals(hosts.changes, 0);
  };
  await refuses({ unreachable: "n3" }, /n3: no route/);
  await refuses({ hosts: "n1 n2" }, /list exactly these hosts/);
  await refuses({ status: { hasUnloadedFile: true } }, /a reload would apply/);
  await refuses({ replies: { "systemctl show": "ActiveState=inactive" } }, /hb is not running/);
  await refuses({ replies: { "then cat": "junk" } }, /missing or invalid/);
  hosts.rig.crash(asNodeName("n3"));
  hosts.rig.run(5000);
  await refuses({}, /all nodes must be online/);
});

Deno.test("hb key rotate stops before reloading the daemons if another program has changed a keys file", async () => {
  const hosts = new Hosts(cluster());
  assertMatch(await hosts.rotate({ replies: { "keys.part": "" } }), /^\[1\].*another program/s);
  assertEquals(hosts.changes, NAMES.length);
});
