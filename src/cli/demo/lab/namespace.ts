/**
 * A set of Linux network, mount and UTS namespaces. An idle shell process runs in them to keep them
 * alive. Root creates them directly; an unprivileged user creates them inside a user namespace.
 */
import { shellCommand } from "../../../base/mod.ts";
import { DemoLabError, runLabCommand } from "./command.ts";

export class LinuxNamespaceSet {
  /** The link target of `/proc/PID/ns/net`, which identifies the processes in this namespace. */
  readonly net: string;

  private constructor(
    private readonly holder: Deno.ChildProcess,
    private readonly asUser: boolean,
  ) {
    this.net = Deno.readLinkSync(`/proc/${holder.pid}/ns/net`);
  }

  get pid(): number {
    return this.holder.pid;
  }

  /**
   * Creates the outermost namespace, which isolates the test cluster from the host. A shell process
   * keeps the namespace alive. When this process closes the namespace or exits for any reason, the
   * shell runs the script `cleanup` with `args`.
   */
  static async outermost(cleanup: string, args: readonly string[]): Promise<LinuxNamespaceSet> {
    const asUser = !(await mayUnshare([]));
    return await LinuxNamespaceSet.#open(
      ["unshare", ...(asUser ? AS_USER : []), ...FLAGS, "sh", "-c"],
      `echo ready; read -r nothing; ${cleanup}`,
      args,
      asUser,
    );
  }

  /** Creates a nested namespace and runs `script` in it as root. */
  async inner(script: string, args: readonly string[]): Promise<LinuxNamespaceSet> {
    return await LinuxNamespaceSet.#open(
      [...this.enter(["unshare", ...FLAGS, "sh", "-c"])],
      `set -e; ${script}\necho ready; read -r nothing`,
      args,
      this.asUser,
    );
  }

  /**
   * Wraps `argv` to run in this namespace. nsenter does not fork, so the command keeps the PID of
   * the spawned process.
   */
  enter(argv: readonly string[]): readonly string[] {
    const user = this.asUser ? ["--user", "--preserve-credentials"] : [];
    return ["nsenter", "-t", String(this.pid), ...user, "-n", "-m", "-u", "--", ...argv];
  }

  /**
   * Closes the namespace, and waits until the shell that kept it alive has run its cleanup script
   * and exited.
   */
  async close(): Promise<void> {
    await this.holder.stdin.close().catch(() => {});
    await this.holder.status;
  }

  static async #open(
    unshare: readonly string[],
    script: string,
    args: readonly string[],
    asUser: boolean,
  ): Promise<LinuxNamespaceSet> {
    const [program = "", ...rest] = unshare;
    const holder = new Deno.Command(program, {
      args: [...rest, script, "holder", ...args],
      stdin: "piped",
      stdout: "piped",
      stderr: "inherit",
      // Detach the shell from the terminal, so that Ctrl-C cannot kill it before it runs the
      // cleanup script.
      detached: true,
    }).spawn();
    const reader = holder.stdout.getReader();
    const first = await reader.read();
    await reader.cancel();
    if (first.done) {
      throw new DemoLabError("Cannot create a namespace: its first process exited immediately");
    }
    return new LinuxNamespaceSet(holder, asUser);
  }
}

/** Returns the PIDs of all processes whose network namespace is `net`. */
export function pidsInNetworkNamespace(net: string): readonly number[] {
  return [...Deno.readDirSync("/proc")].map(({ name }) => Number(name)).filter((pid) => {
    try {
      return Number.isInteger(pid) && Deno.readLinkSync(`/proc/${pid}/ns/net`) === net;
    } catch {
      // The process has exited in the meantime, or belongs to another user.
      return false;
    }
  });
}

const FLAGS = ["--net", "--mount", "--uts", "--propagation", "private"];
const AS_USER = ["--user", "--map-root-user"];

const mayUnshare = async (user: readonly string[]): Promise<boolean> =>
  (await runLabCommand(["unshare", ...user, ...FLAGS, "true"])).code === 0;

/** The programs that a lab runs, and their packages. */
const PROGRAMS: Readonly<Record<string, string>> = {
  unshare: "util-linux",
  nsenter: "util-linux",
  setpriv: "util-linux",
  ip: "iproute (RHEL) or iproute2 (Debian)",
  hostname: "hostname",
};

/**
 * Returns the reason why this machine cannot run a lab, or null if it can.
 * @param command the command line to suggest if the lab needs root.
 */
export async function explainWhyHostCannotRunDemo(
  command?: readonly string[],
): Promise<string | null> {
  if (Deno.build.os !== "linux") {
    return "network namespaces require Linux; use a Linux virtual machine";
  }
  for (const [program, from] of Object.entries(PROGRAMS)) {
    if ((await runLabCommand([program, "-V"])).code === 127) {
      return `the program ${program} is not on the PATH; install the package ${from}`;
    }
  }
  const user = await mayUnshare([]) ? [] : AS_USER;
  const bridge = "ip link add name sw type bridge && ip link add name a type veth peer name b";
  const { code, output } = await runLabCommand(["unshare", ...user, ...FLAGS, "sh", "-c", bridge]);
  if (code === 0) return null;
  const remedy = Deno.uid() === 0
    ? "use a host or a privileged container with the kernel modules bridge and veth"
    : "allow unprivileged user namespaces, or run it as root" +
      (command === undefined ? "" : `:\n  sudo ${shellCommand(command)}`);
  return `network namespaces cannot be created (${output.trim().split("\n")[0]}); ${remedy}`;
}
