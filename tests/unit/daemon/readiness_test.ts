/**
 * Tests the check of whether a standby node could start a resource. The tests use real files and
 * programs.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { collectHostFacts } from "../../../src/host/facts/host.ts";
import { StartPrerequisiteVerifier } from "../../../src/daemon/checks/readiness/verifier.ts";
import {
  verifyAgentsAndRunPreflights,
  verifyVipInterfaces,
} from "../../../src/daemon/checks/readiness/verify.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { splitFailedAndInconclusiveChecks } from "../../../src/engine/node/readiness/findings.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { nativeTimers } from "../../../src/host/system/timers.ts";
import { stubProperty } from "./replaced.ts";

const VIP = ['agent = "hb:vip"', 'params = { address = "192.0.2.10/24" }'];
const LOADED = "LoadState=loaded";
const execStart = (path: string, ignore = "no"): string =>
  `${LOADED}\nExecStart={ path=${path} ; argv[]=${path} -x ; ignore_errors=${ignore} ; pid=0 }`;

/**
 * Checks whether a standby node could start a systemd service, and returns the result. `properties`
 * is the fake output of `systemctl show`. In it, DIR stands for a temporary directory, and
 * DIR/shared for a mount that the cluster manages.
 */
async function verdict(properties: string, ...lines: readonly string[]): Promise<string> {
  const directory = await Deno.realPath(await Deno.makeTempDir());
  try {
    const systemctl = `${directory}/systemctl`;
    const script = `#!/bin/sh\necho '${properties.replaceAll("DIR", directory)}'\n`;
    await Deno.writeTextFile(systemctl, script, { mode: 0o755 });
    await Deno.symlink("shared/app", `${directory}/link`);
    const resource = {
      vip: VIP,
      disk: [
        'agent = "ocf:heartbeat:Filesystem"',
        `params = { directory = "${directory}/shared" }`,
      ],
      app: lines[0]?.startsWith("agent") ? lines : ['agent = "systemd:app"', ...lines],
    };
    const config = clusterConfig({ nodes: 2, groups: ["web: vip app"], alone: ["disk"], resource });
    const host = collectHostFacts("/nonexistent");
    const commandPath = (name: string): string | null =>
      name === "systemctl" ? systemctl : host.commandPath(name);
    const { signal } = new AbortController();
    const findings = await verifyAgentsAndRunPreflights(
      config.resources,
      { ...host, commandPath },
      signal,
    );
    const result = splitFailedAndInconclusiveChecks(
      findings.filter((one) => one.resource === "app"),
      config,
      new Set(),
    );
    return Object.entries(result)
      .flatMap(([kind, reasons]) => Object.values(reasons).map((reason) => `${kind}: ${reason}`))
      .join() || "ready";
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

const failing = (text: string): string =>
  `preflight = ["sh", "-c", "echo '${text}'; echo end; exit 1"]`;
const bind = (address: string): string =>
  failing(`bind() to ${address}:80 failed (99: Cannot assign requested address)`);

const CASES: readonly (readonly [string, RegExp, string, ...string[]])[] = [
  ["a working unit", /^ready$/, execStart("/bin/sh"), 'preflight = ["true"]'],
  ["a missing agent", /^failed: cannot find \/etc\/init.d\/absent/, "", 'agent = "lsb:absent"'],
  ["a missing unit", /^failed: app.service is not installed/, "LoadState=not-found"],
  ["a masked unit", /^failed: .*masked/, "LoadState=masked"],
  ["an unresponsive systemd", /^inconclusive: .*bus/, "Failed to connect to bus"],
  ["a missing executable", /^failed: .*shared2\/app does not exist/, execStart("DIR/shared2/app")],
  ["an optional executable", /^ready$/, execStart("DIR/app", "yes")],
  ["an executable on shared storage", /^inconclusive: disk is not/, execStart("DIR/shared/app")],
  ["a link to shared storage", /^inconclusive: disk is not/, execStart("DIR/link/bin/app")],
  ["a missing preflight", /^failed: absent is not installed/, LOADED, 'preflight = ["absent"]'],
  [
    "a failed preflight",
    /^failed: .*1: \[emerg\] typo; end$/,
    LOADED,
    failing("2026/01/02 03:04:05 [emerg] 7#7: typo"),
  ],
  [
    "a preflight that names the file three lines before its end, as apachectl does",
    /^failed: .*1: line 9 of www.conf:; typo; failed; end$/,
    LOADED,
    failing("line 9 of www.conf:\\ntypo\\nfailed"),
  ],
  ["a bind to the virtual IP", /^inconclusive: .*ip_nonlocal_bind/, LOADED, bind("192.0.2.10")],
  ["a bind to another address", /^failed: /, LOADED, bind("192.0.2.100")],
  ["a bind that prevents overlap", /^failed: /, LOADED, bind("192.0.2.10"), "overlap = true"],
];

for (const [name, expected, properties, ...lines] of CASES) {
  Deno.test(`checking whether a standby node could start a resource: ${name}`, async () => {
    assertMatch(await verdict(properties, ...lines), expected);
  });
}

Deno.test("a standby node is reported as able to start a virtual IP only if an interface in the address's subnet is up", () => {
  const { resources } = clusterConfig({ nodes: 2, alone: ["vip"], resource: { vip: VIP } });
  const reason = (up: boolean, ...addresses: readonly string[]): string =>
    verifyVipInterfaces(resources, asNodeName("n1"), [{
      name: "eth0",
      up,
      broadcast: true,
      addresses,
    }])
      .map((finding) => finding.reason).join();
  assertEquals(reason(true, "192.0.2.1/24"), "");
  assertMatch(reason(false, "192.0.2.1/24"), /is down/);
  assertMatch(
    reason(true, "192.0.2.10/24", "198.51.100.1/24"),
    /no interface on this host is in the subnet/,
  );
  assertMatch(reason(true, "192.0.2.10/24"), /is this host's only address/);
});

Deno.test("at startup and then every minute, the daemon schedules a check of whether its node could start each resource", () => {
  const timers = new Map<number, () => void>();
  using _set = stubProperty(
    nativeTimers,
    "setInterval",
    (callback: () => void, interval: number) => {
      timers.set(interval, callback);
      return interval;
    },
  );
  using _clear = stubProperty(nativeTimers, "clearTimeout", (id: number) => timers.delete(id));
  const inputs: string[] = [];
  const verifier = new StartPrerequisiteVerifier(
    asNodeName("n1"),
    () => collectHostFacts("/nonexistent"),
    ({ kind }) => inputs.push(kind),
  );
  verifier.start();
  assertEquals(inputs, ["readinessDue"]);
  timers.get(60_000)?.();
  verifier.close();
  assertEquals([inputs, timers.size], [["readinessDue", "readinessDue"], 0]);
});
