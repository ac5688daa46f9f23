/** All parts by name. */
import { PART } from "./part.ts";
import { playProbe } from "./probe.ts";
import { playRelay } from "./relay.ts";
import { playWebServer } from "./web_service.ts";

const PARTS: Readonly<Record<string, () => Promise<void>>> = {
  probe: playProbe,
  relay: playRelay,
  web: playWebServer,
};

/** Plays the part that this process was started for. False: it was started for none. */
export async function playPart(): Promise<boolean> {
  const play = PARTS[Deno.env.get(PART) ?? ""];
  if (play === undefined) return false;
  await play();
  return true;
}
