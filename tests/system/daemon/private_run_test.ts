/**
 * Tests what happens if hb cannot set up the private mount namespace for a preflight command such
 * as `nginx -t`. The tests assume that an earlier check found such namespaces to be supported.
 */
import { assertMatch } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import { runPreflightCommand } from "../../../src/daemon/checks/readiness/preflight.ts";
import { PRIVATE_RUN_DIR_WRAPPER_ARGV } from "../../../src/daemon/checks/readiness/private_run.ts";
import { namespaceTest } from "./namespaces.ts";

/** Arguments of unshare for a /run whose files belong to the caller, as root's do. */
const OWN_RUN = [
  "--map-root-user",
  "--mount",
  "sh",
  "-ec",
  'mount -t tmpfs tmpfs /run; mkdir /run/lock; : >/run/motd; ln -s /dev/shm /run/shm; exec "$@"',
  "sh",
];

async function verdict(prefix: readonly string[], ...command: readonly string[]): Promise<string> {
  const wrap = () =>
    Promise.resolve(
      ok(["unshare", "--user", ...prefix, ...PRIVATE_RUN_DIR_WRAPPER_ARGV, ...command]),
    );
  const problem = await runPreflightCommand(
    command,
    new Set(),
    { wrap },
    new AbortController().signal,
  );
  return `${problem?.kind}: ${problem?.reason}`;
}

namespaceTest(
  "if hb cannot set up the mount namespace for a configuration check such as nginx -t, the result is inconclusive",
  async () => {
    // Make the mount namespace setup fail by running it in a user namespace without a UID mapping.
    // A process there has no capabilities, so its `unshare` call fails.
    assertMatch(await verdict([], "true"), /^inconclusive: .*unshare: /);
    const directory = await Deno.makeTempDir();
    const withMount = async (script: string, ...command: readonly string[]): Promise<string> => {
      await Deno.writeTextFile(`${directory}/mount`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
      return await verdict(
        [...OWN_RUN, "env", `PATH=${directory}:/usr/bin:/bin`],
        ...command,
      );
    };
    try {
      assertMatch(await withMount("echo no space; exit 32", "true"), /^inconclusive: .*no space/);
      assertMatch(await withMount('exec /bin/mount "$@"', "false"), /^preflight: .*exit status 1$/);
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  },
);

namespaceTest(
  "a preflight runs although a file in /run is replaced while hb mounts it",
  async () => {
    const directory = await Deno.makeTempDir();
    // Each bind mount fails once, as it does if its source is missing at that moment.
    const mount = `#!/bin/sh
if [ "$2" = --rbind ] && mkdir "/tmp/.failed-\${3##*/}" 2>/dev/null; then exit 32; fi
exec /bin/mount "$@"\n`;
    await Deno.writeTextFile(`${directory}/mount`, mount, { mode: 0o755 });
    // The fake must be outside /tmp, which hb covers while it builds the private /run.
    const withFakeMount = `mount --bind ${directory} /mnt && PATH=/mnt:$PATH exec "$@"`;
    try {
      const prefix = [...OWN_RUN, "sh", "-c", withFakeMount, "sh"];
      assertMatch(await verdict(prefix, "sh", "-c", "exit 7"), /^preflight: .*exit status 7$/);
    } finally {
      await Deno.remove(directory, { recursive: true });
    }
  },
);
