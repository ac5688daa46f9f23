/**
 * The same three sites on each server. `shop` needs a backend. `assets` shares its virtual IP, and
 * `blog` has its own; both need only the server.
 */
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { labAddress } from "../hosts/ssh_access.ts";
import { BIND } from "../services/dns.ts";

export const SITES = {
  shop: SERVICE_ADDRESS,
  assets: SERVICE_ADDRESS,
  blog: labAddress(201),
} as const;
export type Site = keyof typeof SITES;

export interface Request {
  readonly site: Site;
  readonly address: string;
}

export interface Server {
  readonly unit: string;
  readonly packages: readonly string[];
  /** The main configuration file, and a valid addition to it that listens on `BUSY_PORT`. */
  readonly file: string;
  readonly listener: string;
  readonly files: Readonly<Record<string, string>>;
  /** Starts the sites, as they run without a manager. */
  readonly start: string;
  /** The manual's commands. */
  readonly setUp: string;
  /** A client's script that sends the requests concurrently, and prints the index of each success. */
  readonly visit: (requests: readonly Request[]) => string;
}

export const BUSY_PORT = 9100;
/** Each host has a small disk here. */
export const LOGS = "/var/log/nginx";
/** The most connections that a web server takes. */
export const POOL = 50;
/** A client waits this long, so a slow site counts as served. */
const PATIENCE_SECONDS = 8;

/**
 * The application `shop` and its backend `db`. The application resolves the backend's name once,
 * and cannot start without it. The file /etc/NAME.env selects a release.
 */
const APP = `use IO::Socket::INET;
my ($port, $backend) = @ARGV;
$SIG{CHLD} = $SIG{PIPE} = "IGNORE";
die "bad release" if $ENV{CRASH};
sleep $ENV{WARM_UP};
$backend &&= (IO::Socket::INET->new($backend) or die "no backend")->peerhost . ":9000";
my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$port", Listen => 99, ReuseAddr => 1) or die;
while (1) {
  my $client = $server->accept or next;
  next if !$ENV{SERIAL} && fork;
  while (<$client>) { sleep 25 if m{GET /report}; last if /^\\r?$/ }
  sleep $ENV{DELAY};
  my $status = $ENV{STATUS} || 200;
  if ($backend) {
    my $db = IO::Socket::INET->new($backend);
    $status = 503 unless $db and print $db "\\n" and <$db>;
  }
  print $client "HTTP/1.0 $status Status\\r\\nContent-Length: 0\\r\\n\\r\\n";
  $ENV{SERIAL} ? close $client : exit;
}
`;

const unitFile = (name: string, command: string): Record<string, string> => ({
  [`/etc/${name}.env`]: "",
  [`/etc/systemd/system/${name}.service`]: `[Service]
EnvironmentFile=/etc/${name}.env
ExecStart=${command}
Restart=on-failure
RestartSec=2
[Install]
WantedBy=multi-user.target\n`,
});

export const ADD_NAMES = "echo 127.0.0.1 app.test db.test >>/etc/hosts";
export const awaitPort = (port: number): string =>
  `timeout 60 sh -c 'until ss -Hltn sport = ${port} | grep -q .; do sleep 0.2; done'`;

const URLS: Readonly<Record<Site, string>> = {
  shop: "http://shop.test/",
  assets: "http://shop.test/assets/index.html",
  blog: "http://blog.test/blog/index.html",
};

const setUp = (unit: string, options = ""): string =>
  `/opt/hb setup n1 n2 --vip ${SITES.shop} --service ${unit} --stateless ${options} --yes`;
const addBlog = (unit: string, options = ""): string =>
  `hb service add --vip ${SITES.blog} --service ${unit} --stateless --name blog ${options} --yes`;

function webServer(
  unit: string,
  { packages, file, text, listener, install = "", blogOptions }:
    & Pick<Server, "packages" | "file" | "listener">
    & { text: string; install?: string; blogOptions?: string },
): Server {
  return {
    unit,
    packages,
    file,
    listener,
    files: {
      [file]: text,
      "/opt/app": APP,
      ...unitFile("db", "/usr/bin/perl /opt/app 9000"),
      ...unitFile("shop", "/usr/bin/perl /opt/app 8000 db.test:9000"),
    },
    start: `${ADD_NAMES}
      for site in assets blog; do mkdir -p /srv/$site; echo $site >/srv/$site/index.html; done
      ${install}
      systemctl start db; ${awaitPort(9000)}
      systemctl enable --now shop ${unit}; ${awaitPort(8000)}`,
    setUp: `${setUp(unit, `--url ${URLS.shop}`)}
      hb service add --vip ${SITES.shop} --service shop --stateless --yes
      ${addBlog(unit, blogOptions)}`,
    visit: (requests) =>
      "curl -q --parallel --parallel-immediate --no-progress-meter " +
      requests.map((
        { site, address },
        at,
      ) => `-fs --noproxy '*' -m ${PATIENCE_SECONDS} -o /dev/null -w '${at} %{exitcode}\\n' \
          --connect-to ::${address}: ${URLS[site]}`).join(" --next ") + " | sed -n 's/ 0$//p'",
  };
}

const ANSWER = "192.0.2.80";
const ZONE = `$TTL 0\n@ SOA @ hostmaster 1 3600 600 86400 0\n@ NS @\n@ A ${ANSWER}\n`;
const zone = (site: Site): string =>
  `zone "${site}.test" { type primary; file "/etc/bind/db.${site}"; };\n`;

export const SERVERS = {
  nginx: webServer("nginx", {
    packages: ["nginx-light"],
    file: "/etc/nginx/nginx.conf",
    text: `user www-data;
pid /run/nginx.pid;
events { worker_connections ${POOL}; }
http {
  server {
    listen 80;
    server_name shop.test;
    location / { proxy_pass http://app.test:8000; }
    location /assets/ { root /srv; }
  }
  server { listen 80; server_name blog.test; root /srv; }
  # more
}\n`,
    listener: `server { listen ${BUSY_PORT}; }`,
  }),
  httpd: webServer("apache2", {
    packages: ["apache2"],
    install: "a2enmod mpm_event authz_core dir mime proxy_http",
    // The other servers' blogs keep the default check.
    blogOptions: `--url ${URLS.blog}`,
    file: "/etc/apache2/sites-enabled/sites.conf",
    text: `ServerName localhost
StartServers 1
MaxRequestWorkers ${POOL}
<Directory /srv>
  Require all granted
</Directory>
<VirtualHost *:80>
  ServerName shop.test
  DocumentRoot /srv
  ProxyPass /assets/ !
  ProxyPass / http://app.test:8000/ retry=0
</VirtualHost>
<VirtualHost *:80>
  ServerName blog.test
  DocumentRoot /srv
</VirtualHost>
# more\n`,
    listener: `Listen ${BUSY_PORT}`,
  }),
  haproxy: webServer("haproxy", {
    packages: ["haproxy", "socat"],
    file: "/etc/haproxy/haproxy.cfg",
    text: `global
  maxconn ${POOL}
  stats socket /run/haproxy.sock level admin
defaults
  mode http
  retries 0
  timeout client 1m
  timeout connect 5s
  timeout server 1m
frontend sites
  bind :80
  http-request return status 200 content-type text/html file /srv/blog/index.html if { hdr(host) blog.test }
  http-request return status 200 content-type text/html file /srv/assets/index.html if { path_beg /assets/ }
  default_backend shop
backend shop
  balance first
  server app app.test:8000
# more\n`,
    listener: `listen stats\\n  bind :${BUSY_PORT}`,
  }),
  bind: {
    unit: "named",
    packages: BIND.packages,
    file: "/etc/bind/named.conf",
    listener: `statistics-channels { inet 127.0.0.1 port ${BUSY_PORT}; };`,
    files: {
      "/etc/bind/named.conf": `options {
  directory "/var/cache/bind";
  notify no;
  dnssec-validation no;
  forward only;
  forwarders { 127.0.0.1 port 9000; };
};
${zone("assets")}${zone("blog")}# more\n`,
      "/etc/db.conf": `options {
  listen-on port 9000 { 127.0.0.1; };
  listen-on-v6 { none; };
  pid-file none;
  session-keyfile none;
  recursion no;
  notify no;
  dnssec-validation no;
};
controls { };
${zone("shop")}`,
      ...Object.fromEntries(Object.keys(SITES).map((site) => [`/etc/bind/db.${site}`, ZONE])),
      ...unitFile("db", "/usr/sbin/named -f -n 1 -c /etc/db.conf"),
    },
    start: `useradd --system bind
      install -d -o bind /var/cache/bind
      systemd-tmpfiles --create named.conf
      rndc-confgen -a -u bind
      systemctl start db; ${awaitPort(9000)}
      systemctl enable --now named`,
    setUp: `${setUp("named", "--url dns:shop.test")}\n${addBlog("named")}`,
    visit: (requests) =>
      requests.map((
        { site, address },
        at,
      ) => `dig -r +short +tries=1 +time=${PATIENCE_SECONDS} @${address} ${site}.test |
          grep -qFx ${ANSWER} && echo ${at} &`).join("\n") + "\nwait",
  },
} satisfies Record<string, Server>;

export type ServerName = keyof typeof SERVERS;
