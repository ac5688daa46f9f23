/** A client that keeps writing numbers to the database at the virtual IP. */
import { assertEquals } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import type { DemoLab } from "../../../src/cli/demo/lab/mod.ts";

export abstract class Writer {
  /** The acknowledged writes. One without a response may or may not have been stored. */
  committed: number[] = [];
  #stopped = false;
  #paused = false;
  #attempt: Promise<void> = Promise.resolve();
  #lastCommitAt = performance.now();
  #longestGap = 0;
  readonly #done: Promise<void>;

  /** @param pause The milliseconds between two writes. */
  constructor(private readonly lab: Pick<DemoLab, "client">, private readonly pause = 0) {
    this.#done = this.#write();
  }

  /** A command that exits with 0 only if the database has acknowledged the write. */
  protected abstract insert(number: number): readonly string[];

  /** A command that prints one stored number in each line. */
  protected abstract select(): readonly string[];

  /** Returns the longest time between two commits since the last call, in milliseconds. */
  takeLongestGap(): number {
    const gap = this.#longestGap;
    this.#longestGap = 0;
    return gap;
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#done;
  }

  /** Runs the action while no write is in progress. */
  async whilePaused<T>(action: () => Promise<T>): Promise<T> {
    this.#paused = true;
    await this.#attempt;
    return await action().finally(() => this.#paused = false);
  }

  /** Returns the acknowledged writes that the database lacks. */
  async lost(): Promise<readonly number[]> {
    const committed = [...this.committed];
    const { code, output } = await this.#run(this.select(), 60);
    assertEquals(code, 0, output);
    const there = new Set(output.trim().split("\n").map(Number));
    return committed.filter((number) => !there.has(number));
  }

  async #write(): Promise<void> {
    for (let number = 1; !this.#stopped; number += 1) {
      if (!this.#paused) this.#attempt = this.#commit(number);
      await this.#attempt;
      await delay(this.pause);
    }
  }

  async #commit(number: number): Promise<void> {
    if ((await this.#run(this.insert(number), 2)).code !== 0) return;
    this.committed.push(number);
    this.#longestGap = Math.max(this.#longestGap, performance.now() - this.#lastCommitAt);
    this.#lastCommitAt = performance.now();
  }

  async #run(client: readonly string[], seconds: number) {
    const [program = "", ...args] = this.lab.client.enter(["timeout", String(seconds), ...client]);
    const { code, stdout } = await new Deno.Command(program, { args, stderr: "null" }).output();
    return { code, output: new TextDecoder().decode(stdout) };
  }
}
