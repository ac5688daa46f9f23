/**
 * Plays a turn, and checks one rule: a site that either plain host serves is served under hb, apart
 * from a failover's seconds after each event and each repair. No hb command runs before the verdict.
 */
import { assert } from "@std/assert";
import { sleepMillis } from "../../../src/cli/demo/lab/until.ts";
import { followRemedies } from "../web_year/administrator.ts";
import { EVENTS } from "./events.ts";
import { type Pairs, type Sample, SITE_NAMES } from "./pairs.ts";
import type { Site } from "./servers.ts";
import type { Turn } from "./turns.ts";

/** A failover takes about 3 s. The rest is for a busy machine. */
const FAILOVER_SECONDS = 10;
/** hb restarts a frozen server after 10 s, and the effect of that must be seen. */
const EVENT_SECONDS = 15;
/** A phase ends only after this many good samples in a row. */
const STEADY_SECONDS = 3;
const LONGEST_SECONDS = 90;

const isLost = ({ hb, plain }: Sample, site: Site): boolean =>
  !hb.includes(site) && plain.some((sites) => sites.includes(site));
const isNoWorse = (sample: Sample): boolean => !SITE_NAMES.some((site) => isLost(sample, site));
const isHealthy = ({ hb, plain }: Sample): boolean =>
  [hb, ...plain].every((sites) => sites.length === SITE_NAMES.length);

const lostSeconds = (samples: readonly Sample[]): number =>
  Math.max(...SITE_NAMES.map((site) => samples.filter((one) => isLost(one, site)).length));

/** One character a second for each site. */
const chart = (samples: readonly Sample[]): string =>
  SITE_NAMES.map((site) =>
    site.padStart(8) + " " +
    samples.map((one) => one.hb.includes(site) ? "+" : isLost(one, site) ? "!" : ".").join("")
  ).join("\n") + "\n(+ served under hb, ! only by a plain host, . by no host)";

/** Takes a sample each second, during `action` and for `seconds` more, and until they are good. */
async function watch(
  pairs: Pairs,
  label: string,
  action: Promise<void>,
  seconds: number,
  isGood: (sample: Sample) => boolean,
): Promise<readonly Sample[]> {
  const pending: Promise<Sample>[] = [];
  // A slow request must not delay the next one, so the samples can arrive out of order.
  const arrived: Sample[] = [];
  const longest = LONGEST_SECONDS + Math.max(0, seconds - EVENT_SECONDS);
  let due = Infinity;
  const done = Promise.allSettled([action]).then(() => due = pending.length + seconds);
  const isSteady = (): boolean =>
    arrived.length >= STEADY_SECONDS && arrived.slice(-STEADY_SECONDS).every(isGood);
  while (
    (pending.length < due || !isSteady()) && pending.length < longest &&
    lostSeconds(arrived) <= 2 * FAILOVER_SECONDS
  ) {
    pending.push(pairs.sample().then((sample) => (arrived.push(sample), sample)));
    await sleepMillis(1000);
  }
  const samples = await Promise.all(pending);
  await done;
  await action;
  const lost = lostSeconds(samples);
  console.log(`  ${label}: ${lost} s lost`);
  assert(
    lost <= FAILOVER_SECONDS,
    `hb is worse than no manager after ${label}:\n${chart(samples)}`,
  );
  assert(
    pending.length < longest,
    `The sites do not recover after ${label}: ${JSON.stringify(samples.at(-1))}`,
  );
  return samples;
}

/** Follows the status's remedies, so that the next turn begins on healthy pairs. */
export async function recover(pairs: Pairs): Promise<void> {
  await watch(pairs, "the remedies", followRemedies(pairs, pairs.nodes[0]!), 0, isHealthy);
}

export async function judge(pairs: Pairs, turn: Turn): Promise<void> {
  const active = await pairs.active();
  const indexes = { active: [active], standby: [1 - active], all: [0, 1] };
  for (const [at, { event, target }] of turn.entries()) {
    const { apply, breaks, isClient, seconds = EVENT_SECONDS } = EVENTS[event]!;
    const label = `${event}:${target}`;
    const action = pairs.run(label, apply, indexes[target], isClient);
    const samples = await watch(pairs, label, action, seconds, isNoWorse);
    if (at > 0 || breaks === undefined) continue;
    const isBroken = ({ plain }: Sample): boolean =>
      indexes[target].every((index) => !plain[index]!.includes(breaks));
    assert(samples.some(isBroken), `${label} has no effect on ${breaks}`);
  }
  const repairAll = async (): Promise<void> => {
    for (const { event, target } of turn.toReversed()) {
      await pairs.run(`repair ${event}`, EVENTS[event]!.repair ?? "", indexes[target]);
    }
  };
  await watch(pairs, "the repair", repairAll(), 0, isHealthy);
  await recover(pairs);
}
