/**
 * Tests that hb checks, with the real `nginx -t`, whether a standby node could start the service.
 * The nginx configuration file is in /run, so each node has its own copy.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { labClusterToml, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitAllReportActive,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";

const FILE = "/run/preflight.conf";

const writeConfig = (node: LabNode, directive: string): Promise<string> =>
  node.shell(`echo 'user root; pid /run/preflight.pid; error_log stderr; events {}
    http { access_log off; ${
      ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((one) =>
        `${one}_temp_path /run/${one};`
      ).join(" ")
    } server { ${directive}; } }' >${FILE}.new && mv ${FILE}.new ${FILE}`);

/**
 * Repeats `hb cleanup` and `hb status` until the status matches `pattern`. One try may not suffice:
 * the command waits only briefly for `nginx -t` on the standby, which is slow on a busy machine.
 */
const awaitStatus = (node: LabNode, pattern: RegExp): Promise<unknown> =>
  until(`a status that matches ${pattern}`, EVENTUAL_TIMEOUT_MS, async () => {
    await node.hb("cleanup", "--no-wait");
    return pattern.test((await node.hb("status", "--nagios")).output);
  });

scenario(
  "if nginx -t fails on the standby, the status warns, and hb move, standby, ban and drill are refused",
  {},
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const agent = `lsb:${lab.service}`;
    const groups = [{ name: GROUP_NAME, address: SERVICE_ADDRESS, agent, prefer: ["n1"] }];
    await lab.configure(
      labClusterToml({
        nodes: lab.names,
        directory: lab.directory,
        deadtime: "5s",
        initdead: "30s",
        groups,
      })
        .replace(`agent = "${agent}"`, `$&\npreflight = ["nginx", "-t", "-c", "${FILE}"]`),
    );
    await writeConfig(n1, "listen 8080");
    await writeConfig(n2, "lisen 8080");
    lab.nodes.forEach((node) => node.start());
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    await awaitStatus(n1, /WARN: .*Node not ready: n2 .*unknown directive "lisen"/);
    for (
      const args of [["move", GROUP_NAME], ["standby"], ["ban", GROUP_NAME], ["drill", "--yes"]]
    ) {
      const { code, output } = await n1.hb(...args);
      assertEquals(code, 1, output);
      assertMatch(output, /not ready.*unknown directive "lisen"/);
    }
    assertMatch(await n1.shell("ip -o address"), new RegExp(SERVICE_ADDRESS));

    assertEquals((await n1.hb("move", GROUP_NAME, "--force")).code, 0);
    assertMatch(await n2.shell("ip -o address"), new RegExp(SERVICE_ADDRESS));

    for (const node of lab.nodes) await writeConfig(node, `listen ${SERVICE_ADDRESS}:8080`);
    await awaitStatus(n2, /OK: .*Readiness unknown: n1 .*ip_nonlocal_bind/);
    assertEquals((await n2.hb("move", GROUP_NAME)).code, 0);
    assertMatch(await n1.shell("ip -o address"), new RegExp(SERVICE_ADDRESS));
  },
);
