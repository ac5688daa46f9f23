/**
 * A child process that configures, feeds or disarms a watchdog device. It reads one command per
 * line.
 */
import { instant } from "../../../src/model/mod.ts";
import { Watchdog } from "../../../src/daemon/fence/watchdog.ts";

const say = (said: unknown) => console.log(JSON.stringify(said));

if (import.meta.main) {
  const watchdog = new Watchdog({ onState: say, onWarning: say }, undefined, () => instant(0));
  for await (const chunk of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
    for (const line of chunk.trim().split("\n")) {
      const [word, device = "", timeout = ""] = line.split(" ");
      if (word === "feed") watchdog.feed();
      if (word === "disarm") watchdog.disarm();
      if (word === "configure") {
        watchdog.configure({ device, timeout: Number(timeout), requireQuorum: false });
      }
      say("done");
    }
  }
}
