/**
 * Keeps a copy of firewalld's rules. firewall-cmd needs about half a second of processor time, so
 * the rules are read again only after the kernel's rule set has changed.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { type Instant, type Millis, millisBetween } from "../../../model/mod.ts";
import type { FirewalldHostIo } from "../../../host/facts/firewalld.ts";
import { type FirewallLookup, readClientFirewall } from "./firewall.ts";

/** The age of the copy at which it is read again, if changes cannot be detected. */
const UNWATCHED: Millis = 60_000;
/** The same with detection, which misses the legacy iptables backend. */
const WATCHED: Millis = 1_800_000;
/** Programs such as fail2ban change the rules constantly. A burst of reads is allowed, no more. */
const BURST = 10;
const BURST_WINDOW: Millis = 1_800_000;
const THROTTLED: Millis = 120_000;

interface Copy {
  readonly rules: Result<FirewallLookup, string>;
  readonly at: Instant;
  /** The generation of the kernel's rule set before the read, or null if it is not watched. */
  readonly generation: number | null;
}

export class FirewallWatch {
  #copy: Copy | null = null;
  #reads: readonly Instant[] = [];

  constructor(
    private readonly host: FirewalldHostIo,
    private readonly generation: () => number | null,
  ) {}

  async read(now: Instant): Promise<Result<FirewallLookup, string>> {
    if (this.#copy === null || this.#isOutdated(this.#copy, now)) {
      this.#copy = { ...await this.#reread(now), at: now };
    }
    return this.#copy.rules;
  }

  #isOutdated({ at, generation }: Copy, now: Instant): boolean {
    const age = millisBetween(at, now);
    if (generation === null) return age >= UNWATCHED;
    this.#reads = this.#reads.filter((time) => millisBetween(time, now) < BURST_WINDOW);
    if (this.#reads.length >= BURST && age < THROTTLED) return false;
    return age >= WATCHED || generation !== this.generation();
  }

  async #reread(now: Instant): Promise<Omit<Copy, "at">> {
    const { status, output } = await this.host.runTool(["systemctl", "is-active", "firewalld"]);
    if (/^(inactive|failed|unknown)$/.test(output)) {
      return { rules: ok(() => "off"), generation: null };
    }
    if (status !== 0) return { rules: refuse(`firewalld is ${output}`), generation: null };
    const generation = this.generation();
    const rules = await readClientFirewall(this.host);
    this.#reads = [...this.#reads.slice(-BURST), now];
    return { rules, generation: rules.ok ? generation : null };
  }
}
