/** Turns administrators' requests on this node into rounds, and keeps their outcomes for the status. */
import { hashOfText, LONGEST_FILE, parseConfig, problemOf } from "../config/mod.ts";
import {
  clip,
  type ClusterConfig,
  type Instant,
  jsonBytes,
  LONGEST_NAME,
  SETTINGS_BYTES,
} from "../model/mod.ts";
import type { Installer } from "./installer.ts";
import { ANCESTORS_KEPT, type LoadedRevision } from "./loaded_revision.ts";
import { CONCURRENT, NO_QUORUM, type Proposer, type RoundResult } from "./proposer.ts";
import {
  ballotName,
  COMMITTED,
  committedId,
  type Content,
  type Entry,
  nextNumber,
  PROPOSAL,
  publicDigest,
  sealContent,
  undecidedEntry,
} from "./records.ts";
import type { Replica } from "./replica.ts";

export interface ChangeRequest {
  /** Chosen by the client, which finds the outcome under it. */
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
  /** The nodes only validate the text and try its health checks. */
  readonly dryRun?: boolean;
}

export interface Outcome extends Omit<RoundResult, "state"> {
  readonly state: RoundResult["state"] | "pending";
  /** Null if no round began. */
  readonly entry: Omit<Entry, "sealed"> | null;
}

const OUTCOMES_KEPT = 32;

export class ChangeRequests {
  /** By request id, oldest first. */
  readonly outcomes = new Map<string, Outcome>();

  constructor(
    private readonly replica: Replica,
    private readonly loaded: LoadedRevision,
    private readonly installer: Installer,
    private readonly proposer: Proposer,
  ) {}

  /** Returns the reason for an immediate refusal, or null if the request has an outcome. */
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
    const { settings, parts: { change } } = this.replica;
    const sealed = sealContent(this.#contentOf(request), change.keys);
    // The proposal and the accepted entry each have a copy.
    if (jsonBytes(settings) + 2.2 * sealed.length > SETTINGS_BYTES) {
      return "the file is too large to distribute. Copy it to each host and reload hb";
    }
    const ballot = this.replica.nextStamp(PROPOSAL, now);
    const revision = this.#revisionOf(request, by, now);
    const entry = { id: ballotName(ballot), after: committedId(settings), revision };
    const onEnd = (result: RoundResult) => this.#record(id, { ...result, entry });
    this.#record(id, { state: "pending", why: "", votes: [], entry });
    const round = { ballot, entry: { ...entry, sealed }, checkOnly, withoutQuorum, onEnd };
    this.proposer.begin(round, now);
    return null;
  }

  /** Resolves unknown outcomes that another node's round has committed. */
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
    if (text.length > LONGEST_FILE) {
      return `the file has ${text.length} characters; the limit is ${LONGEST_FILE}`;
    }
    const { config } = parseConfig(text, "the file");
    if (config === null) return "the file has errors; run: hb check";
    const problem = problemOf(change.inForce.config, config) ?? this.replica.upgradeProblem;
    if (problem !== null) return problem;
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
    const { settings, parts: { self, change, wall } } = this.replica;
    const parent = this.loaded.saved.revision;
    const who = [login, by].filter((name) => name !== null).join(" as ");
    return {
      number: nextNumber(settings, parent.number),
      digest: publicDigest(text, change.keys),
      parent: parent.digest,
      who: who === "" ? null : clip(who, LONGEST_NAME),
      node: self,
      when: Math.round(wall.at(now)),
      what: clip(what, LONGEST_NAME),
    };
  }

  #contentOf({ text, base, force, forceChecks, withoutQuorum }: ChangeRequest): Content {
    const { earlier, passed } = this.loaded.saved;
    const head = COMMITTED.read(this.replica.settings);
    const before = this.replica.contentOf(head);
    const parent = head?.id === passed?.id ? passed : this.loaded.ancestorOf(head);
    const ancestors = [...before?.ancestors ?? [], ...parent === null ? [] : [parent]];
    const fromDisk = [...earlier, base].filter((hash) => hash !== parent?.hash);
    const hash = hashOfText(text);
    // Applying the file that this node has already reloaded brings the other nodes up to date.
    const expects = hash === base ? [base, ...earlier] : [base, hash];
    return {
      text,
      expects: force ? null : expects,
      ancestors: ancestors.slice(-ANCESTORS_KEPT),
      completeFrom: ancestors.at(-ANCESTORS_KEPT)?.number ?? before?.completeFrom ??
        parent?.number ?? 0,
      reloaded: [...before?.reloaded ?? [], ...fromDisk].slice(-ANCESTORS_KEPT),
      withoutQuorum,
      forceChecks,
    };
  }
}
