/** The time that the packages record in place of the clock's, so that two builds are identical. */
import { ROOT } from "../checkout.ts";
import { exitWithError, runCommand } from "../command.ts";

/** Returns `SOURCE_DATE_EPOCH`, or else the time of the commit, in seconds since 1970. */
export async function sourceDate(): Promise<number> {
  const given = Deno.env.get("SOURCE_DATE_EPOCH");
  if (given !== undefined) {
    return /^\d+$/.test(given)
      ? Number(given)
      : exitWithError(`Invalid SOURCE_DATE_EPOCH: ${given}; expected seconds since 1970`);
  }
  const { output } = await runCommand(["git", "-C", ROOT, "log", "-1", "--format=%ct"]);
  const committed = /^\d+$/m.exec(output)?.[0];
  if (committed !== undefined) return Number(committed);
  console.error("Warning: no commit and no SOURCE_DATE_EPOCH; the packages are not reproducible.");
  return Math.floor(Date.now() / 1000);
}
