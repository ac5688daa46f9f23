/**
 * The web site of the incident benchmark. On each host, a proxy forwards `/` to a backend that it
 * looks up by name: a local one, which responds with the name of its host, or a shared one. No
 * cluster manager controls a backend.
 */
import { runLabCommand, runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { until } from "../../../src/cli/demo/lab/until.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { GATEWAY } from "../../support/lab/nmcli.ts";
import { scriptCommand } from "../../support/lab/script_command.ts";
import { BACKEND_NAME, LOCAL_PAGES, type Proxy } from "./proxies.ts";

/** While this file exists, the local backend fails a random quarter of its requests. */
export const FLAKY_MARK = "/run/flaky";

export const ADD_BACKEND_HOSTNAME_COMMAND = `echo 127.0.0.1 ${BACKEND_NAME} >>/etc/hosts`;
export const REMOVE_BACKEND_HOSTNAME_COMMAND = `sed -i /${BACKEND_NAME}/d /etc/hosts`;

const backendConf = (name: string): string => `daemon off;
master_process off;
pid /run/backend.pid;
events {}
http {
  access_log off;
  split_clients $request_id $mark { 25% ${FLAKY_MARK}; * /nonexistent; }
  server {
  listen 127.0.0.1:8080;
  ${LOCAL_PAGES}
  location / { if (-e $mark) { return 502; } return 200 "${name}\\n"; }
  }
}
`;

const BACKEND_UNIT = `[Service]
ExecStart=/usr/sbin/nginx -c /etc/backend.conf
`;

/** Starts the backend. The proxy is configured but neither enabled nor started. */
export async function installWebSite(host: BootedHost, proxy: Proxy): Promise<void> {
  await host.write(proxy.file, proxy.text);
  await host.write("/etc/backend.conf", backendConf(host.name));
  await host.write("/etc/systemd/system/backend.service", BACKEND_UNIT);
  await host.shell(`set -e
    ${proxy.script}
    truncate --size=1G /var/www/download
    sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf
    ${ADD_BACKEND_HOSTNAME_COMMAND}
    systemctl add-wants multi-user.target backend
    systemctl start backend`);
}

/** Stops the proxy, and selects the backend for its next start. */
export async function resetWebSite(
  host: BootedHost,
  proxy: Proxy,
  sharesBackend: boolean,
): Promise<void> {
  await host.shell(`set -e
    systemctl stop ${proxy.name}
    systemctl start backend
    ${REMOVE_BACKEND_HOSTNAME_COMMAND}
    echo ${sharesBackend ? GATEWAY : "127.0.0.1"} ${BACKEND_NAME} >>/etc/hosts`);
}

/** Starts the shared backend beside the client. It runs until the lab closes. */
export async function startSharedBackend(lab: BootedLab): Promise<void> {
  const command = scriptCommand(import.meta.resolve("./backend_process.ts"), GATEWAY);
  void runLabCommand(lab.client.enter(command));
  const responds = (): Promise<boolean> => setSharedBackend(lab, "").then(() => true, () => false);
  await until("the shared backend responds", 30_000, responds);
}

export const setSharedBackend = (lab: BootedLab, settings: string): Promise<unknown> =>
  runOrThrow(
    lab.client.enter(["curl", "-fsS", "--noproxy", "*", `http://${GATEWAY}:8080/set?${settings}`]),
  );
