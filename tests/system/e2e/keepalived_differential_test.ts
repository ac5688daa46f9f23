/**
 * A differential test: one test cluster runs keepalived with a generated configuration, and another
 * runs hb with the converted configuration. Both get the same faults. After each fault, the same
 * hosts must have the virtual IPs in both clusters.
 *
 *     deno test -A tests/system/e2e/keepalived_differential_test.ts -- --seeds=1-12
 *
 * `-- --slow` adds the slow cases.
 */
import { assert, assertEquals, assertLess, assertStringIncludes } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import {
  DemoLab,
  type LabNode,
  labNow,
  sleepMillis,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import {
  generateKeepalivedCase,
  type KeepalivedCase,
  type KeepalivedFault,
  TRACKED_DIRECTORY,
  TRACKED_FILE,
  TRACKED_SCRIPTS,
} from "./keepalived_cases.ts";
import { EVENTUAL_TIMEOUT_MS, HB, scenario, SERVICE_ADDRESS } from "./scenario.ts";

/**
 * For each default seed, the host that must be active after each fault. The values were recorded
 * from keepalived, and the test waits until both hb and keepalived match them. These seeds generate
 * configurations with VRRP preemption, so the active host does not depend on timing.
 */
const RECORDED: ReadonlyMap<number, readonly string[]> = new Map([
  [3, ["n2", "n1", "n1", "n1", "n1", "n3", "n2", "n3"]],
  [13, ["n2", "n1", "n2", "n1", "n2"]],
]);

/**
 * For a seed that `RECORDED` lacks, hb and keepalived must have the same active host for this
 * many milliseconds. The period covers one check interval, one failover and a safety margin.
 */
const STABLE = 5000;
const DISAGREEMENT = 25_000;

type Files = Pick<KeepalivedCase, "files">;

interface Cluster {
  readonly lab: DemoLab;
  readonly start: (node: LabNode) => unknown;
  readonly stop: (node: LabNode) => Promise<unknown>;
}

async function keepalivedCluster(lab: DemoLab, { files }: Files): Promise<Cluster> {
  await writeFiles(lab, files);
  return {
    lab,
    start: (node) =>
      node.shell(`keepalived -nlP -f ${node.directory}/keepalived.conf >>${node.logFile} 2>&1 &`),
    stop: async (node) => {
      await node.shell("kill $(cat /run/keepalived.pid)");
      await until(
        "keepalived exits",
        EVENTUAL_TIMEOUT_MS,
        () => node.processes("keepalived").length === 0,
      );
    },
  };
}

/** @param remedy returns the tables to add, given the output of `hb convert`. */
async function hbCluster(
  lab: DemoLab,
  { files }: Files,
  remedy: (output: string) => string = () => "",
): Promise<Cluster> {
  await writeFiles(lab, files);
  const paths = lab.nodes.map(({ directory }) => `${directory}/keepalived.conf`);
  const { code, output } = await lab.node(1).hb("convert", ...paths, "-o", `${lab.directory}/new`);
  // Continue even if `hb convert` warns, for example about a weight without effect. hb must still
  // behave like keepalived.
  if (code !== 0) console.log(output);
  const text = await Deno.readTextFile(`${lab.directory}/new/cluster.toml`) + remedy(output);
  await lab.configure(text.replace(/^\[cluster\].*\n/m, `$&keys = "${lab.directory}/keys"\n`));
  return { lab, start: (node) => node.start(), stop: (node) => node.stop() };
}

async function writeFiles({ nodes }: DemoLab, files: readonly string[]): Promise<void> {
  for (const [index, { directory }] of nodes.entries()) {
    await Deno.writeTextFile(`${directory}/keepalived.conf`, files[index] ?? "");
    for (const name of [...TRACKED_SCRIPTS, TRACKED_FILE]) {
      await Deno.writeTextFile(`${directory}/${name}`, "0\n");
    }
  }
}

async function inject({ lab, start, stop }: Cluster, fault: KeepalivedFault): Promise<unknown> {
  const node = lab.node(fault.host);
  switch (fault.kind) {
    case "write":
      await Deno.writeTextFile(`${node.directory}/next`, `${fault.value}\n`);
      return Deno.rename(`${node.directory}/next`, `${node.directory}/${fault.file}`);
    case "start":
      await node.shell(`ln -sfn ${node.directory} ${TRACKED_DIRECTORY}`);
      await node.reconnectSilently();
      return start(node);
    case "stop":
      return stop(node);
    case "crash":
      return node.crash();
    default:
      return node.vethLinks[0]?.[fault.kind]();
  }
}

/**
 * Describes which hosts have the virtual IPs, for example "n1" or "none". "n1+n2" means that both
 * hosts have the same address (split brain). "n1/n2" means that the addresses of a sync group are
 * on different hosts.
 */
function placement({ lab }: Cluster, addresses: readonly string[]): string {
  const hosts = addresses.map((address) =>
    lab.nodes.filter(({ space }) =>
      Deno.readTextFileSync(`/proc/${space.pid}/net/fib_trie`).includes(`-- ${address}\n`)
    ).map(({ name }) => name).join("+") || "none"
  );
  return [...new Set(hosts)].join("/");
}

async function compare(
  keepalived: Cluster,
  hb: Cluster,
  { addresses, faults, preferred }: KeepalivedCase,
  recorded: readonly string[] | undefined,
): Promise<void> {
  const clusters = [keepalived, hb];
  const current = () => clusters.map((cluster) => placement(cluster, addresses));
  const describe = () => `keepalived: ${current().join(", hb: ")}`;
  const wait = (what: string, bound: number, condition: () => boolean) =>
    until(what, bound, condition, describe, 50);
  const reach = (host: string) =>
    wait(
      `both select ${host}`,
      EVENTUAL_TIMEOUT_MS,
      () => current().every((found) => found === host),
    );
  const agree = async () => {
    const histories = current().map((found) => [found]);
    let changed = labNow();
    await wait("both agree", DISAGREEMENT, () => {
      const now = current();
      for (const [index, found] of now.entries()) {
        if (histories[index]?.at(-1) === found) continue;
        histories[index]?.push(found);
        changed = labNow();
      }
      return now[0] === now[1] && labNow() - changed >= STABLE;
    });
    const [expected, actual] = histories;
    if (expected?.length === 1) assertEquals(actual, expected, "only hb moved the address");
  };

  const hosts = hb.lab.nodes.map((_, index) => index + 1);
  // With nopreempt, the first keepalived to start keeps the address.
  await inject(keepalived, { kind: "start", host: preferred });
  await Promise.all(hosts.map((host) => inject(hb, { kind: "start", host })));
  await reach(`n${preferred}`);
  for (const host of hosts) {
    if (host !== preferred) await inject(keepalived, { kind: "start", host });
  }
  if (recorded === undefined) await agree();
  for (const [index, fault] of faults.slice(0, recorded?.length).entries()) {
    console.log(`${describe()}; next: n${Object.values(fault).join(" ")}`);
    const expected = recorded?.[index];
    const injected = Promise.all(clusters.map((cluster) => inject(cluster, fault)));
    await Promise.all([injected, expected === undefined ? agree() : reach(expected)]);
  }
  console.log(describe());
}

function parseSeeds(argument: string): readonly number[] {
  const [, first, last = first] = /^--seeds=(\d+)(?:-(\d+))?$/.exec(argument) ?? [];
  const length = Number(last) - Number(first) + 1;
  assert(length > 0, "expected --seeds=SEED or --seeds=FIRST-LAST");
  return Array.from({ length }, (_, index) => Number(first) + index);
}

const requested = Deno.args.filter((word) => word.startsWith("--seeds")).flatMap(parseSeeds);
for (const seed of requested.length > 0 ? requested : RECORDED.keys()) {
  const generated = generateKeepalivedCase(seed);
  const recorded = requested.length > 0 ? undefined : RECORDED.get(seed);
  const nodes = generated.files.length;
  const needs = { nodes, needs: { keepalived: "keepalived" }, rootOnly: true } as const;
  scenario(`hb places the virtual IPs like keepalived, seed ${seed}`, needs, async (lab) => {
    console.log(generated.summary);
    const reference = await DemoLab.open({ hb: HB, nodes });
    try {
      const keepalived = await keepalivedCluster(reference, generated);
      await compare(keepalived, await hbCluster(lab, generated), generated, recorded);
    } catch (cause) {
      for (const node of reference.nodes) console.error(await node.diagnostics());
      throw cause;
    } finally {
      await reference.close();
    }
  });
}

const DELAY = 5000;
const WRONG_MAC = "02:00:00:00:00:99";

const delayedFile = (priority: number): string => `global_defs {
  vrrp_version 3
}
vrrp_instance VI {
  state BACKUP
  interface eth0
  virtual_router_id 51
  priority ${priority}
  advert_int 0.5
  preempt_delay ${DELAY / 1000}
  garp_master_delay ${DELAY / 1000}
  virtual_ipaddress {
    ${SERVICE_ADDRESS}/24
  }
  virtual_routes {
    src ${SERVICE_ADDRESS} to 10.1.0.0/16 gw 10.77.0.100
    10.2.0.0/16 dev eth0 metric 5
    blackhole 10.3.0.0/16
    default via 10.77.0.100 table 7
  }
}
`;

/**
 * Starts the preferred host after the other host, which causes a failback. Returns each host's
 * routes before and after the failback.
 */
async function observeFailback(cluster: Cluster): Promise<readonly string[]> {
  const { lab } = cluster;
  const client = (script: string) => runOrThrow(lab.client.enter(["sh", "-c", script]));
  const log = () => lab.node(1).diagnostics();
  const reach = (host: string) =>
    until(
      `${host} is active`,
      EVENTUAL_TIMEOUT_MS,
      () => placement(cluster, [SERVICE_ADDRESS]) === host,
      log,
    );
  const routes = () =>
    Promise.all(
      lab.nodes.map(async (node) =>
        (await node.shell("ip -4 route show table all")).split("\n")
          .filter((line) => !line.includes("proto kernel"))
          .map((line) => line.replace(/ (proto|scope) \S+/g, "").trim()).sort().join("\n")
      ),
    );
  await inject(cluster, { kind: "start", host: 2 });
  await reach("n2");
  const joined = labNow();
  await inject(cluster, { kind: "start", host: 1 });
  await sleepMillis(DELAY / 2);
  const before = await routes();
  await reach("n1");
  assertLess(DELAY, labNow() - joined, "the failback was not delayed");

  // Wait until the first series of gratuitous ARP has ended. The next periodic gratuitous ARP is
  // not due for a minute.
  await sleepMillis(DELAY / 2 + 500);
  await client(`ip neighbor replace ${SERVICE_ADDRESS} dev eth0 lladdr ${WRONG_MAC} nud stale`);
  const isCorrected = async () =>
    !(await client(`ip neighbor show ${SERVICE_ADDRESS}`)).includes(WRONG_MAC);
  await until("the delayed gratuitous ARP arrives", 3 * DELAY, isCorrected, log);
  return [...before, ...await routes()];
}

scenario(
  "with a converted configuration, hb matches keepalived's failback delay, gratuitous ARP delay and route changes",
  {
    needs: { keepalived: "keepalived" },
    rootOnly: true,
  },
  async (lab) => {
    const files = [150, 100].map(delayedFile);
    const reference = await DemoLab.open({ hb: HB, nodes: 2 });
    try {
      const clusters = [
        await keepalivedCluster(reference, { files }),
        await hbCluster(lab, { files }),
      ];
      const [expected, actual] = await Promise.all(clusters.map(observeFailback));
      assertEquals(actual, expected);
      assertEquals(actual?.map((routes) => routes.includes("10.1.0.0/16")), [
        false,
        true,
        true,
        false,
      ]);
    } finally {
      await reference.close();
    }
  },
);

interface PairCase {
  /** Returns a host's keepalived.conf. */
  readonly file: (node: LabNode, priority: number) => string;
  readonly networks?: number;
  readonly isSlow?: true;
  readonly remedy?: (output: string) => string;
}

/** Registers a test whose assertions must hold under both keepalived and hb. n1 is preferred. */
function underBoth(
  name: string,
  { file, networks = 1, isSlow, remedy }: PairCase,
  play: (cluster: Cluster) => Promise<void>,
): void {
  if (isSlow && !Deno.args.includes("--slow")) return;
  const needs = { networks, needs: { keepalived: "keepalived" }, rootOnly: true } as const;
  scenario(`under keepalived and hb, ${name}`, needs, async (lab) => {
    const reference = await DemoLab.open({ hb: HB, nodes: 2, networks });
    const filesOf = ({ nodes }: DemoLab): Files => ({
      files: nodes.map((node, index) => file(node, 150 - 50 * index)),
    });
    try {
      const results = await Promise.allSettled([
        keepalivedCluster(reference, filesOf(reference)).then(play),
        hbCluster(lab, filesOf(lab), remedy).then(play),
      ]);
      const [keepalived, hb] = results.map((one) => "reason" in one ? String(one.reason) : "ok");
      assertEquals({ keepalived, hb }, { keepalived: "ok", hb: "ok" });
    } finally {
      await reference.close();
    }
  });
}

const instance = (
  priority: number,
  lines: string,
  network: number = 0,
): string => `vrrp_instance VI_${network} {
  version 3
  interface eth${network}
  virtual_router_id ${51 + network}
  priority ${priority}
  advert_int 0.5
  virtual_ipaddress {
    10.77.${network}.200/24
  }
  ${lines}
}
`;

const reaches = (cluster: Cluster, host: string) =>
  until(
    `${host} is active`,
    EVENTUAL_TIMEOUT_MS,
    () => placement(cluster, [SERVICE_ADDRESS]) === host,
  );

async function startPair(cluster: Cluster): Promise<void> {
  await Promise.all([1, 2].map((host) => inject(cluster, { kind: "start", host })));
  await reaches(cluster, "n1");
}

function writeScript({ lab }: Cluster, text: string): void {
  for (const { directory } of lab.nodes) {
    const script = `#!/bin/sh\ncd ${directory}\n${text}\n`;
    Deno.writeTextFileSync(`${directory}/script`, script, { mode: 0o755 });
    Deno.writeTextFileSync(`${directory}/calls`, "");
  }
}

const callsOn = ({ directory }: LabNode): readonly string[] =>
  Deno.readTextFileSync(`${directory}/calls`).split("\n").slice(0, -1);

underBoth("a repaired host runs notify_backup while its peer is still the master", {
  file: ({ directory }, priority) =>
    `vrrp_script up {\n script "/bin/grep -q 0 ${directory}/${TRACKED_FILE}"\n interval 1\n}\n` +
    instance(priority, `track_script {\n up\n}\nnotify_backup ${directory}/script`),
}, async (cluster) => {
  const n1 = cluster.lab.node(1);
  // Like a replica, the script needs the master for a moment.
  writeScript(cluster, `sleep 0.3; ip -o address | grep -c ${SERVICE_ADDRESS}/ >>calls; true`);
  await startPair(cluster);
  await until("the first call ends", EVENTUAL_TIMEOUT_MS, () => callsOn(n1).length > 0);
  await inject(cluster, { kind: "write", host: 1, file: TRACKED_FILE, value: 1 });
  await reaches(cluster, "n2");
  const before = callsOn(n1).length;
  await inject(cluster, { kind: "write", host: 1, file: TRACKED_FILE, value: 0 });
  await until("notify_backup ends", EVENTUAL_TIMEOUT_MS, () => callsOn(n1).length > before);
  assertEquals(callsOn(n1)[before], "0", "n1 took the address during notify_backup");
  await reaches(cluster, "n1");
});

underBoth("a daemon that a check script starts survives the script's timeout", {
  file: ({ directory }, priority) =>
    `vrrp_script revive {\n script ${directory}/script\n interval 1\n}\n` +
    instance(priority, "track_script {\n revive\n}"),
}, async (cluster) => {
  const n1 = cluster.lab.node(1);
  writeScript(
    cluster,
    `flock -n lock true || { echo alive >>calls; exit; }
grep -q 0 ${TRACKED_FILE} && exit
setsid flock lock sleep 600 &
sleep 600`,
  );
  await startPair(cluster);
  await inject(cluster, { kind: "write", host: 1, file: TRACKED_FILE, value: 1 });
  await until("a later check finds the daemon", EVENTUAL_TIMEOUT_MS, () => callsOn(n1).length > 1);
  await reaches(cluster, "n1");
});

underBoth("an address moves if its own network fails, given the pings that hb convert asks for", {
  networks: 2,
  isSlow: true,
  file: (_, priority) => instance(priority, "") + instance(priority, "", 1),
  remedy: (output) => {
    assertStringIncludes(output, "add a [[ping]]");
    // The client stands for the router of the network that fails.
    return '\n[[ping]]\naddress = "10.77.0.100"\n';
  },
}, async (cluster) => {
  await startPair(cluster);
  await cluster.lab.node(1).vethLinks[0]?.disconnectSilently();
  // Under keepalived, the isolated host keeps the address too.
  await until(
    "n2 has the address",
    EVENTUAL_TIMEOUT_MS,
    () => placement(cluster, [SERVICE_ADDRESS]).includes("n2"),
  );
});

underBoth("the winner of a split brain runs notify_master_rx_lower_pri", {
  isSlow: true,
  file: ({ directory }, priority) =>
    instance(
      priority,
      `higher_prio_send_advert true\nnotify_master_rx_lower_pri ${directory}/script`,
    ),
}, async (cluster) => {
  const [n1, n2] = [cluster.lab.node(1), cluster.lab.node(2)];
  writeScript(cluster, "echo won >>calls");
  await startPair(cluster);
  await n2.disconnectSilently();
  await reaches(cluster, "n1+n2");
  const before = callsOn(n1).length;
  await n2.reconnectSilently();
  await until("n1 runs the script", EVENTUAL_TIMEOUT_MS, () => callsOn(n1).length > before);
  await reaches(cluster, "n1");
  assertEquals(callsOn(n2), []);
});
