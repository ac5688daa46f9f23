/** The checksum of the executable with which the release gate last passed, in sha256sum's format. */
import { existsSync } from "node:fs";
import { ROOT } from "./checkout.ts";

export const TESTED = "dist/hb.tested";

export const recordTested = (digest: string): void =>
  Deno.writeTextFileSync(`${ROOT}/${TESTED}`, `${digest}  hb\n`);

export const testedDigest = (): string | null =>
  existsSync(`${ROOT}/${TESTED}`) ? Deno.readTextFileSync(`${ROOT}/${TESTED}`).slice(0, 64) : null;
