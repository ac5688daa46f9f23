/**
 * The same sites for each server: `www` on HTTP and HTTPS, `shop` on its own port, and the home page
 * of the virtual IP, which hb checks.
 */
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { SITE_NAME } from "../hosts/sites.ts";
import type { Service } from "../services/service.ts";
import { APACHE, HAPROXY, NGINX } from "../services/web.ts";

/** HAProxy finds the key by this suffix. */
export const [CERTIFICATE, KEY] = ["/etc/ssl/private/www.pem", "/etc/ssl/private/www.pem.key"];
export const SHOP_PORT = 8081;
export const DOCUMENT_ROOT = "/srv/home";

/** The parts that `growth.ts` adds: a backend, a site with its own certificate, and a second service. */
export const APP_PORT = 8000;
export const BLOG = { port: 8443, certificate: "/etc/ssl/private/blog.pem" } as const;
export const SECOND = { address: SERVICE_ADDRESS.replace(/\d+$/, "101"), port: 8083 } as const;

/** The server's second virtual IP, in the shape that has one. */
export const FOLLOWER_ADDRESS = SERVICE_ADDRESS.replace(/\d+$/, "102");

export interface Server {
  readonly service: Service;
  /** Also the name of hb's resource, and of the directory in /etc. */
  readonly unit: string;
  /** Does the work of the package's installation script. */
  readonly install?: string;
  readonly file: string;
  /** The file's text. The pages are part of it, so a client sees which version is loaded. */
  readonly sites: (page: string, hasBackend: boolean) => string;
  readonly blog: string;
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
    sites: (page, hasBackend) => `server {
  listen 80;
  listen 443 ssl;
  server_name ${SITE_NAME};
  ssl_certificate ${CERTIFICATE};
  ssl_certificate_key ${KEY};
  return 200 "${page} page";
}
server {
  listen 80;
  server_name ${SERVICE_ADDRESS};
  location / { ${
    hasBackend ? `proxy_pass http://127.0.0.1:${APP_PORT}` : `root ${DOCUMENT_ROOT}`
  }; }
}\n`,
    blog: `server {
  listen ${BLOG.port} ssl;
  ssl_certificate ${BLOG.certificate};
  ssl_certificate_key ${BLOG.certificate}.key;
  return 200 "blog page";
}\n`,
    siteOn: (port, page) => `server { listen ${port}; return 200 "${page} page"; }\n`,
    breakPages:
      `s/return 200/return 503/; s/server_name ${SITE_NAME}/& ${SERVICE_ADDRESS} 127.0.0.1/`,
  },
  haproxy: {
    service: HAPROXY,
    unit: "haproxy",
    file: "/etc/haproxy/haproxy.cfg",
    sites: (page, hasBackend) => `global
  maxconn 200
defaults
  mode http
  timeout client 30s
  timeout connect 5s
  timeout server 30s
backend app
  server app 127.0.0.1:${APP_PORT}
frontend www
  bind :80
  bind :443 ssl crt ${CERTIFICATE}
  ${haproxyPage(page)} unless { hdr(host) ${SERVICE_ADDRESS} }
  ${hasBackend ? "default_backend app" : haproxyPage("home")}\n`,
    blog: `frontend blog\n  bind :${BLOG.port} ssl crt ${BLOG.certificate}\n  ${
      haproxyPage("blog")
    }\n`,
    siteOn: (port, page) => `frontend ${page}\n  bind :${port}\n  ${haproxyPage(page)}\n`,
    breakPages: "s/status 200/status 503/",
  },
  apache: {
    service: APACHE,
    unit: "apache2",
    install: "a2enmod mpm_event authz_core alias dir mime ssl proxy_http; a2ensite 000-default",
    file: "/etc/apache2/sites-enabled/www.conf",
    sites: (page, hasBackend) => `<VirtualHost *:80>
ServerName ${SITE_NAME}
${apachePage(page)}
</VirtualHost>
<VirtualHost *:443>
ServerName ${SITE_NAME}
SSLEngine on
SSLCertificateFile ${CERTIFICATE}
SSLCertificateKeyFile ${KEY}
${apachePage(page)}
</VirtualHost>
<VirtualHost *:80>
  ServerName ${SERVICE_ADDRESS}
  ${hasBackend ? `ProxyPass / http://127.0.0.1:${APP_PORT}/` : `DocumentRoot ${DOCUMENT_ROOT}`}
  <Location />
    Require all granted
  </Location>
</VirtualHost>\n`,
    blog: `Listen ${BLOG.port} https
<VirtualHost *:${BLOG.port}>
SSLEngine on
SSLCertificateFile ${BLOG.certificate}
SSLCertificateKeyFile ${BLOG.certificate}.key
${apachePage("blog")}
</VirtualHost>\n`,
    siteOn: (port, page) =>
      `Listen ${port}\n<VirtualHost *:${port}>\n${apachePage(page)}\n</VirtualHost>\n`,
    breakPages: "s/Redirect 200/Redirect 503/; s/^ServerName.*/&\\nServerAlias */",
  },
} satisfies Record<string, Server>;
