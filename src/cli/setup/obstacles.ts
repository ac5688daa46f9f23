/** Collects the reasons against a plan, so that one run reports them all. */
import { abortProcedure, ProcedureAbortedError } from "../ssh/failure.ts";

export class Obstacles {
  readonly #messages = new Set<string>();

  add(message: string): void {
    this.#messages.add(message);
  }

  /** Records the doubts that no option can settle, and returns the others. */
  takeRepairs<Doubt extends { readonly problem: string; readonly needsRepair?: boolean }>(
    doubts: readonly Doubt[],
  ): readonly Doubt[] {
    for (const { needsRepair, problem } of doubts) if (needsRepair) this.add(problem);
    return doubts.filter(({ needsRepair }) => !needsRepair);
  }

  /** Returns undefined if the task aborts. */
  async attempt<Value>(task: () => Value | Promise<Value>): Promise<Value | undefined> {
    try {
      return await task();
    } catch (error) {
      if (!(error instanceof ProcedureAbortedError)) throw error;
      this.add(error.message);
      return undefined;
    }
  }

  /** Runs a task without which the planning cannot continue. */
  async require<Value>(task: () => Value | Promise<Value>): Promise<Value> {
    const result = await this.attempt(async () => ({ value: await task() }));
    if (result === undefined) this.abortIfAny();
    return result!.value;
  }

  abortIfAny(): void {
    const all = [...this.#messages];
    // Several tasks may meet the same missing unit.
    const own = all.filter((one) => !all.some((other) => other !== one && other.includes(one)));
    if (own.length > 0) abortProcedure(own.join("\n"));
  }
}
