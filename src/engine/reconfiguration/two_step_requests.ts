/**
 * Changes the configuration in two control API requests:
 * 1. `give-file` validates a new cluster.toml on all nodes.
 * 2. `apply-file` commits it, or fails if the configuration has changed since the validation.
 *
 * The validation takes no lock. A client that never sends `apply-file` therefore blocks no other
 * change.
 */
import type { Instant, NodeName } from "../../model/mod.ts";
import type { ConfigChangeRequest, ConfigChangeRequestHandler } from "./change_requests.ts";
import type { LoadedConfigRevisionTracker } from "./loaded_revision.ts";
import { CONCURRENT_CHANGE_MESSAGE } from "./proposer.ts";
import {
  COMMITTED_REVISION_REGISTER,
  committedConfigRevisionId,
  configInstallResultRegisterOf,
} from "./records.ts";
import type { ConfigTransactionReplica } from "./replica.ts";

export interface ConfigValidationResultsByNode {
  readonly digest: string;
  /**
   * Each node's result: "can" if it has validated the file, "cannot" if that failed, and "has" if
   * it has installed the file.
   */
  readonly verdicts: readonly {
    readonly node: NodeName;
    readonly word: "can" | "cannot" | "has";
    /** The reason why the node could not validate the file. Empty unless the validation failed. */
    readonly why: string;
  }[];
}

const REQUEST = { id: "give-file", what: "apply", login: null, force: false, withoutQuorum: false };

/**
 * How long each node's validation result for a new cluster.toml stays available. The client polls
 * for these results, so they are kept even if another change is committed meanwhile.
 */
const VERDICT_RETENTION = 60_000;

export class ConfigValidateThenApplyHandler {
  #lastRequest: { readonly request: ConfigChangeRequest; readonly at: Instant } | null = null;

  constructor(
    private readonly replica: ConfigTransactionReplica,
    private readonly loaded: LoadedConfigRevisionTracker,
    private readonly requests: ConfigChangeRequestHandler,
  ) {}

  validate(text: string, by: string | null, now: Instant): string | null {
    if (this.requests.outcomes.get(REQUEST.id)?.state === "pending") {
      return CONCURRENT_CHANGE_MESSAGE;
    }
    return this.#submit({ ...REQUEST, text, base: this.loaded.saved.hash }, by, true, now);
  }

  apply(text: string, by: string | null, now: Instant): string | null {
    const outcome = this.requests.outcomes.get(REQUEST.id);
    if (outcome === undefined || this.#lastRequest?.request.text !== text) {
      return "another file was sent to the nodes in the meantime";
    }
    if (outcome.state === "pending") return "a node has not validated the file yet";
    if (outcome.state === "validated") {
      return this.#submit(this.#lastRequest.request, by, false, now);
    }
    return outcome.state === "committed" ? null : outcome.why;
  }

  #submit(
    request: ConfigChangeRequest,
    by: string | null,
    check: boolean,
    at: Instant,
  ): string | null {
    const problem = this.requests.submit(request, by, check, at);
    if (problem !== null) return problem;
    this.#lastRequest = { request, at };
    return this.requests.outcomes.get(REQUEST.id)?.state === "conflict"
      ? CONCURRENT_CHANGE_MESSAGE
      : null;
  }

  view(now: Instant): ConfigValidationResultsByNode | null {
    const { settings, onlinePeers, parts: { self } } = this.replica;
    const outcome = this.requests.outcomes.get(REQUEST.id);
    if (!outcome?.entry || outcome.state === "committed") return this.#viewCommitted();
    const { state, votes, entry: { after, revision: { digest } } } = outcome;
    const isRecent = now - (this.#lastRequest?.at ?? 0) < VERDICT_RETENTION;
    if (!isRecent && after !== committedConfigRevisionId(settings)) return this.#viewCommitted();
    if (state === "pending" || state === "unknown") return { digest, verdicts: [] };
    const verdicts = [self, ...onlinePeers].map((node) => {
      const why = votes.find((vote) => vote.node === node)?.why || outcome.why;
      return { node, word: state === "validated" ? "can" as const : "cannot" as const, why };
    });
    return { digest, verdicts };
  }

  #viewCommitted(): ConfigValidationResultsByNode | null {
    const { settings, parts: { change } } = this.replica;
    const head = COMMITTED_REVISION_REGISTER.read(settings);
    if (head === null) return null;
    const verdicts = change.active.order.flatMap(
      (node): ConfigValidationResultsByNode["verdicts"] => {
        const install = configInstallResultRegisterOf(node).read(settings);
        if (install?.id !== head.id) return [];
        return [{ node, word: install.state === "failed" ? "cannot" : "has", why: install.why }];
      },
    );
    return { digest: head.revision.digest, verdicts };
  }
}
