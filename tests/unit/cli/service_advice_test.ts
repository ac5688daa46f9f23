/** The warnings of `hb check` about known services, and the manual's table of them. */
import { assertEquals } from "@std/assert";
import { adviseOnServices } from "../../../src/cli/check/service_advice.ts";
import { adviseOnUntiedAddresses } from "../../../src/cli/check/untied_addresses.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { asNodeName, KNOWN_SERVICES } from "../../../src/model/mod.ts";
import { readPage, sectionText } from "../../contracts/docs/markdown.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

Deno.test("hb check warns of a configuration that loses a known service's data or clients", async () => {
  const disk = '[[resource]]\nname = "disk"\nagent = "systemd:srv.mount"';
  const cases = [
    ["postgresql", "stateless = true", "xfs", "Stateless data service"],
    ["nginx", "stateless = true", "xfs"],
    ["postfix", "stateless = true", "xfs"],
    ["postfix", "", "xfs", "Local mail queue"],
    ["mariadb", "", "xfs", "Local data"],
    ["mariadb", "", "nfs4"],
    ["mariadb", disk, "xfs"],
    ["mariadb", 'check = { tcp = "127.0.0.1:3306" }', "nfs4"],
    ["postgresql", 'check = { tcp = "10.0.0.9:5432" }', "nfs4"],
  ] as const;
  for (const [unit, more, type, ...expected] of cases) {
    const parsed = parseConfig(
      `[cluster]\nname = "c"\n${TWO_NODES}\n[[resource]]\nname = "s"\nagent = "systemd:${unit}"\n${more}`,
      "c.toml",
    );
    const runTool = () =>
      Promise.resolve({ status: 0, output: `data /srv/a\nmounted /srv ${type} a` });
    const found = await adviseOnServices(parsed, asNodeName("n1"), "c.toml", { runTool });
    assertEquals(
      [parsed.config !== null, ...found.map(({ message }) => message.split(":")[0])],
      [true, ...expected],
    );
  }
});

Deno.test("the manual lists the known services with their data and usual ports", () => {
  const DATA = { web: "none", proxy: "none", dns: "none", mail: "queue", data: "stored" };
  const rows = sectionText(readPage("docs/start/setup.md"), "## Known services").split("\n")
    .filter((line) => line.startsWith("| `"))
    .map((line) => line.replaceAll("`", "").split("|").slice(1, 4).map((cell) => cell.trim()));
  assertEquals(
    rows.flatMap(([units = "", ...rest]) => units.split(", ").map((unit) => [unit, ...rest])),
    KNOWN_SERVICES.flatMap(({ units, kind, ports = [] }) =>
      units.map((unit) => [unit, DATA[kind], ports.join(", ")])
    ),
  );
});

Deno.test("hb check notes an address that a stateless server listens on, unless it is tied", async () => {
  const [ANY, OTHER] = ["00000000", "6401A8C0"];
  const advise = async (bound: string, address: string, more = ""): Promise<readonly string[]> => {
    const { config } = parseConfig(
      `[cluster]\nname = "c"\n${TWO_NODES}
[[resource]]\nname = "nginx"\nagent = "systemd:nginx"\nstateless = true
[[resource]]\nname = "blog"\nagent = "hb:vip"\nparams = { address = "${address}" }\n${more}`,
      "c.toml",
    );
    const outputs: Readonly<Record<string, string>> = {
      systemctl: "Id=nginx.service",
      awk: `tcp ${bound}:0050 7`,
      sh: "socket:[7]\t1\t/system.slice/nginx.service\tnginx",
    };
    const lines = await adviseOnUntiedAddresses(config!, {
      runTool: ([program]) => Promise.resolve({ status: 0, output: outputs[program]! }),
    });
    return lines.map((line) => line.split("run: ")[1]!);
  };
  assertEquals(await advise(ANY, "192.168.1.101/24"), [
    "hb service add --vip 192.168.1.101 --service nginx --stateless",
  ]);
  assertEquals((await advise(OTHER, "192.168.1.100")).length, 1);
  assertEquals(await advise(OTHER, "192.168.1.101"), []);
  assertEquals(await advise(ANY, "2001:db8::100"), []);
  for (
    const tie of [
      '[[colocation]]\nresource = "blog"\nwith = "nginx"',
      '[[group]]\nname = "web"\nmembers = ["blog", "nginx"]',
      '[[location]]\nresource = "blog"\nrule = "not_defined ok"\nscore = "-INFINITY"',
    ]
  ) assertEquals(await advise(ANY, "192.168.1.101", tie), []);
});
