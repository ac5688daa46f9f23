/**
 * Counts the alerts of typical incidents in the clusters of `hb setup`. The webhook is on the
 * clients' network, so a node without its cable cannot reach it.
 */
import { assert, assertEquals, assertLessOrEqual, assertMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario, killNginx, serveHostName } from "./host_scenario.ts";
import { enableSsh, labAddress } from "./ssh_access.ts";
import { alertsIn, WEBHOOK } from "./webhook.ts";

const CLIENT = labAddress(100);
/** Exceeds the detection of a fault plus the delay of a condition. */
const OBSERVATION = 22_000;

const ALERT = `[[alert]]
name = "ops"
webhook = "http://${CLIENT}:8099/"
on = ["incident", "condition"]
`;
const SECOND_LINK = `[[link]]
kind = "ucast"
interface = "eth1"
addresses = { n1 = "10.77.1.1", n2 = "10.77.1.2" }
`;

interface Fault {
  readonly begin: (host: BootedHost) => Promise<unknown>;
  readonly repair?: (host: BootedHost) => Promise<unknown>;
  /** The first alert must match this pattern, in which NODE stands for the host. */
  readonly cause: string;
}

const LOST = "NODE was declared dead|Node unreachable: NODE";
const FAULTS = {
  "killed nginx": { begin: killNginx, cause: "Cause: nginx failed on NODE" },
  "pulled cable": {
    begin: (host) => host.vethLinks[0]!.unplug(),
    repair: (host) => host.vethLinks[0]!.plug(),
    cause: `${LOST}|On NODE: Link down|Link down: \\S+ to NODE`,
  },
  "power loss": {
    begin: (host) => host.powerOff(),
    repair: async (host) => {
      await host.powerOn();
      await host.reconnectSilently();
    },
    cause: LOST,
  },
} satisfies Record<string, Fault>;

type Case = readonly [keyof typeof FAULTS, "the DC" | "the other node", "active" | "standby"];

async function setUp(lab: BootedLab, flags: string, more: string): Promise<void> {
  const [n1] = lab.hosts as [BootedHost];
  await enableSsh(lab.hosts);
  for (const host of lab.hosts) {
    await serveHostName(host);
    await host.shell(`ip route replace default via ${CLIENT}`);
  }
  await Deno.writeTextFile(`${lab.shared}/webhook.pl`, WEBHOOK);
  await lab.runOnClient(
    `cd ${lab.shared}; touch alerts; perl webhook.pl ${CLIENT}:8099 alerts >/dev/null 2>&1 &`,
  );
  await n1.copy(HB[0], "/opt/hb", 0o755);
  await n1.write("/root/more.toml", more);
  await n1.shell(`set -e
    /opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --yes ${flags}
    cat /etc/hb/cluster.toml /root/more.toml >/root/new.toml
    /opt/hb apply /root/new.toml`);
}

/** A node that was cut off delivers its alerts at its next retry, which can follow the repair. */
async function areOutboxesEmpty({ hosts }: BootedLab): Promise<boolean> {
  const results = await Promise.all(
    hosts.map((host) => host.run("test", "!", "-e", "/var/lib/hb/outbox.json")),
  );
  return results.every(({ code }) => code === 0);
}

function alertScenario(name: string, flags: string, links: 1 | 2, cases: readonly Case[]): void {
  const play = async (lab: BootedLab): Promise<void> => {
    const [n1] = lab.hosts as [BootedHost];
    const received = () => alertsIn(Deno.readTextFileSync(`${lab.shared}/alerts`));
    const countOf = (state: string): number =>
      received().filter((one) => one.state === state).length;
    const awaitQuiet = () =>
      until(
        "all conditions have ended, and all alerts have arrived",
        2 * EVENTUAL_TIMEOUT_MS,
        async () =>
          (await n1.hb("status", "--nagios")).code === 0 && await areOutboxesEmpty(lab) &&
          countOf("ended") >= countOf("began"),
        undefined,
        1000,
      );
    await setUp(lab, flags, links === 1 ? ALERT : ALERT + SECOND_LINK);
    await awaitQuiet();

    for (const [kind, who, role] of cases) {
      const fault: Fault = FAULTS[kind];
      const before = received().length;
      const { coordinator } = (await n1.status())!.snapshot;
      const victim = lab.hosts.find(({ name }) => (name === coordinator) === (who === "the DC"))!;
      const peer = lab.hosts.find((host) => host !== victim)!;
      await expectExit(n1.hb("move", "web", (role === "active" ? victim : peer).name), 0);
      await expectExit(n1.hb("clear", "web"), 0);
      await new Promise((resolve) => setTimeout(resolve, 5000));
      assertEquals(received().slice(before), [], "a planned move is no incident");

      await fault.begin(victim);
      await new Promise((resolve) => setTimeout(resolve, OBSERVATION));
      const alerts = received().slice(before);
      await fault.repair?.(victim);
      await awaitQuiet();
      const texts = received().slice(before).map(({ text }) => text);
      console.log(`${kind} on ${who}, ${victim.name} (${role}):`);
      console.log(texts.toSpliced(alerts.length, 0, "(repair)").join("\n"));

      assertLessOrEqual(alerts.length, 3);
      assertMatch(texts[0] ?? "", new RegExp(fault.cause.replaceAll("NODE", victim.name)));
      const accusation = new RegExp(`external_check|Node unreachable: ${peer.name}`);
      assertEquals(texts.filter((text) => accusation.test(text!)), []);
      const incidents = alerts.filter(({ kind }) => kind === "incident");
      assertEquals(incidents.length, role === "active" || kind === "killed nginx" ? 1 : 0);
      if (role === "active") assertMatch(incidents[0]!.downtime!, /^web was down for/);
      if (fault.repair) assert(alerts.some((one) => one.consequences?.includes("failover_imp")));
    }
  };
  bareHostScenario(`an incident sends at most three alerts: ${name}`, play, 2, links);
}

alertScenario("stateless nginx", "--stateless", 1, [
  ["killed nginx", "the DC", "active"],
  ["pulled cable", "the DC", "active"],
  ["pulled cable", "the other node", "active"],
  ["power loss", "the DC", "active"],
]);

alertScenario("a second link", "--stateless", 2, [
  ["pulled cable", "the DC", "standby"],
  ["pulled cable", "the DC", "active"],
  ["killed nginx", "the other node", "standby"],
]);

alertScenario("a single instance", "", 1, [
  ["killed nginx", "the other node", "active"],
  ["pulled cable", "the DC", "standby"],
  ["power loss", "the other node", "active"],
]);
