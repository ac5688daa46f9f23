import { assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";
import {
  asResourceId,
  resourcesNeedingProof,
  resourcesThatMustRunOnce,
  resourcesWithoutFailover,
  unprotectedRemedy,
} from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const resource = (name: string, agent: string, ...keys: string[]) =>
  [`[[resource]]\nname = "${name}"\nagent = "${agent}"`, ...keys].join("\n");
const vip = (name: string, host: number, ...keys: string[]) =>
  resource(name, "hb:vip", `params = { address = "192.0.2.${host}" }`, ...keys);
const group = (name: string, ...members: string[]) =>
  `[[group]]\nname = "${name}"\nmembers = ${JSON.stringify(members)}`;
const clone = (of: string, ...keys: string[]) =>
  [`[[clone]]\nname = "${of}-clone"\nof = "${of}"`, ...keys].join("\n");
const tie = (name: string, other: string, ...keys: string[]) =>
  [`[[colocation]]\nresource = "${name}"\nwith = "${other}"`, ...keys].join("\n");
const follow = (check: string, params = "") => [
  resource(check, "ocf:hb:check", `params = { command = "true", fall = "3"${params} }`),
  clone(check),
  group("main", "vip"),
  `[[location]]\nresource = "main"\nrule = "not_defined ${check} or ${check} lt 1"\n` +
  'score = "-INFINITY"',
];

function parse(tables: string[], cluster = "") {
  const text = `[cluster]\nname = "c"\n${cluster}\n${TWO_NODES}${tables.join("\n")}`;
  const { config, problems } = parseConfig(text, "test.toml");
  if (config === null) throw new Error(problems.map(({ message }) => message).join("\n"));
  return config;
}

const once = (...tables: string[]) => [...resourcesThatMustRunOnce(parse(tables))].sort();
const waiting = (...tables: string[]) => [...resourcesNeedingProof(parse(tables))].sort();

const DB = resource("db", "systemd:mariadb");
const WITNESS = '[[node]]\nname = "n3"\nwitness = true';

Deno.test("addresses, checks and known servers may overlap, by any agent class", () => {
  const agents = `ocf:heartbeat:IPaddr2 heartbeat:IPaddr::192.0.2.9 ocf:heartbeat:Route
    ocf:pacemaker:ping heartbeat:MailTo::root systemd:nginx lsb:nginx heartbeat:httpd
    ocf:heartbeat:apache systemd:haproxy.service lsb:bind9 systemd:nginx@shop`;
  for (const agent of agents.split(/\s+/)) assertEquals(once(resource("it", agent)), [], agent);
});

Deno.test("storage, databases, mail and unknown services must run once", () => {
  const agents = `ocf:heartbeat:Filesystem systemd:srv.mount systemd:postgresql@15-main
    systemd:postfix lsb:ledger heartbeat:drbddisk::r0 systemd:nginx-exporter`;
  for (const agent of agents.split(/\s+/)) assertEquals(once(resource("it", agent)), ["it"], agent);
});

Deno.test("stateless and overlap let any service overlap", () => {
  for (const key of ["stateless = true", "overlap = true"]) assertEquals(once(DB, key), []);
});

Deno.test("a clone must run once unless every node may run its highest role", () => {
  const agent = resource("db", "ocf:heartbeat:pgsql");
  assertEquals(once(agent, clone("db")), []);
  assertEquals(once(agent, clone("db", "max = 2"), WITNESS), []);
  assertEquals(once(agent, clone("db", "max = 1")), ["db"]);
  assertEquals(once(agent, clone("db", "promotable = true")), ["db"]);
  assertEquals(once(agent, clone("db", "promotable = true", "promoted_max = 2")), []);
});

Deno.test("the address of replicated servers must run once, unless they have a quorum", () => {
  assertEquals(once(vip("vip", 1), ...follow("mariadb-check")), ["vip"]);
  assertEquals(once(vip("vip", 1, "overlap = true"), ...follow("mariadb-check")), []);
  assertEquals(once(vip("vip", 1), ...follow("leader-check", ', warn = "false"')), []);
  assertEquals(once(vip("vip", 1), ...follow("nginx-check")), []);
  const byHand = follow("gateway-check").map((one) => one.replace("gateway-check-clone", "gw"));
  assertEquals(once(vip("vip", 1), ...byHand), []);
  assertEquals(once(vip("vip", 1), ...follow("bgp")), []);
});

Deno.test("an address stays with the resource that needs proof", () => {
  const [one, other] = [vip("vip", 1), vip("other", 2)];
  assertEquals(waiting(DB, one, other, group("main", "vip", "db")), ["db", "vip"]);
  assertEquals(waiting(DB, one, other, tie("vip", "db")), ["db", "vip"]);
  assertEquals(waiting(DB, one, other, tie("db", "vip")), ["db", "vip"]);
  assertEquals(waiting(DB, one, tie("vip", "db", "score = 100")), ["db"]);
});

Deno.test("only the primary's address waits for a promotion", () => {
  assertEquals(
    waiting(
      resource("db", "ocf:heartbeat:pgsql"),
      clone("db", "promotable = true"),
      vip("writer", 1),
      vip("reader", 2),
      tie("writer", "db-clone", 'with_role = "promoted"'),
      tie("reader", "db-clone", 'with_role = "unpromoted"'),
    ),
    ["db", "writer"],
  );
});

Deno.test("a site does not wait for a job that follows it", () => {
  for (const key of ["", "stateless = true"]) {
    const site = [
      vip("vip", 1),
      resource("nginx", "systemd:nginx", key),
      group("web", "vip", "nginx"),
    ];
    assertEquals(waiting(...site, resource("job", "systemd:backup"), tie("job", "web")), ["job"]);
  }
});

Deno.test("only a risk that the file states removes the need for proof", () => {
  assertEquals(waiting(DB, "[fencing]\nenabled = false"), []);
  assertEquals(waiting(DB, 'requires = "quorum"'), []);
  assertEquals([...resourcesNeedingProof(parse([DB], 'no_quorum = "ignore"'))], []);
  assertEquals(waiting(DB, "[fencing]\nenabled = true"), ["db"]);
  assertEquals([...resourcesNeedingProof(parse([DB, WITNESS], 'no_quorum = "fence"'))], ["db"]);
});

Deno.test("fencing, or a watchdog with a third vote, gives proof without an administrator", () => {
  const stranded = (...tables: string[]) => resourcesWithoutFailover(parse([DB, ...tables])).length;
  const [watchdog, fence] = ["[watchdog]", '[[fence]]\nname = "pdu"\nagent = "fence_apc"'];
  assertEquals([stranded(), stranded(WITNESS), stranded(watchdog)], [1, 1, 1]);
  assertEquals([stranded(fence), stranded(WITNESS, watchdog)], [0, 0]);
});

Deno.test("overlap is a remedy only for a service that is not known to store data", () => {
  const offers = (agent: string) =>
    unprotectedRemedy(asResourceId("it"), parse([resource("it", agent)])).includes("overlap");
  const agents = ["systemd:app", "systemd:mariadb", "systemd:postfix", "ocf:heartbeat:Filesystem"];
  assertEquals(agents.map(offers), [true, false, false, false]);
});

Deno.test("the address of replicated servers is offered overlap only for their own quorum", () => {
  const config = parse([vip("vip", 1), ...follow("mariadb-check")]);
  assertMatch(
    unprotectedRemedy(asResourceId("vip"), config),
    /\. If the servers have their own quorum, as in Galera, run: hb set resource\.vip\.overlap true/,
  );
});
