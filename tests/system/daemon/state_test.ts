/** The state directory on a full file system. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { inDirectory, open, STATE, WALL } from "../../unit/daemon/state_rig.ts";

/** Mounts a full 64 KiB file system and returns a function that unmounts it. */
async function fullDisk(directory: string): Promise<() => Promise<void>> {
  await Deno.mkdir(directory, { recursive: true });
  const run = (command: string, ...args: string[]) =>
    new Deno.Command(command, { args, stderr: "null" }).output();
  const mounted = await run("mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", directory);
  assert(mounted.success, "cannot mount a tmpfs");
  await run("dd", "if=/dev/zero", `of=${directory}/fill`, "bs=4096");
  return async () => void await run("umount", "-l", directory);
}

Deno.test(
  "if the disk is full, the daemon still starts, reports the problem, and saves its state once space is free",
  { ignore: Deno.uid() !== 0 },
  () =>
    inDirectory(async (directory) => {
      const unmount = await fullDisk(directory);
      try {
        const { store, generation, problems } = await open(directory);
        assertEquals(generation, WALL);
        assertMatch(problems.join(), /Cannot write .*generation: No space left on device/);
        assertMatch(await store.save(STATE) ?? "", /^Cannot write .*: No space left on device/);
        await Deno.remove(`${directory}/fill`);
        assertEquals(await store.save(STATE), null);
        assertEquals(await Deno.readTextFile(`${directory}/generation`), `${WALL}\n`);
        await store.close();
      } finally {
        await unmount();
      }
    }),
);
