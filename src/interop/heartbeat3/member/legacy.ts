/**
 * Heartbeat's takeover protocol for `auto_failback legacy`. A starting node requests each group
 * that prefers it, and the peer stops the group before it replies. There is no other handover.
 *
 *     starting node ─► peer   ip-request        names the group by its first resource
 *     starting node ◄─ peer   ip-request-resp   the group has stopped
 */
import { heartbeatMessageFieldValue, type ReceivedHeartbeatMessage } from "../protocol/mod.ts";
import {
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
  type UnitName,
} from "../../../model/mod.ts";
import type { HaresourcesGroupReconciler } from "./group_runner.ts";
import {
  ownershipMaskFromOtherNodesView,
  OWNS_ALL_RESOURCE_GROUPS,
  OWNS_GROUPS_PREFERRING_SELF,
  OWNS_NO_RESOURCE_GROUPS,
  type ResourceGroupOwnershipMask,
} from "./group_ownership.ts";
import { findGroupByFirstResource, type HaresourcesLine } from "./haresources_lines.ts";
import type { GroupOwnershipProtocol, GroupOwnershipProtocolContext } from "./takeover.ts";

const REQUEST_RETRY_INTERVAL: Millis = 30_000;

const NO_HANDOVER =
  "with auto_failback legacy, groups move only when their preferred node starts or " +
  "their active node stops";

export class Heartbeat3LegacyFailbackProtocol implements GroupOwnershipProtocol {
  #stage: "waiting" | "member" | "leaving" | "left" = "waiting";
  /**
   * Groups that this node is stopping because the peer requested them. The value is the request's
   * `ipaddr` field, which the reply must repeat.
   */
  readonly #owed = new Map<UnitName, string>();
  /** Groups that prefer this node, and that it has requested from the peer but not yet received. */
  readonly #asked = new Set<UnitName>();
  #askAt: Instant = NEVER;
  /** Groups taken over from an unreachable peer, which may still run them. */
  #taken: readonly UnitName[] = [];

  constructor(
    private readonly host: GroupOwnershipProtocolContext,
    private readonly groups: HaresourcesGroupReconciler,
    private readonly lines: () => readonly HaresourcesLine[],
  ) {}

  get isIdle(): boolean {
    return this.#stage === "member" && this.#owed.size === 0 && this.#asked.size === 0 &&
      this.groups.isDone;
  }

  get hasLeft(): boolean {
    return this.#stage === "left";
  }

  /**
   * The resource groups that the peer runs. Heartbeat's legacy protocol does not report them. If
   * the peer is active, hb assumes that it runs all groups except those of this node.
   */
  get theirs(): ResourceGroupOwnershipMask {
    if (!this.host.isPartnerActive()) return OWNS_NO_RESOURCE_GROUPS;
    const missing = this.lines().filter(({ unit }) => !this.groups.wanted.has(unit.name));
    return ownershipMaskFromOtherNodesView(
      missing.reduce((all, { side }) => all | side, OWNS_NO_RESOURCE_GROUPS) &
        OWNS_ALL_RESOURCE_GROUPS,
    );
  }

  begin(now: Instant): void {
    this.#stage = "member";
    this.groups.want(this.groups.running);
    for (const { unit, side } of this.lines()) {
      if (side === OWNS_GROUPS_PREFERRING_SELF && !this.groups.wanted.has(unit.name)) {
        this.#asked.add(unit.name);
      }
    }
    this.#askAt = now;
  }

  receive({ type, message }: ReceivedHeartbeatMessage): void {
    if (this.#stage === "waiting" || this.#stage === "left") return;
    const key = heartbeatMessageFieldValue(message, "ipaddr");
    const unit = key === null ? null : findGroupByFirstResource(this.lines(), key);
    if (key === null) return;
    if (type === "ip-request") {
      if (unit !== null && this.groups.wanted.has(unit)) {
        this.#owed.set(unit, key);
        this.#want([], [unit]);
      } else this.#answer(key, "no");
    }
    if (
      type !== "ip-request-resp" || unit === null ||
      heartbeatMessageFieldValue(message, "ok") !== "OK"
    ) {
      return;
    }
    this.#asked.delete(unit);
    if (this.#stage === "member") this.#want([unit]);
  }

  partnerGone(how: "silent" | "left"): void {
    this.#owed.clear();
    this.#asked.clear();
    if (this.#stage !== "member") return;
    const missing = this.lines().map(({ unit }) => unit.name)
      .filter((name) => !this.groups.wanted.has(name));
    this.#taken = how === "silent" ? missing : [];
    this.#want(missing);
  }

  partnerReturned(): void {
    if (this.#stage === "member") this.#want([], this.#taken);
    this.#taken = [];
  }

  partnerRestarted(): void {
    this.#taken = [];
  }

  give(): string {
    return NO_HANDOVER;
  }

  take(): string {
    return NO_HANDOVER;
  }

  leave(): void {
    if (this.#stage !== "member") return;
    this.#stage = "leaving";
    this.groups.want([]);
  }

  settle(now: Instant): void {
    if (this.#stage === "leaving" && this.groups.isDone) {
      this.#stage = "left";
      return this.host.send({ t: "shutdone", st: "dead" });
    }
    for (const line of this.lines()) {
      const key = this.#owed.get(line.unit.name);
      if (key === undefined || !this.groups.isDoneWith(line)) continue;
      this.#owed.delete(line.unit.name);
      this.#answer(key, "yes");
    }
    if (this.#asked.size === 0 || this.#askAt > now) return;
    this.#askAt = instantAfter(now, REQUEST_RETRY_INTERVAL);
    for (const { unit, key } of this.lines()) {
      if (this.#asked.has(unit.name)) this.host.send({ t: "ip-request", ipaddr: key });
    }
  }

  deadline(): Instant {
    return this.#asked.size === 0 ? NEVER : this.#askAt;
  }

  #want(more: readonly UnitName[], less: readonly UnitName[] = []): void {
    this.groups.want([...this.groups.wanted, ...more].filter((name) => !less.includes(name)));
  }

  #answer(key: string, weown: "yes" | "no"): void {
    this.host.send({
      t: "ip-request-resp",
      dest: this.host.partner,
      ipaddr: key,
      weown,
      ok: "OK",
    });
  }
}
