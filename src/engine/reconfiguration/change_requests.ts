/** Turns administrators' requests on this node into rounds, and keeps their outcomes for the status. */
import { hashOfText, MAX_FILE, parseConfig, problemOf } from "../../config/mod.ts";
import { clip, type ClusterConfig, type Instant, MAX_NAME } from "../../model/mod.ts";
import type { Installer } from "./installer.ts";
import type { LoadedRevision } from "./loaded_revision.ts";
import { draftEntry, type NewContent } from "./new_entry.ts";
import { CONCURRENT, NO_QUORUM, type Proposer, type RoundResult } from "./proposer.ts";
import { COMMITTED, type Entry, publicDigest, undecidedEntry } from "./records.ts";
import type { Replica } from "./replica.ts";

export interface ChangeRequest {
  /** The request id. The client chooses it, and uses it to look up the outcome. */
  readonly id: string;
  readonly text: string;
  /** The hash of the text that the client edited. */
  readonly base: string;
  readonly what: string;
  /** The user behind sudo, as the client reports it. */
  readonly login: string | null;
  readonly force: boolean;
  readonly withoutQuorum: boolean;
  /** Accepts health checks that fail their trial. `force` implies it. */
  readonly forceChecks?: boolean;
  /** If true, the nodes only validate the text and try its health checks. */
  readonly dryRun?: boolean;
}

export interface Outcome extends Omit<RoundResult, "state"> {
  readonly state: RoundResult["state"] | "pending";
  /** The proposed entry. Null if no round began. */
  readonly entry: Omit<Entry, "sealed"> | null;
}

const OUTCOMES_KEPT = 32;

export class ChangeRequests {
  /** The outcomes by request id, oldest first. */
  readonly outcomes = new Map<string, Outcome>();

  constructor(
    private readonly replica: Replica,
    private readonly loaded: LoadedRevision,
    private readonly installer: Installer,
    private readonly proposer: Proposer,
  ) {}

  /**
   * Returns the reason for an immediate refusal, or null if the request is recorded in `outcomes`.
   */
  submit(
    request: ChangeRequest,
    by: string | null,
    checkOnly: boolean,
    now: Instant,
  ): string | null {
    const problem = this.#problemOf(request);
    if (problem !== null) return problem;
    const { id, withoutQuorum } = request;
    if (this.#conflicts(request)) {
      this.#record(id, { state: "conflict", why: CONCURRENT, votes: [], entry: null });
      return null;
    }
    const revision = this.#revisionOf(request, by, now);
    const draft = draftEntry(this.replica, this.loaded, this.#contentOf(request), revision, now);
    if (draft === null) {
      return "the file is too large to distribute. Copy it to each host and reload hb";
    }
    const { sealed: _, ...entry } = draft.entry;
    const onEnd = (result: RoundResult) => this.#record(id, { ...result, entry });
    this.#record(id, { state: "pending", why: "", votes: [], entry });
    this.proposer.begin({ ...draft, checkOnly, withoutQuorum, onEnd }, now);
    return null;
  }

  /** Marks an "unknown" outcome as committed once a later round has committed its entry. */
  settle(): void {
    for (const [id, outcome] of this.outcomes) {
      if (outcome.state !== "unknown") continue;
      const head = COMMITTED.read(this.replica.settings);
      const line = [head, ...this.replica.contentOf(head)?.ancestors ?? []];
      if (line.some((entry) => entry?.id === outcome.entry?.id)) {
        this.outcomes.set(id, { ...outcome, state: "committed", why: "" });
      }
    }
  }

  #record(id: string, outcome: Outcome): void {
    this.outcomes.delete(id);
    this.outcomes.set(id, outcome);
    const ended = [...this.outcomes].filter(([, { state }]) => state !== "pending");
    for (const [old] of ended.slice(0, -OUTCOMES_KEPT)) this.outcomes.delete(old);
  }

  #problemOf({ text, force, withoutQuorum }: ChangeRequest): string | null {
    const { change, leadership } = this.replica.parts;
    if (text.length > MAX_FILE) {
      return `the file has ${text.length} characters; the limit is ${MAX_FILE}`;
    }
    const { config } = parseConfig(text, "the file");
    if (config === null) return "the file has errors; run: hb check";
    const problem = problemOf(change.inForce.config, config);
    if (problem !== null) return problem;
    const old = this.replica.onlinePeersLacking("transactions");
    if (old.length > 0) {
      return `this needs all nodes upgraded; an older hb runs on ${old.join(", ")}. Until then, ` +
        "edit cluster.toml on each host and run: systemctl reload hb";
    }
    if (!force && this.installer.problem !== null) {
      return `this node has not installed the latest revision: ${this.installer.problem}`;
    }
    if (withoutQuorum) return this.#recoveryProblem(config);
    return leadership.quorum.held ? null : NO_QUORUM;
  }

  #recoveryProblem({ nodes }: ClusterConfig): string | null {
    const { settings, parts: { change, leadership } } = this.replica;
    if (leadership.quorum.held) return "this partition has quorum; omit --without-quorum";
    const { order } = change.inForce;
    const online = order.filter((node) => leadership.isHeard(node));
    if (nodes.length !== online.length || nodes.some(({ name }) => !online.includes(name))) {
      return `the file must list exactly the online nodes: ${online.join(", ")}`;
    }
    const accounted = [...online, ...leadership.confirmedOff(settings)];
    const commands = order.filter((node) => !accounted.includes(node))
      .map((node) => `hb fence confirm ${node}`);
    return commands.length === 0
      ? null
      : "the lost nodes may still run resources. Make sure that they are powered off, then run: " +
        commands.join("; ");
  }

  #conflicts({ base, withoutQuorum }: ChangeRequest): boolean {
    return base !== this.loaded.saved.hash || this.proposer.isBusy ||
      (this.installer.due !== null && this.installer.problem === null) ||
      (!withoutQuorum && undecidedEntry(this.replica.settings) !== null);
  }

  #revisionOf({ text, what, login }: ChangeRequest, by: string | null, now: Instant) {
    const { self, change, wall } = this.replica.parts;
    const parent = this.loaded.saved.revision;
    const who = [login, by].filter((name) => name !== null).join(" as ");
    return {
      number: this.loaded.nextNumber,
      digest: publicDigest(text, change.keys),
      parent: parent.digest,
      who: who === "" ? null : clip(who, MAX_NAME),
      node: self,
      when: Math.round(wall.at(now)),
      what: clip(what, MAX_NAME),
    };
  }

  #contentOf({ text, base, force, forceChecks, withoutQuorum }: ChangeRequest): NewContent {
    const hash = hashOfText(text);
    // Applying the file that this node has already reloaded brings the other nodes up to date.
    const expects = hash === base ? [base, ...this.loaded.saved.earlier] : [base, hash];
    return { text, expects: force ? null : expects, withoutQuorum, forceChecks };
  }
}
