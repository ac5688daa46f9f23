/**
 * For how long this machine itself stood still at the worst, as a virtual one does when its host is busy.
 * To be run as a process of its own: it prints that in milliseconds when SIGTERM ends it.
 */
import { becomeRealtime } from "../../src/host/system/realtime.ts";

const BEAT = 5;

becomeRealtime();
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
