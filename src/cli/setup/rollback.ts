/** Returns the hosts to their former service and firewall after a failed `hb setup`. */
import {
  type ClusterConfig,
  isBuiltIn,
  isDiskAgent,
  statelessResourcesOf,
} from "../../model/mod.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { ProcedureStep } from "../ssh/procedure.ts";
import { type DaemonStart, undoHandovers } from "./handover.ts";
import { DELETE_HB_STATE_SCRIPT, hasSavedState, type HostInspectionResult } from "./inventory.ts";
import { closeOpenedPorts } from "./ports.ts";
import type { HostProvisioningSteps } from "./provision.ts";

export class Rollback {
  /** From then on the cluster runs the service, and a repeated command corrects it in place. */
  hasJoined: boolean = false;

  constructor(
    private readonly hosts: readonly HostInspectionResult[],
    private readonly provisions: readonly HostProvisioningSteps[],
    private readonly config: ClusterConfig,
  ) {}

  readonly run = async (begun: ReadonlySet<ProcedureStep>): Promise<readonly string[]> => {
    const starts = this.provisions.flatMap(({ start }) => start);
    const hadDaemon = this.hosts.some((one) => one.isRunning || one.isEnabled || one.hasState);
    let isWithdrawn = !hadDaemon && starts.every(({ state }) => state === "planned");
    const mounts = this.config.resources.filter(({ agent }) => isDiskAgent(agent))
      .map(({ params }) => `mount ${params["device"]} on ${params["directory"]} on one node`);
    const services = await undoHandovers(
      this.provisions.flatMap(({ release }) => release),
      async () => isWithdrawn = !hadDaemon && !this.hasJoined && await this.#withdraw(starts),
      ["run systemctl disable --now hb on every node", ...mounts].join(", and "),
    );
    // Daemons that remain need their heartbeats.
    return [...services, ...isWithdrawn ? await closeOpenedPorts(begun) : []];
  };

  /** Disables the daemons. Returns true if no host can run a resource on hb's behalf. */
  async #withdraw(starts: readonly DaemonStart[]): Promise<boolean> {
    if (starts.some(({ state }) => state === "issued")) return false;
    const all = this.hosts.map(({ host }) => host);
    const onAny = async (test: (host: RootShellHost) => Promise<boolean>): Promise<boolean> =>
      (await runAllOrAbort(all, test)).includes(true);
    const hasRun = async (): Promise<boolean> =>
      await onAny(hasSavedState) || starts.some(({ state }) => state === "started");
    // Only systemd shows whether a daemon has left a resource running. A stateless service would
    // stop with its daemon.
    const { resources } = this.config;
    const isReversible = statelessResourcesOf(this.config).size === 0 &&
      resources.every(({ agent }) => agent.class === "systemd" || isBuiltIn(agent));
    if (await hasRun() && !isReversible) return false;
    await runAllOrAbort(
      starts.filter(({ state }) => state !== "planned"),
      ({ host }) => host.run("systemctl disable --now hb"),
    );
    // systemd retries a failed start, which may have succeeded in the meantime.
    if (!await hasRun()) return true;
    const units = resources.flatMap(({ agent }) => agent.class === "systemd" ? agent.type : []);
    const runsUnit = async (host: RootShellHost): Promise<boolean> =>
      (await runAllOrAbort(units, (name) => host.unit(name))).some(({ isActive }) => isActive);
    if (!isReversible || await onAny(runsUnit)) return false;
    await runAllOrAbort(all, (host) => host.run(DELETE_HB_STATE_SCRIPT));
    return true;
  }
}
