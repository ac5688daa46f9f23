/**
 * Tests `hb check` against canned firewall-cmd output. tests/system/hosts/install_test.ts uses the
 * real firewalld.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { fakeIo } from "./fake_io.ts";

const UCAST = 'kind = "ucast"\naddresses = { n1 = "10.0.0.1", n2 = "10.0.0.2" }';
const BCAST = 'kind = "bcast"';
const OPEN = "ports: 694/udp";

const zone = (name: string, ...fields: readonly string[]): string =>
  `${name} (active)\n${fields.map((field) => `  ${field}\n`).join("")}\n`;

async function warnings(runtime: string, link = UCAST, permanent = runtime, status = 0) {
  const io = fakeIo({
    files: {
      "c.toml": `[cluster]\nname = "c"\n[[node]]\nname = "n1"\n[[node]]\nname = "n2"
[[link]]\ninterface = "eth0"\n${link}\n`,
      "/etc/firewalld/services/ha.xml": '<service><port port="694" protocol="udp"/></service>',
    },
    changes: {
      runTool: (argv) => {
        const listing = argv.includes("--permanent") ? permanent : runtime;
        const output = argv.includes("--get-default-zone") ? "public" : listing;
        return Promise.resolve({ status: argv.includes("firewall-cmd") ? status : 0, output });
      },
    },
  });
  assertEquals(await main(["check", "c.toml"], io), 0);
  return io.printed.filter((line) => /firewall/.test(line)).join("\n");
}

Deno.test("hb check does not warn if a firewalld port, service, protocol, target or rich rule allows heartbeats", async () => {
  const fields = [
    OPEN,
    "ports: 22/tcp 690-699/udp",
    "services: ssh ha",
    "target: ACCEPT",
    "protocols: udp",
    'rich rules: \n\trule family="ipv4" source address="10.0.0.2" service name="ha" accept',
    'rich rules: \n\trule port port="694" protocol="udp" accept',
  ];
  for (const field of fields) assertEquals(await warnings(zone("public", field)), "", field);
  for (const source of ["10.0.0.0/8", "10.0.0.2", "ipset:peers"]) {
    const listing = zone("public", "interfaces: eth0") + zone("peers", `sources: ${source}`, OPEN);
    for (const link of [UCAST, BCAST]) assertEquals(await warnings(listing, link), "", source);
  }
});

Deno.test("hb check names the firewalld zone that blocks a heartbeat link", async () => {
  const cases = [
    ["public", zone("public", "source-ports: 694/udp", "ports: 694/tcp 1694/udp")],
    ["public", zone("public", 'rich rules: \n\trule port port="694" protocol="udp" drop')],
    ["public", zone("public") + zone("trusted", "target: ACCEPT", "sources: 10.88.0.0/16")],
    ["internal", zone("internal", "interfaces: eth0") + zone("public", OPEN)],
    ["work", zone("public", "interfaces: eth0", OPEN) + zone("work", "sources: 10.0.0.0/24")],
  ] as const;
  for (const [name, listing] of cases) {
    const expected = new RegExp(
      `^c.toml:7:1: warning: Firewall blocks heartbeats: .* zone ${name};`,
    );
    for (const link of [UCAST, BCAST]) assertMatch(await warnings(listing, link), expected);
  }
  assertMatch(await warnings(zone("public", OPEN), `${BCAST}\nport = 695`), /695\/udp is closed/);
});

Deno.test("hb check warns if the firewalld rule is not permanent or firewall-cmd times out", async () => {
  assertMatch(
    await warnings(zone("public", OPEN), UCAST, zone("public")),
    /next reload or reboot: .*run: firewall-cmd --permanent --zone=public --add-port=694\/udp$/,
  );
  assertMatch(await warnings("", UCAST, "", 124), /Cannot check the firewall: .*timed out/);
});
