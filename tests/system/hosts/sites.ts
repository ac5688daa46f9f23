/** Web servers and proxies that need different health checks. All forward to one application. */
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";

export const SITE_NAME = "wiki.example.org";
/** Contains the certificate and its key. */
export const PEM = "/etc/ssl/private/wiki.pem";
export const APPLICATION = "127.0.0.1:7000";

export interface Site {
  readonly unit: string;
  readonly files: Readonly<Record<string, string>>;
  /** A script that runs after the files are written. */
  readonly prepare?: string;
  /** The arguments of curl with which a client gets the page. */
  readonly request: string;
  /** Parts of the output of `hb setup`. */
  readonly plan: readonly string[];
  readonly opened: string;
  readonly isWeak?: true;
}

const CERTIFICATE = `ssl_certificate_key ${PEM};\nssl_certificate ${PEM};`;
const FORWARD = `location / { proxy_pass http://${APPLICATION}; }`;
const [HTTP, HTTPS] = [`http://${SITE_NAME}/`, `https://${SITE_NAME}/`];
const [HTTP_CHECK, HTTPS_CHECK] = ['http = "http://[vip]/"', 'http = "https://[vip]/"'];

const nginxFile = (block: string, ...servers: readonly string[]): string =>
  `events {}\npid /run/nginx.pid;\n${block} {\n${
    servers.map((one) => `server { ${one} }\n`).join("")
  }}\n`;

const nginx = (...servers: readonly string[]): Pick<Site, "unit" | "files"> => ({
  unit: "nginx",
  files: { "/etc/nginx/nginx.conf": nginxFile("http", ...servers) },
});

export const PLAIN: Site = {
  ...nginx(`listen 80; ${FORWARD}`),
  request: HTTP,
  plan: [HTTP_CHECK],
  opened: "80/tcp",
};

export const REDIRECT: Site = {
  ...nginx("listen 80; return 308 https://$host/;", `listen 443 ssl; ${CERTIFICATE} ${FORWARD}`),
  request: HTTPS,
  plan: [HTTPS_CHECK],
  opened: "80/tcp 443/tcp",
};

const INIT_SCRIPT = `#!/bin/sh
### BEGIN INIT INFO
# Provides: nginx
# Default-Start: 3 5
# Default-Stop: 0 6
### END INIT INFO
home=/usr/local/web
DAEMON="$home/nginx"
if [ "$1" = start ]; then
  $DAEMON -c $home/main.conf
else
  $DAEMON -c $home/main.conf -s stop
fi
`;

export const INIT_SCRIPT_SITE: Site = {
  ...PLAIN,
  files: {
    "/etc/init.d/nginx": INIT_SCRIPT,
    "/usr/local/web/main.conf": nginxFile("http", `listen 80; ${FORWARD}`),
  },
  prepare: `mv /usr/sbin/nginx /usr/local/web; chmod 755 /etc/init.d/nginx
    rm /lib/systemd/system/nginx.service; systemctl daemon-reload`,
  plan: [
    'preflight = ["/usr/local/web/nginx", "-t", "-c", "/usr/local/web/main.conf"]',
    'compare = ["/usr/local/web/main.conf"',
    'on_drain = ["/usr/local/web/nginx", "-s", "reload", "-c", "/usr/local/web/main.conf"]',
  ],
};

const DEFAULT_PAGE = "listen 80 default_server; return 200 default;";
const RETIRED = "server_name old.example.org; listen 80; return 502;";

/** The other names come first, and none of them is a site. */
const withOtherNames = (...servers: readonly string[]): Pick<Site, "unit" | "files"> => ({
  unit: "nginx",
  files: {
    "/etc/nginx/nginx.conf": nginxFile(
      "http",
      DEFAULT_PAGE,
      RETIRED,
      "server_name empty.example.org; listen 80; root /nowhere;",
      ...servers,
    ),
  },
});

export const NO_NAMED_SITE: Site = { ...PLAIN, ...withOtherNames() };

export const NAMED_SITE: Site = {
  ...PLAIN,
  ...withOtherNames(`server_name ${SITE_NAME}; listen 80; ${FORWARD}`),
  plan: [HTTP_CHECK, `host = "${SITE_NAME}"`],
};

export const tcpProxy = (backend: string): Site => ({
  ...PLAIN,
  unit: "haproxy",
  files: {
    "/etc/haproxy/haproxy.cfg": `listen wiki
  bind *:80
  server local ${APPLICATION}
listen database
  bind *:5432
  mode tcp
  server far ${backend}:5432
`,
  },
});

export const SITES: Readonly<Record<string, Site>> = {
  "plain HTTP": PLAIN,
  "a redirect to HTTPS": REDIRECT,
  "only a named host": {
    ...nginx(
      "listen 443 ssl; ssl_reject_handshake on;",
      `server_name ${SITE_NAME}; listen 443 ssl; ${CERTIFICATE} ${FORWARD}`,
    ),
    request: HTTPS,
    plan: [HTTPS_CHECK, `host = "${SITE_NAME}"`],
    opened: "443/tcp",
  },
  "client certificates": {
    ...nginx(
      `listen 443 ssl; ssl_verify_client on; ssl_client_certificate ${PEM}; ${CERTIFICATE} ${FORWARD}`,
    ),
    request: `--cert wiki.pem ${HTTPS}`,
    plan: [HTTPS_CHECK, "400]"],
    opened: "443/tcp",
    isWeak: true,
  },
  "the PROXY protocol": {
    ...nginx(`listen 80 proxy_protocol; ${FORWARD}`),
    request: `--haproxy-protocol ${HTTP}`,
    plan: ['tcp = "[vip]:80"'],
    opened: "80/tcp",
    isWeak: true,
  },
  "a stream on a port that only the client may use": {
    unit: "nginx",
    files: {
      "/etc/nginx/nginx.conf": "load_module /usr/lib/nginx/modules/ngx_stream_module.so;\n" +
        nginxFile("stream", `listen 5100; proxy_pass ${APPLICATION};`),
    },
    prepare: "firewall-cmd --add-rich-rule=" +
      '"rule family=ipv4 source address=$client port port=5100 protocol=tcp accept"',
    request: `http://${SITE_NAME}:5100/`,
    plan: ['http = "http://[vip]:5100/"'],
    opened: "",
  },
  "a socket on the virtual IP": { ...PLAIN, ...nginx(`listen ${SERVICE_ADDRESS}:80; ${FORWARD}`) },
  "HAProxy": {
    ...REDIRECT,
    unit: "haproxy",
    files: {
      "/etc/haproxy/haproxy.cfg": `defaults
  mode http
frontend clear
  bind *:80
  redirect scheme https
listen wiki
  bind *:443 ssl crt ${PEM}
  server local ${APPLICATION}
`,
    },
  },
  "Apache": {
    ...REDIRECT,
    unit: "apache2",
    files: {
      "/etc/apache2/sites-enabled/wiki.conf": `<VirtualHost _default_:443>
ProxyPass / http://${APPLICATION}/
SSLCertificateFile ${PEM}
SSLEngine on
</VirtualHost>
<VirtualHost _default_:80>
RedirectPermanent / ${HTTPS}
</VirtualHost>
`,
    },
    prepare: "a2enmod mpm_event authz_core alias proxy_http ssl",
  },
  // This site removes the packaged nginx, so it comes last.
  "an init script": INIT_SCRIPT_SITE,
};
