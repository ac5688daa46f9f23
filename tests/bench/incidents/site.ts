/**
 * The web site of the incident benchmark. On each host, nginx forwards requests to a local backend
 * server, which it looks up by host name. The backend responds with the name of its host. No
 * cluster manager controls the backend.
 */
import type { BootedHost } from "../../support/lab/booted_host.ts";

const BACKEND_NAME = "backend.test";

export const ADD_BACKEND_HOSTNAME_COMMAND = `echo 127.0.0.1 ${BACKEND_NAME} >>/etc/hosts`;
export const REMOVE_BACKEND_HOSTNAME_COMMAND = `sed -i /${BACKEND_NAME}/d /etc/hosts`;

const PROXY = `server {
  listen 80;
  access_log off;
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
    sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf
    ${ADD_BACKEND_HOSTNAME_COMMAND}
    systemctl add-wants multi-user.target backend
    systemctl start backend`);
}
