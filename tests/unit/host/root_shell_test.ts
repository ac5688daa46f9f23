/**
 * Tests the cleanup of the SSH control directory, and the prompts for a sudo password. Shell scripts
 * replace ssh and sudo.
 */
import { assert, assertEquals } from "@std/assert";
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
const shell = await openRootShell("localhost");
console.log(shell.ok);`;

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

/** Runs the remote command as a user who is not root. */
const SSH_AS_USER = '#!/bin/sh\nwhile [ "$1" != -- ]; do shift; done\neval "$3"';
const ID = '#!/bin/sh\necho "${FAKE_UID:-1000}"';

/** Like sudo with PAM, this counts the end of its input at a prompt as a failure. */
const SUDO = `#!/bin/sh
[ "$2" = -S ] || exit 1
prompt=$4; shift 4
for try in 1 2 3; do
  printf %s "$prompt" >&2
  read -r password || { printf x >>"$0.failures"; exit 1; }
  [ "$password" != correct ] || FAKE_UID=0 exec "$@"
  printf x >>"$0.failures"
done
echo "3 incorrect password attempts" >&2; exit 1
`;

for (
  const [typed, failures, isOpen] of [
    [["correct"], 0, true],
    [["typo", "typo", "correct"], 2, true],
    [["typo", "typo", "typo"], 3, false],
  ] as const
) {
  Deno.test(`the sudo passwords ${typed.join(", ")} count as ${failures} failures`, async () => {
    const bin = await Deno.makeTempDir();
    try {
      const files = { ssh: SSH_AS_USER, id: ID, sudo: SUDO, "sudo.failures": "" };
      for (const [name, text] of Object.entries(files)) {
        await Deno.writeTextFile(`${bin}/${name}`, text, { mode: 0o755 });
      }
      const terminal = new Deno.Command("script", {
        args: ["-qec", '"$DENO" eval "$CLIENT; await shell.value?.close()"', "/dev/null"],
        env: {
          PATH: `${bin}:${Deno.env.get("PATH")}`,
          SHELL: "/bin/sh",
          NO_COLOR: "1",
          DENO: Deno.execPath(),
          CLIENT,
        },
        stdin: "piped",
        stdout: "piped",
      }).spawn();
      const keyboard = terminal.stdin.getWriter();
      let screen = "";
      let answered = 0;
      for await (const text of terminal.stdout.pipeThrough(new TextDecoderStream())) {
        screen += text;
        if (screen.split("sudo password for localhost: ").length - 1 === answered) continue;
        await keyboard.write(new TextEncoder().encode(`${typed[answered++]}\n`));
      }
      await Promise.all([keyboard.close(), terminal.status]);
      assertEquals(
        [
          answered,
          Deno.readTextFileSync(`${bin}/sudo.failures`).length,
          screen.trim().split("\n").at(-1),
        ],
        [typed.length, failures, String(isOpen)],
      );
    } finally {
      await Deno.remove(bin, { recursive: true });
    }
  });
}
