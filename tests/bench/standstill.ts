/**
 * Measures the longest time for which the whole machine stalls, as a virtual machine does on a busy
 * hypervisor. Run it as a separate process. On SIGTERM, it prints the result in milliseconds.
 */
import { enableRealtimePriority } from "../../src/host/system/realtime.ts";

const BEAT = 5;

enableRealtimePriority();
let worst = 0;
let due = performance.now() + BEAT;
function beat(): void {
  const now = performance.now();
  worst = Math.max(worst, now - due);
  due = now + BEAT;
  setTimeout(beat, BEAT);
}
setTimeout(beat, BEAT);
Deno.addSignalListener("SIGTERM", () => {
  console.log(worst);
  Deno.exit();
});
