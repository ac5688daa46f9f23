/** The errors that end a procedure. */
import { formatConfigProblem, parseConfig } from "../../config/mod.ts";
import type { Result } from "../../base/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";

/** An expected error, as opposed to a bug. The message may have several lines. */
export class ProcedureAbortedError extends Error {}

/** A usage error that can be detected only after connecting to the hosts. */
export class ProcedureUsageError extends Error {}

export function abortProcedure(message: string): never {
  throw new ProcedureAbortedError(message);
}

export const unwrapOrAbort = <Value>(result: Result<Value, string>): Value =>
  result.ok ? result.value : abortProcedure(result.problem);

/** Runs all tasks concurrently, waits for all of them, and reports their failures together. */
export async function runAllOrAbort<Item, Value>(
  items: readonly Item[],
  task: (item: Item) => Value | Promise<Value>,
): Promise<readonly Value[]> {
  const results = await Promise.allSettled(items.map(async (item) => await task(item)));
  const errors: Error[] = results.flatMap((one) => one.status === "rejected" ? [one.reason] : []);
  const bug = errors.find((error) => !(error instanceof ProcedureAbortedError));
  if (bug !== undefined) throw bug;
  if (errors.length > 0) abortProcedure(errors.map(({ message }) => message).join("\n"));
  return results.flatMap((one) => one.status === "fulfilled" ? [one.value] : []);
}

export function parseConfigOrAbort(text: string): ClusterConfig {
  const { config, problems } = parseConfig(text, "cluster.toml");
  const errors = problems.filter(({ severity }) => severity === "error");
  return config ??
    abortProcedure(
      ["The configuration would be invalid:", ...errors.map((one) => formatConfigProblem(one))]
        .join(
          "\n",
        ),
    );
}
