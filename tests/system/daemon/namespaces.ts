/**
 * Creates network namespaces for one test. They are nested in an outer namespace, so the host is
 * not affected. They exist only while one helper process runs, so even a crashed test leaves
 * nothing behind.
 */

const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const isRoot = Deno.uid() === 0;
const UNSHARE = ["unshare", ...(isRoot ? [] : ["--user", "--map-root-user"]), "--net", "--mount"];

/** The reason why tests cannot create namespaces here, or null if they can. */
export const whyNoNamespaces: string | null = (() => {
  try {
    const [command, ...args] = [...UNSHARE, "ip", "link", "set", "lo", "up"];
    const tried = new Deno.Command(command!, { args }).outputSync();
    return tried.success ? null : decode(tried.stderr).trim();
  } catch {
    return "unshare and ip (util-linux, iproute2) are not both installed";
  }
})();

/**
 * Registers a test that needs namespaces. If they are unavailable, it is skipped with a message.
 */
export function namespaceTest(name: string, run: () => Promise<void>): void {
  if (whyNoNamespaces !== null) console.log(`skipped: ${name}, because ${whyNoNamespaces}`);
  Deno.test({ name, ignore: whyNoNamespaces !== null, fn: run });
}

export class TestNamespaces implements AsyncDisposable {
  readonly #anchor: Deno.ChildProcess;

  private constructor(anchor: Deno.ChildProcess) {
    this.#anchor = anchor;
  }

  /** Creates one namespace for each name, then runs the script `setup` in the outer namespace. */
  static async open(names: readonly string[], setup: string): Promise<TestNamespaces> {
    const script = "mount -t tmpfs tmpfs /run && mkdir /run/netns && echo ready && exec cat";
    const anchor = new Deno.Command(UNSHARE[0]!, {
      args: [...UNSHARE.slice(1), "sh", "-c", script],
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    const reader = anchor.stdout.getReader();
    const { value } = await reader.read();
    reader.releaseLock();
    if (value === undefined) {
      throw new Error("the process that keeps the namespaces open did not start");
    }
    const made = new TestNamespaces(anchor);
    await made.sh(names.map((name) => `ip netns add ${name}; ip -n ${name} link set lo up`));
    await made.sh([setup]);
    return made;
  }

  /**
   * Runs shell lines in the outer namespace, from which `ip -n NAME …` reaches the others. Returns
   * their output.
   */
  async sh(lines: readonly string[]): Promise<string> {
    const [command, ...args] = this.#entering(["sh", "-ec", lines.join("\n")]);
    const { success, stdout, stderr } = await new Deno.Command(command!, { args }).output();
    if (!success) throw new Error(`${lines.join("; ")}: ${decode(stderr)}`);
    return decode(stdout);
  }

  /** Starts a program in one namespace. */
  spawn(name: string, argv: readonly string[]): Deno.ChildProcess {
    const inside = ["nsenter", `--net=/run/netns/${name}`, ...argv];
    const [command, ...args] = this.#entering(inside);
    return new Deno.Command(command!, { args, stdin: "piped", stdout: "piped" }).spawn();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#anchor.stdin.close();
    await this.#anchor.stdout.cancel();
    await this.#anchor.status;
  }

  #entering(argv: readonly string[]): readonly string[] {
    const user = isRoot ? [] : ["--user", "--preserve-credentials"];
    return ["nsenter", "-t", String(this.#anchor.pid), ...user, "--net", "--mount", ...argv];
  }
}
