/** A host of the field test, which it reaches with the system's `ssh` as root or through sudo. */
import { quoteShellArgument } from "../../../src/base/mod.ts";
import { until } from "../../../src/cli/demo/lab/until.ts";
import { type ProgramResult, runCommand } from "../../../tools/command.ts";

/** Separates a script's output from login banners and from the messages of ssh. */
const MARKER = "hb-field-test-output";
const PREAMBLE =
  "export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" +
  "; umask 022; cd /; set -e";
const AS_ROOT = `[ "$(id -u)" = 0 ] || set -- sudo -n "$@"; echo ${MARKER}; "$@" 2>&1; status=$?
echo ${MARKER}; exit $status`;
const SSH_FAILED = 255;

export const BOOT_ID = "/proc/sys/kernel/random/boot_id";

export class Host {
  /** The host name, which is also the node's name. It is the destination until `connect`. */
  name: string;
  bootId = "";

  /**
   * @param socket the path for the shared SSH connection.
   * @param slow the factor for all deadlines.
   */
  constructor(readonly destination: string, readonly socket: string, readonly slow: number) {
    this.name = destination;
  }

  async connect(): Promise<void> {
    [this.name = "", this.bootId = ""] = (await this.sh(`uname -n; cat ${BOOT_ID}`)).split("\n");
  }

  async disconnect(): Promise<void> {
    await runCommand(["ssh", "-S", this.socket, "-O", "exit", "--", this.destination]);
  }

  /** Runs a script as root, and returns its trimmed output. Throws at the first failing command. */
  async sh(script: string): Promise<string> {
    const { code, output } = await this.#run(script, this.socket);
    if (code === 0) return output;
    throw new Error(`${this.name}: status ${code} from \`${script.split("\n")[0]}\`: ${output}`);
  }

  async write(path: string, text: string): Promise<void> {
    await this.sh(`printf %s ${quoteShellArgument(text)} >${path}`);
  }

  /** Starts a command that reboots the host. It is delayed, so that ssh can return first. */
  async goDown(command: string): Promise<void> {
    const script = `nohup sh -c 'sleep 1; ${command}' </dev/null >/dev/null 2>&1 &`;
    const { code, output } = await this.#run(script, this.socket);
    if (code !== 0 && code !== SSH_FAILED) throw new Error(`${this.name}: ${command}: ${output}`);
    await this.disconnect();
  }

  /** Waits for another boot ID. A shared connection could reach the old boot, and then hang. */
  async awaitNewBoot(): Promise<void> {
    let last = "";
    const isNew = async () => {
      const { code, output } = await this.#run(`cat ${BOOT_ID}`, "none");
      last = code === 0 ? "Its boot ID has not changed" : output;
      return code === 0 && output !== this.bootId;
    };
    await until(`${this.name} has rebooted`, 600_000 * this.slow, isNew, () => last, 2000);
    await this.connect();
  }

  async #run(script: string, socket: string): Promise<ProgramResult> {
    const options = [
      ...["BatchMode=yes", "RequestTTY=no", "RemoteCommand=none", "ClearAllForwardings=yes"],
      ...["ControlMaster=auto", `ControlPath=${socket}`, `ControlPersist=${60 * this.slow}`],
      ...[`ConnectTimeout=${10 * this.slow}`, `ServerAliveInterval=${5 * this.slow}`],
    ].map((option) => `-o${option}`);
    const command = ["sh", "-c", AS_ROOT, "sh", "sh", "-c", `${PREAMBLE}\n${script}`];
    const { code, output } = await runCommand(
      ["ssh", ...options, "--", this.destination, command.map(quoteShellArgument).join(" ")],
      { timeoutMs: 180_000 * this.slow },
    );
    return { code, output: (output.split(`${MARKER}\n`)[1] ?? output).trim() };
  }
}
