/**
 * Compares the behaviour of the last release and the new version under one administrator's script:
 * exit statuses, JSON values, metrics, `--nagios` and alerts.
 */
import { assert } from "@std/assert";
import { ACCEPTED } from "./behaviour/accepted.ts";
import { objections } from "./behaviour/differences.ts";
import { runSideBySide } from "./behaviour/side_by_side.ts";
import { NEW, OLD, upgradeTest } from "./options.ts";
import { LAST } from "./release.ts";

upgradeTest(`the new version behaves like ${LAST}`, async () => {
  const executables = [OLD, NEW] as const;
  const found = await runSideBySide({ executables, accepted: ACCEPTED, patienceMs: 20_000 });
  const lines = objections(found, ACCEPTED);
  assert(
    lines.length === 0,
    `Behaviour differs from ${LAST}. Restore it, or update behaviour/accepted.ts:\n` +
      lines.join("\n"),
  );
});
