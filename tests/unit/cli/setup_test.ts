/**
 * Tests the host checks and the planned steps of `hb setup`. tests/system/hosts/setup_test.ts runs
 * those steps on real hosts.
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { BUILD } from "../../../src/cli/build_info.ts";
import { exampleConfigFile } from "../../../src/cli/install/installed_files.ts";
import { main } from "../../../src/cli/mod.ts";
import {
  generateInitialConfig,
  type InitialConfigNode,
} from "../../../src/cli/setup/first_config.ts";
import { backendsIn } from "../../../src/cli/setup/back_networks.ts";
import { NO_READINESS_KEYS } from "../../../src/cli/setup/readiness_keys.ts";
import { guaranteesOf, parseConfig, summarizeGuarantee } from "../../../src/config/mod.ts";
import { ok } from "../../../src/base/mod.ts";
import { codeBlocks, readPage, sectionText } from "../../contracts/docs/markdown.ts";
import {
  backNetwork,
  fakeShell,
  firewalld,
  listening,
  naming,
  type ShellReplies,
} from "./fake_shell.ts";
import { fakeIo } from "./fake_io.ts";
import { Rig } from "../engine/node/rig.ts";
import { statusDocumentOf } from "../views/status/documents.ts";

/**
 * Runs an hb command against fake hosts. The command fails with an internal error if it tries to
 * modify a host, because the fakes do not support that.
 */
async function hb(
  line: string,
  node2: ShellReplies = {},
  node1: ShellReplies = {},
): Promise<{ status: number; output: string }> {
  const io = fakeIo({
    changes: {
      confirm: () => null,
      openRootShell: (destination) => {
        const number = destination?.at(-1) ?? "";
        return Promise.resolve(ok(fakeShell(number, number === "2" ? node2 : node1)));
      },
    },
  });
  const status = await main(line.split(" "), io);
  return { status, output: [...io.printed, ...io.complaints].join("\n") };
}

async function expect(
  status: number,
  line: string,
  text: string,
  node2?: ShellReplies,
): Promise<void> {
  const result = await hb(line, node2);
  assertStringIncludes(result.output, text);
  assertEquals(result.status, status, result.output);
}

const VIP = "setup node1 node2 --vip 192.168.1.100";
const WEB = `${VIP} --service nginx`;
const RUNNING: ShellReplies = {
  "-- nginx": "LoadState=loaded\nActiveState=active",
  "--tcp": "LISTEN 0 511 *:80 *:*",
  "nginx -t": 0,
};
const ENABLED: ShellReplies = {
  ...RUNNING,
  "-- nginx": "LoadState=loaded\nActiveState=active\nUnitFileState=enabled",
  "/dev/tcp": "HTTP/1.1 200",
};
const PACKAGED: ShellReplies = {
  "rpm -qf": 0,
  "hb version": `hb ${BUILD.version} (commit 1234567, deno)`,
};

Deno.test("without --yes, the hb setup command from the README prints its planned steps and changes nothing", async () => {
  const [command = ""] = codeBlocks(
    sectionText(readPage("README.md"), "## Set up two nodes"),
    "sh",
  );
  const line = /hb (setup .*)/.exec(command)?.[1] ?? "";
  await expect(0, `${line} --dry-run`, 'http = "http://[vip]/"');
  await expect(1, line, "add --yes\nNothing was changed");
});

Deno.test("hb setup generates resources, health checks and interface names that match its arguments and the hosts", async () => {
  const cases: readonly (readonly [string, string, ShellReplies?])[] = [
    [VIP, 'members = ["vip"]'],
    [WEB, 'interfaces = { "node2.example.com" = "eth2" }'],
    [WEB, "has no default gateway"],
    [WEB, "add --stateless"],
    [WEB, "stop and disable nginx", ENABLED],
    [`${WEB} --stateless`, "stateless = true"],
    [`${WEB} --stateless`, "disable nginx at boot", ENABLED],
    [VIP, 'deadtime = "2800ms"'],
    [`${VIP} --service haproxy --port 80`, 'deadtime = "2800ms"'],
    [`${VIP} --service app --check http --stateless`, 'deadtime = "2800ms"'],
    [`${VIP} --service app --check http --local-data`, 'deadtime = "10s"'],
    [`${VIP} --service mariadb --port 3306 --local-data`, 'deadtime = "10s"'],
    [`${WEB} --port 443`, 'tcp = "[vip]:443"'],
    [
      `${WEB} --url https://shop.example/up?a=1`,
      'http = "https://[vip]/up?a=1"\n  host = "shop.example"',
    ],
    [`${WEB} --port 443`, "passes even if nginx responds with errors"],
    [WEB, "port 80 only redirects to HTTPS", {
      ...RUNNING,
      "/dev/tcp": "HTTP/1.1 301 Moved\r\nLocation: https://shop.example/\r\n",
    }],
    [`${WEB} --insecure`, 'http = "https://[vip]/"\n  insecure = true'],
    [`${WEB} --port 80 --port 8443 --insecure`, 'http = "https://[vip]:8443/"'],
    [`${WEB} --url https://shop.example/ --insecure`, 'host = "shop.example"\n  insecure = true'],
    [`${VIP} --service app --port 53/udp --port 53/tcp --local-data`, 'tcp = "[vip]:53"'],
    [`${WEB} --url http://192.168.1.100:81/up`, 'http = "http://[vip]:81/up"\n  status'],
    [
      `${VIP} --service postgresql@15-main.service --port 5432 --local-data`,
      '"systemd:postgresql@15-main"',
    ],
    [`${VIP} --service web --check http --local-data`, 'members = ["vip", "web-service"]'],
    [`${VIP} --service named --check none`, "named has no health check"],
    ["setup node1 node2 --vip FD00:0::99 --service httpd", 'http = "http://[vip]/"'],
    ["setup node1 node2 --vip fd00::99", '"node2.example.com" = "fd00::2"'],
    [WEB, "node2.example.com: use the installed hb", {
      ...PACKAGED,
      "cat /etc/hb/cluster.toml": exampleConfigFile("").text ?? "",
    }],
    ["setup node1 node3 --witness node2 --vip 192.168.1.100", "dynamic address 10.1.0.2", {
      "ip -o address": "2: ens3    inet 10.1.0.2/24 scope global dynamic ens3\n",
      "route get": "192.168.1.100 via 10.1.0.1 dev ens3 src 10.1.0.2 uid 0",
    }],
  ];
  for (const [line, text, node2] of cases) await expect(0, `${line} --dry-run`, text, node2);
});

Deno.test("the timers that hb setup writes for nginx detect a fault within 3 s, and keep the default split-brain guarantees", () => {
  const members = [1, 2, 3].map((number): InitialConfigNode => ({
    name: `node${number}`,
    interface: "eth0",
    address: `192.168.1.${number}`,
    prefix: 24,
    witness: false,
  }));
  const withWitness = members.with(2, { ...members[2]!, witness: true });
  const assess = (text: string) => {
    const { config, problems } = parseConfig(text, "cluster.toml");
    assert(config !== null, text);
    const guarantees = guaranteesOf(config).map((row) => [row.fault, summarizeGuarantee(row)]);
    return { config, guarantees, warnings: problems.length };
  };
  for (const nodes of [members.slice(0, 2), members, withWitness]) {
    for (const [kind, stateless] of [["http", false], ["http", true], ["tcp", false]] as const) {
      const request = { name: "web", vip: "192.168.1.100", prefix: null, service: "nginx" };
      const text = generateInitialConfig(
        { ...request, stateless, check: { kind, port: 80 } },
        nodes,
        "192.168.1.254",
        NO_READINESS_KEYS,
        [],
      );
      const written = assess(text);
      const builtIn = assess(text.replaceAll(/^(keepalive|deadtime) = .*/gm, ""));
      assertEquals(written.guarantees, builtIn.guarantees);
      assertEquals(written.warnings, builtIn.warnings);
      const { interval, timeout, fall } = written.config.resources.at(-1)!.check!;
      const checkDetection = kind === "http" ? interval + fall * timeout : fall * interval;
      assert(written.config.deadtime < 3000 && checkDetection <= 2000, text);
    }
  }
});

Deno.test("hb setup shortens the graceful stop of a single web server, and never that of a database", async () => {
  const cases = [
    ["nginx", "KillSignal=3 TimeoutStopUSec=5s", "TimeoutStopSec=1s"],
    ["nginx", "KillSignal=15 TimeoutStopUSec=5s ExecStop=quit", "TimeoutStopSec=1s"],
    ["caddy", "KillSignal=15 TimeoutStopUSec=5s", "TimeoutStopSec=1s"],
    ["httpd", "KillSignal=28 TimeoutStopUSec=infinity", "KillSignal=SIGTERM"],
    ["httpd", "KillSignal=15 TimeoutStopUSec=90s", undefined],
    ["nginx", "KillSignal=3 TimeoutStopUSec=1s", undefined],
    ["nginx --stateless", "KillSignal=3 TimeoutStopUSec=5s", undefined],
    ["app --local-data", "KillSignal=15 TimeoutStopUSec=90s ExecStop=flush", undefined],
    ["mariadb --local-data", "KillSignal=3 TimeoutStopUSec=90s", undefined],
  ] as const;
  for (const [service, unit, remedy] of cases) {
    const { status, output } = await hb(`${VIP} --port 80 --service ${service} --dry-run`, {
      KillSignal: unit.replaceAll(" ", "\n"),
    });
    assertEquals([status, /set (\S+) in \S+hb-stop.conf/.exec(output)?.[1]], [0, remedy], output);
  }
});

Deno.test("if a host fails a check, hb setup prints the reason and changes no host", async () => {
  const cases: readonly (readonly [string, string, ShellReplies?])[] = [
    ["setup node1 node2 --vip 10.9.9.9", "no interface is in the subnet of 10.9.9.9"],
    ["setup node1 node2 --vip 192.168.1.2", "already in use on this host"],
    ["setup node1 node2 --vip 192.168.1.255", "broadcast address"],
    ["setup node1 root@node1 --vip 192.168.1.100", "is not unique"],
    [`${VIP} --service ssh --port 22 --local-data`, "lock you out"],
    [
      `${VIP} --service ngnix`,
      'ngnix is missing or masked; install the service first; did you mean "nginx"',
      {
        "-- ngnix": "LoadState=not-found",
      },
    ],
    [WEB, "contains saved state", { "state.json": 0 }],
    [WEB, "the connection failed", { "state.json": 255 }],
    [WEB, "existing cluster found", { "cat /etc/hb/cluster.toml": "[cluster" }],
    [WEB, "/etc/hb/keys is invalid", { "cat /etc/hb/keys": "junk" }],
    [WEB, "another program uses port 80/tcp", { "--tcp": "LISTEN 0 511 0.0.0.0:80 0.0.0.0:*" }],
    [WEB, "would not start again", { ...RUNNING, "nginx -t": 1, "/dev/tcp": "HTTP/1.1 200" }],
    [WEB, "health check: status 502", { ...RUNNING, "/dev/tcp": "HTTP/1.1 502" }],
    [WEB, "health check: no HTTP response", { ...RUNNING, "/dev/tcp": "220 mail" }],
    [WEB, "heartbeat port 694/udp", { "--udp": "UNCONN 0 0 0.0.0.0%eth0:694 0.0.0.0:*" }],
    [WEB, "would not accept connections", {
      "-- nginx": "LoadState=loaded\nActiveState=active",
      "--tcp": "LISTEN 0 511 127.0.0.1:80 0.0.0.0:*",
      "/dev/tcp": "",
    }],
    [WEB, "but the host is riscv64", { "hb version": "", "rpm -qf": 1, "uname -m": "riscv64\n" }],
    [WEB, "a package provides hb 0.0.1", {
      ...PACKAGED,
      "hb version": "hb 0.0.1 (commit 1, deno)",
    }],
  ];
  for (const [line, text, node2] of cases) await expect(1, `${line} --yes`, text, node2);
});

Deno.test("hb setup and hb node reject invalid arguments", async () => {
  const cases = [
    ["setup node1 node2", "specify the virtual IP"],
    [`${VIP} -- -v`, "invalid host"],
    ["node add a;b", "invalid host"],
    ["node remove n2 --host admin@-v", "invalid host"],
    [`${VIP} --service a'b`, "invalid systemd unit"],
    [`${VIP} --service app`, "--port"],
    [`${VIP} --stateless`, "requires --service"],
    ["setup node1 node2 --config a.toml --stateless", "cannot be used with --config"],
    [`${VIP} --service postgresql-16 --stateless`, "stores data"],
    [`${VIP} --service postgresql@15-main.service --stateless`, "stores data"],
    [`${VIP} --service nfs-server --port 2049 --stateless`, "stores data"],
    [`${WEB} --url shop.example/up`, "HTTP or HTTPS URL"],
    [`${WEB} --url http://192.168.1.1/`, "a host name or the virtual IP"],
    [`${WEB} --url http://me:secret@shop.example/`, "user or password"],
    [`${WEB} --url http://shop.example/ --check tcp`, "replaces --check"],
    [`${WEB} --url http://shop.example/ --insecure`, "requires an HTTPS URL"],
    [`${WEB} --check tcp --insecure`, "omit --check tcp"],
    [`${VIP} --insecure`, "require --service"],
    ["setup node1 node2 --config a.toml --insecure", "cannot be used with --config"],
    [`${WEB} --port 53/sctp`, "53/udp"],
    [`${VIP} --service app --port 53/udp`, "specify the TCP port"],
    [
      `${VIP} --service mariadb --stateless`,
      "\n- If mariadb replicates its data itself, use --replicated",
    ],
    [`${VIP} --service postgresql --replicated`, "promotable clone"],
    [`${VIP} --service mariadb --replicated --check none`, "needs a TCP check"],
    [`${VIP} --service mariadb --replicated --shared-data`, "exclude each other"],
    [`${VIP} --replicated`, "requires --service"],
    [`${WEB} --port 80,`, "from 1 to 65535"],
    [`${WEB} --port 65536`, "from 1 to 65535"],
    [`${WEB} --vip 192.168.1.101`, "only once"],
    [`${WEB} --disk /dev/sdb`, "DEVICE:DIRECTORY"],
    [`${WEB} --disk /dev/sdb:/var/lib`, "hide hb's own files"],
    [`${WEB} --disk /dev/sdb:/srv --stateless`, "omit --stateless"],
    [`${WEB} --disk /dev/sdb:/srv --fencing off`, "two nodes could mount"],
    [`${WEB} --service mariadb --stateless`, "mariadb stores data"],
  ] as const;
  for (const [line, text] of cases) await expect(64, line, text);
});

/** Returns the cluster.toml that the command would write. */
const generatedBy = async (line: string): Promise<string> =>
  /cluster\.toml:\n((?: {2}.*\n|\n)*?)\n(?=\S)/.exec((await hb(`${line} --dry-run`)).output)![1]!
    .replaceAll(/^ {2}/gm, "");

Deno.test("hb setup replaces the unedited file of an attempt that never started hb", async () => {
  const repeat = (text: string, more: ShellReplies = {}) =>
    hb(`${WEB} --port 443 --dry-run`, { "cat /etc/hb/cluster.toml": text, ...more });
  for (
    const line of [
      WEB,
      VIP,
      `${WEB} --insecure`,
      `${VIP} --service named`,
      `${VIP} --service postgresql --local-data`,
      `${VIP} --service mariadb --shared-data --fencing manual`,
      `${VIP} --service mariadb --shared-data --fencing off`,
      `${WEB} --stateless --url https://shop.example/up`,
    ]
  ) {
    const { status, output } = await repeat(await generatedBy(line));
    assertEquals(status, 0, output);
    assertStringIncludes(output, "node2.example.com: write /etc/hb/cluster.toml");
  }
  const text = await generatedBy(WEB);
  for (const refused of [repeat(`${text}# mine\n`), repeat(text, { "state.json": 0 })]) {
    assertStringIncludes((await refused).output, "existing cluster found");
  }
});

Deno.test("hb setup corrects the check of a running cluster only if its service is not healthy", async () => {
  const rig = Rig.settled({ nodes: 2, groups: ["web: vip nginx"] });
  const [name] = rig.names;
  const status = () =>
    JSON.stringify({
      ...statusDocumentOf(),
      snapshot: rig.daemons.get(name!)!.node.snapshot(rig.now),
    });
  const healthy = status();
  rig.sendRequest(name!, { kind: "target", name: "nginx", role: "stopped" });
  rig.run(3000);
  const text = await generatedBy(WEB);
  const repeat = async (options: string, json: string, file = text) => {
    const host = {
      "cat /etc/hb/cluster.toml": file,
      "-- hb": "LoadState=loaded\nActiveState=active",
      "hb status": json,
    };
    return (await hb(`${WEB} ${options} --dry-run`, host, host)).output;
  };
  const output = await repeat("--port 443", status());
  for (const part of ["replace the health check", '"[vip]:443"', 'name = "web"']) {
    assertStringIncludes(output, part);
  }
  const verified = await generatedBy(`${WEB} --url https://a.example/`);
  const insecure = "--url https://a.example/ --insecure";
  assertStringIncludes(await repeat(insecure, status(), verified), "replace the health check");
  assertStringIncludes(await repeat(insecure, healthy, verified), "existing cluster found");
  assertStringIncludes(await repeat("--port 443", healthy), "existing cluster found");
  assertStringIncludes(await repeat("--url http://a.example/", healthy), "existing cluster found");
  assertStringIncludes(await repeat("--port 443 --stateless", status()), "existing cluster found");
  const corrected = await generatedBy(`${WEB} --port 443 --name web`);
  assertStringIncludes(await repeat("--port 443", healthy, corrected), "No changes are needed");
});

Deno.test("hb setup changes nothing in a cluster for which an earlier release chose a TCP check", async () => {
  for (const [service, port] of [["named", 53], ["postfix", 25], ["mariadb", 3306]]) {
    const line = `${VIP} --service ${service} --port ${port}`;
    const text = (await generatedBy(`${line} --check tcp --local-data`)).replace(
      /^requires.*\n/m,
      "",
    ).replace(/^# \[vip\].*\n/m, "")
      .replace(/^tcp = .*/m, `tcp = "192.168.1.100:${port}"`);
    const host = {
      "hb-data": "data /var/lib/x\nmounted / xfs /dev/sda1",
      "cat /etc/hb/cluster.toml": text,
      "-- hb": "LoadState=loaded\nActiveState=active",
      "hb status": JSON.stringify({ ...statusDocumentOf(), snapshot: settledSnapshot() }),
    };
    assertStringIncludes(
      (await hb(`${line} --dry-run`, host, host)).output,
      "No changes are needed",
    );
  }
});

Deno.test("hb setup chooses the check from the responses of the running service", async () => {
  const redirect = "HTTP/1.1 301\r\nLocation: https://a.example/";
  const cases = [
    ["nginx", [80, 443], { "/dev/tcp": redirect, curl: "HTTP/1.1 200" }, 0, '"https://[vip]/"'],
    [
      "nginx",
      [80, 443],
      { "/dev/tcp": redirect, "-m 0.75": "exit 28", curl: "HTTP/1.1 200" },
      0,
      '"http://[vip]/"',
    ],
    ["nginx", [80, 443], { "/dev/tcp": "HTTP/1.1 502" }, 1, "gets status 502"],
    ["nginx", [80], { "/dev/tcp": "exit 124" }, 1, "within 10 s"],
    ["nginx", [80], { "/dev/tcp": "exit 1" }, 0, "passes even if nginx responds with errors"],
    ["nginx", [443], { curl: 1 }, 0, "curl is missing"],
    ["haproxy --port 80", [80], {}, 0, 'tcp = "[vip]:80"'],
    ["app --local-data", [9000], firewalld("ports:"), 0, "closed port: app listens on 9000/tcp"],
    ["app", [9000, 9001], {}, 64, "it listens on 9000, 9001"],
  ] as const;
  for (const [options, ports, replies, expected, text] of cases) {
    const host = { ...listening(options.split(" ")[0]!, ...ports), ...replies };
    const { status, output } = await hb(`${VIP} --service ${options} --dry-run`, host, host);
    assertStringIncludes(output, text);
    assertEquals(status, expected, output);
  }
});

Deno.test("hb setup protects a TCP proxy against the loss of its back network", async () => {
  const host = (number: number, route: string, more: ShellReplies): ShellReplies => ({
    ...backNetwork(number, route),
    ...more,
    "ping -n -c 1 -w 2 10.9.0.254": 0,
  });
  const plan = async (route: string, more: ShellReplies = {}) =>
    (await hb(
      `${WEB} --port 5432 --check tcp --dry-run`,
      host(2, route, more),
      host(1, route, more),
    )).output;
  const silent = { "-w 2 10.9.0.9": 1 };
  const text = await plan("dev eth9 src 10.9.0.#");
  assertMatch(text, /ping]]\s+addresses = \["10.9.0.9"].*link]].*"eth9"/s);
  assertMatch(await plan("via 10.9.0.254 dev eth9 src 10.9.0.#", silent), /= \["10.9.0.254"]/);
  assertMatch(await plan("dev eth9 src 10.9.0.#", silent), /unprotected back network/);
  const routed = await plan("via 10.9.0.254 dev eth9 src 10.8.#.1");
  assertMatch(routed, /unprotected back network.*\[\[link]].*then.*10\.9\.0\.9/);
  assertEquals(routed.match(/^ *\[\[ping]]/m), null);
  for (const route of ["dev eth0 src 192.168.1.#", "dev docker0 src 10.9.0.1"]) {
    assertEquals((await plan(route)).match(/ping]]|back network/), null);
  }
});

Deno.test("hb setup finds the backends of HAProxy and nginx", () => {
  const text = `  server a 10.0.0.1:5432 check
  server b db.example
  server c ipv6@[fd00::3]:1
  server d unix@/run/d
  default-server inter 1s
  server { listen 1; proxy_pass 10.0.0.4:1; }
  server 10.0.0.5:1 backup;
  proxy_pass http://pool/;`;
  assertEquals(backendsIn(text), ["10.0.0.4", "10.0.0.5", "10.0.0.1", "db.example", "fd00::3"]);
});

function settledSnapshot() {
  const rig = Rig.settled({ nodes: 2, groups: ["web: vip nginx"] });
  return rig.daemons.get(rig.names[0]!)!.node.snapshot(rig.now);
}

Deno.test("a repeated hb setup still warns of a certificate that differed at first", async () => {
  const [key, line] = ["/etc/pki/site.crt", `${WEB} --dry-run`];
  const site = (hash: string, more: ShellReplies = {}) => ({ ...naming(key, hash), ...more });
  const warning = `files differ between the nodes: ${key}`;
  const first = (await hb(line, site("b"), site("a"))).output;
  assertStringIncludes(first, warning);
  assertMatch(first, /node2\S+ record the files outside compare.*enable and start hb/s);
  const text = await generatedBy(WEB);
  for (const paths of [[key], []]) {
    const started = {
      "cat /etc/hb/cluster.toml": text,
      "-- hb": "LoadState=loaded\nActiveState=active",
      "adopted.json": JSON.stringify({ format: 1, paths }),
    };
    const { status, output } = await hb(line, site("b", started), site("a", started));
    assertEquals([status, output.includes(warning)], [0, paths.length > 0], output);
    assert(!output.includes("record the files"), output);
  }
});
