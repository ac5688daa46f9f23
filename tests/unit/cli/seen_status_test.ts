/** Tests which HTTP statuses a generated health check accepts. */
import { assertEquals, assertMatch } from "@std/assert";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { expectationFrom } from "../../../src/cli/setup/seen_status.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { fakeShell } from "./fake_shell.ts";

const expectationFor = (statuses: readonly number[], files: readonly string[] = []) =>
  expectationFrom(
    statuses.map((status, at) => ({
      host: new RootShellHost(asNodeName(`n${at + 1}`), fakeShell(`${at + 1}`, {})),
      status,
    })),
    files,
  );

Deno.test("the check accepts a login prompt, and another error only if the site has sent it", async () => {
  const cases: readonly (readonly [readonly number[], readonly number[] | undefined])[] = [
    [[200, 200], [401]],
    [[301], [401]],
    [[202, 200], [401, 202]],
    [[200, 403], [401]],
    [[200, 404], [401]],
    [[404, 404], [401, 404]],
    [[401, 403], [401]],
    [[200, 401], [401]],
    [[502], undefined],
    [[], undefined],
  ];
  for (const [statuses, accepted] of cases) {
    assertEquals((await expectationFor(statuses)).accepted, accepted, statuses.join());
  }
});

Deno.test("a first node without the page is the reference unless the files are equal", async () => {
  const { accepted, doubt } = await expectationFor([404, 200]);
  assertEquals(accepted, [401, 404]);
  assertMatch(doubt ?? "", /404 on n1 and 200 on n2/);
  assertEquals(await expectationFor([404, 200], ["/etc/nginx"]), {
    accepted: [401],
    seenOn: "n2",
    lacking: ["n1"],
  });
});
