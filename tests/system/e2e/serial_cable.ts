/**
 * Simulates a serial null-modem cable in a separate process with real-time priority.
 *
 * The test process cannot relay the data itself. It can stall for a second while the real-time
 * daemons start, and the nodes would see that as a link failure.
 */
import { until } from "../../../src/cli/demo/lab/until.ts";
import {
  HelperProcess,
  printJsonLineForParent,
  withRealTimePriority,
} from "../../../src/cli/demo/lab/child_process.ts";
import { NullModem } from "../../unit/daemon/null_modem.ts";

const TIMEOUT = 60_000;

export class SerialCable {
  private constructor(
    private readonly process: HelperProcess<unknown>,
    readonly devices: readonly [string, string],
  ) {}

  static async connect(baud: number): Promise<SerialCable> {
    const process = new HelperProcess<Pick<NullModem, "devices">>(
      withRealTimePriority([Deno.execPath(), "run", "-A", import.meta.filename!, String(baud)]),
    );
    const { devices } = await until(
      "the serial link exists",
      TIMEOUT,
      () => process.messages[0] ?? null,
    );
    return new SerialCable(process, devices);
  }

  async setCut(isCut: boolean): Promise<void> {
    const replies = this.process.messages.length;
    await this.process.write(isCut ? "1" : "0");
    await until(
      "the serial link has changed state",
      TIMEOUT,
      () => this.process.messages.length > replies,
    );
  }

  close(): Promise<void> {
    return this.process.end();
  }
}

if (import.meta.main) {
  const modem = new NullModem(Number(Deno.args[0]));
  printJsonLineForParent({ devices: modem.devices });
  for await (const command of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
    modem.isCut = command === "1";
    printJsonLineForParent({});
  }
  modem.close();
}
