/** One node of the lab: a host as hb sees it, and the switches of its power and cables. */
import { ClusterNode } from "./cluster_node.ts";
import { type Ended, LabProblem, must, run } from "./command.ts";
import { type Namespace, processesIn } from "./namespace.ts";
import { POWER_LOST } from "./own_files.ts";
import { type HbCommand, promptly } from "./part.ts";
import type { Ground } from "./site.ts";
import { labNow } from "./until.ts";
import { WEB_PID } from "./web_service.ts";

/** What the daemon may not inherit from whoever runs the lab. */
const NOT_INHERITED = ["NOTIFY_SOCKET", "STATE_DIRECTORY", "RUNTIME_DIRECTORY", "HB_SOCKET"]
  .flatMap((name) => ["-u", name]);

/**
 * A node that ends its host at once must not end the machine that the lab is on: without
 * CAP_SYS_BOOT reboot(2) is refused, and /proc/sysrq-trigger is covered (own_files.ts).
 */
const POWERLESS = ["setpriv", "--bounding-set=-sys_boot", "--inh-caps=-sys_boot"];

export class LabNode extends ClusterNode {
  /** Processes in its namespaces that belong to the lab, not to the node. */
  readonly spared = new Set<number>();
  #daemon: Deno.ChildProcess | null = null;
  #crashing: Promise<number> | null = null;

  constructor(
    ground: Ground,
    /** What starts next, and what an administrator types: another version, where a test upgrades. */
    public executable: HbCommand,
    /** Its web server's init script. */
    readonly service: string,
  ) {
    super(ground);
    this.spared.add(this.space.pid);
  }

  /** Its files: cluster.toml, state, logs. */
  get room(): string {
    return this.ground.room;
  }

  get space(): Namespace {
    return this.ground.space;
  }

  /** Its files as its own processes see them: /run is the node's own, in memory, as on any host. */
  get root(): string {
    return `/proc/${this.space.pid}/root`;
  }

  get isOff(): boolean {
    return this.processes().length === 0;
  }

  override get socket(): string {
    return `${this.root}/run/hb/hb.sock`;
  }

  /** What outlives its daemon. */
  get state(): string {
    return `${this.room}/state`;
  }

  get logFile(): string {
    return `${this.room}/hb.log`;
  }

  /** The daemon's process. @throws {LabProblem} where none was started. */
  get daemon(): Deno.ChildProcess {
    if (this.#daemon === null) {
      throw new LabProblem(`Cannot find ${this.name}'s daemon: not started`);
    }
    return this.#daemon;
  }

  /** Starts the daemon; does not wait for anything. */
  start(env: Readonly<Record<string, string>> = {}): void {
    const set = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    const [program = "", ...args] = this.space.enter(promptly([
      "env",
      ...NOT_INHERITED,
      ...set,
      ...POWERLESS,
      "sh",
      "-c",
      'exec "$@" >>"$0" 2>&1 </dev/null',
      this.logFile,
      ...this.executable,
      "run",
      "--config",
      `${this.room}/cluster.toml`,
      "--state",
      this.state,
    ]));
    this.#daemon = new Deno.Command(program, {
      args,
      stdin: "null",
      stdout: "null",
      stderr: "inherit",
      detached: true,
    }).spawn();
  }

  /** SIGTERM: it hands over and ends. @returns its exit code. */
  async stop(): Promise<number> {
    this.daemon.kill("SIGTERM");
    return await this.exited();
  }

  async exited(): Promise<number> {
    return (await this.daemon.status).code;
  }

  signal(signal: Deno.Signal): void {
    this.daemon.kill(signal);
  }

  /** SIGKILL for the daemon alone; what it ran goes on. */
  async killDaemon(): Promise<void> {
    this.daemon.kill("SIGKILL");
    await this.daemon.status;
  }

  /**
   * Power off: every process killed, every cable cut, in the same moment; what was in memory is
   * gone, all addresses but its own too. Whoever calls it meanwhile waits for the same end.
   * @returns when.
   */
  crash(): Promise<number> {
    return this.#crashing ??= this.#crash().finally(() => this.#crashing = null);
  }

  async #crash(): Promise<number> {
    const victims = this.processes();
    const at = labNow();
    const cut = this.cutSilently();
    for (let left = victims; left.length > 0; left = this.processes()) {
      for (const pid of left) kill(pid, "SIGKILL");
    }
    // The addresses first: another node may take them within deadtime.
    await Promise.all([cut, this.forgetAddresses()]);
    await this.#daemon?.status;
    await this.shell(POWER_LOST);
    return at;
  }

  /** Power on after a crash: cables in. */
  async powerOn(): Promise<void> {
    await this.mendSilently();
    this.start();
  }

  /** All processes of this node, whoever started them; `program` chooses those of one. */
  processes(program?: string): readonly number[] {
    return processesIn(this.space.net).filter((pid) =>
      !this.spared.has(pid) && (program === undefined || isOf(program, pid))
    );
  }

  /** kill -9 for the web server, all of it; the daemon is left alone. */
  killService(): void {
    if (this.service === "nginx") this.killAll("nginx");
    else kill(Number(Deno.readTextFileSync(`${this.root}${WEB_PID}`)), "SIGKILL");
  }

  /**
   * kill -9 for every process of one program. All are stopped first: the end of one would be a signal to
   * another, which would have time to clean up. @returns how many there were.
   */
  killAll(program: string): number {
    const pids = this.processes(program);
    for (const signal of ["SIGSTOP", "SIGKILL"] as const) {
      for (const pid of pids) kill(pid, signal);
    }
    return pids.length;
  }

  override async hb(...args: readonly string[]): Promise<Ended> {
    return await run(this.space.enter(["env", ...NOT_INHERITED, ...this.executable, ...args]));
  }

  /** Any command on this node. @throws {LabProblem} where it fails. */
  async shell(script: string): Promise<string> {
    return await must(this.space.enter(["sh", "-c", script]));
  }

  protected override log(): Promise<string> {
    return Deno.readTextFile(this.logFile).catch(() => "(no log)");
  }
}

/** By its executable: an init script of the same name is another program. */
function isOf(program: string, pid: number): boolean {
  try {
    return Deno.readLinkSync(`/proc/${pid}/exe`).endsWith(`/${program}`);
  } catch {
    // It ended while it was looked at.
    return false;
  }
}

function kill(pid: number, signal: Deno.Signal): void {
  try {
    Deno.kill(pid, signal);
  } catch {
    // It has ended by itself.
  }
}
