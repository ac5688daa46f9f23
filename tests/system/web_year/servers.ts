/** The same two sites for each server: `www` on HTTP and HTTPS, and `shop` on its own port. */
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { SITE_NAME } from "../hosts/sites.ts";
import type { Service } from "../services/service.ts";
import { APACHE, HAPROXY, NGINX } from "../services/web.ts";

/** HAProxy finds the key by this suffix. */
export const [CERTIFICATE, KEY] = ["/etc/ssl/private/www.pem", "/etc/ssl/private/www.pem.key"];
export const SHOP_PORT = 8081;

export interface Server {
  readonly service: Service;
  /** Also the name of hb's resource, and of the directory in /etc. */
  readonly unit: string;
  /** Does the work of the package's installation script. */
  readonly install?: string;
  readonly file: string;
  /** The file's text. The pages are part of it, so a client sees which version is loaded. */
  readonly sites: (page: string) => string;
  /** The text of one more site. */
  readonly siteOn: (port: number, page: string) => string;
  /** A sed script after which the file is valid, but every page has the status 503, also the one that hb checks. */
  readonly breakPages: string;
}

const apachePage = (page: string): string => `Redirect 200 /\nErrorDocument 200 "${page} page"`;
const haproxyPage = (page: string): string =>
  `http-request return status 200 content-type text/plain string "${page} page"`;

export const SERVERS = {
  nginx: {
    service: NGINX,
    unit: "nginx",
    file: "/etc/nginx/conf.d/www.conf",
    sites: (page) =>
      `server {
  listen 80;
  listen 443 ssl;
  server_name ${SITE_NAME};
  ssl_certificate ${CERTIFICATE};
  ssl_certificate_key ${KEY};
  return 200 "${page} page";
}\n`,
    siteOn: (port, page) => `server { listen ${port}; return 200 "${page} page"; }\n`,
    breakPages: `s/return 200/return 503/; s/server_name/& ${SERVICE_ADDRESS} 127.0.0.1/`,
  },
  haproxy: {
    service: HAPROXY,
    unit: "haproxy",
    file: "/etc/haproxy/haproxy.cfg",
    sites: (page) =>
      `global
  maxconn 200
defaults
  mode http
  timeout client 30s
frontend www
  bind :80
  bind :443 ssl crt ${CERTIFICATE}
  ${haproxyPage(page)}\n`,
    siteOn: (port, page) => `frontend ${page}\n  bind :${port}\n  ${haproxyPage(page)}\n`,
    breakPages: "s/status 200/status 503/",
  },
  apache: {
    service: APACHE,
    unit: "apache2",
    install: "a2enmod mpm_event authz_core alias dir mime ssl; a2ensite 000-default",
    file: "/etc/apache2/sites-enabled/www.conf",
    sites: (page) =>
      `<VirtualHost *:80>
ServerName ${SITE_NAME}
${apachePage(page)}
</VirtualHost>
<VirtualHost *:443>
ServerName ${SITE_NAME}
SSLEngine on
SSLCertificateFile ${CERTIFICATE}
SSLCertificateKeyFile ${KEY}
${apachePage(page)}
</VirtualHost>\n`,
    siteOn: (port, page) =>
      `Listen ${port}\n<VirtualHost *:${port}>\n${apachePage(page)}\n</VirtualHost>\n`,
    breakPages: "s/Redirect 200/Redirect 503/; s/^ServerName.*/&\\nServerAlias */",
  },
} satisfies Record<string, Server>;
