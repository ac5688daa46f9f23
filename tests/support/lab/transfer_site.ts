/**
 * The web site for `transfers.ts`. Port 80 closes each connection after one transfer, and passes
 * /app to the lab's client. Ports 8080 and 8443 keep connections open, and pass requests to an
 * application on the same node, which is an ordinary enabled unit.
 */
import type { BootedHost } from "./booted_host.ts";
import { GATEWAY } from "./nmcli.ts";

const PEM = "/etc/ssl/site.pem";

const NGINX = `server {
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
server {
  listen 8080; listen [::]:8080; listen 8443 ssl http2; listen [::]:8443 ssl http2;
  ssl_certificate ${PEM}; ssl_certificate_key ${PEM};
  access_log off;
  location / { proxy_pass http://127.0.0.1:9000; }
}
`;

const HAPROXY = `defaults
  mode http
  timeout connect 5s
  timeout client 50s
  timeout server 50s
listen once
  bind :80
  option httpclose
  http-request set-header x-node %H
  http-after-response set-header x-node %H
  http-request return content-type text/plain lf-string %H unless { path_beg /app }
  server far ${GATEWAY}:8080
listen busy
  bind :8080
  bind :8443 ssl crt ${PEM} alpn h2
  server near 127.0.0.1:9000
`;

/** Answers a POST after 200 ms with the node's name. */
const APPLICATION = `import http.server, socket, time
class Post(http.server.BaseHTTPRequestHandler):
  protocol_version = "HTTP/1.1"
  def do_POST(self):
    self.rfile.read(int(self.headers["content-length"])); time.sleep(0.2)
    self.send_response(200); self.send_header("x-node", socket.gethostname())
    self.send_header("content-length", "0"); self.end_headers()
  def log_message(self, *_): pass
http.server.ThreadingHTTPServer(("127.0.0.1", 9000), Post).serve_forever()
`;

const UNIT = `[Service]
ExecStart=/usr/bin/python3 /opt/application.py
[Install]
WantedBy=multi-user.target
`;

const CONFIGURATIONS = {
  nginx: ["/etc/nginx/sites-available/default", NGINX],
  haproxy: ["/etc/haproxy/haproxy.cfg", HAPROXY],
} as const;

export type Proxy = keyof typeof CONFIGURATIONS;

/** Returns the site's certificate, which is valid for `addresses`. */
export async function installTransferSite(
  hosts: readonly BootedHost[],
  proxy: Proxy,
  addresses: readonly string[],
): Promise<string> {
  const pem = await hosts[0]!.shell(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 \
    -nodes -keyout - -subj /CN=site -addext basicConstraints=CA:FALSE \
    -addext subjectAltName=${addresses.map((one) => `IP:${one}`)} 2>/dev/null`);
  const [path, text] = CONFIGURATIONS[proxy];
  await Promise.all(hosts.map(async (host) => {
    await host.write(PEM, pem);
    await host.write(path, text);
    await host.write("/opt/application.py", APPLICATION);
    await host.write("/etc/systemd/system/application.service", UNIT);
    await host.shell(`set -e; systemctl enable --now application
      firewall-cmd --add-port=8080-8443/tcp; firewall-cmd --permanent --add-port=8080-8443/tcp`);
  }));
  return pem.slice(pem.indexOf("-----BEGIN CERTIFICATE"));
}
