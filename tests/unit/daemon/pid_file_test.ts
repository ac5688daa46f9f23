/** Tests the reading of PID files that block or are not small text files. */
import { assertEquals } from "@std/assert";
import { readPidFiles } from "../../../src/daemon/agent/pid_file.ts";

/** Takes a write lease, which blocks every open(2) of the file as a hung mount would. */
const HOLD_LEASE = `$SIG{IO} = "IGNORE"; $| = 1;
open(my $file, "+<", $ARGV[0]) or die $!; fcntl($file, 1024, 1) or die $!;
print "held"; <STDIN>;`;

Deno.test("a PID file that blocks, a FIFO and a huge file delay no other PID file", async () => {
  const directory = await Deno.makeTempDir();
  try {
    const [hung, fifo, huge] = [`${directory}/hung`, `${directory}/fifo`, `${directory}/huge`];
    await new Deno.Command("sh", {
      args: ["-c", "echo 7 >hung; mkfifo fifo; echo 8 >huge; truncate -s 10G huge"],
      cwd: directory,
    }).output();
    const holder = new Deno.Command("perl", {
      args: ["-e", HOLD_LEASE, hung],
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    for await (const _ of holder.stdout) break;
    const firstLines = async (): Promise<readonly string[]> =>
      (await readPidFiles([hung, fifo, huge, `${directory}/missing`]))
        .map((text) => text.slice(0, 2));
    const whileHung = await firstLines();
    await holder.stdin.close();
    await holder.status;
    assertEquals(whileHung, ["", "", "8\n", ""]);
    assertEquals(await firstLines(), ["7\n", "", "8\n", ""]);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});
