/**
 * Stores the arbiter's vote in etcd.
 *
 *     KEY        the name of the node that has the vote; expires with the lease
 *     KEY/turn   the last node that had the vote, and how long the others must wait after it;
 *                written whenever the vote changes hands, and never expires;
 *                its mod_revision is the record's revision
 *
 * A renewal is a keepalive followed by a read. The keepalive alone proves nothing: the etcd leader
 * answers it from memory, and may have been deposed (etcd-io/etcd#15247). Reads and transactions
 * are linearizable. Source: etcd.io, "KV API guarantees" and "Lease API".
 */
import type {
  ArbiterClient,
  ArbiterRequest,
  ArbiterResponse,
  ArbiterVoteState,
} from "../../engine/arbiter/mod.ts";
import type { ArbiterConfig, Millis } from "../../model/mod.ts";
import type { ArbiterWriteTestResult } from "../../views/status/mod.ts";
import { CA_BUNDLES } from "../../host/net/ca_bundles.ts";
import {
  canLoadTlsFiles,
  type EtcdCall,
  EtcdGateway,
  isUntypedJsonObject,
  type UntypedJsonObject,
} from "./etcd_gateway.ts";

export class EtcdArbiterVoteClient implements ArbiterClient {
  readonly #gateway: EtcdGateway;
  readonly #key: string;
  readonly #turn: string;

  constructor(private readonly config: ArbiterConfig, caBundles: readonly string[] = CA_BUNDLES) {
    this.#gateway = new EtcdGateway(config, caBundles);
    this.#key = encode(config.key);
    this.#turn = encode(`${config.key}/turn`);
  }

  async ask(request: ArbiterRequest): Promise<ArbiterResponse> {
    const answer = await this.#gateway.within((call) => this.#answer(request, call));
    return answer.ok ? answer.value : { kind: "failed", why: answer.problem };
  }

  /**
   * Checks that etcd would accept the writes that acquire the arbiter's vote. Returns null if even
   * reading from etcd fails.
   *
   * The check sends a transaction with the writes in its failure branch, which never runs. It
   * therefore adds no etcd revision that would need compaction. etcd still commits the transaction
   * through Raft, and checks permissions and quota for both branches.
   */
  async checkWrite(): Promise<ArbiterWriteTestResult | null> {
    let isReadable = false;
    const result = await this.#gateway.within(async (call) => {
      await this.#fetchRecord(call);
      isReadable = true;
      const lease = await grantLease(this.config.ttl, call);
      const failure = [{ request_put: { key: this.#key, lease } }, this.#putTurn(null)];
      await call("kv/txn", { compare: [], failure }).finally(() => revokeLease(lease, call));
    });
    return isReadable ? { problem: result.ok ? null : result.problem } : null;
  }

  /** Waits for requests in flight, up to their timeout, then closes the connections. */
  close(): Promise<void> {
    return this.#gateway.close();
  }

  async #answer(request: ArbiterRequest, call: EtcdCall): Promise<ArbiterResponse> {
    switch (request.kind) {
      case "read":
        return { kind: "found", record: await this.#fetchRecord(call) };
      case "acquire":
        return await this.#acquire(request, call);
      case "renew": {
        await call("lease/keepalive", { ID: request.lease });
        const record = await this.#fetchRecord(call);
        const { lease, revision } = request;
        const isSame = record.kind === "held" && record.lease === lease &&
          record.revision === revision;
        return isSame ? { kind: "held", lease, revision } : { kind: "found", record };
      }
      case "release": {
        const { revision, record } = await this.#writeAfter(request.revision, [
          { request_delete_range: { key: this.#key } },
          this.#putTurn(null),
        ], call);
        return { kind: "found", record: record ?? { kind: "free", revision } };
      }
    }
  }

  async #acquire(
    { by, keep, ttl, after }: Extract<ArbiterRequest, { readonly kind: "acquire" }>,
    call: EtcdCall,
  ): Promise<ArbiterResponse> {
    const lease = await grantLease(keep, call);
    const { revision, record } = await this.#writeAfter(after, [
      { request_put: { key: this.#key, value: encode(by), lease } },
      this.#putTurn({ by, ttl }),
    ], call).catch(async (error: unknown) => {
      // The write may have succeeded despite the error, so this node may own the arbiter's vote.
      // Revoking the etcd lease is safe even then: other nodes wait for `ttl` after it ends before
      // they acquire the vote.
      await revokeLease(lease, call);
      throw error;
    });
    if (record === null) return { kind: "held", lease, revision };
    await revokeLease(lease, call);
    return { kind: "found", record };
  }

  async #fetchRecord(call: EtcdCall): Promise<ArbiterVoteState> {
    return readRecord(await call("kv/txn", { success: this.#reads }));
  }

  /**
   * Performs `writes` only if the vote's record in etcd still has the revision `after`
   * (compare-and-swap). The returned `record` is null on success, and is the current record on
   * failure.
   */
  async #writeAfter(after: string, writes: readonly unknown[], call: EtcdCall): Promise<{
    readonly revision: string;
    readonly record: ArbiterVoteState | null;
  }> {
    const compare = [{
      target: "MOD",
      key: this.#turn,
      result: "EQUAL",
      mod_revision: after,
    }];
    const answer = await call("kv/txn", { compare, success: writes, failure: this.#reads });
    const isWritten = answer.succeeded === true;
    const revision = text((answer.header as UntypedJsonObject | undefined)?.revision);
    return { revision, record: isWritten ? null : readRecord(answer) };
  }

  get #reads(): readonly unknown[] {
    return [this.#key, this.#turn].map((key) => ({ request_range: { key } }));
  }

  #putTurn(turn: Turn | null): unknown {
    return { request_put: { key: this.#turn, value: encode(JSON.stringify(turn)) } };
  }
}

const grantLease = async (duration: Millis, call: EtcdCall): Promise<string> =>
  text((await call("lease/grant", { TTL: String(Math.ceil(duration / 1000)) })).ID);

/** Revokes an etcd lease. A failure is ignored, because the lease then expires by itself. */
const revokeLease = (lease: string, call: EtcdCall): Promise<unknown> =>
  call("lease/revoke", { ID: lease }).catch(() => null);

/** Sends the engine's requests to the configured arbiter. Does nothing if there is no arbiter. */
export class ArbiterRequestDispatcher {
  #store: EtcdArbiterVoteClient | null;

  constructor(
    private config: ArbiterConfig | null,
    private readonly answered: (request: number, answer: ArbiterResponse) => void,
  ) {
    this.#store = openStore(config);
  }

  ask(request: ArbiterRequest): void {
    this.#store?.ask(request).then((answer) => this.answered(request.id, answer));
  }

  /**
   * Replaces the etcd client with one for the new configuration, which also rereads certificates
   * and passwords. If the configuration is the same and its files are unusable, the old client
   * stays, because it may have loaded them before a renewal began.
   */
  configure(config: ArbiterConfig | null): void {
    const isSame = JSON.stringify(config) === JSON.stringify(this.config);
    if (isSame && config !== null && !canLoadTlsFiles(config)) return;
    this.config = config;
    const before = this.#store;
    this.#store = openStore(config);
    void before?.close();
  }

  /**
   * Waits for requests in flight, up to their timeout, so that a pending release of the vote
   * completes.
   */
  async close(): Promise<void> {
    await this.#store?.close();
  }
}

const openStore = (config: ArbiterConfig | null): EtcdArbiterVoteClient | null =>
  config === null ? null : new EtcdArbiterVoteClient(config);

interface Turn {
  readonly by: string;
  readonly ttl: Millis;
}

/**
 * Parses etcd's response into the state of the arbiter's vote. The response covers two keys: one
 * names the node that has the vote, and the other (`…/turn`) names the last node that had it.
 */
function readRecord(answer: UntypedJsonObject): ArbiterVoteState {
  const [held, turn] = readKeys(answer.responses);
  const revision = turn === undefined ? "0" : text(turn.mod_revision);
  if (held !== undefined) {
    return { kind: "held", by: decode(held.value), lease: text(held.lease ?? "0"), revision };
  }
  if (turn === undefined) return { kind: "none", last: null, revision };
  const last: unknown = JSON.parse(decode(turn.value));
  return last === null
    ? { kind: "free", revision }
    : { kind: "none", last: readTurn(last), revision };
}

/** Returns the key-value pair of each range response, or undefined for a missing key. */
function readKeys(responses: unknown): readonly (UntypedJsonObject | undefined)[] {
  if (!Array.isArray(responses) || responses.length !== 2) throw invalidResponse(responses);
  return responses.map((response) => {
    const range = isUntypedJsonObject(response) ? response.response_range : null;
    if (!isUntypedJsonObject(range)) throw invalidResponse(response);
    const found = Array.isArray(range.kvs) ? range.kvs[0] : undefined;
    return isUntypedJsonObject(found) ? found : undefined;
  });
}

function readTurn(turn: unknown): Turn {
  const { by, ttl } = isUntypedJsonObject(turn) ? turn : {};
  if (typeof by !== "string" || typeof ttl !== "number") {
    throw new Error(`the key /turn contains ${JSON.stringify(turn)}, which hb did not write`);
  }
  return { by, ttl };
}

function text(value: unknown): string {
  if (typeof value !== "string") throw invalidResponse(value);
  return value;
}

const invalidResponse = (found: unknown): Error =>
  new Error(`invalid etcd response: ${JSON.stringify(found)?.slice(0, 60)}`);

const encode = (plain: string): string =>
  btoa(String.fromCharCode(...new TextEncoder().encode(plain)));

const decode = (base64: unknown): string =>
  new TextDecoder().decode(Uint8Array.from(atob(text(base64 ?? "")), (byte) => byte.charCodeAt(0)));
