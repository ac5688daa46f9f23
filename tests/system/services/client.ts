/** Runs a service's real client on the lab's client host, and records what was acknowledged. */
import { assertEquals } from "@std/assert";
import { withInheritableRealTimePriority } from "../../../src/cli/demo/lab/child_process.ts";
import { type LabCommandResult, runLabCommand } from "../../../src/cli/demo/lab/command.ts";
import { until } from "../../../src/cli/demo/lab/until.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { Service } from "./service.ts";

/** The timeout in seconds of a request that decides a test, which a busy machine must not fail. */
const PATIENT = 5;

/** Sends the request $0 to $1 with the timeout $2. Its number is the time in microseconds. */
const SEND = `number=\${EPOCHREALTIME/[.,]/}
address=$1 number=$number timeout $2 sh -ec "$0" && echo $number >>acknowledged`;

/** Repeats `SEND` with the pause $3 while the file `measuring` exists. Records the completions. */
const REPEAT = `while [ -e measuring ]; do
  { ${SEND}; } >/dev/null 2>&1 && echo \${EPOCHREALTIME/,/.} >>completed
  sleep $3
done
echo \${EPOCHREALTIME/,/.} >>completed`;

export class Client {
  /** The working directory of the client's commands. */
  readonly directory: string;

  constructor(
    private readonly lab: BootedLab,
    private readonly service: Pick<Service, "request" | "stored" | "timeout">,
  ) {
    this.directory = `${lab.shared}/client`;
    Deno.mkdirSync(this.directory);
  }

  run(script: string): Promise<LabCommandResult> {
    return this.#spawn(["timeout", "60", "sh", "-ec", script]);
  }

  request(address = SERVICE_ADDRESS): Promise<LabCommandResult> {
    return this.#spawnBash(SEND, address, PATIENT);
  }

  async isServed(address = SERVICE_ADDRESS): Promise<boolean> {
    return (await this.request(address)).code === 0;
  }

  /**
   * Sends requests to the virtual IP during `event`. Returns the downtime, which is the longest
   * time in seconds without a completed request.
   */
  async measure(event: () => Promise<void>): Promise<number> {
    const timeout = this.service.timeout ?? 1;
    for (const name of ["measuring", "completed"]) {
      await Deno.writeTextFile(`${this.directory}/${name}`, "");
    }
    const sending = this.#spawnBash(REPEAT, SERVICE_ADDRESS, timeout, timeout / 5);
    try {
      await until("the client is served", 60_000, () => this.#numbersIn("completed").length > 0);
      await event();
    } finally {
      await Deno.remove(`${this.directory}/measuring`);
      await sending;
    }
    const times = this.#numbersIn("completed");
    return Math.max(...times.map((time, at) => time - (times[at - 1] ?? time)));
  }

  /** Returns the acknowledged requests that the service has not stored. */
  async lost(): Promise<readonly number[]> {
    if (this.service.stored === undefined) return [];
    const acknowledged = this.#numbersIn("acknowledged");
    const { code, output } = await this.run(this.service.stored);
    assertEquals(code, 0, output);
    const stored = new Set(output.split("\n").map(Number));
    return acknowledged.filter((number) => !stored.has(number));
  }

  #numbersIn(name: string): readonly number[] {
    return Deno.readTextFileSync(`${this.directory}/${name}`).split("\n").slice(0, -1).map(Number);
  }

  /** At normal priority, the downtime would include the client's own wait for a processor. */
  #spawnBash(script: string, ...args: readonly (string | number)[]): Promise<LabCommandResult> {
    return this.#spawn(
      withInheritableRealTimePriority([
        "bash",
        "-c",
        script,
        this.service.request,
        ...args.map(String),
      ]),
    );
  }

  #spawn(argv: readonly string[]): Promise<LabCommandResult> {
    return runLabCommand(this.lab.client.enter(["env", "-C", this.directory, ...argv]));
  }
}
