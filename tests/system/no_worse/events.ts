/** What happens to a host, and how an administrator who knows no manager repairs it. */
import {
  ADD_NAMES,
  awaitPort,
  BUSY_PORT,
  LOGS,
  POOL,
  type ServerName,
  type Site,
} from "./servers.ts";

/** The scripts have the variables `unit`, `file` and `listener` of the server. */
export interface Event {
  readonly apply: string;
  readonly repair?: string;
  /** A plain host must fail to serve this site, which shows that the event has an effect. */
  readonly breaks?: Site;
  /** Without it, the event applies to every server. */
  readonly servers?: readonly ServerName[];
  /** Each server reacts in its own way, so the gate plays the event on all of them. */
  readonly differs?: true;
  /** The gate applies it to both hosts at the same moment. */
  readonly isShared?: true;
  /** The script is a client's, so it must also succeed under hb. */
  readonly isClient?: true;
  /** The seconds for which to watch it, if hb's reactions take longer than usual. */
  readonly seconds?: number;
}

const WEB: readonly ServerName[] = ["nginx", "httpd", "haproxy"];

const start = (unit: string): string => `systemctl reset-failed; systemctl start ${unit}`;
const restart = (unit: string): string => `systemctl reset-failed; systemctl restart ${unit}`;
/** A failed reload is part of the event, and httpd does not survive one. */
const RELOAD = "systemctl reload $unit || true";
const LOAD = "systemctl reset-failed; systemctl reload-or-restart $unit || systemctl restart $unit";

const release = (unit: string, setting: string): Event => ({
  apply: `echo ${setting} >>/etc/${unit}.env; ${restart(unit)}`,
  repair: `sed -i /${setting}/d /etc/${unit}.env; ${restart(unit)}`,
  servers: WEB,
});

/** Inserts lines into the server's file, and removes them again. */
const insert = (name: string, lines: string): string =>
  `sed -i "s/# more/# ${name}\\n${lines}\\n# end ${name}\\n&/" $file`;
const remove = (name: string): string => `sed -i '/# ${name}/,/# end ${name}/d' $file`;

const background = (name: string, perl: string): string =>
  `systemd-run --collect --unit=${name} perl -MIO::Socket::INET -e '${perl}; sleep'`;
const end = (name: string): string => `systemctl stop ${name}`;

const signal = (name: string, unit: string): string =>
  `systemctl kill --signal=${name} ${unit} || true`;

const PROGRAM = "/usr/sbin/$unit";
const REPLACE_PROGRAM = `cp -p ${PROGRAM} ${PROGRAM}.new; mv ${PROGRAM}.new ${PROGRAM}`;

const haproxy = (command: string): string => `echo ${command} | socat - /run/haproxy.sock || true`;

export const EVENTS: Readonly<Record<string, Event>> = {
  "release-crashes": { ...release("shop", "CRASH=1"), breaks: "shop" },
  "release-errs": { ...release("shop", "STATUS=500"), breaks: "shop" },
  "release-warms-up": { ...release("shop", "WARM_UP=8"), breaks: "shop" },
  "release-lacks-page": {
    apply: "mv /srv/blog /srv/old",
    repair: "mv /srv/old /srv/blog",
    breaks: "blog",
    servers: ["httpd"],
  },
  "stop-app": { apply: "systemctl stop shop", repair: start("shop"), breaks: "shop", servers: WEB },

  "stop-server": { apply: "systemctl stop $unit", repair: start("$unit"), breaks: "blog" },
  "kill-server": { apply: signal("KILL", "$unit"), repair: start("$unit") },
  "freeze-server": {
    apply: signal("STOP", "$unit"),
    repair: signal("CONT", "$unit"),
    breaks: "blog",
  },

  "reload-typo": {
    apply: `${insert("typo", "mistyped")}; ${RELOAD}`,
    repair: `${remove("typo")}; ${LOAD}`,
  },
  // The syntax test passes, because it binds no port.
  "reload-busy-port": {
    apply: `${
      background(
        "exporter",
        `my $s = IO::Socket::INET->new(LocalPort => ${BUSY_PORT}, Listen => 9)`,
      )
    }
      ${awaitPort(BUSY_PORT)}; ${insert("port", "$listener")}; ${RELOAD}`,
    repair: `${end("exporter")}; ${remove("port")}; ${LOAD}`,
    differs: true,
  },
  "reload-bad-zone": {
    apply: "echo mistyped >>/etc/bind/db.blog; rndc reload || true",
    repair: `sed -i /mistyped/d /etc/bind/db.blog; ${LOAD}`,
    servers: ["bind"],
  },

  "upgrade": {
    apply: `${REPLACE_PROGRAM}; systemctl daemon-reload; systemctl try-restart $unit || true`,
    repair: start("$unit"),
  },
  // The package stops the server before it unpacks the files.
  "slow-upgrade": {
    apply: `systemctl stop $unit; mv ${PROGRAM} /opt/program`,
    repair: `mv /opt/program ${PROGRAM}; systemctl daemon-reload; ${start("$unit")}`,
    breaks: "blog",
  },

  "lose-backend": { apply: "systemctl stop db", repair: start("db"), breaks: "shop" },
  // The running programs know their backends' addresses, but cannot start again.
  "lose-dns": {
    apply: `sed -i /app.test/d /etc/hosts; ${RELOAD}`,
    repair: `${ADD_NAMES}; ${LOAD}`,
    servers: WEB,
  },

  "slow-backend": release("db", "DELAY=3"),
  "freeze-backend": { apply: signal("STOP", "db"), repair: signal("CONT", "db"), breaks: "shop" },
  "full-pool": {
    apply: background(
      "rush",
      `@all = map { IO::Socket::INET->new("127.0.0.1:80") } 1..${3 * POOL}; ` +
        'print $_ "GET /" for grep $_, @all',
    ),
    repair: end("rush"),
    servers: WEB,
  },

  // A report occupies the application's only worker.
  "long-request": {
    apply: `echo SERIAL=1 >>/etc/shop.env; ${restart("shop")}; sleep 5; ${awaitPort(8000)}
      curl -fsS --noproxy '*' -m 40 http://127.0.0.1:8000/report`,
    repair: `sed -i /SERIAL/d /etc/shop.env; ${restart("shop")}`,
    servers: WEB,
    isShared: true,
    isClient: true,
  },
  // The workers wait for their access log, and no signal ends them.
  "stall-storage": {
    apply: `fsfreeze --freeze ${LOGS}`,
    repair: `fsfreeze --unfreeze ${LOGS}`,
    breaks: "blog",
    servers: ["nginx"],
    isShared: true,
    seconds: 75,
  },
  "pause": {
    apply: `${signal("STOP", "hb $unit db shop")}; sleep 6; ${signal("CONT", "hb $unit db shop")}`,
    isShared: true,
  },

  "nginx-upgrade": {
    apply: `${REPLACE_PROGRAM}; /etc/init.d/nginx upgrade || true`,
    servers: ["nginx"],
  },
  "nginx-quit": {
    apply: "nginx -s quit || true",
    repair: start("nginx"),
    breaks: "blog",
    servers: ["nginx"],
  },
  "apachectl-restart": { apply: "apachectl -k restart || true", servers: ["httpd"] },
  "disable-server": {
    apply: haproxy("disable server shop/app"),
    repair: haproxy("enable server shop/app"),
    breaks: "shop",
    servers: ["haproxy"],
  },
  "disable-frontend": {
    apply: haproxy("disable frontend sites"),
    repair: haproxy("enable frontend sites"),
    breaks: "blog",
    servers: ["haproxy"],
  },
  // Only the runtime state keeps the clients away from a dead server.
  "disable-dead-server": {
    apply: `sed -i 's/^  server app/  server dead 127.0.0.1:1\\n&/' $file; ${RELOAD}; sleep 1
      ${haproxy("disable server shop/dead")}`,
    repair: `sed -i '/server dead/d' $file; ${LOAD}`,
    servers: ["haproxy"],
  },
  "rndc-reconfig": { apply: "rndc flush && rndc reconfig || true", servers: ["bind"] },
  "rndc-stop": {
    apply: "rndc stop || true",
    repair: start("named"),
    breaks: "blog",
    servers: ["bind"],
  },
};
