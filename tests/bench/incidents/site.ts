/**
 * The web site of the incident benchmark. On each host, nginx forwards `/` to a backend that it
 * looks up by name: a local one, which responds with the name of its host, or a shared one. No
 * cluster manager controls a backend.
 */
import { runLabCommand, runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { GATEWAY } from "../../support/lab/nmcli.ts";
import { scriptCommand } from "../../support/lab/script_command.ts";

const BACKEND_NAME = "backend.test";

export const ADD_BACKEND_HOSTNAME_COMMAND = `echo 127.0.0.1 ${BACKEND_NAME} >>/etc/hosts`;
export const REMOVE_BACKEND_HOSTNAME_COMMAND = `sed -i /${BACKEND_NAME}/d /etc/hosts`;

const PROXY = `server {
  listen 80;
  access_log off;
  keepalive_timeout 1h;
  location = /node { return 200 "$hostname\\n"; }
  location = /download { root /var/www; limit_rate 8k; }
  location / { proxy_pass http://${BACKEND_NAME}:8080; }
}
`;

const backendConf = (name: string): string =>
  `daemon off;
master_process off;
pid /run/backend.pid;
events {}
http {
  access_log off;
  server { listen 127.0.0.1:8080; return 200 "${name}\\n"; }
}
`;

const BACKEND_UNIT = `[Service]
ExecStart=/usr/sbin/nginx -c /etc/backend.conf
`;

/** Starts the backend. nginx is configured but neither enabled nor started. */
export async function installWebSite(host: BootedHost): Promise<void> {
  await host.write("/etc/nginx/sites-available/default", PROXY);
  await host.write("/etc/backend.conf", backendConf(host.name));
  await host.write("/etc/systemd/system/backend.service", BACKEND_UNIT);
  await host.shell(`set -e
    truncate --size=1G /var/www/download
    sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf
    ${ADD_BACKEND_HOSTNAME_COMMAND}
    systemctl add-wants multi-user.target backend
    systemctl start backend`);
}

/** Stops nginx, and selects the backend for its next start. */
export async function resetWebSite(host: BootedHost, sharesBackend: boolean): Promise<void> {
  await host.shell(`set -e
    systemctl stop nginx
    systemctl start backend
    ${REMOVE_BACKEND_HOSTNAME_COMMAND}
    echo ${sharesBackend ? GATEWAY : "127.0.0.1"} ${BACKEND_NAME} >>/etc/hosts`);
}

/** Starts the shared backend beside the client. It runs until the lab closes. */
export function startSharedBackend(lab: BootedLab): void {
  const command = scriptCommand(import.meta.resolve("./backend_process.ts"), GATEWAY);
  void runLabCommand(lab.client.enter(command));
}

export const setSharedBackend = (lab: BootedLab, settings: string): Promise<unknown> =>
  runOrThrow(
    lab.client.enter(["curl", "-fsS", "--noproxy", "*", `http://${GATEWAY}:8080/set?${settings}`]),
  );
