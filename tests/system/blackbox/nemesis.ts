/**
 * Performs the randomly generated administrator actions and faults on the hosts, and repairs the
 * faults afterwards.
 */
import { type LabCommandResult, labNow, sleepMillis } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { ConfigChanges } from "./config_changes.ts";
import type { DiskLoad } from "./disk_load.ts";
import type { CommandAction, NemesisAction, WorkloadResource } from "./plan.ts";
import { CONFIG_PATH } from "./workload.ts";

const TYPO = "[[resuorce]]";
const ADD_TYPO = `echo '${TYPO}' >>${CONFIG_PATH}; `;
const REMOVE_TYPO = `sed -i '/resuorce/d' ${CONFIG_PATH}`;

/**
 * If a command takes more than this many milliseconds, the test leaves it running and continues
 * with the next action.
 */
const PATIENCE = 10_000;

const signal = (name: string, unit: string): string =>
  `systemctl kill --kill-who=main --signal=${name} ${unit}`;

/** For each command about `node`: its arguments, and those of the command that undoes it. */
const commandLines = (node: string): Record<CommandAction["name"], readonly [string, string?]> => ({
  move: ["move service"],
  standby: [`standby ${node}`, `online ${node}`],
  ban: [`ban service ${node}`, "clear service"],
  restart: ["restart service"],
  maintenance: [`maintenance on ${node}`, `maintenance off ${node}`],
});

export class Nemesis {
  /** The exit status of the latest `CommandAction`, or null while it runs. */
  commandCode: number | null = null;
  #undo: string | undefined;
  readonly #deaf = new Set<BootedHost>();
  readonly #mute = new Set<BootedHost>();
  readonly #hung = new Set<BootedHost>();
  readonly #mistyped = new Set<BootedHost>();
  readonly #commands = new Set<Promise<unknown>>();

  constructor(
    private readonly hosts: readonly BootedHost[],
    private readonly configuration: (megabytes: number) => string,
    private readonly changes: ConfigChanges,
    private readonly load: DiskLoad | null,
    private readonly record: (line: string) => void,
  ) {}

  async perform(action: NemesisAction, host: BootedHost): Promise<void> {
    switch (action.kind) {
      case "systemctl": {
        const script = action.verbs.map((verb) => `systemctl ${verb} hb`).join("; ");
        return await this.#type(host, script, action.typo);
      }
      case "killDaemon":
        return await this.#type(host, signal("KILL", "hb"), action.typo);
      case "killDatabase":
        return await this.#type(host, signal("KILL", "database"));
      case "hang":
        this.#hung.add(host);
        return await this.#type(host, signal("STOP", "hb"));
      case "reboot":
        return await this.#type(host, "systemctl reboot");
      case "powerLoss":
        this.record(`${host.name}: power loss`);
        return void await host.powerOff();
      case "partition":
        return await this.#partition(host, action.drops);
      case "reconnect":
        return await this.#reconnect(host);
      case "suspend":
        return await this.#hb(host, suspendCommand(action.resource));
      case "resume":
        return await this.#hb(host, resumeCommand(action.resource));
      case "timedMaintenance":
        return await this.#hb(host, `maintenance on --for ${action.seconds}s`);
      case "cleanup":
        return await this.#hb(host, "cleanup");
      case "move":
        return await this.#hb(host, "move disk");
      case "apply":
        return await this.#apply(host, action.megabytes, action.typo);
      case "command":
        return this.#beginCommand(action, host);
      case "user":
      case "job":
        return await this.load?.perform(action, host);
      default:
        return await this.changes.perform(action, host);
    }
  }

  /** Makes one attempt to repair every fault. Returns a remaining problem, or null. */
  async repair(): Promise<string | null> {
    const left = await Promise.all(this.hosts.map((host) => this.#repairHost(host)));
    return left.find((problem) => problem !== null) ?? await this.#undoCommand();
  }

  /**
   * Waits for the commands that are still running. They end at the latest when their hosts stop.
   */
  async finished(): Promise<void> {
    await Promise.all([...this.#commands, this.changes.finished()]);
  }

  #beginCommand({ name, isForced, isRemote }: CommandAction, target: BootedHost): void {
    const [line, undo] = commandLines(target.name)[name];
    const host = this.hosts.find((each) => (each !== target) === isRemote) as BootedHost;
    this.#undo = undo;
    this.commandCode = null;
    const script = `hb ${line}${isForced ? " --force" : ""} --timeout 40s`;
    this.#track(this.#run(host, script).then(({ code }) => this.commandCode = code));
  }

  /** It runs on every host, because a fault may have left only one that knows of the command. */
  async #undoCommand(): Promise<string | null> {
    for (const host of this.#undo === undefined ? [] : this.hosts) {
      const { code } = await this.#run(host, `hb ${this.#undo} --no-wait`);
      if (code !== 0) return `hb ${this.#undo} fails on ${host.name}`;
    }
    this.#undo = undefined;
    return null;
  }

  async #repairHost(host: BootedHost): Promise<string | null> {
    await this.#reconnect(host);
    if (host.isOff) {
      this.record(`${host.name}: power on`);
      host.switchOn();
    }
    if (this.#hung.delete(host)) await this.#type(host, signal("CONT", "hb"));
    const system = (await host.run("systemctl", "is-system-running")).output.trim();
    if (this.#mistyped.has(host) && (await this.#run(host, REMOVE_TYPO)).code === 0) {
      this.#mistyped.delete(host);
      await this.#type(host, "systemctl reload hb");
    }
    if (system !== "running" && system !== "degraded") return `${host.name}: ${system}`;
    if (this.#commands.size > 0) return "a command has not returned";
    const daemon = (await host.run("systemctl", "is-active", "hb")).output.trim();
    if (daemon === "inactive" || daemon === "failed") await this.#type(host, "systemctl start hb");
    return daemon === "active" ? null : `hb.service is ${daemon} on ${host.name}`;
  }

  async #partition(host: BootedHost, drops: "all" | "incoming" | "outgoing"): Promise<void> {
    if (drops !== "all") {
      const vethLinks = this.hosts.flatMap((each) => each.vethLinks);
      await Promise.all(
        vethLinks.map((own) => own.pinNeighbors(vethLinks.filter((c) => c !== own))),
      );
    }
    this.record(`${host.name}: network drops ${drops} packets`);
    if (drops !== "outgoing") this.#deaf.add(host);
    if (drops !== "incoming") this.#mute.add(host);
    await Promise.all(host.vethLinks.flatMap((link) => [
      this.#deaf.has(host) && link.dropIncoming(),
      this.#mute.has(host) && link.mute(),
    ]));
  }

  async #reconnect(host: BootedHost): Promise<void> {
    const [deaf, mute] = [this.#deaf.delete(host), this.#mute.delete(host)];
    if (deaf || mute) this.record(`${host.name}: network restored`);
    await Promise.all(
      host.vethLinks.flatMap((link) => [deaf && link.restoreIncoming(), mute && link.unmute()]),
    );
  }

  async #apply(host: BootedHost, megabytes: number, typo: boolean): Promise<void> {
    const path = `/root/${typo ? "typo" : `size-${megabytes}m`}.toml`;
    await host.write(path, this.configuration(megabytes) + (typo ? `${TYPO}\n` : ""), 0o600);
    const { code } = await this.#run(host, `hb apply ${path}`);
    if ((code !== 0) !== typo) throw new Error(`Wrong result: hb apply ${path} exited ${code}`);
  }

  async #hb(host: BootedHost, command: string): Promise<void> {
    await this.#type(host, `hb ${command} --timeout 2s`);
  }

  /**
   * Runs a command as an administrator would. Any exit status is acceptable, because the daemon may
   * be down or may refuse it.
   */
  async #type(host: BootedHost, script: string, typo: boolean = false): Promise<void> {
    if (typo) this.#mistyped.add(host);
    const command = this.#track(this.#run(host, typo ? ADD_TYPO + script : script));
    const deadline = labNow() + PATIENCE;
    while (this.#commands.has(command) && labNow() < deadline) await sleepMillis(10);
  }

  #track(running: Promise<unknown>): Promise<unknown> {
    const command: Promise<unknown> = running.finally(() => this.#commands.delete(command));
    this.#commands.add(command);
    return command;
  }

  async #run(host: BootedHost, script: string): Promise<LabCommandResult> {
    this.record(`${host.name}# ${script}`);
    const ended = await host.run("sh", "-c", script);
    this.record(`${host.name}  exit ${ended.code} ${ended.output.trim().split("\n")[0]}`);
    return ended;
  }
}

const suspendCommand = (resource: WorkloadResource | null): string =>
  resource === null ? "maintenance on" : `unmanage ${resource}`;

const resumeCommand = (resource: WorkloadResource | null): string =>
  resource === null ? "maintenance off" : `manage ${resource}`;
