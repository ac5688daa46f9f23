/** The removal of a virtual IP's routes. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { parseRoutes } from "../../src/config/mod.ts";
import { refusalOf } from "../../src/io/host/libc.ts";
import { interfaceCache } from "../../src/io/net/interfaces.ts";
import { removeRoutes } from "../../src/io/vip/vip_routes.ts";
import { refuse } from "../../src/model/mod.ts";
import { replaced } from "./replaced.ts";

const EMFILE = 24;

Deno.test("an unreadable interface list is reported, and a missing interface is not", () => {
  const routes = parseRoutes("10.2.0.0/16 dev hb-absent");
  assert(routes.ok);
  assertEquals(removeRoutes(routes.value), []);
  using _read = replaced(interfaceCache, "read", () => refuse(refusalOf(EMFILE)));
  assertMatch(removeRoutes(routes.value).join(), /^Cannot remove route 10\.2.*Too many open files/);
});
