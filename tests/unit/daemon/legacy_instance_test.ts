import { assert, assertEquals, assertMatch } from "@std/assert";
import { withOldReleaseStateAndRunDirs } from "../../../src/daemon/core/legacy_instance.ts";
import { type DaemonPaths, daemonPathsOf } from "../../../src/daemon/core/paths.ts";
import { wallNow } from "../../../src/host/system/clock.ts";
import { openStateDirectory } from "../../../src/daemon/state/state.ts";
// The next three imports are real state files. The hb version of commit 0af3ec1 wrote them after
// `hb standby n1` was run.
import config from "../../system/upgrade/state_0af3ec1/config.json.txt" with { type: "text" };
import generation from "../../system/upgrade/state_0af3ec1/generation.txt" with { type: "text" };
import state from "../../system/upgrade/state_0af3ec1/state.json.txt" with { type: "text" };

const WEB: string = JSON.parse(config).inForce;
const EDITED = `# Edited.\n${WEB}`;

class Host {
  readonly root = Deno.makeTempDirSync();
  readonly log: string[] = [];

  constructor(files: Readonly<Record<string, string>>) {
    this.write("lib/hb", "config.json", config);
    this.write("lib/hb", "state.json", state);
    this.write("lib/hb", "generation", generation);
    for (const [name, text] of Object.entries(files)) {
      this.write("etc", `${name}.toml`, text);
      if (name !== "cluster") Deno.mkdirSync(`${this.root}/lib/hb-${name}`);
    }
  }

  write(directory: string, name: string, text: string): void {
    Deno.mkdirSync(`${this.root}/${directory}`, { recursive: true });
    Deno.writeTextFileSync(`${this.root}/${directory}/${name}`, text);
  }

  async paths(name: string, isOldSystemd = true): Promise<DaemonPaths> {
    const options = { config: `${this.root}/etc/${name}.toml`, version: "v" };
    const own = {
      state: `${this.root}/lib/hb-${name}`,
      socket: `${this.root}/run/hb-${name}/hb.sock`,
    };
    const log = (text: string): void => void this.log.push(text);
    const paths = daemonPathsOf({ ...options, ...own });
    return daemonPathsOf({
      ...own,
      ...await withOldReleaseStateAndRunDirs(options, paths, isOldSystemd, log),
    });
  }

  /**
   * Opens the state directory of the hb instance `name`. Returns true if it contains the state that
   * the older release saved. The runtime setting `standby/n1` identifies that state.
   */
  async inherits(name: string, isOldSystemd = true): Promise<boolean> {
    const opened = await openStateDirectory(
      (await this.paths(name, isOldSystemd)).state,
      wallNow(),
    );
    assert(opened.ok);
    await opened.value.store.close();
    assertEquals(opened.value.problems, []);
    return JSON.stringify(opened.value.saved).includes("standby/n1");
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.root, { recursive: true });
  }
}

Deno.test("if a host has several hb instances, an older release's state directory is used only by the instance that wrote it", async () => {
  for (const web of [WEB, EDITED]) {
    for (const db of [WEB.replace("web", "db"), WEB.replace("n2", "n3")]) {
      using host = new Host({ web, db });
      assertEquals(await Promise.all([host.inherits("db"), host.inherits("web")]), [false, true]);
      assertEquals((await host.paths("web")).runtime, `${host.root}/run/hb`);
      assertEquals((await host.paths("db")).runtime, `${host.root}/run/hb-db`);
    }
  }
});

Deno.test("once a named hb instance has adopted an older release's state directory, a systemd upgrade or invalid configuration does not undo that", async () => {
  using host = new Host({ web: WEB, copy: WEB });
  assert(await host.inherits("web"));
  host.write("etc", "web.toml", "[");
  assertEquals([await host.inherits("web", false), await host.inherits("copy")], [true, false]);
});

Deno.test("if an older release's state directory may belong to the default hb.service, a named hb instance does not use it", async () => {
  using host = new Host({ cluster: WEB, web: EDITED });
  assertEquals([await host.inherits("web"), host.log], [false, []]);
  using ambiguous = new Host({ cluster: EDITED, web: EDITED });
  assertEquals(await ambiguous.inherits("web"), false);
  assertMatch(ambiguous.log.join(), /Ambiguous state directory.*cluster\.toml/);
});

Deno.test("with a recent systemd, a named hb instance creates its own state instead of using an older release's state directory", async () => {
  using host = new Host({ web: WEB });
  assertEquals([await host.inherits("web", false), await host.inherits("web")], [false, false]);
});
