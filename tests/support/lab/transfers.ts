/**
 * Users of a web site who verify their data: short requests, downloads, 20 MB uploads and
 * WebSockets. Each kind repeats without a pause, and every transfer has its own connection.
 */
import { HelperProcess } from "../../../src/cli/demo/lab/child_process.ts";
import { labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "./booted_host.ts";
import type { BootedLab } from "./booted_lab.ts";
import { GATEWAY } from "./nmcli.ts";
import { scriptCommand } from "./script_command.ts";

export interface Transfer {
  readonly kind: "request" | "download" | "upload" | "websocket";
  readonly site: string;
  readonly began: number;
  /** The time at which it ended. */
  readonly at: number;
  readonly node?: string;
  readonly problem?: string;
}

const KINDS = 4;

const PROXY = `server {
  listen 80; listen [::]:80;
  access_log off; keepalive_timeout 0; client_max_body_size 0;
  add_header X-Node $hostname;
  location / { return 200 "$hostname\\n"; }
  location /app {
    proxy_pass http://${GATEWAY}:8080;
    proxy_http_version 1.1; proxy_buffering off; proxy_request_buffering off;
    proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection;
    proxy_set_header X-Node $hostname;
  }
}
`;

export const installTransferSite = (host: BootedHost): Promise<void> =>
  host.write("/etc/nginx/sites-available/default", PROXY);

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

  async start(): Promise<void> {
    await this.#process.write("\n");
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
