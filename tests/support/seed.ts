/**
 * The source of all random test cases. The seed is fixed, so an unchanged commit always runs the
 * same cases. The environment variable SEED overrides it, and `deno task sim explore` tries new values.
 *
 * deno.json maps "fast-check" to this file, so no property can run without the seed.
 */
import * as fc from "fast-check/unseeded";
import { Random } from "../../src/base/random.ts";

const DEFAULT_SEED = "10";

const text = Deno.env.get("SEED") ?? DEFAULT_SEED;
if (!/^-?\d+$/.test(text)) throw new Error(`SEED must be an integer, but is "${text}"`);

export const SEED: number = Number(text);

fc.configureGlobal({ seed: SEED });
export default fc;

/**
 * Returns a random number generator with the fixed seed. Create one per test, so that its values do
 * not depend on which other tests run.
 */
export const seededRandom = (): Random => new Random(SEED);

export const randomBytes = (random: Random, length: number): Uint8Array<ArrayBuffer> =>
  Uint8Array.from({ length }, () => random.between(0, 255));
