/**
 * The table of the services that hb recognizes by the name of their unit, init script or agent. A
 * test compares the manual with it.
 */
import type { ResourceConfig } from "./config/resource_config.ts";

/**
 * - `web`, `proxy`: store nothing, restart quickly, and lose nothing if their stop is cut short.
 * - `dns`: stores nothing that another node needs.
 * - `mail`: each node has its own queue, which only a running server delivers.
 * - `data`: clients must find their writes after a move. hb never shortens its stop.
 */
export type ServiceKind = "web" | "proxy" | "dns" | "mail" | "data";

/** Scripts for sh, which receive $unit, $host and $port. */
export interface OwnClient {
  /** Prints the words of a command that tests the local server, one on each line. */
  readonly check: string;
  /** Those words for an installation with the default settings. */
  readonly usual: (unit: string) => readonly string[];
  readonly user?: string;
  /** Sends one request to $host. A server that denies access has answered. */
  readonly request: string;
}

/** The configuration of a server program, and the command that tests it. */
export interface KnownProgram {
  /** The end of the program's path in the unit's ExecStart. */
  readonly path: string;
  /** The arguments that make the program test its configuration. */
  readonly test: readonly string[];
  /** A separate program for the test, which takes the configuration file as its operand. */
  readonly tester?: string;
  /** The options that name a configuration file or directory. */
  readonly fileOptions: readonly string[];
  /** Other options with a value that change which configuration the program reads. */
  readonly options?: readonly string[];
  /** The usual configuration on RHEL and on Debian. */
  readonly files: readonly string[];
  /** Names of files among `files` that each host generates for itself. */
  readonly perHost?: readonly string[];
  /** The signal for a reload that closes each connection after its current request. */
  readonly gracefulSignal?: string;
  /** The arguments that make the program send that signal itself. */
  readonly reload?: readonly string[];
  /** A reload replaces its pool of workers. An `elastic` pool also grows with the load. */
  readonly pool?: "fixed" | "elastic";
}

export interface KnownService {
  readonly units: readonly string[];
  /** The names of its resource agents, and other names that suggest it. */
  readonly aliases?: readonly string[];
  readonly kind: ServiceKind;
  /** The ports on which it speaks its protocol. The first is the default. */
  readonly ports?: readonly number[];
  /** The programs that its unit may start. */
  readonly programs?: readonly KnownProgram[];
  /** The syntax test of an installation with the default files. */
  readonly preflight?: readonly string[];
  /** For a service without `programs`: its configuration, and the names of each host's own files. */
  readonly settings?: { readonly files: readonly string[]; readonly perHost?: readonly string[] };
  readonly client?: OwnClient;
  /** It counts a connection without a login against the client's host. */
  readonly blocksSilentClients?: true;
  /** It waits for its clients even after SIGTERM. */
  readonly alwaysStopsGracefully?: true;
  /**
   * A script that prints the directories of its data. A server that can run without any adds the
   * line `complete`, unless a part of its configuration may be on a disk that is not mounted.
   */
  readonly directories?: string;
  /** It opens a socket for each address of the host, also for one that appears later. */
  readonly bindsEachAddress?: true;
  /** Only one replica accepts writes, and a ping does not show which. The value names the guide. */
  readonly promotion?: string;
  /** The usual reason why it runs but does not answer on the virtual IP. */
  readonly hint?: string;
}

/** This option of named-checkconf loads every primary zone. */
export const LOAD_ZONES = "-z";

const MYSQL = `admin=mysqladmin; command -v mariadb-admin >/dev/null && admin=mariadb-admin
option() { my_print_defaults mysqld server mariadb mariadbd | sed -n "s/^--$1=//p" | tail -n 1; }
`;
/** Prints nothing if a part of the configuration is absent, because it may be on the shared disk. */
const MYSQL_DIRECTORY = `${MYSQL}start=$(systemctl show -p ExecStart,Environment -- "$unit")
printf '%s\\n' "$start" | sed -n 's/.*--datadir=\\(\\/[^ "]*\\).*/\\1/p' | head -n 1 | grep . && exit
case $start in *--defaults-file=* | *--defaults-extra-file=*) exit; esac
files="/etc/my.cnf /etc/my.cnf.d /etc/mysql"
[ -z "$(find -L $files -type l)" ] || exit
grep -Rh '^!include' $files | while read -r _ file; do [ -e "$file" ] || exit; done || exit
data=$(option datadir); echo "\${data:-/var/lib/mysql}"`;
const PG_ISREADY = `ready=$(ls /usr/pgsql-*/bin/pg_isready | tail -n 1); : \${ready:=pg_isready}\n`;
const REDIS_CLI = `cli=redis-cli; command -v valkey-cli >/dev/null && cli=valkey-cli\n`;
const DNSMASQ_FILES: readonly string[] = ["/etc/dnsmasq.conf", "/etc/dnsmasq.d"];
const WEB_PORTS: readonly number[] = [80, 443];

export const KNOWN_SERVICES: readonly KnownService[] = [
  {
    units: ["nginx"],
    preflight: ["nginx", "-t"],
    kind: "web",
    ports: WEB_PORTS,
    programs: [{
      path: "/nginx",
      test: ["-t"],
      fileOptions: ["-c"],
      options: ["-p"],
      files: ["/etc/nginx"],
      gracefulSignal: "HUP",
      pool: "fixed",
      reload: ["-s", "reload"],
    }],
  },
  {
    units: ["httpd"],
    preflight: ["httpd", "-t"],
    kind: "web",
    ports: WEB_PORTS,
    aliases: ["apache"],
    programs: [{
      path: "/httpd",
      test: ["-t"],
      fileOptions: ["-f"],
      options: ["-d", "-D"],
      files: ["/etc/httpd/conf", "/etc/httpd/conf.d", "/etc/httpd/conf.modules.d"],
      gracefulSignal: "USR1",
      pool: "elastic",
    }],
  },
  {
    units: ["apache2"],
    preflight: ["apachectl", "-t"],
    kind: "web",
    ports: WEB_PORTS,
    programs: [{
      path: "/apachectl",
      test: ["-t"],
      fileOptions: ["-f"],
      options: ["-d", "-D"],
      files: ["/etc/apache2"],
      gracefulSignal: "USR1",
      pool: "elastic",
    }],
  },
  {
    units: ["lighttpd"],
    preflight: ["lighttpd", "-tt", "-f", "/etc/lighttpd/lighttpd.conf"],
    kind: "web",
    ports: WEB_PORTS,
    programs: [{
      path: "/lighttpd",
      test: ["-tt"],
      fileOptions: ["-f"],
      options: ["-m"],
      files: ["/etc/lighttpd"],
    }],
  },
  {
    units: ["caddy"],
    preflight: ["caddy", "adapt", "--config", "/etc/caddy/Caddyfile"],
    kind: "web",
    ports: WEB_PORTS,
    alwaysStopsGracefully: true,
    // `caddy validate` would create log files that only root can write.
    programs: [{
      path: "/caddy",
      test: ["adapt"],
      fileOptions: ["--config"],
      options: ["--adapter"],
      files: ["/etc/caddy"],
    }],
  },
  {
    units: ["haproxy"],
    preflight: ["haproxy", "-c", "-f", "/etc/haproxy/haproxy.cfg"],
    kind: "proxy",
    ports: WEB_PORTS,
    programs: [{
      path: "/haproxy",
      test: ["-c"],
      fileOptions: ["-f"],
      options: ["-C"],
      files: ["/etc/haproxy"],
      // No `gracefulSignal`, because a reload erases runtime state, such as a disabled server.
      pool: "fixed",
    }],
  },
  {
    units: ["named"],
    preflight: ["named-checkconf", LOAD_ZONES],
    aliases: ["bind9", "named-chroot"],
    kind: "dns",
    ports: [53],
    bindsEachAddress: true,
    programs: [{
      path: "/named",
      test: [LOAD_ZONES],
      tester: "named-checkconf",
      fileOptions: ["-c"],
      options: ["-t"],
      files: ["/etc/named.conf", "/etc/named", "/etc/bind"],
      perHost: ["rndc.key"],
    }],
  },
  {
    units: ["dnsmasq"],
    preflight: ["dnsmasq", "--test"],
    kind: "dns",
    ports: [53],
    bindsEachAddress: true,
    programs: [
      {
        path: "/dnsmasq",
        test: ["--test"],
        fileOptions: ["-C", "--conf-file", "-7", "--conf-dir"],
        files: DNSMASQ_FILES,
      },
      {
        path: "/dnsmasq/systemd-helper",
        test: ["checkconfig"],
        fileOptions: [],
        files: DNSMASQ_FILES,
      },
    ],
  },
  {
    units: ["unbound"],
    preflight: ["unbound-checkconf"],
    kind: "dns",
    ports: [53],
    programs: [{
      path: "/unbound",
      test: [],
      tester: "unbound-checkconf",
      fileOptions: ["-c"],
      files: ["/etc/unbound"],
      perHost: ["unbound_server.*", "unbound_control.*"],
    }],
    hint: "With interface: 0.0.0.0, Unbound replies from the host's own address; set " +
      "interface-automatic: yes",
  },
  {
    units: ["postfix"],
    kind: "mail",
    ports: [25, 587],
    directories: "postconf -h queue_directory",
  },
  { units: ["exim", "exim4", "sendmail", "opensmtpd"], kind: "mail", ports: [25, 587] },
  {
    units: ["mariadb", "mysql", "mysqld"],
    aliases: ["galera"],
    kind: "data",
    ports: [3306],
    // The server blocks a host after 100 connections without a login, but never its own socket.
    blocksSilentClients: true,
    settings: { files: ["/etc/my.cnf", "/etc/my.cnf.d", "/etc/mysql"], perHost: ["debian.cnf"] },
    client: {
      usual: (unit) => [
        unit.startsWith("mariadb") ? "mariadb-admin" : "mysqladmin",
        "--protocol=socket",
        "ping",
      ],
      check: `${MYSQL}socket=$(option socket)
printf '%s\\n' $admin --protocol=socket \${socket:+"--socket=$socket"} ping`,
      request: `${MYSQL}$admin --no-defaults --connect-timeout=5 -h "$host" -P "$port" ping`,
    },
    directories: MYSQL_DIRECTORY,
  },
  {
    units: ["postgresql"],
    aliases: ["pgsql", "pgsqlms", "postgres"],
    kind: "data",
    ports: [5432],
    // RHEL keeps the settings in the data directory.
    settings: { files: ["/etc/postgresql"] },
    client: {
      usual: () => ["pg_isready", "-p", "5432"],
      check: `${PG_ISREADY}printf '%s\\n' "$ready" -p "$port"`,
      // For any other user, the server logs a failed login.
      user: "postgres",
      request: `${PG_ISREADY}"$ready" -h "$host" -p "$port"`,
    },
    directories: `systemctl show -p Environment "$unit" | sed -n 's/.*PGDATA=\\([^ "]*\\).*/\\1/p'
pg_lsclusters -h | awk -v unit="\${unit%.service}" 'unit !~ /@/ || unit == "postgresql@" $1 "-" $2 { print $6 }'`,
    promotion: "postgresql.md",
  },
  {
    units: ["redis", "redis-server", "valkey", "valkey-server"],
    kind: "data",
    ports: [6379],
    settings: { files: ["/etc/redis.conf", "/etc/redis", "/etc/valkey"] },
    client: {
      usual: (unit) => [
        unit.startsWith("valkey") ? "valkey-cli" : "redis-cli",
        "-p",
        "6379",
        "ping",
      ],
      check: `${REDIS_CLI}printf '%s\\n' $cli -p "$port" ping`,
      request: `${REDIS_CLI}$cli -h "$host" -p "$port" ping`,
    },
    // A cache that saves nothing has no data directory.
    directories: `cat /etc/redis.conf /etc/redis/redis.conf /etc/valkey/valkey.conf | awk '
/^dir / { dir = $2 } /^save / { cache = $2 == "\\"\\"" } /^appendonly yes/ { logs = 1 }
END { if (!cache || logs) print dir }'`,
    promotion: "redis.md",
  },
  {
    units: ["smb", "smbd"],
    kind: "data",
    ports: [445],
    client: {
      usual: () => ["smbcontrol", "smbd", "ping"],
      check: "printf '%s\\n' smbcontrol smbd ping",
      request: `command -v smbclient || exit 127
smbclient -N -L "//$host" -p "$port" 2>&1 | grep -E 'Sharename|ACCESS_DENIED|LOGON_FAILURE'`,
    },
    directories: `testparm -s | awk '/^\\[/ { prints = /^\\[print(ers|\\$)\\]/ }
!prints && sub(/^[ \\t]*path = /, "") { sub(/%.*/, ""); print }
/^\\[global\\]/ { loaded = 1 } /^[ \\t]*(include|config backend|registry shares) = / { partial = 1 }
END { if (loaded && !partial) print "complete" }'`,
    bindsEachAddress: true,
  },
  {
    units: ["nfs", "nfs-server", "nfs-kernel-server"],
    aliases: ["nfsserver"],
    kind: "data",
    directories: `cat /etc/exports /etc/exports.d/*.exports | awk '{ print $1 }'
[ -n "$(find -L /etc/exports /etc/exports.d -type l)" ] || echo complete`,
  },
  {
    units: ["nfs-ganesha", "mongod", "mssql-server", "rabbitmq-server"],
    aliases: ["mongo", "mongodb", "mssql"],
    kind: "data",
  },
  {
    units: [],
    aliases: ["oracle", "oraasm", "sybasease", "sapdatabase", "saphana", "slapd"],
    kind: "data",
  },
];

/** A unit's name without version, instance and suffix, as in postgresql-16 or mariadb@a.service. */
const serviceNameOf = (unit: string): string => unit.replace(/(-[\d.]+)?(@.*)?(\.service)?$/, "");

export function knownServiceOf(unit: string): KnownService | undefined {
  const name = serviceNameOf(unit);
  const known = KNOWN_SERVICES.find(({ units }) => units.includes(name));
  // The scripts find only the default instance, except that PostgreSQL's port selects its own.
  return known && unit.includes("@") && name !== "postgresql"
    ? { ...known, client: undefined, directories: undefined }
    : known;
}

export const serviceKindOf = (unit: string): ServiceKind | undefined => knownServiceOf(unit)?.kind;

export const WEB_SERVERS: readonly string[] = KNOWN_SERVICES.flatMap(({ units, kind }) =>
  kind === "web" ? units : []
);

/** False for an unknown service, which may store data or start slowly. */
export function isCheapToRestart(unit: string): boolean {
  const kind = serviceKindOf(unit);
  return kind === "web" || kind === "proxy";
}

export const serviceOfAgent = ({ type }: ResourceConfig["agent"]): KnownService | undefined =>
  knownServiceOf(type) ?? KNOWN_SERVICES.find(({ aliases }) => aliases?.includes(type));

/** True if it delivers sendmail's queue. Of the instances, only Debian's `postfix@-` does. */
export const isMailServer = ({ agent }: Pick<ResourceConfig, "agent">): boolean =>
  serviceKindOf(agent.type) === "mail" && !/@(?!-(\.service)?$)/.test(agent.type);

/** Empty for an instance of a template unit, which may select its files in any way. */
export const knownProgramsOf = (unit: string): readonly KnownProgram[] =>
  unit.includes("@") ? [] : knownServiceOf(unit)?.programs ?? [];

/** True if the command runs a known server, or its separate tester. */
export const isSyntaxTest = ([program]: readonly string[]): boolean =>
  KNOWN_SERVICES.flatMap(({ programs = [] }) => programs)
    .some(({ path, tester }) => `/${program}`.endsWith(tester ? `/${tester}` : path));

/** True if a failed ping comes from a full MariaDB. A client that expects TLS fails for that too. */
export const reportsFullServer = ([program = ""]: readonly string[], output: string): boolean =>
  /(mariadb-|mysql)admin$/.test(program) && output.includes("1040 - ");

/** The command that runs a script of the table. `name` identifies it in a process list. */
export const scriptCommand = (
  name: string,
  script: string,
  unit: string,
  port = 0,
  host = "",
): readonly [string, ...string[]] => [
  "sh",
  "-c",
  `unit=$1 port=$2 host=$3; exec 2>/dev/null\n${script}`,
  ...[name, unit, String(port), host],
];
