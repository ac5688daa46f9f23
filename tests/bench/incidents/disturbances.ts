/** Disturbances are incidents that need no failover. tests/bench/README.md describes them. */
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { sleepMillis } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { scriptCommand } from "../../support/lab/script_command.ts";
import { BENCHMARK_VIRTUAL_IP } from "../contenders.ts";
import type { Incident } from "./incidents.ts";
import { setSharedBackend } from "./site.ts";

/** Switches a fault on or off. */
type Fault = (isOn: boolean) => Promise<unknown>;

async function inject(duration: number, ...faults: readonly Fault[]): Promise<void> {
  // The timer starts first, so that the delays of switching on and off cancel out.
  await Promise.all([sleepMillis(duration), ...faults.map((fault) => fault(true))]);
  await Promise.all(faults.map((fault) => fault(false)));
}

const silence = ({ vethLinks: [link] }: BootedHost): Fault => (isOn) =>
  isOn ? link!.disconnectSilently() : link!.reconnectSilently();

/** Drops packets as they arrive, so that the sender gets no error. */
const loss = (host: BootedHost, percent: number, from?: BootedHost): Fault => (isOn) => {
  const table = `table netdev loss {
    chain input {
      type filter hook ingress device eth0 priority 0
      ${
        from ? `ip saddr ${from.vethLinks[0]!.address}` : ""
      } numgen random mod 100 < ${percent} drop
    }
  }`;
  return runOrThrow(host.space.enter(["nft", isOn ? table : "delete table netdev loss"]));
};

const freeze = (host: BootedHost): Fault => (isOn) => {
  const group = Deno.readTextFileSync(`/proc/${host.init}/cgroup`).match(
    /^0::(.*\/hb-lab-[^/\n]+)/m,
  );
  const mount = Deno.readTextFileSync("/proc/mounts").match(/^\S+ (\S+) cgroup2 /m);
  if (!group || !mount) throw new Error(`Cannot pause ${host.name} without cgroup v2`);
  return Deno.writeTextFile(`${mount[1]}${group[1]}/cgroup.freeze`, isOn ? "1" : "0");
};

const backend = (lab: BootedLab, settings: string): Fault => (isOn) =>
  setSharedBackend(lab, isOn ? settings : "");

const disturbance = (name: string, title: string, begin: Incident["begin"]): Incident => ({
  name,
  title,
  begin,
  sharesBackend: true,
});

export const DISTURBANCES: readonly Incident[] = [
  disturbance("none", "No fault", () => Promise.resolve()),
  ...[
    ...[1.7, 2.3].map((seconds) =>
      disturbance(
        `outage-${seconds}`,
        `The network drops everything for ${seconds} s`,
        ({ lab }) => inject(seconds * 1000, ...lab.hosts.map(silence)),
      )
    ),
    ...[1, 1.7, 2.3, 6].map((seconds) =>
      disturbance(
        `pause-${seconds}`,
        `The active host pauses for ${seconds} s`,
        ({ active }) => inject(seconds * 1000, freeze(active), silence(active)),
      )
    ),
  ].map((incident): Incident => ({ ...incident, takesTurns: true })),
  disturbance(
    "standby-loss",
    "The standby loses 70 % of what it receives, for 40 s",
    ({ standby }) => inject(40_000, loss(standby, 70)),
  ),
  disturbance(
    "peer-loss",
    "30 % loss between the nodes, for 40 s",
    ({ active, standby }) => inject(40_000, loss(active, 30, standby), loss(standby, 30, active)),
  ),
  disturbance(
    "slow-page",
    "The home page takes 900 ms on both nodes, for 25 s",
    ({ lab }) => inject(25_000, backend(lab, "delay=900")),
  ),
  disturbance(
    "rush",
    "More clients come than both proxies admit, for 30 s",
    ({ lab }) =>
      runOrThrow(lab.client.enter(
        scriptCommand(
          import.meta.resolve("./crowd_process.ts"),
          BENCHMARK_VIRTUAL_IP,
          "500",
          "30000",
        ),
      )),
  ),
  disturbance(
    "stalled-backend",
    "A shared backend stalls for 12 s",
    ({ lab }) => inject(12_000, backend(lab, "delay=12000")),
  ),
  disturbance(
    "backend-restart",
    "A shared backend answers 502 for 1.8 s",
    ({ lab }) => inject(1800, backend(lab, "status=502")),
  ),
  disturbance(
    "flaky-backend",
    "A shared backend fails one request in ten, for 90 s",
    ({ lab }) => inject(90_000, backend(lab, "status=502&rate=0.1")),
  ),
  disturbance(
    "move",
    "Planned move",
    ({ manager, active, standby }) => active.shell(manager.moveTo(standby.name)),
  ),
];
