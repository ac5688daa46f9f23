/** Tests the keys from which the loader derives the rest, and the conventions of older files. */
import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import {
  ConfigDigests,
  formatConfigAsToml,
  parseConfig,
  removeConfigObjects,
} from "../../../src/config/mod.ts";
import { backingsOf, mariadbGroupsOf, resourcesThatMustRunOnce } from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const DIGESTS = new ConfigDigests([{ id: "test", secret: new Uint8Array(32) }]);

const fileOf = (tables: string): string => `[cluster]\nname = "c"\n${TWO_NODES}${tables}`;

/** Also asserts that the printed configuration reads back unchanged. */
function load(tables: string) {
  const { config, problems } = parseConfig(fileOf(tables), "c.toml");
  assert(config !== null, JSON.stringify(problems));
  assertEquals(parseConfig(formatConfigAsToml(config), "printed").config, config);
  return config;
}

const site = (
  name: string,
  octet: number,
  keys: string,
  ...members: string[]
): string => `[[group]]\nname = "${name}"\nmembers = ${
  JSON.stringify([`${name}-vip`, ...members])
}\n${keys}
[[resource]]\nname = "${name}-vip"\nagent = "hb:vip"\nparams = { address = "10.0.0.${octet}/24" }\n`;

/** As `hb setup --replicated` of 0.10.0 wrote it. */
const RELEASED = site("db", 9, "") + String.raw`[[resource]]
name = "mariadb-check"
agent = "ocf:hb:check"
params = { command = "HOME=~root mariadb --protocol=socket --socket=/run/s -NBe \"show variables like 'read_only'\" 2>&1 | awk -v mark=\"${"$"}{HA_RSCTMP:-/run}/hb-read-only-protocol-socket-socket-run-s\" 'BEGIN { was = (getline line <mark) > 0; close(mark) } { $1 = $1; print } /^read_only (ON|NO_LOCK)/ { print >mark } / OFF/ { ok = 1; if (was) printf \"\" >mark } /^ERROR 1|: 1040 / { ok = !was } END { exit !ok }'", timeout = "5", fall = "3" }
monitor = "2s"
[[clone]]
name = "mariadb-check-clone"
of = "mariadb-check"
[[location]]
resource = "db"
rule = "not_defined mariadb-check or mariadb-check lt 1"
score = "-INFINITY"
`;

const protectionOf = (tables: string) => {
  const config = load(tables);
  return [[...resourcesThatMustRunOnce(config)], mariadbGroupsOf(config).map(({ check }) => check)];
};

Deno.test("replicated derives a check, its clone and its rule, whatever the names are", () => {
  const tables = site("db", 9, 'replicated = "mariadb"');
  assertEquals(protectionOf(tables), [["db-vip"], ["mariadb-check"]]);
  const taken = '[[resource]]\nname = "mariadb-check"\nagent = "systemd:nginx"\n';
  assertEquals(protectionOf(tables + taken), [["db-vip"], ["mariadb-check2"]]);
  const own = '[[resource]]\nname = "mine"\nagent = "ocf:hb:check"\n' +
    'params = { database = "mariadb", command = "/usr/local/bin/is-fit", name = "fit" }\n';
  assertEquals(protectionOf(tables + own), [["db-vip"], ["mine"]]);
  const preference = '[[location]]\nresource = "db"\nrule = "mariadb-check gt 0"\nscore = 5\n';
  assertEquals(load(tables + preference).locations.length, 2);
  const other = site("db", 9, 'replicated = "other"');
  const ping =
    '[[resource]]\nname = "up"\nagent = "ocf:hb:check"\nparams = { command = "true" }\n' +
    '[[clone]]\nname = "ups"\nof = "up"\n[[location]]\nresource = "db"\nrule = "up lt 1"\nscore = "-INFINITY"\n';
  assertEquals(protectionOf(other + ping), [["db-vip"], []]);
  for (const bad of [other, tables + own.replace('"fit"', '"a b"')]) {
    assertMatch(
      parseConfig(fileOf(bad), "c.toml").problems[0]?.message ?? "",
      /would follow no server/,
    );
  }
  assertEquals(protectionOf(site("db", 9, "")), [[], []]);
});

Deno.test("a released file keeps its protection, also after an edit of its names or command", () => {
  for (
    const tables of [
      RELEASED,
      RELEASED.replace("mariadb-check-clone", "checks"),
      RELEASED.replace("members =", 'replicated = "mariadb"\n$&'),
      RELEASED.replace(', fall = "3"', ""),
      RELEASED.replace("HOME=~root mariadb", "HOME=~root timeout 4 mariadb"),
    ]
  ) {
    assertEquals(protectionOf(tables), [["db-vip"], ["mariadb-check"]]);
    const [{ client = "" } = {}] = mariadbGroupsOf(load(tables));
    assertEquals(client, "HOME=~root mariadb --protocol=socket --socket=/run/s");
  }
  const [moved] = mariadbGroupsOf(load(RELEASED.replace("~root mariadb", "~root /opt/db/mariadb")));
  assertMatch(moved?.client ?? "", /^HOME=~root \/opt\/db\/mariadb --protocol/);
  const byHand = RELEASED.replace("HOME=~root ", "").replaceAll("mariadb-check", "writable");
  assertEquals(protectionOf(byHand), [[], []]);
  // Release 0.10.0 computes this digest, and its nodes must agree during an upgrade.
  assertEquals(DIGESTS.ofConfig(load(RELEASED)), "d3597eeeb45dc7ce");
});

const NGINX = '[[resource]]\nname = "nginx"\nagent = "systemd:nginx"\nstateless = true\n';

Deno.test("uses ranks the nodes by another group's stateless service", () => {
  const tables = site("web", 1, "", "nginx") + NGINX + site("blog", 2, 'uses = ["nginx"]');
  const [backing] = backingsOf("blog", load(tables));
  assertEquals([backing?.id, backing?.isRanking, backing?.isShared], ["nginx", true, true]);
  const removed = removeConfigObjects(["nginx"], ["resource"])(fileOf(tables));
  assert(removed.ok && parseConfig(removed.value, "c.toml").config !== null);
  const { problems: [problem] } = parseConfig(
    fileOf(site("blog", 2, 'uses = ["ngnix"]')),
    "c.toml",
  );
  assertMatch(`${problem?.line}:${problem?.column} ${problem?.message}`, /^13:9 Cannot use ngnix/);
});

Deno.test("known_service supplies what the file omits, and no digest contains it", () => {
  const resource = (unit: string, keys: string) =>
    load(`[[resource]]\nname = "it"\nagent = "systemd:${unit}"\n${keys}\n`);
  const KNOWN = "known_service = true\n";
  const preflightOf = (keys: string) => resource("nginx", keys).resources[0]?.preflight;
  assertEquals(
    ["", KNOWN, `${KNOWN}preflight = ["true"]`, `${KNOWN}preflight = []`].map(preflightOf),
    [undefined, ["nginx", "-t"], ["true"], undefined],
  );
  const checkOf = (keys: string) => resource("mariadb", keys).resources[0]?.check?.command?.[0];
  assertEquals(
    ["", KNOWN, `${KNOWN}check = { command = ["true"] }`].map(checkOf),
    [undefined, "mariadb-admin", "true"],
  );
  const known = resource("nginx", KNOWN);
  const unknown = { ...known, resources: [{ ...known.resources[0]!, preflight: "known" }] };
  assertEquals(DIGESTS.ofConfig(known), DIGESTS.ofConfig(unknown as never));
  assertNotEquals(
    DIGESTS.ofConfig(known),
    DIGESTS.ofConfig(resource("nginx", `${KNOWN}preflight = []`)),
  );
});

Deno.test("the released query keeps its login after an edit of the options", () => {
  const clientAfter = (from: string, to: string) =>
    mariadbGroupsOf(load(RELEASED.replace(from, () => to)))[0]?.client ?? "";
  assertMatch(clientAfter("--protocol", "'-pa;b' --protocol"), /^HOME=~root mariadb '-pa;b' --pro/);
  assertMatch(clientAfter("--protocol", "-p$(cat f | tr -d x) --protocol"), /tr -d x\) --pro/);
  assertMatch(clientAfter("~root ", "~root MYSQL_PWD=x "), /^HOME=~root MYSQL_PWD=x mariadb --pro/);
});

Deno.test("a replicated group reads its check under the attribute's own name", () => {
  const own = '[[resource]]\nname = "mine"\nagent = "ocf:hb:check"\n' +
    'params = { database = "mariadb", name = "fit" }\n';
  const attributeOf = (tables: string) =>
    mariadbGroupsOf(load(site("db", 9, 'replicated = "mariadb"') + tables))[0]?.attribute;
  assertEquals([attributeOf(own), attributeOf("")], ["fit", "mariadb-check"]);
});
