import { assertEquals } from "@std/assert";
import { parseVipRoutes } from "../../../src/config/mod.ts";

Deno.test("parseVipRoutes accepts a destination after the options, and reads a default route with an IPv6 gateway as ::/0", () => {
  const routes = parseVipRoutes(
    "src 10.0.0.9 to 10.1.0.0/16 dev eth1,\n default via fd00::1 table 7,",
  );
  assertEquals(
    routes.ok && routes.value.map(({ destination, prefix, table }) => [destination, prefix, table]),
    [["10.1.0.0", 16, null], ["::", 0, 7]],
  );
});

Deno.test("an invalid route is rejected with its text and the reason", () => {
  const cases = {
    "via 10.0.0.1": 'the destination is missing, such as "10.1.0.0/16"',
    "10.1.0.0/33": "10.1.0.0/33 is not a network",
    "10.1.0.1/16": "10.1.0.1/16 has bits set beyond its prefix length",
    "10.1.0.0/16 via gateway": "gateway is not an IP address",
    "10.1.0.0/16 via fd00::1": "it mixes IPv4 and IPv6 addresses",
    "10.1.0.0/16 10.2.0.0/16": "10.2.0.0/16 conflicts with 10.1.0.0/16",
    "10.1.0.0/16 dev": "dev needs a value",
    "10.1.0.0/16 table office": "office is not a number",
    "10.1.0.0/16 proto bird": "its proto can only be static",
    "10.1.0.0/16 scope host": "its scope can only be link",
    "10.1.0.0/16 mtu 1400":
      "hb does not support mtu; it supports to, via, dev, src, metric, table, scope, proto and onlink",
  };
  for (const [route, cause] of Object.entries(cases)) {
    assertEquals(parseVipRoutes(`10.9.0.0/16, ${route}`), {
      ok: false,
      problem: `${route}: ${cause}`,
    });
  }
});

Deno.test("table main and proto static select the defaults", () => {
  const [plain, explicit] = ["", " table main proto static"].map((more) => {
    const routes = parseVipRoutes(`10.1.0.0/16${more}`);
    return routes.ok ? { ...routes.value[0], text: "" } : routes.problem;
  });
  assertEquals(explicit, plain);
});
