/** Tests of a resource's `check` key, which defines its health check. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  digestOfResourceDefinition,
  formatConfigAsToml,
  formatConfigProblem,
  parseConfig,
} from "../../../src/config/mod.ts";

const parse = (service: string, vip = "") =>
  parseConfig(
    `cluster = { name = "web" }
node = [{ name = "n1" }, { name = "n2" }]
link = [{ kind = "mcast", interface = "eth0" }]
group = [{ name = "web", members = ["vip", "nginx"] }]
[[resource]]
${service}
name = "nginx"
agent = "systemd:nginx"
monitor = "3s"
[[resource]]
${vip}
name = "vip"
agent = "hb:vip"
params = { address = "192.0.2.9/24" }
`,
    "f",
  );

const errors = (service: string, vip = ""): string =>
  parse(service, vip).problems.filter(({ severity }) => severity === "error").map(
    formatConfigProblem,
  )
    .join("\n");

Deno.test("a health check's interval defaults to the resource's monitor interval", () => {
  const { config } = parse('check = { http = "http://192.0.2.9/", status = 204 }');
  assertEquals(config?.resources[0]?.check, {
    http: "http://192.0.2.9/",
    status: [204],
    interval: 3000,
    timeout: 3000,
    rise: 1,
    fall: 2,
    isPatient: true,
  });
  assertEquals(parseConfig(formatConfigAsToml(config!), "f").config, config);
});

Deno.test("`fall = 2` turns off the wait for a responding server, but keeps the digest, as in hb 0.3.0", () => {
  const [usual, strict] = ["", ", fall = 2"].map((fall) =>
    parse(`check = { http = "http://192.0.2.9/"${fall} }`).config!.resources[0]!
  );
  assertEquals([usual?.check?.isPatient, strict?.check?.isPatient], [true, undefined]);
  assertEquals(digestOfResourceDefinition(usual!), digestOfResourceDefinition(strict!));
});

Deno.test("`insecure = false` gives the same check as a file without the key", () => {
  const [absent, off, on] = ["", ", insecure = false", ", insecure = true"].map((key) =>
    parse(`check = { http = "https://192.0.2.9/"${key} }`).config!.resources[0]!.check
  );
  assertEquals(off, absent);
  assertEquals(on, { ...absent!, insecure: true });
});

Deno.test("an invalid health check is rejected with its source position, and the message contains no secret", () => {
  const cases: readonly [string, RegExp][] = [
    ['"http://a/"', /must be a table/],
    ["{}", /needs http, tcp, dns, smtp or command/],
    ['{ http = "http://a/", tcp = "a:1" }', /both http and tcp/],
    ['{ http = "http://me:hunter2@a/" }', /must not contain a user name/],
    ['{ http = "http://a/", ca_file = "/ca" }', /https/],
    ['{ http = "http://a/", insecure = true }', /insecure needs a URL that begins with https/],
    ['{ http = "https://a/", insecure = true, ca_file = "/ca" }', /both ca_file and insecure/],
    ['{ tcp = "a:1", insecure = true }', /insecure applies only to http/],
    ['{ tcp = "a:65536" }', /HOST:PORT/],
    ['{ tcp = "a:1", lookup = "a.test" }', /lookup applies only to dns/],
    ['{ tcp = "a:1", user = "me" }', /user applies only to command/],
    ['{ tcp = "a:1", role = "promoted" }', /not in a promotable clone/],
    ["{ command = [] }", /empty/],
    ['{ command = ["pg_isready -q"] }', /separate arguments/],
  ];
  for (const [check, expected] of cases) {
    assertMatch(errors(`check = ${check}`), expected);
    assertMatch(errors(`check = ${check}`), /^f:6:\d+(?!.*hunter2).*$/);
  }
});

Deno.test("a virtual IP's health check is rejected if it tests a service that starts after the virtual IP", () => {
  assertMatch(errors("", 'check = { tcp = "192.0.2.9:80" }'), /^f:11:.*nginx starts only after/);
});
