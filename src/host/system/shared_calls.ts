/**
 * Lets periodic callers share a pending call. A name lookup or a file access cannot be cancelled,
 * and occupies one of the runtime's few I/O threads while it blocks.
 */
export class SingleFlight<Value> {
  readonly #pending = new Map<string, Promise<Value>>();

  run(key: string, call: () => Promise<Value>): Promise<Value> {
    const result = this.#pending.get(key) ?? call().finally(() => this.#pending.delete(key));
    this.#pending.set(key, result);
    return result;
  }
}
