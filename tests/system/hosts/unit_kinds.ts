/**
 * Crosses kinds of systemd units with events on the active host. Each kind is a group with its own
 * virtual IP. Clients and the servers' own records judge the result, not hb's status.
 *
 * Each server takes a second to stop. While it runs, it holds a lock on a file that both hosts
 * share, so a second instance notices the first.
 */
import { assertEquals } from "@std/assert";
import { labClusterToml, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import { type BootedHost, SHARED_MOUNT } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { awaitIdle, EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { installCluster } from "./install_cluster.ts";

/** Arguments: the kind, the port, and `fork`, `notify` or `socket`. It answers `HOST PID`. */
const SERVER = `#!/usr/bin/perl
use IO::Socket; use Fcntl ":flock"; use Sys::Hostname;
my ($kind, $port, $mode) = @ARGV;
open(my $lock, "<", "${SHARED_MOUNT}/$kind.lock") or die;
flock($lock, LOCK_EX | LOCK_NB) or system("echo $kind >>/var/tmp/twice");
my $server = $mode eq "socket" ? IO::Socket::INET->new_from_fd(3, "r+")
  : IO::Socket::INET->new(LocalPort => $port, Listen => 64, ReuseAddr => 1) or die;
exit if $mode eq "fork" and fork;
IO::Socket::UNIX->new(Type => SOCK_DGRAM, Peer => $ENV{NOTIFY_SOCKET})->send("READY=1")
  if $mode eq "notify";
$SIG{PIPE} = "IGNORE";
$SIG{TERM} = sub { $SIG{TERM} = "IGNORE"; close $server; do { sleep 1 } while -e "/run/hold-$kind"; exit };
while (1) {
  my $client = $server->accept or next;
  sysread($client, my $request, 999);
  print $client "HTTP/1.0 200 OK\\r\\n\\r\\n", hostname, " $$\\n";
}
`;

const serve = (mode = ""): string => `[Service]\nExecStart=/opt/server KIND PORT ${mode}\n`;
const WRAPPER = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n";

/** The unit files of each kind. hb manages those named in `managed`, or else the first. */
export const KINDS: Record<string, { files: Record<string, string>; managed?: string[] }> = {
  simple: { files: { "simple.service": serve() } },
  forking: { files: { "forking.service": `${serve("fork")}Type=forking` } },
  notify: { files: { "notify.service": `${serve("notify")}Type=notify` } },
  wrapper: {
    files: {
      "wrapper.service": `${WRAPPER}[Unit]\nWants=inner.service`,
      "inner.service": `${serve()}[Unit]\nPartOf=wrapper.service\nBefore=wrapper.service`,
    },
  },
  target: {
    files: {
      "app.target": "[Unit]\nWants=member.service",
      "member.service": `${serve()}[Unit]\nPartOf=app.target`,
    },
  },
  template: { files: { "site@.service": serve() }, managed: ["site@a\\x2db.service"] },
  socket: {
    files: { "lazy.socket": "[Socket]\nListenStream=PORT", "lazy.service": serve("socket") },
    managed: ["lazy.socket", "lazy.service"],
  },
  late: { files: { "late.service": `${serve()}[Unit]\nAfter=multi-user.target` } },
  afterHb: { files: { "after-hb.service": `${serve()}[Unit]\nAfter=hb.service` } },
  agent: { files: { "by-agent.service": serve() }, managed: [] },
};

/** An OCF agent that controls a unit, as nfsserver does. It records a stop that came too late. */
const AGENT = `#!/bin/sh
case $1 in
  meta-data) echo '<resource-agent name="unit"><actions/></resource-agent>' ;;
  start) systemctl -n0 start by-agent.service ;;
  stop) sleep 0.5
    [ "$(systemctl is-active by-agent)" != deactivating ] || echo agent >>/var/tmp/early
    [ "$(cat /proc/1/comm)" = systemd ] || exec pkill -KILL -f "^/usr/bin/perl /opt/server agent"
    systemctl -n0 stop by-agent.service ;;
  monitor) pgrep -f "^/usr/bin/perl /opt/server agent" >/dev/null || exit 7 ;;
esac
`;

interface Service {
  readonly kind: string;
  readonly address: string;
  readonly port: number;
  readonly units: readonly string[];
}

interface Event {
  readonly run: (host: BootedHost, services: readonly Service[]) => Promise<unknown>;
  /** The servers that must answer afterwards: on the other host, new ones, or the same ones. */
  readonly expects: "moved" | "restarted" | "untouched";
  readonly reboots?: true;
}

/** A command that must not be inside the host while the host goes down. */
const detached = (command: string): Event["run"] => (host) =>
  host.shell(`systemd-run -q --no-block sh -c 'sleep 0.5; ${command}'`);

const each =
  (act: (host: BootedHost, service: Service) => Promise<unknown>): Event["run"] =>
  (host, services) => Promise.all(services.map((service) => act(host, service)));

const move: Event["run"] = (host, services) => {
  const peer = host.name === "n1" ? "n2" : "n1";
  return host.shell(services.map(({ kind }) => `hb move ${kind} ${peer} &`).join("") + "wait");
};

/** Cancels the unit's stop job, as a socket does for a client that connects at the wrong moment. */
const startWhileStopping = (
  unit: string,
): string => `until [ $(systemctl is-active ${unit}) != active ]; do sleep 0.05; done
systemctl --no-block start ${unit}`;

export const EVENTS: Record<string, Event> = {
  "a move": { run: move, expects: "moved" },
  "a start during a move": {
    run: async (host, services) => {
      const started = services.filter(({ kind }) => ["simple", "socket", "late"].includes(kind));
      for (const { kind } of started) await host.write(`/run/hold-${kind}`, "");
      await Promise.all([
        ...started.map(({ kind, units }) =>
          host.shell(`${startWhileStopping(units.at(-1)!)} && rm /run/hold-${kind}`)
        ),
        move(host, services),
      ]);
    },
    expects: "moved",
  },
  "a crash of the process": {
    run: (host) => host.shell("pkill -KILL -f '^/usr/bin/perl /opt/server'"),
    expects: "restarted",
  },
  "a manual restart": {
    run: each((host, { units }) => host.run("systemctl", "restart", units.at(-1) ?? "by-agent")),
    expects: "restarted",
  },
  "daemon-reexec": { run: (host) => host.shell("systemctl daemon-reexec"), expects: "untouched" },
  "a reboot": { run: detached("systemctl reboot"), expects: "moved", reboots: true },
  "a forced reboot": {
    // The peer sees a power loss, after which it would wait for proof.
    run: async (host, services) => {
      await host.shell("hb set fencing.enabled false");
      await detached("systemctl reboot --force")(host, services);
    },
    expects: "moved",
    reboots: true,
  },
  "rescue mode": { run: detached("systemctl --no-block isolate rescue.target"), expects: "moved" },
  // hb then stops the socket too, whose stop job waits for hb's exit.
  "a start on the way to rescue mode": {
    run: (host) =>
      host.shell(`set -e; touch /run/hold-socket; systemctl --no-block isolate rescue.target
until pgrep -f '^systemctl --no-ask-password stop -- lazy.service' &&
  [ $(systemctl is-active lazy.service) = deactivating ]; do
  [ $((tries += 1)) -lt 1200 ] || { echo "hb is not stopping lazy.service"; exit 1; }
  sleep 0.05
done
sleep 1; systemctl --no-block --job-mode=ignore-dependencies start lazy.service
sleep 1; rm /run/hold-socket`),
    expects: "moved",
  },
};

/** Runs the events one after another, each on the host that is active then. */
export function testUnits(kinds: readonly string[], events: readonly string[]): void {
  const name = `each service runs once and is served after ${events.join(", ")}: ${
    kinds.join(", ")
  }`;
  bareHostScenario(name, async (lab) => {
    const services = kinds.map((kind, index): Service => ({
      kind,
      address: SERVICE_ADDRESS.replace(/\d+$/, (last) => String(Number(last) + index)),
      port: 8000 + index,
      units: KINDS[kind]!.managed ?? Object.keys(KINDS[kind]!.files).slice(0, 1),
    }));
    await install(lab, services);
    let [active, standby] = lab.hosts as [BootedHost, BootedHost];
    let before = await awaitAnswers(lab, services, (answer) => answer.startsWith("n1 "));
    for (const event of events) {
      const { run, expects, reboots } = EVENTS[event]!;
      await awaitIdle(lab.hosts);
      // An exit soon after a start still counts as a failed start.
      await sleepMillis(2500);
      const init = active.init;
      await run(active, services);
      if (expects === "moved") [active, standby] = [standby, active];
      if (expects === "untouched") await sleepMillis(3000);
      before = await awaitAnswers(
        lab,
        services,
        (answer, index) =>
          expects === "untouched"
            ? answer === before[index]
            : answer.startsWith(`${active.name} `) && answer !== before[index],
      );
      if (reboots) {
        await until("the host has rebooted", EVENTUAL_TIMEOUT_MS, () => standby.init !== init);
        await standby.booted();
      }
      await assertRunsOnce(active, standby, services.length, event);
    }
  });
}

async function install(lab: BootedLab, services: readonly Service[]): Promise<void> {
  for (const { kind } of services) await Deno.writeTextFile(`${lab.shared}/${kind}.lock`, "");
  // RHEL's /bin/sh is bash. The other host keeps dash.
  await lab.hosts[0]!.shell("ln -sf bash /bin/sh");
  await Promise.all(lab.hosts.map(async (host) => {
    await host.shell(
      "systemctl disable --now firewalld; mkdir -p /opt /usr/lib/ocf/resource.d/test",
    );
    await host.write("/opt/server", SERVER, 0o755);
    await host.write("/usr/lib/ocf/resource.d/test/unit", AGENT, 0o755);
    for (const { kind, port } of services) {
      for (const [name, text] of Object.entries(KINDS[kind]!.files)) {
        const filled = text.replace("KIND", kind).replace("PORT", String(port));
        await host.write(`/etc/systemd/system/${name}`, `${filled}\n`);
      }
    }
    await host.shell("systemctl daemon-reload");
  }));
  const cluster = labClusterToml({
    nodes: ["n1", "n2"],
    directory: "/etc/hb",
    groups: [],
    deadtime: "6s",
    initdead: "30s",
    defaults: 'monitor = "2s"',
  });
  await installCluster(lab.hosts, HB[0], cluster + services.map(tablesOf).join(""));
}

function tablesOf({ kind, address, units }: Service): string {
  const agents = units.length > 0 ? units.map((unit) => `systemd:${unit}`) : ["ocf:test:unit"];
  const names = agents.map((_, index) => `${kind}-${index}`);
  return `
[[group]]\nname = "${kind}"\nprefer = ["n1"]\nmembers = ${JSON.stringify([`${kind}-vip`, ...names])}
[[resource]]\nname = "${kind}-vip"\nagent = "hb:vip"\nparams = { address = "${address}/24" }
${agents.map((agent, at) => `[[resource]]\nname = "${names[at]}"\nagent = '${agent}'`).join("\n")}`;
}

/** Requests a page from every service until all answers are accepted, and returns them. */
async function awaitAnswers(
  lab: BootedLab,
  services: readonly Service[],
  accepts: (answer: string, index: number) => boolean,
): Promise<readonly string[]> {
  let answers: readonly string[] = [];
  await until(
    "all services answer",
    EVENTUAL_TIMEOUT_MS,
    async () => {
      answers = await Promise.all(
        services.map(async ({ address, port }) =>
          (await lab.runOnClient(`curl -s --noproxy '*' -m 1 http://${address}:${port}/`)).output
        ),
      );
      return answers.every(accepts);
    },
    () => services.map(({ kind }, index) => `${kind}: ${answers[index]?.trim()}`).join("\n"),
    300,
  );
  return answers;
}

async function assertRunsOnce(
  active: BootedHost,
  standby: BootedHost,
  count: number,
  event: string,
): Promise<void> {
  const found = await Promise.all([active, standby].map(async (host) => ({
    servers: Number((await host.run("pgrep", "-cf", "^/usr/bin/perl /opt/server")).output),
    twice: await host.shell("cat /var/tmp/twice 2>/dev/null; :"),
    early: await host.shell("cat /var/tmp/early 2>/dev/null; :"),
    cycle: /ordering cycle.*/.exec(await host.journal())?.[0] ?? "",
  })));
  const clean = { twice: "", early: "", cycle: "" };
  assertEquals(found, [{ servers: count, ...clean }, { servers: 0, ...clean }], event);
}
