/**
 * A file that an hb without transactions distributed (`settings/distributed_file.ts`). It names no
 * parent, so a node that missed it installs it only while an online peer runs that configuration.
 */
import { openText, parseConfig } from "../config/mod.ts";
import { lastWord } from "../membership/mod.ts";
import { clip, type Instant, later, LONGEST_REASON, sameDigest } from "../model/mod.ts";
import {
  appliedFile,
  givenDigest,
  givenFile,
  giveVerdict,
  verdictsOn,
  withdrawFile,
} from "../settings/mod.ts";
import type { FileTasks } from "./file_tasks.ts";
import { RETRY_INSTALL } from "./installer.ts";
import type { LoadedRevision } from "./loaded_revision.ts";
import type { Replica } from "./replica.ts";

const BACKUP = ".before-upgrade";

export class LegacyFile {
  #opened: { digest: string; text: string | null; configDigest: string | null } | null = null;
  #retryAt: Instant | null = null;

  constructor(
    private readonly replica: Replica,
    private readonly loaded: LoadedRevision,
    private readonly tasks: FileTasks,
  ) {}

  settle(now: Instant): void {
    const { replica, loaded } = this;
    const { settings, parts: { self, wishes, wall } } = replica;
    const digest = givenDigest(settings);
    if (digest === null || this.tasks.isBusy) return;
    const { text, configDigest } = this.#open(digest);
    const applied = appliedFile(settings);
    if (applied?.digest !== digest) {
      const problem = verdictsOn(digest, settings).has(self) ? null : replica.upgradeProblem;
      if (problem !== null) this.#answer(digest, problem, now);
    } else if (text === loaded.text) {
      if (!wishes.hasCarriedOut(applied)) wishes.noteCarriedOut(applied);
      if (verdictsOn(digest, settings).get(self)?.word !== "has") this.#answer(digest, null, now);
    } else if (wishes.hasCarriedOut(applied) || loaded.saved.passed !== null) {
      // This node has loaded a later file, so no node of either version may install this one.
      replica.update(withdrawFile(settings, self, wall.at(now) / 1000));
    } else if (text !== null && loaded.saved.earlier.length === 0 && this.#isUsed(configDigest)) {
      this.#install(digest, text, now);
    }
  }

  #open(digest: string): { text: string | null; configDigest: string | null } {
    if (this.#opened?.digest === digest) return this.#opened;
    const { settings, parts: { change } } = this.replica;
    const opened = openText(givenFile(settings)?.sealed ?? "", change.keys);
    const text = opened.ok ? opened.value : null;
    const config = text === null ? null : parseConfig(text, "cluster.toml").config;
    this.#opened = {
      digest,
      text,
      configDigest: config && change.inForce.digests.ofConfig(config),
    };
    return this.#opened;
  }

  #isUsed(configDigest: string | null): boolean {
    return configDigest !== null && this.replica.onlinePeers.some((name) => {
      const heartbeat = lastWord(this.replica.parts.membership.peer(name));
      return heartbeat !== null && sameDigest(heartbeat.configDigest, configDigest);
    });
  }

  #install(digest: string, text: string, now: Instant): void {
    if (this.#retryAt !== null && now < this.#retryAt) return;
    const replaces = [this.loaded.saved.hash];
    this.tasks.start({ action: "install", text, replaces, backup: BACKUP }, ({ problem }, at) => {
      this.#retryAt = later(at, RETRY_INSTALL);
      if (problem === null) this.replica.out.tell({ kind: "legacyFileInstalled", backup: BACKUP });
      else this.#answer(digest, problem, at);
    });
  }

  #answer(digest: string, problem: string | null, now: Instant): void {
    const { settings, parts: { self, wall } } = this.replica;
    const why = clip(problem ?? "", LONGEST_REASON);
    const verdict = { digest, word: problem === null ? "has" : "cannot", why } as const;
    this.replica.update(giveVerdict(settings, self, verdict, self, wall.at(now) / 1000));
  }
}
