/** The client that judges a trial. It runs `client_process.ts` on the lab's network. */
import { HelperProcess, withRealTimePriority } from "../../../src/cli/demo/lab/child_process.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { scriptCommand } from "../../support/lab/script_command.ts";
import { BENCHMARK_VIRTUAL_IP } from "../contenders.ts";

/** A successful response, and the node that sent it. */
export interface Answer {
  readonly at: number;
  readonly from: string;
  /** Requests are numbered consecutively. */
  readonly request: number;
}

export class Client {
  readonly #process: HelperProcess<Answer | { readonly cuts: number }>;

  constructor(lab: BootedLab, page: string) {
    const script = import.meta.resolve("./client_process.ts");
    const command = withRealTimePriority(scriptCommand(script, BENCHMARK_VIRTUAL_IP, page));
    this.#process = new HelperProcess(lab.client.enter(command));
  }

  get answers(): readonly Answer[] {
    return this.#process.messages.filter((message) => "from" in message);
  }

  /** Ends the client, and returns how many of its two open connections were cut. */
  async finish(): Promise<number> {
    await this.#process.ended();
    const verdict = this.#process.messages.find((message) => "cuts" in message);
    if (verdict === undefined) throw new Error("The client exited without a result");
    return verdict.cuts;
  }
}
