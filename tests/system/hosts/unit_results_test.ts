/** Tests systemd services that stop slowly, cannot start, or crash at startup. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { hostScenario } from "./host_scenario.ts";

const SERVICES: Readonly<Record<string, string>> = {
  "slow@": "ExecStart=/bin/sleep 1001\nExecStop=/bin/sleep 21\nRestart=always",
  missing: "ExecStart=/opt/app 1002",
  crashes: "ExecStart=/bin/sh -c '[ ! -e /opt/app ] || exec /opt/app 1003; sleep 0.7; exit 1'",
};

const resource = (name: string, unit: string): string => `
[[location]]
resource = "${name}"
node = "n1"
score = 100
[[resource]]
name = "${name}"
agent = "systemd:${unit}"
`;

const RESOURCES = resource("slow", "slow@example.com") + resource("missing", "missing") +
  resource("crashes", "crashes") + '[[resource.operation]]\nname = "stop"\ntimeout = "30s"\n';

const runs = async (host: BootedHost, mark: number): Promise<boolean> =>
  (await host.run("pgrep", "-f", `^[a-z/]+ ${mark}$`)).code === 0;

hostScenario(
  "hb honours a slow systemd service's stop timeout, and moves a service back if it fails to start on the new node",
  {},
  async ({ n1, n2 }) => {
    await n1.shell("mkdir -p /opt && cp /bin/sleep /opt/app");
    for (const host of [n1, n2]) {
      for (const [name, lines] of Object.entries(SERVICES)) {
        await host.write(`/etc/systemd/system/${name}.service`, `[Service]\n${lines}\n`);
      }
      await host.write("/root/more", RESOURCES);
      await host.shell("cat /root/more >>/etc/hb/cluster.toml && systemctl daemon-reload");
    }
    assertMatch(
      (await n1.hb("check")).output,
      /stop of crashes fails after 30s, but systemd allows/,
    );
    for (const host of [n1, n2]) await host.shell("systemctl reload hb");
    for (const name of ["slow", "missing", "crashes"]) {
      await n1.sees(name, "n1", EVENTUAL_TIMEOUT_MS);
    }
    assertEquals(await n1.shell("systemctl show -p Restart slow@example.com"), "Restart=no\n");

    const slowMove = n1.hb("move", "slow", "n2");
    await until(
      "a readiness warning",
      EVENTUAL_TIMEOUT_MS,
      async () => /n2 would fail to start missing/.test((await n1.hb("status", "--nagios")).output),
    );
    assertMatch(
      (await n1.hb("move", "missing", "n2")).output,
      /not ready.*\/opt\/app does not exist/,
    );
    assertNotEquals((await n1.hb("move", "missing", "n2", "--force")).code, 0);
    await n1.hb("move", "crashes", "n2");
    for (const mark of [1002, 1003]) {
      await until("back on n1", EVENTUAL_TIMEOUT_MS, () => runs(n1, mark));
    }
    const { code, output } = await slowMove;
    assertEquals([code, await runs(n1, 1001), await runs(n2, 1001)], [0, false, true], output);
  },
);
