/**
 * Tests that an interrupted command does not leave its SSH control directory behind. A shell script
 * replaces ssh.
 */
import { assert } from "@std/assert";
import { existsSync } from "node:fs";
import { until } from "../../../src/cli/demo/lab/mod.ts";

const SSH = `#!/bin/sh
while [ "$1" != -S ]; do shift; done
dirname "$2" >"$0.directory"
while [ "$1" != -- ]; do shift; done
case $3 in *"id -u"*) ;; *) eval "$3" ;; esac
`;

/**
 * A fake `rm` that receives SIGHUP before it runs, as it would if the terminal closed during the
 * cleanup after Ctrl-C.
 */
const RM = '#!/bin/sh\nkill -HUP $$; exec /bin/rm "$@"';

const MODULE = import.meta.resolve("../../../src/host/process/root_shell.ts");
const CLIENT = `import { openRootShell } from ${JSON.stringify(MODULE)};
console.log((await openRootShell("localhost")).ok);`;

for (const [signal, target] of [["SIGINT", "group"], ["SIGKILL", "process"]] as const) {
  Deno.test(`if a command's ${target} receives ${signal}, the command's SSH control directory is removed`, async () => {
    const bin = await Deno.makeTempDir();
    try {
      await Deno.writeTextFile(`${bin}/ssh`, SSH, { mode: 0o755 });
      await Deno.writeTextFile(`${bin}/rm`, RM, { mode: 0o755 });
      const child = new Deno.Command("setsid", {
        args: ["env", "--default-signal=INT", Deno.execPath(), "eval", CLIENT],
        env: { PATH: `${bin}:${Deno.env.get("PATH")}` },
        stdout: "piped",
      }).spawn();
      for await (const _connected of child.stdout) break;
      const directory = (await Deno.readTextFile(`${bin}/ssh.directory`)).trim();
      assert(existsSync(directory));
      Deno.kill(target === "group" ? -child.pid : child.pid, signal);
      await child.status;
      await until(`${directory} is removed`, 20_000, () => !existsSync(directory));
    } finally {
      await Deno.remove(bin, { recursive: true });
    }
  });
}
