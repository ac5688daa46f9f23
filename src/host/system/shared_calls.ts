/**
 * Lets callers with the same key share one pending call. A blocked name lookup or file access
 * cannot be cancelled, so repeating it periodically would use up the runtime's few I/O threads.
 */
export class SingleFlight<Value> {
  readonly #pending = new Map<string, Promise<Value>>();

  run(key: string, call: () => Promise<Value>): Promise<Value> {
    const result = this.#pending.get(key) ?? call().finally(() => this.#pending.delete(key));
    this.#pending.set(key, result);
    return result;
  }
}
