/**
 * The Paxos acceptor for configuration changes: it casts this node's vote on each proposed change.
 * It votes only on the highest ballot that it has received.
 */
import {
  type Instant,
  MAX_SENT_EXPLANATION_LENGTH,
  type RuntimeSettingsByKey,
  truncateWithEllipsis,
} from "../../model/mod.ts";
import {
  evaluateProposedHealthChecks,
  proposedHealthCheckRejectionReason,
  type ProposedHealthChecksReport,
  selectTestableHealthChecks,
} from "./check_trials.ts";
import type { ConfigFileTaskRunner } from "./file_tasks.ts";
import type { LoadedConfigRevisionTracker } from "./loaded_revision.ts";
import {
  ACCEPTED_REVISION_REGISTER,
  acceptedUncommittedRevision,
  CONFIG_PAXOS_PROPOSAL_REGISTER,
  type ConfigChangePaxosVote,
  decryptRevisionContent,
  type EncryptedConfigRevision,
  formatPaxosBallot,
  paxosVoteRegisterOf,
} from "./records.ts";
import { isSameLogicalTimestamp } from "./register.ts";
import type { ConfigTransactionReplica } from "./replica.ts";

/**
 * The runtime settings that this node last tried to save to disk, and the error if the write
 * failed.
 */
export interface RuntimeSettingsSaveResult {
  readonly settings: RuntimeSettingsByKey;
  readonly problem: string | null;
}

const OTHER_FILE = "it has loaded a different cluster.toml. Make the files identical and " +
  "reload, or overwrite them with: hb apply FILE --force";

interface Checked {
  /** The ID of the proposed configuration that this node has validated. */
  readonly id: string;
  readonly problem: string | null;
  readonly trials?: ProposedHealthChecksReport;
}

export class ConfigPaxosAcceptor {
  #checked: Checked | null = null;
  /**
   * The ID of the proposed configuration whose text may be in a temporary file on disk. Null if
   * there is no such file.
   */
  #staged: string | null;

  constructor(
    private readonly replica: ConfigTransactionReplica,
    private readonly loaded: LoadedConfigRevisionTracker,
    private readonly tasks: ConfigFileTaskRunner,
  ) {
    this.#staged = CONFIG_PAXOS_PROPOSAL_REGISTER.read(replica.settings)?.entry?.id ??
      loaded.saved.staged?.id ??
      null;
  }

  settle(written: RuntimeSettingsSaveResult | null, now: Instant): void {
    const { settings, parts: { self } } = this.replica;
    const [proposal, ballot] = [
      CONFIG_PAXOS_PROPOSAL_REGISTER.read(settings),
      CONFIG_PAXOS_PROPOSAL_REGISTER.stamp(settings),
    ];
    if (proposal === null || ballot === null) return this.#discard();
    const { entry } = proposal;
    const vote = (state: ConfigChangePaxosVote["state"], problem = "") => {
      const why = truncateWithEllipsis(problem, MAX_SENT_EXPLANATION_LENGTH);
      const trials = entry === null ? undefined : this.#checked?.trials;
      this.replica.publish(
        paxosVoteRegisterOf(self),
        { ballot: formatPaxosBallot(ballot), state, why, trials },
        now,
      );
    };
    if (entry !== null) {
      if (this.#checked?.id !== entry.id) this.#stage(entry, now);
      if (this.#checked?.id !== entry.id) return;
      if (this.#checked.problem !== null) return vote("rejected", this.#checked.problem);
    }
    if (
      written === null ||
      !isSameLogicalTimestamp(CONFIG_PAXOS_PROPOSAL_REGISTER.stamp(written.settings), ballot)
    ) return;
    if (written.problem !== null) return vote("rejected", written.problem);
    vote(
      isSameLogicalTimestamp(ACCEPTED_REVISION_REGISTER.stamp(written.settings), ballot)
        ? "accepted"
        : "prepared",
    );
  }

  #stage(entry: EncryptedConfigRevision, now: Instant): void {
    if (this.tasks.isBusy) return;
    const { id } = entry;
    const conclude = (problem: string | null): void => void (this.#checked = { id, problem });
    const content = decryptRevisionContent(entry, this.replica.parts.change.keys);
    if (!content.ok) return conclude(content.problem);
    const { text, expects, forceChecks = false, fromDisk } = content.value;
    if (expects !== null && !expects.includes(this.loaded.saved.hash)) return conclude(OTHER_FILE);
    this.#staged = id;
    if (fromDisk) {
      this.loaded.saved = { ...this.loaded.saved, staged: { id, over: this.loaded.saved.hash } };
      return conclude(null);
    }
    const planned = selectTestableHealthChecks(text, this.replica.parts, now);
    const task = { action: "stage", text, replaces: expects, trials: planned } as const;
    this.tasks.start(task, ({ problem, found, checks = [] }) => {
      conclude(problem);
      if (problem !== null || found === null) return;
      if (planned.length > 0) {
        const trials = evaluateProposedHealthChecks(
          planned,
          checks,
          forceChecks || expects === null,
        );
        this.#checked = { id, problem: proposedHealthCheckRejectionReason(trials), trials };
      }
      this.loaded.saved = { ...this.loaded.saved, staged: { id, over: found } };
    });
  }

  #discard(): void {
    if (this.#staged === null) return;
    const needed = [this.loaded.missing, acceptedUncommittedRevision(this.replica.settings)];
    if (needed.some((entry) => entry?.id === this.#staged)) return;
    this.tasks.start({ action: "discard" }, () => {
      this.#staged = null;
      this.loaded.saved = { ...this.loaded.saved, staged: null };
    });
  }
}
