/** Web servers and a proxy, with curl as the client. */
import type { Service } from "./service.ts";

/** Each node's page is its host name. */
export const FETCH_PAGE = "curl -q -fsS --noproxy '*' http://$address/ | grep -x 'n[12]'";

const WRITE_PAGE = "hostname >/var/www/html/index.html";

export const NGINX: Service = {
  title: "nginx",
  options: "--service nginx --stateless",
  kind: "stateless",
  packages: ["nginx-light"],
  process: "nginx",
  unit: "nginx",
  request: FETCH_PAGE,
  async start(pair) {
    await pair.shell(`${WRITE_PAGE}; systemctl enable --now nginx`);
  },
};

export const HAPROXY: Service = {
  title: "HAProxy",
  options: "--service haproxy --stateless --check http --port 80",
  kind: "stateless",
  packages: ["haproxy", "nginx-light"],
  process: "haproxy",
  unit: "haproxy",
  request: FETCH_PAGE,
  async start(pair) {
    await pair.write(
      "/etc/nginx/sites-available/default",
      "server { listen 127.0.0.1:8080; root /var/www/html; }\n",
    );
    await pair.shell(`${WRITE_PAGE}
      printf 'listen site\\n  bind :80\\n  server backend 127.0.0.1:8080\\n' >>/etc/haproxy/haproxy.cfg
      systemctl enable --now nginx haproxy`);
  },
};

export const APACHE: Service = {
  title: "Apache",
  options: "--service apache2 --stateless",
  kind: "stateless",
  packages: ["apache2"],
  process: "apache2",
  unit: "apache2",
  request: FETCH_PAGE,
  async start(pair) {
    await pair.shell(`${WRITE_PAGE}
      a2enmod mpm_event authz_core dir mime
      a2ensite 000-default
      systemctl enable --now apache2`);
  },
};
