/**
 * A child process that configures, feeds or disarms a watchdog device. It reads one command per
 * line.
 */
import { asInstant } from "../../../src/model/mod.ts";
import { Watchdog } from "../../../src/daemon/fence/watchdog.ts";

const emit = (message: unknown) => console.log(JSON.stringify(message));

if (import.meta.main) {
  const watchdog = new Watchdog({ onState: emit, onWarning: emit }, undefined, () => asInstant(0));
  for await (const chunk of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
    for (const line of chunk.trim().split("\n")) {
      const [command, device = "", timeout = ""] = line.split(" ");
      if (command === "feed") watchdog.feed();
      if (command === "disarm") watchdog.disarm();
      if (command === "configure") {
        watchdog.configure({ device, timeout: Number(timeout), requireQuorum: false });
      }
      emit("done");
    }
  }
}
