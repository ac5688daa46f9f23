/**
 * Installs a cluster.toml that release 0.1.0 applied while this node was offline.
 *
 * That release stored the file in runtime settings: `given` has its digest and number of pieces,
 * `givenText/N` the encrypted pieces, and `applied` the digest once the nodes must install it. The
 * file names no parent, so it could be obsolete. A node therefore installs it only while an online
 * peer runs that configuration, and never over a file that it has loaded since its upgrade.
 */
import { decryptConfigText, parseConfig } from "../../config/mod.ts";
import {
  digestListsOverlap,
  type Instant,
  instantAfter,
  withRuntimeSetting,
} from "../../model/mod.ts";
import { lastHeartbeatOfAlivePeer } from "../membership/mod.ts";
import type { ConfigFileTaskRunner } from "./file_tasks.ts";
import { RETRY_INSTALL } from "./installer.ts";
import type { LoadedConfigRevisionTracker } from "./loaded_revision.ts";
import type { ConfigTransactionReplica } from "./replica.ts";

const APPLIED = "applied";
const BACKUP = ".before-upgrade";

interface AppliedFile {
  readonly text: string;
  readonly configDigest: string;
}

export class LegacyFile {
  #opened: { readonly of: string; readonly file: AppliedFile | null } | null = null;
  #attempt: { readonly problem: string | null; readonly retryAt: Instant } | null = null;

  constructor(
    private readonly replica: ConfigTransactionReplica,
    private readonly loaded: LoadedConfigRevisionTracker,
    private readonly tasks: ConfigFileTaskRunner,
  ) {}

  settle(now: Instant): void {
    const { replica, loaded } = this;
    const { settings, parts: { self, runtimeSettings, wall } } = replica;
    const applied = settings[APPLIED];
    if (!applied?.value || this.tasks.isBusy) return;
    const file = this.#open(applied.value);
    if (file === null) return;
    const request = { key: APPLIED, counter: applied.stamp.counter };
    const wasInstalled = runtimeSettings.hasCarriedOut(request);
    if (file.text === loaded.text) {
      if (!wasInstalled) runtimeSettings.noteCarriedOut(request);
    } else if (wasInstalled || loaded.saved.passed !== null) {
      // This node has a later file, so no node of any version may install this one.
      replica.update(withRuntimeSetting(settings, APPLIED, null, self, wall.at(now) / 1000));
    } else if (loaded.saved.earlier.length === 0 && this.#isUsedByPeer(file)) {
      this.#install(file, now);
    }
  }

  /** Null if another file was given since, or if this node cannot read the file. */
  #open(digest: string): AppliedFile | null {
    const { settings, parts: { change } } = this.replica;
    const [, given, count] = /^(\w+) (\d{1,4})$/.exec(settings["given"]?.value ?? "") ?? [];
    if (given !== digest) return null;
    const of = `${digest} ${change.heartbeatFields.keys}`;
    if (this.#opened?.of !== of) this.#opened = { of, file: this.#decrypt(Number(count)) };
    return this.#opened.file;
  }

  #decrypt(length: number): AppliedFile | null {
    const { settings, parts: { change } } = this.replica;
    const pieces = Array.from({ length }, (_, at) => settings[`givenText/${at}`]?.value);
    const text = decryptConfigText(pieces.join(""), change.keys);
    if (!text.ok) return null;
    const { config } = parseConfig(text.value, "cluster.toml");
    return config && { text: text.value, configDigest: change.active.digests.ofConfig(config) };
  }

  #isUsedByPeer({ configDigest }: AppliedFile): boolean {
    return this.replica.onlinePeers.some((name) => {
      const heartbeat = lastHeartbeatOfAlivePeer(this.replica.parts.membership.peer(name));
      return heartbeat !== null && digestListsOverlap(heartbeat.configDigest, configDigest);
    });
  }

  #install({ text }: AppliedFile, now: Instant): void {
    if (this.#attempt !== null && now < this.#attempt.retryAt) return;
    const { replica: { out }, loaded } = this;
    const replaces = [loaded.saved.hash];
    this.tasks.start({ action: "install", text, replaces, backup: BACKUP }, ({ problem }, at) => {
      if (problem === null) out.emit({ kind: "legacyFileInstalled", backup: BACKUP });
      else if (problem !== this.#attempt?.problem) {
        out.emit({ kind: "revisionNotInstalled", number: loaded.nextNumber, why: problem });
      }
      this.#attempt = { problem, retryAt: instantAfter(at, RETRY_INSTALL) };
    });
  }
}
