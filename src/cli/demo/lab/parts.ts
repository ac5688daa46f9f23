/** The entry points of the lab's helper processes, by name. */
import { PART } from "./part.ts";
import { playProbe } from "./probe.ts";
import { playRelay } from "./relay.ts";
import { playWebServer } from "./web_service.ts";

const PARTS: Readonly<Record<string, () => Promise<void>>> = {
  probe: playProbe,
  relay: playRelay,
  web: playWebServer,
};

/** Runs the helper that the environment names. Returns false if this process is not a helper. */
export async function playPart(): Promise<boolean> {
  const play = PARTS[Deno.env.get(PART) ?? ""];
  if (play === undefined) return false;
  await play();
  return true;
}
