/**
 * Follows the manual's two-node set-up on booted hosts that run firewalld. The commands and the
 * configuration come from the manual itself; the lab replaces only names, addresses and scp.
 * It then adds config/haproxy.toml, and injects faults that systemd does not notice.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import haproxyExample from "../../../config/haproxy.toml" with { type: "text" };
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { codeBlocks } from "../../contracts/docs/markdown.ts";
import { EVENTUAL_TIMEOUT_MS, HB } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { manualSetupSteps, withLabNamesAndAddresses } from "./readme_steps.ts";
import { awaitBothReportActive, bareHostScenario, serveHostName } from "./host_scenario.ts";

/**
 * The resources of config/haproxy.toml, moved to port 8080 so that they do not conflict with nginx.
 */
const BALANCERS = withLabNamesAndAddresses(
  haproxyExample.slice(haproxyExample.indexOf("[[clone]]")),
)
  .replaceAll(":80", ":8080")
  .replace('agent = "systemd:haproxy"', "$&\nmigration_threshold = 1");

const haproxyConfig = (name: string): string => `frontend web
  mode http
  maxconn 100
  timeout client 30s
  bind :8080
  monitor-uri /healthz
  http-request return content-type text/plain string ${name}
`;

/** Repeats a command until its output matches. */
function outputOf(
  command: () => Promise<{ output: string }>,
  pattern: RegExp,
): Promise<RegExpExecArray> {
  let output = "";
  const match = async () => pattern.exec(output = (await command()).output);
  return until(`the output matches ${pattern}`, 2 * EVENTUAL_TIMEOUT_MS, match, () => output, 500);
}

bareHostScenario(
  "a cluster that is set up as the manual describes serves a client and detects injected faults",
  async (lab) => {
    const steps = manualSetupSteps();
    const [, install, createKey, start, request] = codeBlocks(steps, "sh");
    const [config] = codeBlocks(steps, "toml");
    assert(install && createKey && start && request && config, "the manual lacks a step");
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    const follow = (host: BootedHost, commands: string): Promise<string> =>
      host.shell(`set -e; cd /root\n${commands}`);
    const curl = () => lab.runOnClient(`${request.trim()} --silent --noproxy '*' --max-time 10`);

    await Promise.all(lab.hosts.map(async (host) => {
      // Restore the SysV runlevel links that the nginx package installs, because the test hosts
      // lack them.
      await host.shell(
        "update-rc.d -f nginx remove && update-rc.d nginx defaults",
      );
      // Close the HTTP port, which is open on the test hosts, to check that the manual's steps open
      // it.
      await host.shell("firewall-cmd --permanent --remove-service=http");
      await host.shell("firewall-cmd --permanent --add-port=8080/tcp && firewall-cmd --reload");
      await host.write("/etc/haproxy/haproxy.cfg", haproxyConfig(host.name));
      await serveHostName(host);
      await host.copy(HB[0], "/root/hb", 0o755);
      await follow(host, install);
    }));
    await n1.write("/etc/hb/cluster.toml", config, 0o640);
    await follow(n1, createKey.replace(/^scp .*$/m, ""));
    for (const path of ["/etc/hb/keys", "/etc/hb/cluster.toml"]) {
      await n2.write(path, await n1.shell(`cat ${path}`), 0o600);
    }
    await Promise.all(lab.hosts.map((host) => follow(host, start)));
    await awaitBothReportActive({ n1, n2 }, "n1");
    assertEquals(await curl(), { code: 0, output: "n1\n" });

    // Reload firewalld to drop its runtime rules, as a reboot would. Only permanent rules remain.
    await n2.shell("firewall-cmd --reload && hb move web n2");
    await awaitBothReportActive({ n1, n2 }, "n2");
    assertEquals(await curl(), { code: 0, output: "n2\n" });

    const nagios = () => n1.hb("status", "--nagios");
    const get = (url: string) => () =>
      lab.runOnClient(`curl -s --noproxy '*' -m 1 ${withLabNamesAndAddresses(url)}`);

    console.log("firewalld blocks the port on the active node");
    await n2.shell("firewall-cmd --permanent --remove-service=http");
    await n2.shell("firewall-cmd --remove-service=http");
    assert((await curl()).code !== 0, "firewalld does not filter the client's requests");
    const [, remedy = ""] = await outputOf(
      nagios,
      /^CLUSTER WARN: .*80\/tcp is closed in firewalld zone public\. On n2, run: ([^;|]+)/,
    );
    await outputOf(() => n2.run("journalctl", "-u", "hb"), /External health check failed: nginx/);
    await n2.shell(remedy);
    await n2.shell("firewall-cmd --permanent --query-port=80/tcp");
    assertEquals(await curl(), { code: 0, output: "n2\n" });
    await outputOf(nagios, /^CLUSTER OK/);

    console.log("nginx.conf is broken on the standby");
    await n1.shell("echo 'misspelled on;' >>/etc/nginx/nginx.conf");
    // Apply a configuration change to rerun the `nginx -t` preflight check now. Otherwise it runs
    // once a minute.
    await n1.write("/root/cluster.toml", `${config}\n${BALANCERS}`, 0o600);
    await n1.shell("hb apply /root/cluster.toml");
    await outputOf(nagios, /^CLUSTER WARN: .*Node not ready: n1 would fail to start nginx/);
    const move = await n1.hb("move", "web", "n1");
    assert(move.code !== 0, move.output);
    assertStringIncludes(move.output, "nginx");
    assertEquals(await curl(), { code: 0, output: "n2\n" });

    console.log("nginx and HAProxy freeze");
    await outputOf(() => n1.hb("status"), /Started: \[ n1 n2 \]/);
    const balancer = get("http://192.168.1.102:8080/");
    const [name] = await outputOf(balancer, /^n\d$/);
    const [frozen, survivor] = name === "n1" ? [n1, n2] : [n2, n1];
    await frozen.shell("systemctl kill --signal=STOP haproxy");
    await n2.shell("systemctl kill --signal=STOP nginx");
    await outputOf(balancer, new RegExp(`^${survivor.name}$`));
    await outputOf(get("http://192.168.1.100/"), /^n2\n$/);

    // The external health check must have failed exactly once, when the port was blocked. The moves
    // and the frozen services must not have made it fail.
    const journals = await n1.journal() + await n2.journal();
    assertEquals(journals.match(/(?<!\(warning\): )External health check failed/g)?.length, 1);
  },
);
