/** Tests what `hb setup` derives from a service's unit: its data, ports, checks and files. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import { main } from "../../../src/cli/mod.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { fakeIo } from "./fake_io.ts";
import { DNS_SERVICE, execStart, fakeShell, firewalld, type ShellReplies } from "./fake_shell.ts";

async function plan(
  options: string,
  node1: ShellReplies,
  node2: ShellReplies = node1,
  status = 0,
): Promise<string> {
  const io = fakeIo({
    changes: {
      openRootShell: (destination) => {
        const number = destination?.at(-1) ?? "";
        return Promise.resolve(ok(fakeShell(number, number === "2" ? node2 : node1)));
      },
    },
  });
  const line = `setup node1 node2 --vip 192.168.1.100 --dry-run --service ${options}`;
  const actual = await main(line.split(" "), io);
  const output = [...io.printed, ...io.complaints].join("\n").replaceAll(".example.com", "");
  assertEquals(actual, status, output);
  return output;
}

const opened = (output: string): readonly string[] =>
  [...output.matchAll(/^ +(node\d): open (\S+)/gm)].map(([, node, port]) => `${node} ${port}`);

Deno.test("hb setup lists the reachable ports of the unit, and opens only the requested ones", async () => {
  const output = await plan(
    "dns --local-data --port 53",
    { ...DNS_SERVICE, ...firewalld("") },
    firewalld(""),
  );
  assertStringIncludes(output, "dns listens on 53/tcp, 53/udp, 853/tcp\n");
  assertEquals(opened(output), ["node1 53/tcp", "node2 53/tcp"]);
  assertStringIncludes(
    output,
    "53/udp, which firewalld blocks on node1, node2. If clients need it, run on node1, node2: " +
      "firewall-cmd --zone=public --add-port=53/udp && firewall-cmd --permanent --zone=public",
  );
  const both = await plan("dns --local-data --port 53/udp --check none", {
    ...DNS_SERVICE,
    ...firewalld(""),
  });
  assertEquals(opened(both), ["node1 53/udp", "node2 53/udp"]);
  assert(!both.includes("53/udp, which"), both);
});

Deno.test("hb setup copies a port of the service only from a node that admits all its clients", async () => {
  const rich = 'rich rules:\n\trule source address="10.0.0.1" port port="53" protocol="udp" accept';
  const cases: readonly (readonly [ShellReplies, ShellReplies, readonly string[], string])[] = [
    [firewalld("ports: 53/udp 22/tcp"), firewalld(""), ["node2 53/udp"], "as on node1"],
    [firewalld(""), firewalld("ports: 50-60/udp"), ["node1 53/udp"], "as on node2"],
    [firewalld("ports: 53/udp", ""), firewalld("ports: 53/udp"), ["node1 53/udp"], "runtime"],
    [firewalld(rich), firewalld(""), [], "open for some clients on node1"],
    [firewalld("ports: 53/udp"), firewalld(rich), [], "853/tcp, which"],
    [{}, firewalld(""), [], "53/udp, which firewalld blocks on node2."],
  ];
  for (const [node1, node2, expected, text] of cases) {
    const output = await plan("dns --local-data --check none", { ...DNS_SERVICE, ...node1 }, node2);
    assertEquals(opened(output), expected, output);
    assertStringIncludes(output, text);
  }
});

Deno.test("hb setup reports that it cannot find the ports, and continues", async () => {
  const output = await plan("dns --local-data --port 53", { ...DNS_SERVICE, "socket:*": 1 });
  assertStringIncludes(output, "cannot find the ports of dns on node1");
  assert(!output.includes("No process"), output);
});

Deno.test("hb setup announces that it compares the ports of a stopped service later", async () => {
  const output = await plan("dns --local-data --port 53", firewalld(""));
  assertStringIncludes(output, "unknown until the service runs. If one of them is open on one");
});

const unit = (line: string, more = ""): ShellReplies => ({
  EnvironmentFiles: execStart(line) + more,
});
/** The value as the loader reads it from the planned file, so a derived one counts. */
function valueOf(key: string, output: string): string | undefined {
  const text = /cluster\.toml:\n((?: {2}.*\n|\n)*)/.exec(output)?.[1] ?? "";
  const resource = parseConfig(text, "plan").config?.resources.at(-1);
  const field = key.replace(/_(.)/, (_, letter) => letter.toUpperCase());
  return (resource?.[field as "preflight"])?.join(" ");
}

Deno.test("the preflight of a known service tests the files that its unit names", async () => {
  const named = unit("/usr/sbin/named -u named -c /etc/n.conf");
  const cases: readonly (readonly [string, ShellReplies, string | undefined])[] = [
    ["nginx", {}, "nginx -t"],
    ["nginx", unit("/opt/sbin/nginx -c /opt/a.conf"), "/opt/sbin/nginx -t -c /opt/a.conf"],
    ["nginx", unit("/usr/bin/podman run nginx"), undefined],
    ["haproxy", {
      ...unit(
        "/usr/sbin/haproxy -Ws -f $CONFIG -f ${CFGDIR} -p $PIDFILE $OPTIONS",
        'Environment=CONFIG=/etc/old.cfg CFGDIR=/etc/haproxy/conf.d "PIDFILE=/run/a b"\n' +
          "EnvironmentFiles=/etc/sysconfig/haproxy (ignore_errors=yes)\n",
      ),
      "cat /etc/sysconfig": '#CONFIG=/no\nCONFIG="/etc/new.cfg"\nOPTIONS="-S /run/s -f /x.cfg"\n',
    }, "haproxy -c -f /etc/new.cfg -f /etc/haproxy/conf.d -f /x.cfg"],
    ["httpd", {
      ...unit("/usr/sbin/httpd $OPTIONS", "EnvironmentFiles=/srv/env (ignore_errors=no)\n"),
      "is_trusted /srv/env": 1,
    }, undefined],
    ["httpd", unit("/usr/sbin/httpd $OPTIONS -DFOREGROUND"), "httpd -t -DFOREGROUND"],
    ["httpd", unit("/usr/sbin/httpd $OPTIONS", "Environment=[unprintable] A=b\n"), undefined],
    ["httpd", unit("/usr/sbin/httpd -D ${A}", "Environment=[unprintable] A=b\n"), "httpd -t -D b"],
    ["apache2", unit("/usr/sbin/apachectl start"), "apachectl -t"],
    ["apache2@b", unit("/usr/sbin/apachectl start"), undefined],
    ["lighttpd", unit("/usr/sbin/lighttpd -D -f /etc/l.conf"), "lighttpd -tt -f /etc/l.conf"],
    ["caddy", unit("/usr/bin/caddy run --environ --config /C"), "caddy adapt --config /C"],
    ["named", { DISABLE_ZONE_CHECKING: 1, ...named }, "named-checkconf -z /etc/n.conf"],
    ["named", { DISABLE_ZONE_CHECKING: 0, ...named }, "named-checkconf /etc/n.conf"],
    ["unbound", unit("/usr/sbin/unbound -d -p"), "unbound-checkconf"],
    ["dnsmasq", unit("/usr/sbin/dnsmasq -k --conf-file=/d"), "dnsmasq --test --conf-file=/d"],
    ["app --local-data", unit("/usr/sbin/nginx"), undefined],
  ];
  for (const [service, replies, expected] of cases) {
    assertEquals(valueOf("preflight", await plan(`${service} --port 80`, replies)), expected);
  }
});

Deno.test("hb setup reports a syntax test that fails, and omits it if it passes nowhere", async () => {
  const broken: ShellReplies = { "nginx -t": 1 };
  const running = { ...broken, "-- nginx": "LoadState=loaded\nActiveState=active" };
  const cases = [
    ["nginx", {}, broken, 0, "nginx -t", "the preflight nginx -t fails on node2"],
    ["nginx", broken, broken, 0, undefined, "no preflight for nginx, because nginx -t fails"],
    ["nginx", running, broken, 1, undefined, "would not start again"],
    ["nginx --stateless", running, broken, 0, undefined, "no preflight for nginx"],
    ["nginx", {}, unit("/usr/sbin/nginx -c /a"), 0, undefined, "different configuration files"],
  ] as const;
  for (const [service, node1, node2, status, preflight, text] of cases) {
    const output = await plan(`${service} --check none`, node1, node2, status);
    assertEquals(valueOf("preflight", output), preflight);
    assertStringIncludes(output, text);
  }
});

Deno.test("hb setup keeps a syntax test that times out, but stops no service on it", async () => {
  const slow: ShellReplies = {
    "nginx -t": new Error("hb-preflight: timed out after 60 s"),
    "-- nginx": "LoadState=loaded\nActiveState=active",
  };
  const output = await plan("nginx --check none --stateless", slow, slow);
  assertEquals(valueOf("preflight", output), "nginx -t");
  assertStringIncludes(output, "nginx -t is untested on node1, node2");
  assertStringIncludes(await plan("nginx --check none", slow, slow, 1), "unknown whether nginx");
});

Deno.test("hb setup accepts a running server that lacks only the virtual IP, if that starts first", async () => {
  const lacking = (address: string): ShellReplies => ({
    "nginx -t": new Error(`bind() to ${address}:80 failed (99: Cannot assign requested address)`),
    "-- nginx": "LoadState=loaded\nActiveState=active",
  });
  const [vip, other] = [lacking("192.168.1.100"), lacking("192.168.1.7")];
  assertEquals(valueOf("preflight", await plan("nginx --check none", vip)), "nginx -t");
  assertStringIncludes(await plan("nginx --check none", other, other, 1), "would not start");
  assertStringIncludes(
    await plan("nginx --check none --stateless", vip, vip, 1),
    "would not start",
  );
});

Deno.test("hb setup writes on_drain only for a stateless server with a preflight and a harmless reload", async () => {
  const onDrain = async (options: string, replies: ShellReplies) =>
    valueOf("on_drain", await plan(`${options} --check none`, replies));
  const haproxy = unit("/usr/sbin/haproxy -Ws -f /etc/haproxy/haproxy.cfg");
  const signal = "systemctl kill --kill-who=main --signal";
  assertEquals(await onDrain("nginx --stateless", {}), `${signal}=HUP nginx`);
  assertEquals(await onDrain("haproxy --stateless", haproxy), undefined);
  assertEquals(await onDrain("nginx", {}), undefined);
  assertEquals(await onDrain("nginx --stateless", { "nginx -t": 1 }), undefined);
  assertEquals(await onDrain("caddy --stateless", unit("/usr/bin/caddy run")), undefined);
});

Deno.test("hb setup lists a service's directory, even if files differ or cannot be read", async () => {
  const files = (digests: Readonly<Record<string, string>>): ShellReplies => ({
    "expand /etc/nginx/nginx.conf": "/etc/nginx/nginx.conf\0/etc/nginx/nginx.conf\0\0\0",
    "-maxdepth 0 -printf":
      "d 0 755 /etc\0\0d 0 755 /etc/nginx\0\0f 0 644 /etc/nginx/nginx.conf\0\0" +
      "f 0 644 /etc/nginx/b.conf\0\0d 0 755 /etc/pki\0\0f 0 644 /etc/pki/a.crt\0\0",
    "read_files true":
      "/etc/nginx/nginx.conf\0ssl_certificate /etc/pki/a.crt; ssl_crl /etc/pki/absent;\0\0\0",
    '[ -d "$compared" ]': "/etc/pki/a.crt\0",
    "for compared in": "/etc/pki/absent\0",
    "find -L": Object.keys(digests).map((file) => `f 0 1 0 644 ${file}\n`).join(""),
    sha256sum: Object.entries(digests).map(([file, digit]) => `${digit.repeat(64)}  ${file}\n`)
      .join(""),
  });
  const usual = { "/etc/nginx/nginx.conf": "1", "/etc/pki/a.crt": "2" };
  const cases = [
    [files(usual), "/etc/nginx", undefined],
    [files({ ...usual, "/etc/pki/a.crt": "3" }), "/etc/nginx", "/etc/pki/a.crt"],
    [
      files({ ...usual, "/etc/nginx/b.conf": "3" }),
      "/etc/nginx",
      "/etc/nginx/b.conf",
    ],
    [{ "-xtype l": 1, ...files(usual) }, "/etc/nginx", undefined],
  ] as const;
  for (const [node2, compare, different] of cases) {
    const output = await plan("nginx", files(usual), node2);
    assertEquals(valueOf("compare", output), compare);
    assertEquals(valueOf("compare_exclude", output), undefined);
    assertEquals(/differ between the nodes: (\S+)\. /.exec(output)?.[1], different);
  }
});

Deno.test("hb setup compares a service's usual paths only if a node has them", async () => {
  const lacking = (...paths: string[]): ShellReplies => ({
    ...unit("/usr/sbin/named"),
    "for compared in": paths.map((path) => `${path}\0`).join(""),
  });
  const rhel = await plan("named", lacking("/etc/named", "/etc/bind"), lacking("/etc/bind"));
  assertEquals(valueOf("compare", rhel), "/etc/named.conf /etc/named");
  const none = await plan("named", lacking("/etc/named.conf", "/etc/named", "/etc/bind"));
  assertEquals(valueOf("compare", none), undefined);
  assertEquals(valueOf("compare_exclude", none), undefined);
  assertStringIncludes(none, "no compare, because no node has /etc/named.conf");
});

const running = (service: string, listening = "*"): ShellReplies => ({
  [`-- ${service}`]: "LoadState=loaded\nActiveState=active",
  "sport = :694": "",
  "Id,ConsistsOf": `Id=${service}.service`,
  "socket:*": "",
  "sport = ": listening.split(" ").map((address) => `LISTEN 0 9 ${address}:1 *:*\n`).join(""),
});
const data = (...lines: string[]): ShellReplies => ({
  "hb-data": ["data /srv/db/a", "mounted / xfs /dev/sda1", ...lines].join("\n"),
});

Deno.test("hb setup runs a mail server on every node unless its queue is shared", async () => {
  const local = await plan("postfix --port 25", data());
  assertStringIncludes(local, "stateless = true");
  assertStringIncludes(local, "because its queue is in /srv/db/a");
  assert(
    !(await plan("postfix --fencing manual", data("mounted /srv gfs2"))).includes(
      "stateless = true",
    ),
  );
});

Deno.test("the first active node is the one on which the service runs", async () => {
  const app = running("app");
  for (const options of ["app --port 9 --local-data", "app --port 9 --stateless"]) {
    assertStringIncludes(await plan(options, {}, app), 'prefer = ["node2"]');
    assertStringIncludes(await plan(options, app, app), 'prefer = ["node1"]');
    assertStringIncludes(await plan(options, {}, {}), 'prefer = ["node1"]');
  }
  assertStringIncludes(
    await plan("app --port 9 --local-data", app),
    "node1, node2, each with its own data",
  );
});

Deno.test("with --replicated, hb setup neither stops nor manages the service", async () => {
  const up = { ...data(), ...running("mariadb"), ...firewalld("") };
  const output = await plan("mariadb --fencing manual --replicated --local-data", up);
  assertStringIncludes(output, 'command = "client ping"');
  assertStringIncludes(output, "does not test the replication");
  assertStringIncludes(output, "does not start at boot on node2");
  assertEquals(opened(output), ["node1 3306/tcp", "node2 3306/tcp"]);
  assert(!/systemd:|disable/.test(output), output);
  const down = await plan("mariadb --fencing manual --replicated --local-data", up, {
    "client ping": 1,
  }, 1);
  assertStringIncludes(down, "node2: client ping fails");
  const hidden = await plan(
    "mariadb --fencing manual --replicated --local-data",
    up,
    running("mariadb", "127.0.0.1"),
    1,
  );
  assertStringIncludes(hidden, "would not accept connections");
  const other = { "/dev/tcp": 0, ...running("slapd") };
  assertStringIncludes(
    await plan("slapd --port 389 --replicated --fencing manual", other, other, 1),
    "hb cannot read the replication of slapd",
  );
  assertStringIncludes(
    await plan("slapd --port 389 --replicated --local-data", other, other, 1),
    "No fencing: vip",
  );
  assertStringIncludes(
    await plan("slapd --port 389 --replicated --fencing manual --local-data", other),
    "/dev/tcp/127.0.0.1/389",
  );
});

const mariadb = (
  reply: string | number,
  sources: string | number = "Master_Host: peer",
): ShellReplies => ({
  "wsrep_cluster_size": sources,
  "hb-client": "mariadb-admin\n--protocol=socket\nping",
  "mariadb-admin": 0,
  "show variables": reply,
  ...running("mariadb"),
});
const [WRITABLE, READ_ONLY] = [mariadb("read_only\tOFF"), mariadb("read_only\tON")];

Deno.test("with --replicated, hb setup requires a writable MariaDB, or warns that it cannot", async () => {
  const cases = [
    [WRITABLE, WRITABLE, "node1", true, "refuses a planned move"],
    [WRITABLE, READ_ONLY, "node1", true, "no automatic failover: mariadb is read-only on node2"],
    [READ_ONLY, WRITABLE, "node2", true, "no automatic failover: mariadb is read-only on node1"],
    [READ_ONLY, READ_ONLY, "node1", false, "weak health check: mariadb is read-only on every"],
    [WRITABLE, mariadb(1), "node1", false, "weak health check: root cannot query mariadb on node2"],
  ] as const;
  for (const [node1, node2, preferred, isStrict, text] of cases) {
    const options = "mariadb --fencing manual --replicated";
    if (!isStrict) assertStringIncludes(await plan(options, node1, node2, 1), "not verified");
    const output = await plan(isStrict ? options : `${options} --local-data`, node1, node2);
    assertStringIncludes(output, text);
    assertStringIncludes(output, `prefer = ["${preferred}"]`);
    assertEquals(output.includes('replicated = "mariadb"\n'), isStrict, output);
    assertEquals(output.includes("does not test the replication"), !isStrict);
  }
});

Deno.test("with --replicated, hb setup refuses MariaDB servers without a verified source", async () => {
  const server = (sources: string | number): ShellReplies => mariadb("read_only\tOFF", sources);
  const alone = server(
    "wsrep_cluster_size\t0\ngroup_replication_group_name\t\nNdb_cluster_node_id\t0",
  );
  for (
    const options of [
      "mariadb --fencing manual --replicated",
      "mariadb --fencing manual --replicated --check tcp",
    ]
  ) {
    assertStringIncludes(await plan(options, alone, alone, 1), "mariadb does not replicate");
  }
  await plan("mariadb --local-data", alone);
  assertStringIncludes(
    await plan("mariadb --fencing manual --replicated", alone, server(1), 1),
    "not verified",
  );
  await plan("mariadb --fencing manual --replicated --local-data", alone, server(1));
  assertStringIncludes(
    await plan("mariadb --fencing manual --replicated --check tcp", WRITABLE, WRITABLE, 1),
    "not verified",
  );
  const hasOwnQuorum = async (one: string, other: string): Promise<boolean> =>
    (await plan("mariadb --replicated --fencing off", server(one), server(other)))
      .includes("overlap = true");
  const [galera, group] = ["wsrep_cluster_size\t2", "group_replication_group_name\t8a94f357"];
  assert(await hasOwnQuorum(galera, galera) && await hasOwnQuorum(group, group));
  assert(!await hasOwnQuorum(galera, "Master_Host: node1"));
  assert(!await hasOwnQuorum("wsrep_cluster_size\t1", "wsrep_cluster_size\t1"));
  await plan("mariadb --replicated", server(galera));
  assertStringIncludes(
    await plan("mariadb --replicated", WRITABLE, WRITABLE, 1),
    "No fencing: vip",
  );
  const sources = [
    "  Master_Host: node1",
    "  Source_Host: node1",
    "wsrep_cluster_size\t2",
    "group_replication_group_name\t8a94f357-aab4-11df-86ab-c80aa9429562",
    "Ndb_cluster_node_id\t4",
  ];
  for (const source of sources) {
    assert(
      !(await plan("mariadb --fencing manual --replicated", alone, server(source))).includes(
        "not verified",
      ),
    );
  }
});

Deno.test("with --replicated, each writable MariaDB must replicate from the other", async () => {
  const server = (id: number, source: number, readOnly = "OFF"): ShellReplies =>
    mariadb(
      `read_only\t${readOnly}`,
      `Master_Host: peer\n Master_Server_Id: ${source}\nread_only\t${readOnly}\nserver_id\t${id}`,
    );
  const options = "mariadb --fencing manual --replicated";
  await plan(options, server(1, 2), server(2, 1));
  await plan(options, server(1, 0), server(2, 1, "ON"));
  assertStringIncludes(
    await plan(options, server(1, 2), server(2, 10), 1),
    "mariadb on node2 is writable, but does not replicate from node1",
  );
});

Deno.test("hb setup checks a known service in its own protocol", async () => {
  const broken = { "client ping": 1, ...running("mariadb") };
  const cases = [
    ["named", {}, 'dns = "[vip]:53"'],
    ["named --url dns:www.example.org.", {}, 'dns = "[vip]:53"\n  lookup = "www.example.org"'],
    ["dnsmasq --port 67/udp,53/UDP", {}, 'dns = "[vip]:53"'],
    ["named --port 853", {}, 'tcp = "[vip]:853"'],
    ["pdns --check dns --port 5353/udp", {}, 'dns = "[vip]:5353"'],
    ["postfix --port 465 --port 587", {}, 'smtp = "[vip]:587"'],
    ["postfix --port 465", {}, 'tcp = "[vip]:465"'],
    ["postgresql", {}, 'command = ["client", "ping"]\n  user = "postgres"'],
    // MariaDB would block the nodes after 100 connections to the virtual IP.
    ["mariadb --port 3306 --check tcp", {}, 'tcp = "127.0.0.1:3306"'],
    ["mariadb", broken, 'tcp = "127.0.0.1:3306"'],
    ["mariadb", broken, "weak health check: client ping fails on node1"],
    ["mariadb", { "command -v client": 1 }, "weak health check: node1 lacks client"],
  ] as const;
  for (const [options, replies, text] of cases) {
    assertStringIncludes(await plan(`${options} --local-data`, replies), text);
  }
  assertEquals(opened(await plan("named", firewalld(""), {})), ["node1 53/tcp", "node1 53/udp"]);
});

Deno.test("hb setup accepts a service that binds to each address, and no other bound service", async () => {
  const cases = [
    ["named", "127.0.0.1 192.168.1.1", 0],
    ["named", "127.0.0.1", 1],
    ["smbd", "192.168.1.1", 0],
    ["unbound", "127.0.0.1 192.168.1.1", 1],
    ["app", "127.0.0.1 192.168.1.1", 0],
    ["app", "192.168.1.1", 1],
  ] as const;
  for (const [service, addresses, status] of cases) {
    await plan(`${service} --port 53 --local-data`, running(service, addresses), {}, status);
  }
});
