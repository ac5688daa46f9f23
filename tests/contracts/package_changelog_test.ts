import { assertEquals, assertThrows } from "@std/assert";
import { debChangelog, parseChangelog, rpmChangelog } from "../../tools/package/changelog.ts";

const RELEASE =
  "## 0.1.0 (2026-12-24)\n\n### Added\n\n- **A** [`[[ping]]`\n  table](a.md):\n  - one\n";
const NOW = new Date("2026-12-30T08:00Z");

Deno.test("the packages' changelogs have each change of CHANGELOG.md as plain text", () => {
  const entries = parseChangelog(`# Log\n\n## Unreleased\n\nNews.\n\n${RELEASE}`, "0.2.0-3", NOW);
  assertEquals(
    rpmChangelog(entries, "Ops"),
    "* Wed Dec 30 2026 Ops - 0.2.0-3\n- News.\n\n" +
      "* Thu Dec 24 2026 Ops - 0.1.0-1\n- Added: A `[[ping]]` table:\n- Added: one\n",
  );
  assertEquals(
    debChangelog(entries.slice(0, 1), "Ops"),
    "hb (0.2.0-3) unstable; urgency=medium\n\n  * News.\n\n -- Ops <>  Wed, 30 Dec 2026 08:00:00 +0000\n",
  );
});

Deno.test("the changelog skips an empty section, stays in order, and needs the releases' dates", () => {
  const days = (markdown: string, now: Date) =>
    parseChangelog(markdown, "0.1.0-2", now).map((
      { version, date },
    ) => [version, date.getUTCDate()]);
  assertEquals(days(`## Unreleased\n\n${RELEASE}`, NOW), [["0.1.0-2", 24]]);
  assertEquals(days(`## Unreleased\n\nNews.\n\n${RELEASE}`, new Date(0)), [
    ["0.1.0-2", 24],
    ["0.1.0-1", 24],
  ]);
  assertThrows(() => days("## 0.1.0\n\nNews.\n", NOW), Error, '"## 0.1.0"');
});
