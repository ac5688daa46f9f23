/**
 * Runs a group of a virtual IP and nginx with Debian's resource-agents, as Pacemaker would. A
 * client records which node serves it.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  type DemoLab,
  type LabClusterOptions,
  labClusterToml,
  type LabHttpPoller,
  type LabNode,
  labNow,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  LONG_TIMERS,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { type AddressMonitor, monitorAddresses } from "../../support/lab/address_monitor.ts";

const AGENTS = "/usr/lib/ocf/resource.d/heartbeat";
const NEEDS = {
  [`${AGENTS}/IPaddr2`]: "resource-agents",
  [`${AGENTS}/nginx`]: "resource-agents",
  nginx: "nginx-light",
  perl: "perl-base",
  pkill: "procps",
};
/** The number of failures on one node after which the group moves. */
const THRESHOLD = 2;

/**
 * Returns the path of nginx.conf, which is unique to the test cluster. The nginx agent stops every
 * nginx process that has this path on its command line, so clusters must not share it.
 */
const configOf = (lab: DemoLab): string => `${lab.directory}/nginx.conf`;

const groupFile = (lab: DemoLab, timers: Partial<LabClusterOptions>): string => `${
  labClusterToml({
    nodes: lab.names,
    directory: lab.directory,
    groups: [],
    ...timers,
    defaults: `monitor = "500ms"\nmigration_threshold = ${THRESHOLD}`,
  })
}
[[group]]
name = "${GROUP_NAME}"
prefer = ["n1"]
members = ["address", "server"]
[[resource]]
name = "address"
agent = "ocf:heartbeat:IPaddr2"
params = { ip = "${SERVICE_ADDRESS}", cidr_netmask = 24, nic = "eth0" }
[[resource]]
name = "server"
agent = "ocf:heartbeat:nginx"
params = { configfile = "${configOf(lab)}" }
`;

/** Gives each node its own nginx.conf, bind-mounted at the same path. */
async function giveConfigs(lab: DemoLab): Promise<void> {
  await Deno.writeTextFile(configOf(lab), "");
  for (const node of lab.nodes) {
    const own = `${node.directory}/served.conf`;
    await Deno.writeTextFile(own, nginxConfig(node.name));
    await node.shell(`mount --bind ${own} ${configOf(lab)}`);
  }
}

const nginxConfig = (name: string): string => `user root;
worker_processes 1;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events { worker_connections 512; }
http {
  access_log off;
  keepalive_timeout 0;
  default_type text/plain;
  server {
    listen 80;
    location / { return 200 "${name}\\n"; }
  }
}
`;

interface Stage {
  readonly lab: DemoLab;
  readonly n1: LabNode;
  readonly n2: LabNode;
  readonly probe: LabHttpPoller;
  readonly addressMonitor: AddressMonitor;
}

/**
 * Defines a test that starts once n1 serves the client. The test fails if two nodes ever have the
 * virtual IP at the same time.
 */
function servedByAgents(
  name: string,
  timers: Partial<LabClusterOptions>,
  play: (stage: Stage) => Promise<void>,
): void {
  scenario(name, { needs: NEEDS }, async (lab) => {
    await giveConfigs(lab);
    await lab.configure(groupFile(lab, timers));
    const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS), monitorAddresses(lab)];
    lab.nodes.forEach((node) => node.start());
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
    const stage = { lab, n1: lab.node(1), n2: lab.node(2), probe, addressMonitor };
    await served(stage, "n1", EVENTUAL_TIMEOUT_MS);
    await play(stage);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  });
}

servedByAgents(
  "a group of Debian's IPaddr2 and nginx agents fails over after a crash",
  {},
  async (stage) => {
    const { n1, probe } = stage;
    const died = await n1.crash();
    await served(stage, "n2", EVENTUAL_TIMEOUT_MS);
    console.log(`agents: the client waited ${Math.round(probe.longestGap(died))} ms after a crash`);
    await n1.powerOn();
    await awaitAllReportActive(stage.lab, "n2", EVENTUAL_TIMEOUT_MS);
    await served(stage, "n2", EVENTUAL_TIMEOUT_MS);
  },
);

servedByAgents(
  "a killed nginx restarts in place, and moves when it reaches migration_threshold",
  LONG_TIMERS,
  async (stage) => {
    const { lab, n1, n2 } = stage;
    const began = labNow();
    for (let failure = 1; failure <= THRESHOLD; failure += 1) {
      assertEquals(stage.probe.firstFrom("n2", began), null, "the service moved too early");
      assert(n1.killAll("nginx") > 1, "there was no nginx to kill");
      await until(
        `n1 reports failure ${failure}`,
        EVENTUAL_TIMEOUT_MS,
        async () => await failuresOn(n2, "n1") === failure,
        () => n1.diagnostics(),
      );
      const active = failure < THRESHOLD ? "n1" : "n2";
      // nginx answers before its start has ended, and a kill at that time would fail the start.
      await awaitAllReportActive(lab, active, EVENTUAL_TIMEOUT_MS);
      await served(stage, active, EVENTUAL_TIMEOUT_MS);
    }
    assertEquals(n1.processes("nginx"), []);

    const moved = await n1.hb("move", GROUP_NAME, "n1");
    assertEquals(moved.code, 1, moved.output);
    assertStringIncludes(
      moved.output,
      "server has failed on n1 2 times; first run: hb cleanup server",
    );
    assertEquals((await n1.hb("cleanup", GROUP_NAME)).code, 0);
    await until(
      "n1's fail count is cleared",
      EVENTUAL_TIMEOUT_MS,
      async () => await failuresOn(n2, "n1") === 0,
    );
    const back = await n1.hb("move", GROUP_NAME, "n1");
    assertEquals(back.code, 0, back.output);
    await served(stage, "n1", EVENTUAL_TIMEOUT_MS);
  },
);

servedByAgents(
  "hb move moves a group of Debian's agents to the other node and back",
  LONG_TIMERS,
  async (stage) => {
    const { lab, n1, n2 } = stage;
    const moved = await n2.hb("move", GROUP_NAME, "n2");
    assertEquals(moved.code, 0, moved.output);
    await served(stage, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals(n1.processes("nginx"), []);
    console.log(`agents: ${moved.output.trim()}`);
    const back = await n1.hb("move", GROUP_NAME);
    assertEquals(back.code, 0, back.output);
    await served(stage, "n1", EVENTUAL_TIMEOUT_MS);
    assertEquals(n2.processes("nginx"), []);
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  },
);

/** Waits until `node` serves the client and is the only node with the address. */
async function served(
  { lab, probe, addressMonitor }: Stage,
  node: string,
  bound: number,
): Promise<void> {
  const asked = probe.answers.length;
  await until(
    `${node} serves the client`,
    bound,
    () => probe.answers.length > asked && probe.last?.from === node,
    async () => (await Promise.all(lab.nodes.map((each) => each.diagnostics()))).join(""),
  );
  await awaitSoleActiveNode(addressMonitor, node, bound);
}

/** Returns the server's fail count on `node`, as reported by `seenBy`. */
async function failuresOn(seenBy: LabNode, node: string): Promise<number | undefined> {
  const units = (await seenBy.status())?.snapshot.units ?? [];
  const server = units.flatMap(({ resources }) => resources)
    .find(({ id }) => (id as string) === "server");
  return server?.on.find((here) => (here.node as string) === node)?.failcount;
}
