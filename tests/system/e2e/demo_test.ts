/** `deno task demo` for an ordinary user. The tests need root to prepare that user's machine. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import {
  findProgram,
  type LabCommandResult,
  runLabCommand,
} from "../../../src/cli/demo/lab/mod.ts";
import { withCheckout } from "./checkout.ts";
import { HB, SKIP_REASON } from "./scenario.ts";

const AS_NOBODY = "setpriv --reuid=65534 --regid=65534 --clear-groups";
const NGINX = findProgram("nginx");
const ignore =
  (await runLabCommand(["sh", "-c", `unshare --mount ${AS_NOBODY} unshare -rn true`])).code !== 0;

/** Runs the demo offline, after root has run `prepare` in a private mount namespace. */
async function demo(home: string, prepare: string): Promise<LabCommandResult> {
  const { npmCache } = JSON.parse(await runOrThrow([Deno.execPath(), "info", "--quiet", "--json"]));
  const script = `cd "$0"; mkdir -p bin tmp .cache/deno
    cp "$1" bin/deno; cp -r "$2" .cache/deno/npm; chown -R 65534:65534 .
    ${prepare}
    cd hb
    exec ${AS_NOBODY} env -u DENO_DIR -u XDG_CACHE_HOME HOME="$0" TMPDIR="$0/tmp" \
      PATH="$0/bin:/usr/sbin:/usr/bin:/sbin:/bin" NO_COLOR=1 deno task demo`;
  return await runLabCommand([
    "unshare",
    "--mount",
    "--net",
    "sh",
    "-ec",
    script,
    home,
    Deno.execPath(),
    npmCache,
  ]);
}

function assertCompleted(
  home: string,
  { code, output }: LabCommandResult,
  server: string,
): void {
  assertEquals(code, 0, output);
  assertStringIncludes(output, `web server: ${server}`);
  assertEquals(output.match(/(?<=active node: )\w+/g), ["n2", "n2", "n1", "n2"], output);
  assertStringIncludes(output, "the open request was cut");
  assertEquals([...Deno.readDirSync(`${home}/tmp`)], []);
}

Deno.test(
  "the demo runs without root and without nginx",
  { ignore },
  () =>
    withCheckout(async (home) => {
      const hide = NGINX === null ? "" : `mount --bind /dev/null ${NGINX}`;
      assertCompleted(home, await demo(home, hide), "built-in");
    }),
);

Deno.test(
  "the demo runs with an nginx that lacks -e and cannot write to its default directories",
  {
    ignore: ignore || NGINX === null,
  },
  () =>
    withCheckout(async (home) => {
      const wrapper =
        `#!/bin/sh\nfor word; do [ "$word" != -e ] || exit 1; done\nexec ${NGINX} "$@"\n`;
      await Deno.writeTextFile(`${home}/nginx`, wrapper, { mode: 0o755 });
      const prepare = "mv nginx bin; mount -t tmpfs -o ro tmpfs /var/lib";
      assertCompleted(home, await demo(home, prepare), "nginx");
    }),
);

Deno.test(
  "without user namespaces, the demo prints a sudo command that runs it",
  { ignore },
  () =>
    withCheckout(async (home) => {
      const { code, output } = await demo(home, "ln -s /bin/false bin/unshare");
      assertEquals(code, 1, output);
      assertMatch(output, /allow unprivileged user namespaces, or run it as root:\n +sudo /);
      const command = /sudo (.*)/.exec(output)![1];
      assertStringIncludes(await runOrThrow(["sh", "-c", `${command} --help`]), "Usage: hb demo");
    }),
);

Deno.test("as root, the demo drains a request that is open during the planned move", {
  ignore: SKIP_REASON !== null || Deno.uid() !== 0 || findProgram("nft") === null,
}, async () => {
  const { code, output } = await runLabCommand(["env", "NO_COLOR=1", ...HB, "demo"]);
  assertEquals(code, 0, output);
  assertStringIncludes(output, "the open request finished on n2");
});
