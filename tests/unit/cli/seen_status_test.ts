/** Tests which HTTP statuses a generated health check accepts. */
import { assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";
import { adviseOnStatuses } from "../../../src/cli/check/service_advice.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import { expectationFrom } from "../../../src/cli/setup/seen_status.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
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

Deno.test("hb check advises only on the statuses that hb setup wrote without evidence", () => {
  const advise = (status: string): readonly string[] => {
    const text = `[cluster]\nname = "c"\n${TWO_NODES}\n[[resource]]\nname = "s"\n` +
      `agent = "systemd:nginx"\ncheck = { http = "http://127.0.0.1/", status = ${status} }\n`;
    return adviseOnStatuses(parseConfig(text, "c.toml"), "c.toml")
      .map(({ message }) => message.replace(/.* run: /, ""));
  };
  assertEquals(advise("[200, 204, 301, 302, 303, 307, 308, 401, 403, 404]"), [
    "hb set resource.s.check.status '[200,204,301,302,303,307,308,401]'",
  ]);
  assertEquals(advise("[200, 204, 301, 302, 303, 307, 308, 404]"), []);
});
