/**
 * Keeps a daemon that cannot run from being started again several times a second for ever.
 *
 * systemd starts it again at once, because a daemon that was killed must be back before deadtime. So
 * the daemon itself counts its lives that ended soon after they began, beside the control socket, on
 * /run; after some of them it waits before it begins, longer each time, and says why.
 */
import * as v from "valibot";
import { type Instant, type Millis, type Read, since, typed } from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { notify } from "../log/systemd.ts";

/** Of a life that told why it ended, and of one that did not, which may have been killed by hand. */
const SHORT: Millis = 10_000;
const SHORT_UNTOLD: Millis = 2000;

/** After so many the next one still begins at once. */
const AT_ONCE = 5;

/** Less than systemd waits for the start (TimeoutStartSec). */
const MAX_WAIT: Millis = 30_000;

/** The file that a life leaves for the next one. */
const LAST_LIFE = v.object({
  /** When it began, after its wait. */
  begun: typed<Instant>(v.pipe(v.number(), v.finite())),
  /** Short lives in a row before it. */
  count: v.pipe(v.number(), v.integer()),
  /** Why it ended; null: it did not tell. */
  why: v.nullable(v.string()),
});
export interface LastLife extends Read<typeof LAST_LIFE> {}

export interface Turn {
  readonly count: number;
  readonly wait: Millis;
}

/** How a life that comes `now`, after `last`, begins. */
export function turnAfter(last: LastLife | null, now: Instant): Turn {
  if (last === null) return { count: 0, wait: 0 };
  const lasted = since(last.begun, now);
  // Of another boot, whose clock was ahead; else it may have ended while it still waited.
  if (lasted < -MAX_WAIT) return { count: 0, wait: 0 };
  if (lasted >= (last.why === null ? SHORT_UNTOLD : SHORT)) return { count: 0, wait: 0 };
  const count = last.count + 1;
  const wait = count <= AT_ONCE ? 0 : Math.min(MAX_WAIT, 1000 * 2 ** (count - AT_ONCE - 1));
  return { count, wait };
}

export interface BackOff {
  readonly wait: Millis;
  /** The explanation for the log. */
  readonly text: string;
}

export class CrashLoopBackoff {
  readonly #path: string;
  /** Only systemd starts a daemon again. */
  readonly #isCounting = Deno.env.get("NOTIFY_SOCKET") !== undefined;
  #own: LastLife | null = null;

  constructor(directory: string) {
    this.#path = `${directory}/last-life`;
  }

  /** Records this start. @returns the delay that it must observe; null: none. */
  begin(): BackOff | null {
    if (!this.#isCounting) return null;
    const last = this.#read();
    const now = bootNow();
    const { count, wait } = turnAfter(last, now);
    this.#write({ begun: now + wait as Instant, count, why: null });
    if (wait === 0) return null;
    const why = last?.why ?? "the daemon was killed or exited without reporting a reason";
    const seconds = wait / 1000;
    const text =
      `Crash loop: delaying startup by ${seconds}s after ${count} early exits. Last exit: ` +
      `${why}`;
    notify("STATUS", text);
    return { wait, text };
  }

  /** For the next life, and for `systemctl status`. */
  note(why: string): void {
    if (this.#own === null) return;
    this.#write({ ...this.#own, why });
    notify("STATUS", why);
  }

  /** It ends as it should, or is not started again by itself: the next life begins at once. */
  forget(): void {
    if (this.#own === null) return;
    try {
      Deno.removeSync(this.#path);
    } catch {
      // It could not be written either.
    }
  }

  #read(): LastLife | null {
    try {
      const read = v.safeParse(LAST_LIFE, JSON.parse(Deno.readTextFileSync(this.#path)));
      return read.success ? read.output : null;
    } catch {
      return null;
    }
  }

  /** What cannot be written is not counted. */
  #write(life: LastLife): void {
    this.#own = life;
    try {
      Deno.writeTextFileSync(this.#path, JSON.stringify(life), { mode: 0o600 });
    } catch {
      return;
    }
  }
}
