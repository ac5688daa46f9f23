/**
 * The executable must not load files that other users could write: those in the working directory,
 * in TMPDIR, in HOME, in Deno's caches, or named by the runtime's environment variables.
 *
 * The test plants such files, and checks by their access times that they were never read. It always
 * uses dist/hb, because `deno run` reads these files and variables by design.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { COMPILED_HB, EVENTUAL_TIMEOUT_MS, SKIP_REASON } from "./scenario.ts";

/**
 * Caches that compiled Deno programs are known to read, and files that Deno or Node.js search for.
 */
const PLANTED = [
  "tmp/deno-compile-hb.cache",
  "tmp/deno-compile-hb.cache.tmp",
  "tmp/deno-compile-hb/main.js",
  "home/.deno/deno.json",
  "home/.cache/deno/dep_analysis_cache_v2",
  "home/.npmrc",
  "deno/v8_code_cache_v2",
  "deno/node_analysis_cache_v2",
  "deno/location_data/kv.sqlite3",
  "here/deno.json",
  "here/deno.jsonc",
  "here/deno.lock",
  "here/import_map.json",
  "here/package.json",
  "here/.env",
  "here/.npmrc",
  "here/main.js",
  "here/main.ts",
  "here/libc.so.6",
  "here/node_modules/hono/package.json",
  "here/named",
];

/**
 * Returns the file names of the JavaScript chunks that the hb executable imports on demand. They
 * are found by searching the last 2 MB of the executable.
 */
function partsOf(executable: string): readonly string[] {
  const bytes = Deno.readFileSync(executable).subarray(-2_000_000);
  const names = new TextDecoder("latin1").decode(bytes).match(/\b[a-z_]+-[A-Z0-9]{8}\.js\b/g) ?? [];
  assert(names.length > 0, "no parts were found in the executable");
  return [...new Set(names)];
}

/** The access time set on every decoy file. If hb read the file, the time would change. */
const LONG_AGO = new Date("2001-01-01");

async function inPlantedField(act: (directory: string, env: Env) => Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir();
  const named = `${directory}/here/named`;
  const parts = partsOf(COMPILED_HB[0]).flatMap((
    name,
  ) => [`tmp/deno-compile-hb/${name}`, `here/${name}`]);
  const planted = [...PLANTED, ...parts];
  try {
    for (const path of planted) {
      await Deno.mkdir(`${directory}/${path}`.replace(/\/[^/]*$/, ""), { recursive: true });
      await Deno.writeTextFile(`${directory}/${path}`, "{ planted");
      await Deno.utime(`${directory}/${path}`, LONG_AGO, new Date());
    }
    await act(directory, {
      PATH: "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
      TMPDIR: `${directory}/tmp`,
      HOME: `${directory}/home`,
      XDG_CACHE_HOME: `${directory}/home/.cache`,
      DENO_DIR: `${directory}/deno`,
      DENO_CERT: named,
      DENO_CONFIG: named,
      DENO_COVERAGE_DIR: `${directory}/tmp`,
      DENO_SERVE_ADDRESS: "tcp:127.0.0.1:1",
      DENO_TLS_CA_STORE: "system",
      DENO_V8_FLAGS: "--no-such-flag",
      NODE_EXTRA_CA_CERTS: named,
      NODE_OPTIONS: `--require=${named}`,
      NODE_V8_COVERAGE: `${directory}/tmp`,
    });
    const found: string[] = [];
    for await (const path of filesBelow(directory)) found.push(path.slice(directory.length + 1));
    assertEquals(found.sort(), planted.toSorted(), "something was written or removed");
    for (const path of planted) {
      const { atime } = await Deno.stat(`${directory}/${path}`);
      assertEquals(atime, LONG_AGO, `${path} was read`);
      assertEquals(await Deno.readTextFile(`${directory}/${path}`), "{ planted");
    }
    const read = await Deno.stat(`${directory}/here/named`);
    assert(read.atime! > LONG_AGO, "this file system does not note reads, so nothing was tested");
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

type Env = Readonly<Record<string, string>>;

async function* filesBelow(directory: string): AsyncGenerator<string> {
  for await (const { name, isDirectory } of Deno.readDir(directory)) {
    if (isDirectory) yield* filesBelow(`${directory}/${name}`);
    else yield `${directory}/${name}`;
  }
}

/** A single-node cluster on the loopback interface, which can reach no other host. */
const CLUSTER = (keys: string) => `
[cluster]
name = "alone"
keys = "${keys}"
[[node]]
name = "n1"
[[link]]
kind = "ucast"
interface = "lo"
addresses = { n1 = "127.0.0.1" }
[status]
listen = "off"
`;

Deno.test(
  "commands and the daemon read no file from the working directory or Deno's cache directories",
  { ignore: SKIP_REASON !== null },
  async () => {
    const outside = await Deno.makeTempDir();
    const [keys, file, socket] = ["keys", "c.toml", "run/hb.sock"].map((name) =>
      `${outside}/${name}`
    );
    try {
      await inPlantedField(async (directory, env) => {
        const command = (...args: readonly string[]) => {
          const [hb, ...first] = COMPILED_HB;
          const options = { cwd: `${directory}/here`, clearEnv: true, env: { ...env } };
          return { hb, options: { ...options, args: [...first, ...args] } };
        };
        const run = async (...args: readonly string[]) => {
          const { hb, options } = command(...args);
          const { stdout, code } = await new Deno.Command(hb!, options).output();
          return { output: new TextDecoder().decode(stdout), code };
        };
        assertMatch((await run("version")).output, /^hb \d/);
        await Deno.writeTextFile(keys!, (await run("keygen")).output, { mode: 0o600 });
        await Deno.writeTextFile(file!, CLUSTER(keys!), { mode: 0o600 });
        assertMatch(
          (await run("check", file!, "--node", "n1")).output,
          /: \d+ warnings?\n$|: good/,
        );
        const { hb, options } = command();
        const daemon = `ip link set lo up && exec "$0" run --config ${file} --node n1 ` +
          `--state ${outside}/state --socket ${socket}`;
        const child = new Deno.Command("unshare", {
          ...options,
          args: ["-Urnm", "/bin/sh", "-c", daemon, hb!],
          stdout: "null",
          stderr: "null",
        }).spawn();
        try {
          await until("the daemon answers", EVENTUAL_TIMEOUT_MS, async () => {
            const { code, output } = await run("status", "--socket", socket!);
            return code === 0 && /n1/.test(output);
          });
        } finally {
          child.kill("SIGTERM");
          await child.status;
        }
      });
    } finally {
      await Deno.remove(outside, { recursive: true });
    }
  },
);
