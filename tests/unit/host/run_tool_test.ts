/** Tests running helper programs other than agents. */
import { assertEquals } from "@std/assert";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";

Deno.test("if a program's file is still open for writing, runHostUtility runs the program after the file is closed", async () => {
  const path = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(path, "#!/bin/sh\necho complete\n");
    await Deno.chmod(path, 0o755);
    const writer = await Deno.open(path, { write: true });
    const running = runHostUtility([path]);
    setTimeout(() => writer.close(), 100);
    assertEquals(await running, { status: 0, output: "complete" });
  } finally {
    await Deno.remove(path);
  }
});

Deno.test("a utility that SELinux confines writes to a pipe, and its output and status are kept", async () => {
  const root = await Deno.makeTempDir();
  const directory = `${root}/sbin`;
  try {
    await Deno.mkdir(directory);
    const script =
      '#!/bin/sh\ntest -p /dev/stdout && test -p /dev/stderr && printf %s "$1" >&2\nexit 3\n';
    for (const name of ["nft", "drbdadm"]) {
      await Deno.writeTextFile(`${directory}/${name}`, script, { mode: 0o755 });
      const result = await runHostUtility([`${directory}/${name}`, "50% \\n $x"]);
      assertEquals(result, { status: 3, output: "50% \\n $x" });
    }
    const missing = `${directory}/ip`;
    assertEquals(await runHostUtility([missing]), {
      status: 127,
      output: `${missing} does not exist; install it`,
    });
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
