/**
 * Every key in `hb help config` and cluster.toml(5) must have a description and a valid example.
 */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { stringify } from "@std/toml";
import {
  buildConfigKeyReference,
  type ConfigKeyDocumentation,
  type ConfigTableDocumentation,
  formatConfigProblem,
  parseConfig,
} from "../../../src/config/mod.ts";

const tables = buildConfigKeyReference();

for (const table of tables) {
  Deno.test(`each key of ${table.header} has a description and a valid example`, () => {
    assertNotEquals(table.about, "", "the table's field has no sentence");
    for (const key of table.keys) {
      const { key: name, about, form, example } = key;
      assertEquals([about !== "", form !== "", example !== undefined], [true, true, true], name);
      const found = (BESIDE[table.header] ?? [{}]).map((beside) => errorsOf(table, key, beside));
      assert(found.some(({ length }) => length === 0), `${name}: ${found.join("\n")}`);
    }
  });
}

Deno.test("every TOML table in the test's BESIDE constant exists in the configuration reference", () => {
  const headers = tables.map(({ header }) => header);
  assertEquals(Object.keys(BESIDE).filter((header) => !headers.includes(header)), []);
});

type Table = Record<string, unknown>;

/**
 * A key may be valid only together with other keys. For each TOML table, this lists several sets of
 * such companion keys. The key under test must be valid with at least one set.
 */
const BESIDE: Readonly<Record<string, readonly Table[]>> = {
  "[[link]]": [
    { kind: "ucast", interface: "eth1", addresses: { node1: "10.0.0.1", node2: "10.0.0.2" } },
    { kind: "mcast", interface: "eth1" },
    { kind: "serial", device: "/dev/ttyS0" },
    { kind: "serial" },
  ],
  "[[alert]]": [{}, { command: "/usr/local/bin/alert" }, { webhook: "https://example.org/x7" }],
  "[[resource.operation]]": [{ name: "monitor", interval: "11s" }],
  "[[template.operation]]": [{ name: "monitor", interval: "11s" }],
  "[resource.check]": [
    {},
    { http: "https://127.0.0.1/" },
    { command: ["true"] },
    { dns: "127.0.0.1:53" },
  ],
  "[template.check]": [
    {},
    { http: "https://127.0.0.1/" },
    { command: ["true"] },
    { dns: "127.0.0.1:53" },
  ],
  "[[tag]]": [{ name: "front" }],
  "[[location]]": [
    { node: "node1", score: 100 },
    { rule: "site eq north", score: 100 },
    { rule: "site eq north" },
    { score: 100 },
    { resource: "db", node: "node1", score: 100 },
  ],
  "[[colocation]]": [
    { resource: "db", with: "web" },
    { resource: "web", with: "db" },
    { with: "db" },
    { resource: "web" },
    {},
  ],
  "[[colocation.sets]]": [{ resources: ["db", "cache"] }],
  "[[order]]": [{ first: "db", then: "web" }, { then: "db" }, {}],
  "[[order.sets]]": [{ resources: ["db", "cache"] }],
  "[[fence]]": [{}, { agent: "command" }],
  "[arbiter]": [
    {},
    { cert_file: "/etc/hb/etcd.pem", key_file: "/etc/hb/etcd.key" },
    { username: "hb", password_file: "/etc/hb/etcd-password" },
  ],
  "[[ping]]": [{ address: "192.168.1.254" }, {}],
};

/**
 * Builds a cluster.toml in which the given key has its example or default value, and returns the
 * validation errors.
 */
function errorsOf(
  table: ConfigTableDocumentation,
  key: ConfigKeyDocumentation,
  beside: Table,
): readonly string[] {
  const file = structuredClone(BASE);
  // Heartbeat 3 mode does not support clones, and a replica cannot be stateless.
  if (table.header === "[compat]" || key.key === "stateless") delete file.clone;
  if (key.key === "stateless") (file.resource as Table[]).length = 2;
  if (key.key === "uses") {
    (file.resource as Table[]).push({ name: "haproxy", agent: "systemd:haproxy", stateless: true });
  }
  // Start with an empty link, because each kind of link accepts different keys.
  if (table.header === "[[link]]") file.link = [{}];
  const own = findOrCreateTable(table, file);
  const needed = table.keys.filter((each) => each.needed !== null);
  const examples = Object.fromEntries(needed.map(({ key, example }) => [key, example]));
  const exampleEntry = key.needed === null && !key.usual?.isValue ? { [key.key]: key.example } : {};
  Object.assign(own, { ...examples, ...beside, ...own, ...exampleEntry });
  return parseConfig(stringify(file), key.key).problems
    .filter(({ severity }) => severity === "error").map(formatConfigProblem);
}

/**
 * Returns the table with this header, or the last one of an array of tables. It creates the table
 * if necessary.
 */
function findOrCreateTable({ header }: ConfigTableDocumentation, file: Table): Table {
  const path = header.replaceAll(/[[\]]/g, "").split(".");
  return path.reduce((place, name, depth) => {
    const isMany = depth === path.length - 1
      ? header.startsWith("[[")
      : Array.isArray(BASE[name]) || name === "order" || name === "colocation";
    place[name] ??= isMany ? [{}] : {};
    return (isMany ? (place[name] as Table[]).at(-1) : place[name]) as Table;
  }, file);
}

const BASE: Table = {
  cluster: { name: "web" },
  node: [{ name: "node2" }, { name: "node1" }],
  link: [{
    kind: "ucast",
    interface: "eth0",
    addresses: { node1: "192.168.1.1", node2: "192.168.1.2" },
  }],
  group: [{ name: "web", members: ["vip", "nginx"] }],
  clone: [
    { name: "db", of: "postgresql", promotable: true },
    { name: "cache", of: "redis", promotable: true },
  ],
  template: [{ name: "web-server", agent: "systemd:nginx" }],
  resource: [
    { name: "vip", agent: "hb:vip", params: { address: "192.168.1.100/24" } },
    { name: "nginx", agent: "systemd:nginx" },
    { name: "redis", agent: "ocf:heartbeat:redis" },
    { name: "postgresql", agent: "ocf:heartbeat:pgsql" },
  ],
};
