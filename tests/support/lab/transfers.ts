/**
 * Users of a web site who verify their data: short requests, downloads, 20 MB uploads and
 * WebSockets, each on its own connection, and POSTs on a keep-alive and an HTTP/2 connection. Each
 * kind repeats without a pause.
 */
import { HelperProcess } from "../../../src/cli/demo/lab/child_process.ts";
import { labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedLab } from "./booted_lab.ts";
import { GATEWAY } from "./nmcli.ts";
import { scriptCommand } from "./script_command.ts";

export interface Transfer {
  readonly kind: "request" | "download" | "upload" | "websocket" | "keepalive" | "http2";
  readonly site: string;
  readonly began: number;
  /** The time at which it ended. */
  readonly at: number;
  readonly node?: string;
  readonly problem?: string;
}

const KINDS = 6;

export class Transfers {
  readonly #process: HelperProcess<Transfer>;

  /** @param sites the hosts of the URLs. */
  constructor(lab: BootedLab, private readonly sites: readonly string[]) {
    const script = scriptCommand(import.meta.resolve("./transfer_process.ts"), GATEWAY, ...sites);
    this.#process = new HelperProcess(lab.client.enter(["env", "NO_PROXY=*", ...script]));
  }

  get all(): readonly Transfer[] {
    return this.#process.messages;
  }

  /** @param authority the certificate that `installTransferSite` returned. */
  async start(authority: string): Promise<void> {
    await this.#process.write(`${JSON.stringify(authority)}\n`);
    await this.settle();
  }

  /** Waits until the transfers that are open now have ended. */
  async settle(): Promise<void> {
    const now = labNow();
    const ended = () => this.all.filter(({ at }) => at > now).map(({ kind, site }) => kind + site);
    await until(
      "every user has ended a transfer",
      60_000,
      () => new Set(ended()).size === KINDS * this.sites.length,
      () => JSON.stringify(this.all.slice(-5)),
      200,
    );
  }

  end(): Promise<void> {
    return this.#process.end();
  }
}
