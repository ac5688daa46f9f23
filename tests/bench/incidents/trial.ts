/**
 * A trial is one incident on one cluster. Trials reuse the booted hosts, but restart the cluster
 * manager without its state, because a manager that remembers failures reacts differently.
 */
import { labNow, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import { enableSsh } from "../../system/hosts/ssh_access.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { GATEWAY } from "../../support/lab/nmcli.ts";
import { BENCHMARK_VIRTUAL_IP } from "../contenders.ts";
import { Client } from "./client.ts";
import type { ClusterManager } from "./clusters.ts";
import { downtimeOf } from "./downtime.ts";
import type { Incident, RunningTwoNodeCluster } from "./incidents.ts";
import { unpack } from "../../system/services/packages.ts";
import { NGINX, type Proxy } from "./proxies.ts";
import type { Outcome } from "./results.ts";
import { installWebSite, resetWebSite, startSharedBackend } from "./site.ts";

const SET_UP_LIMIT = 120_000;
/** A cluster is ready once one node has served for this many milliseconds. */
const SETTLED_AFTER = 5000;
/** The service has recovered once it has responded for this long. An outage may recur. */
const RECOVERED_AFTER = 10_000;
/** A multiple of the heartbeat and check intervals of hb and keepalived. */
const PERIOD = 2000;

export async function setUpCluster(
  lab: BootedLab,
  manager: Pick<ClusterManager, "setUp">,
  proxy: Proxy = NGINX,
): Promise<void> {
  if (proxy !== NGINX) await unpack(lab, [proxy.name]);
  await startSharedBackend(lab);
  await enableSsh(lab.hosts);
  await Promise.all(lab.hosts.map(async (host) => {
    await installWebSite(host, proxy);
    await host.shell(`ip route replace default via ${GATEWAY}`);
  }));
  await manager.setUp(lab.hosts);
}

/** Undoes the previous trial, and leaves the cluster stopped. */
export async function resetCluster(
  lab: BootedLab,
  manager: ClusterManager,
  incident: Incident,
  proxy: Proxy,
): Promise<void> {
  await Promise.all(lab.hosts.map(async (host) => {
    await host.powerOn();
    await host.shell(`systemctl kill --signal=CONT ${proxy.name}; set -e; ${manager.reset}`);
    await resetWebSite(host, proxy, incident.sharesBackend === true);
    await host.shell(`systemctl reset-failed; ip route replace default via ${GATEWAY}`);
  }));
  await incident.prepare?.(lab);
}

export class Trial {
  private constructor(
    private readonly pair: RunningTwoNodeCluster,
    private readonly incident: Incident,
    private readonly client: Client,
    /** When the active node's manager started, and with it its periodic timers. */
    private readonly startedAt: number,
    private readonly earlierStops: number,
  ) {}

  /** Starts the stopped cluster, and connects the client once the cluster has settled. */
  static async start(
    lab: BootedLab,
    manager: ClusterManager,
    incident: Incident,
    proxy: Proxy,
  ): Promise<Trial> {
    const starts = await Promise.all(
      lab.hosts.map((host) => host.shell(manager.start).then(labNow)),
    );
    const active = await awaitActiveHost(lab);
    const standby = lab.hosts.find((host) => host !== active)!;
    const client = new Client(lab, incident.sharesBackend ? "/node" : "/");
    await until("the client is served", SET_UP_LIMIT, () => client.answers.length > 0);
    const startedAt = starts[lab.hosts.indexOf(active)]!;
    return new Trial(
      { manager, lab, proxy, active, standby },
      incident,
      client,
      startedAt,
      await countStops(lab, proxy),
    );
  }

  /** @param phase where the fault falls in the period of the manager's timers, from 0 to 1. */
  async measure(phase: number, limit: number): Promise<Outcome> {
    const { pair, client, incident: { begin, outage } } = this;
    await sleepMillis(PERIOD - (labNow() - this.startedAt - phase * PERIOD) % PERIOD);
    const faultAt = labNow();
    await begin(pair);
    if (outage) await sleepMillis(outage.duration);
    const countedFrom = outage ? labNow() : faultAt;
    await outage?.end(pair);
    const downtime = await awaitRecovery(client, countedFrom, limit);
    const nodes = client.answers.map(({ from }) => from);
    const moves = nodes.slice(1).filter((node, index) => node !== nodes[index]).length;
    const cuts = await client.finish();
    return {
      faultAt,
      downtime,
      moves,
      cuts,
      stops: await countStops(pair.lab, pair.proxy) - this.earlierStops,
    };
  }
}

function awaitActiveHost(lab: BootedLab): Promise<BootedHost> {
  let last = { output: "", since: labNow() };
  const settledHost = async (): Promise<BootedHost | null> => {
    const { output } = await lab.runOnClient(
      `curl -fs -m 1 --noproxy '*' http://${BENCHMARK_VIRTUAL_IP}/node`,
    );
    if (output !== last.output) last = { output, since: labNow() };
    if (labNow() - last.since < SETTLED_AFTER) return null;
    return lab.hosts.find(({ name }) => name === output.trim()) ?? null;
  };
  return until(
    "one node serves",
    SET_UP_LIMIT,
    settledHost,
    () => lab.hosts[0]!.diagnostics(),
    500,
  );
}

/** Counts how often systemd saw a running proxy end. Failed starts and power losses do not count. */
async function countStops(lab: BootedLab, { name }: Proxy): Promise<number> {
  const journals = await Promise.all(lab.hosts.map((host) => host.journal()));
  const events = journals.join("\n").match(
    new RegExp(
      `(?<=systemd.1.: )(Start(ing|ed) ${name}|${name}.service: (Deactivated|Failed with))`,
      "g",
    ),
  );
  if (events === null) throw new Error(`The journals do not mention ${name}`);
  return events.filter((event, index) =>
    event.startsWith(name) && events[index - 1] === `Started ${name}`
  ).length;
}

/** Returns the downtime since `began`, or infinity if the service is not back within `limit`. */
async function awaitRecovery(client: Client, began: number, limit: number): Promise<number> {
  const eventEnded = labNow();
  while (true) {
    const now = labNow();
    const { answers } = client;
    const { total, servedSince } = downtimeOf(answers, began, now);
    if (servedSince - eventEnded > limit) return Infinity;
    const isServed = answers.some(({ at }) => at > now - 200);
    if (isServed && now - Math.max(servedSince, eventEnded) >= RECOVERED_AFTER) return total;
    await sleepMillis(500);
  }
}
