/**
 * Requests sites from this node's own servers, one at a time. The engine's `sites.ts` names the
 * lists that are worth requesting, and compares the answers.
 *
 * A server may have thousands of sites, slow pages and a rate limit, so routine requests are rare.
 * One answer proves little, because a shared backend fails on each node at a slightly different
 * time. An answer that has changed is therefore *new* until it has repeated, and a site on which
 * the nodes disagree is requested again soon.
 */
import {
  areEqualAnswers,
  type Millis,
  type SiteAnswer,
  type SiteAnswers,
  type SiteInterest,
} from "../../../model/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { PeriodicTask } from "../../../host/system/periodic_task.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import type { SiteResponse } from "../probe/request_site.ts";

export interface Target {
  /** The site's key in the answers. */
  readonly site: string;
  readonly isForeign?: true;
  /** A target with another key has no history, so it is requested first. */
  readonly key: string;
  /** The time between two routine requests. */
  readonly rest: Millis;
  readonly request: () => Promise<SiteResponse>;
}

export interface SiteList extends Omit<SiteAnswers, "answers"> {
  readonly targets: readonly Target[];
}

export const SITE_COMPARISON = "the comparison of sites";

const REPETITIONS = 3;
/** The pause before each repetition grows by this much, so that a rate limit can end. */
const RETRY: Millis = 2000;
const DISPUTE: Millis = 4000;
/** A command waits this long for fresh answers. */
const SWEEP: Millis = 1000;
/** Outlasts the repetitions that clear an answer which a rate limit has caused. */
const LIMIT_PAUSE: Millis = 15_000;
/** A first pass over many sites reports its progress this seldom. */
const REPORT_PAUSE: Millis = 5000;

interface History {
  readonly answer: SiteAnswer | null;
  readonly count: number;
  readonly at: number;
  readonly duration: Millis;
}

interface Turn {
  readonly target: Target;
  readonly due: number;
  /** The lowest goes first: 0 repeats a request, 1 is a first one, and 2 is routine. */
  readonly rank: 0 | 1 | 2;
}

export class SiteWatch {
  #lists: readonly SiteList[] = [];
  #interest: SiteInterest = new Map();
  #history = new Map<string, History>();
  #reportAt = Infinity;
  #reportedAt = -Infinity;
  #restedAt = 0;
  #sweepAt = 0;
  readonly #task: PeriodicTask;

  /** @param pace the least pause after a routine request. Other requests need a fifth of it. */
  constructor(
    private readonly pace: Millis,
    private readonly report: (answers: readonly SiteAnswers[]) => void,
    private readonly now: () => number = bootNow,
  ) {
    this.#task = new PeriodicTask(() => this.step(), SITE_COMPARISON, () => report([]));
  }

  /** Forgets the answers of a list that is of no interest, because its server may be restarting. */
  update(lists: readonly SiteList[], interest: SiteInterest): void {
    const wanted = lists.filter(({ resource }) => interest.has(resource));
    if (wanted.length !== this.#lists.length || wanted.some((one, at) => one !== this.#lists[at])) {
      const keys = new Set(wanted.flatMap(({ targets }) => targets.map(({ key }) => key)));
      this.#history = new Map([...this.#history].filter(([key]) => keys.has(key)));
      this.#reportAt = 0;
    }
    [this.#lists, this.#interest] = [wanted, interest];
    this.#task.runAfter(0);
  }

  /** Makes the next request if one is due. Returns the time until the next call. */
  async step(): Promise<Millis> {
    const now = this.now();
    const [turn] = now < this.#restedAt ? [] : this.#turns().filter(({ due }) => due <= now)
      .sort((one, other) => one.rank - other.rank || (one.rank === 2 ? one.due - other.due : 0));
    if (turn !== undefined) {
      const { isLimited } = await this.#request(turn.target);
      const pause = isLimited ? RETRY : turn.rank === 2 ? this.pace : this.pace / 5;
      this.#restedAt = this.now() + pause;
    }
    if (this.now() >= this.#reportAt) this.#publish();
    const due = this.#turns().reduce((first, one) => Math.min(first, one.due), Infinity);
    return Math.max(0, Math.min(Math.max(due, this.#restedAt), this.#reportAt) - this.now());
  }

  /** Requests as many sites as a command can wait for, those with the oldest answers first. */
  async sweep(): Promise<void> {
    const start = this.now();
    if (start < this.#sweepAt || this.#lists.length === 0) return;
    const timeOf = ({ key }: Target): number => this.#history.get(key)?.at ?? -1;
    const targets = this.#lists.flatMap(({ targets }) => targets).filter(({ key }) => {
      const { answer, duration = 0 } = this.#history.get(key) ?? {};
      return !answer?.isNew && duration < SWEEP / 2;
    }).sort((one, other) => timeOf(one) - timeOf(other));
    let isLimited = false;
    for (const target of targets) {
      const [left, last] = [start + SWEEP - this.now(), this.#history.get(target.key)?.answer];
      const response = left > 0 ? await awaitWithTimeout(left, this.#request(target)) : null;
      isLimited = response?.isLimited === true && !last?.fault;
      if (response === null || isLimited) break;
    }
    // A postponed command repeats itself every second, and must not run into the limit again.
    this.#sweepAt = this.now() + (isLimited ? LIMIT_PAUSE : 2 * (this.now() - start));
    this.#publish();
    this.#task.runAfter(0);
  }

  close(): void {
    this.#task.close();
  }

  #turns(): readonly Turn[] {
    return this.#lists.flatMap(({ resource, targets }) =>
      targets.map((target): Turn => {
        const last = this.#history.get(target.key);
        if (last === undefined) return { target, due: 0, rank: 1 };
        if (last.answer?.isNew) return { target, due: last.at + last.count * RETRY, rank: 0 };
        return this.#interest.get(resource)?.disputed.includes(target.site)
          ? { target, due: last.at + DISPUTE + last.duration, rank: 0 }
          : { target, due: last.at + target.rest + 20 * last.duration, rank: 2 };
      })
    );
  }

  async #request({ key, request }: Target): Promise<SiteResponse> {
    const [start, history] = [this.now(), this.#history];
    const response = await request();
    const [at, last, seen] = [this.now(), history.get(key), response.answer];
    const isSame = seen && last?.answer && areEqualAnswers(seen, last.answer);
    const isFirst = last === undefined && seen?.fault === undefined;
    const count = isSame ? last.count + 1 : isFirst ? REPETITIONS : 1;
    const worked = last?.answer?.isNew ? last.answer.worked : last?.answer && !last.answer.fault;
    const answer: SiteAnswer | null = seen && count < REPETITIONS
      ? { ...seen, isNew: true, ...worked && { worked } }
      : seen;
    // If the lists have changed meanwhile, this is the old map, and the answer is dropped.
    history.set(key, { answer, count, at, duration: at - start });
    if (JSON.stringify(answer) !== JSON.stringify(last?.answer ?? null)) {
      this.#reportAt = Math.min(this.#reportAt, isFirst ? this.#reportedAt + REPORT_PAUSE : 0);
    }
    return response;
  }

  #publish(): void {
    [this.#reportAt, this.#reportedAt] = [Infinity, this.now()];
    this.report(this.#lists.map(({ resource, targets }) => ({
      resource,
      answers: targets.flatMap(({ site, key, isForeign }): SiteAnswers["answers"] => {
        const answer = this.#history.get(key)?.answer ?? null;
        // An entry without the mark would claim that this node's configuration names the site.
        return !isForeign
          ? [[site, answer]]
          : answer === null
          ? []
          : [[site, { ...answer, isForeign }]];
      }),
    })));
  }
}
