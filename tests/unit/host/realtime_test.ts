/** The memory ranges that hb locks, and the boot clock. */
import { assertEquals } from "@std/assert";
import { bootId, bootNow } from "../../../src/host/system/clock.ts";
import { libc } from "../../../src/host/system/libc.ts";
import { lockableMemoryRanges } from "../../../src/host/system/realtime.ts";

/**
 * Load libc before any test starts. The library stays open until the process exits, so Deno would
 * report a leak if a test loaded it.
 */
libc();

Deno.test("mapped files, the heap and the stack are locked in memory, but V8's memory and guard pages are not", () => {
  const maps = `1000-3000 r-xp 00002000 fe:00 12 /usr/local/bin/hb
3000-4000 ---p 00000000 fe:00 12 /usr/lib/libc.so.6
4000-6000 rw-p 00000000 00:00 0
7000-8000 rw-p 00000000 00:00 0                  [heap]
7fff00000000-7fff00001000 rw-p 00000000 00:00 0  [stack]
7fff00002000-7fff00003000 r--p 00000000 00:00 0  [vvar]
`;
  assertEquals(lockableMemoryRanges(maps), [
    { start: 0x1000n, end: 0x3000n, file: "/usr/local/bin/hb", offset: 0x2000n },
    { start: 0x7000n, end: 0x8000n, file: null, offset: 0n },
    { start: 0x7fff00000000n, end: 0x7fff00001000n, file: null, offset: 0n },
  ]);
});

Deno.test("the boot clock agrees with /proc/uptime and does not step back", () => {
  const uptime = () => Number(Deno.readTextFileSync("/proc/uptime").split(" ")[0]) * 1000;
  const [before, now, after] = [uptime(), bootNow(), bootNow()];
  assertEquals(now >= before - 10 && after >= now && after <= uptime() + 20, true);
  assertEquals(/^[0-9a-f-]{36}$/.test(bootId()), true);
});
