/**
 * Tests the warning about storage and databases that stop slowly. Without fencing, another node may
 * take over before they have stopped.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { guaranteesOf, parseConfig } from "../../../src/config/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const CLUSTER = `[cluster]\nname = "c"\ndeadtime = "20s"\n${TWO_NODES}[[node]]\nname = "n3"\n`;
const FENCING = '[[fence]]\nname = "pdu"\nagent = "fence_apc"';

const resource = (name: string, agent: string, stop?: string): string =>
  `[[resource]]\nname = "${name}"\nagent = "${agent}"\n` +
  (stop === undefined ? "" : `[[resource.operation]]\nname = "stop"\ntimeout = "${stop}"`);

function check(...tables: readonly string[]): { warnings: string[]; condition: string } {
  const { config, problems } = parseConfig(CLUSTER + tables.join("\n"), "test.toml");
  const messages = problems.map(({ message }) => message);
  if (config === null) throw new Error(messages.join("\n"));
  return {
    warnings: messages.filter((text) => text.startsWith("Slow stop")),
    condition: guaranteesOf(config).find(({ fault }) => fault === "cut")?.provided ?? "",
  };
}

const count = (...tables: readonly string[]): number => check(...tables).warnings.length;

Deno.test("without fencing, hb warns that a database with a long stop timeout may not stop in time during a network partition", () => {
  const { warnings, condition } = check(resource("orders", "systemd:mariadb", "5m"));
  assertMatch(warnings.join(), /orders has 5s to stop.*\[\[fence\]\]/);
  assertMatch(condition, /stops orders within 5s/);
});

Deno.test("with fencing, hb does not warn about a database that has a long stop timeout", () => {
  const { warnings, condition } = check(resource("orders", "systemd:mariadb", "5m"), FENCING);
  assertEquals([warnings, condition.includes("orders")], [[], false]);
});

Deno.test("hb warns about a long stop timeout only if the resource appears to be storage or a database", () => {
  for (const agent of ["ocf:heartbeat:LVM-activate", "systemd:srv.mount", "lsb:postgresql-15"]) {
    assertEquals(count(resource("a", agent)), 1, agent);
  }
  assertEquals(count(resource("shop-db", "lsb:custom")), 1);
  assertEquals(count(resource("feedback", "systemd:nginx")), 0);
  assertEquals(count(resource("db-ip", "ocf:heartbeat:IPaddr2")), 0);
  const clone = '[[clone]]\nname = "all"\nof = "a"';
  assertEquals(count(resource("a", "ocf:x:custom"), clone, "promotable = true"), 1);
  assertEquals(count(resource("a", "ocf:heartbeat:Filesystem"), clone), 0);
});

Deno.test("a database's estimated stop time includes the stop timeouts of the resources that must stop before it", () => {
  const both = [resource("a", "systemd:mariadb", "3s"), resource("b", "systemd:nginx", "3s")];
  assertEquals(count(...both), 0);
  assertEquals(count(...both, '[[order]]\nfirst = "a"\nthen = "b"'), 1);
  assertEquals(count(...both, '[[group]]\nname = "g"\nmembers = ["a", "b"]'), 1);
});
