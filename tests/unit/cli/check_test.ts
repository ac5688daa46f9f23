import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { exitedOutcome, fakeIo } from "./fake_io.ts";

const KEYS = "key-1 0707070707070707070707070707070707070707070707070707070707070707\n";

const toml = (nodes: readonly string[], more = "") => `[cluster]
name = "shop"
keys = "/keys"
${nodes.map((name) => `[[node]]\nname = "${name}"`).join("\n")}
[[link]]
kind = "bcast"
interface = "eth0"
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "10.0.0.9/24", interface = "eth0" }
${more}`;

async function check(text: string, ...more: readonly string[]) {
  const io = fakeIo({ files: { "/c.toml": text, "/keys": KEYS } });
  const code = await main(["check", "/c.toml", ...more], io);
  return { code, text: io.printed.join("\n"), complaints: io.complaints.join("\n") };
}

Deno.test("hb check reports a valid file as good and counts its nodes, links and resources", async () => {
  const { code, text } = await check(toml(["n1", "n2"]));
  assertEquals(code, 0);
  assertMatch(text, /\/c\.toml: good \(2 nodes, 1 link, 1 resource; \d warnings?\)$/);
});

Deno.test("--keys checks the given keys file instead of the configured one", async () => {
  const text = toml(["n1", "n2"]).replace("/keys", "/not-installed");
  const io = fakeIo({ files: { "/c.toml": text, "/keys": KEYS, "/bad": "key-1 07\n" } });
  assertEquals(await main(["check", "/c.toml", "--keys", "/keys"], io), 0);
  assertEquals(await main(["check", "/c.toml", "--keys", "/bad"], io), 78);
  assertMatch(io.printed.join("\n"), /^\/bad:1:\d+: error: /m);
});

Deno.test("--keys checks the file on a host that is not a cluster node", async () => {
  const files = { "/c.toml": toml(["a", "b"]), "/good": KEYS, "/bad": "junk\n" };
  for (const [keys, code] of [["/good", 0], ["/bad", 78], ["/missing", 78]] as const) {
    assertEquals(await main(["check", "/c.toml", "--keys", keys], fakeIo({ files })), code, keys);
  }
});

Deno.test("hb check refuses a keys file that the daemon could not read", async () => {
  const files = { "/c.toml": toml(["n1", "n2"]) };
  const { readFile } = fakeIo({ files });
  const cases = [
    ["it is a FIFO, not a regular file", 78],
    ["it is not UTF-8 text", 78],
    ["permission denied", 0],
  ] as const;
  for (const [problem, code] of cases) {
    const changes = {
      readFile: (path: string) =>
        path === "/keys" ? Promise.resolve({ ok: false, problem } as const) : readFile(path),
    };
    const io = fakeIo({ files, changes });
    assertEquals(await main(["check", "/c.toml"], io), code, problem);
    if (code !== 0) assertStringIncludes(io.printed.join("\n"), `keys file: ${problem}`);
  }
});

Deno.test("hb check refuses a keys file with too many lines for the daemon to parse", async () => {
  for (const [comments, code] of [[9_999, 0], [10_001, 78]] as const) {
    const files = { "/c.toml": toml(["n1", "n2"]), "/keys": KEYS + "#\n".repeat(comments) };
    assertEquals(await main(["check", "/c.toml"], fakeIo({ files })), code);
  }
});

Deno.test("hb check refuses an unusable client key, unless that would prevent an upgrade", async () => {
  const arbiter = '[arbiter]\nkind = "etcd"\nendpoints = ["https://10.0.0.3:2379"]\n' +
    'cert_file = "/etcd.pem"\nkey_file = "/etcd.key"\n';
  const files = { "/c.toml": toml(["n1", "n2"], arbiter), "/keys": KEYS };
  const read = () => ({ ok: false, problem: "this pair" } as const);
  const facts = { ...fakeIo().hostFacts("/keys"), tls: { readKeyPair: read, readCaFile: read } };
  for (const [isPending, code, severity] of [[false, 78, "error"], [true, 0, "warning"]] as const) {
    const changes = { hostFacts: () => facts, isUpgradePending: () => isPending };
    const io = fakeIo({ files, changes });
    assertEquals(await main(["check", "/c.toml"], io), code);
    assertStringIncludes(io.printed.join("\n"), `/c.toml:19:12: ${severity}: Cannot use this pair`);
  }
});

Deno.test("hb check names the right spelling of a key that has hyphens", async () => {
  const { text } = await check(
    toml(["n1", "n2"]).replace("keys =", 'failback-delay = "5s"\nkeys ='),
  );
  assertMatch(text, /no such key in \[cluster\]; did you mean "?failback_delay/);
});

Deno.test("hb check accepts a time with several units, and a list of routes", async () => {
  const routes = 'routes = ["10.1.0.0/16 via 10.0.0.1 table main", "10.2.0.0/16 proto static"]';
  const { code, text } = await check(
    toml(["n1", "n2"]).replace("keys =", 'failback_delay = "1h30m"\nkeys =')
      .replace('"eth0" }', `"eth0", ${routes} }`),
    "--print",
  );
  assertEquals(code, 0);
  assertStringIncludes(text, 'failback_delay = "90m"');
  assertStringIncludes(text, '"10.1.0.0/16 via 10.0.0.1 table main, 10.2.0.0/16 proto static"');
});

Deno.test("hb check prints a short summary of split-brain protection after the warnings", async () => {
  const lines = (await check(toml(["n1", "n2", "n3"]))).text.split("\n");
  assertEquals(lines.slice(lines.findLastIndex((line) => line.includes(": warning: ")) + 1, -1), [
    "Split-brain protection: incomplete. A resource may run on two nodes if:",
    "  - a node or its daemon hangs, then resumes",
    "  - a virtual machine pauses, then resumes",
    "  - resources stop slowly after quorum loss",
    "Recommended: a [[fence]] device for every node.",
    "Add --verbose for each guarantee's conditions and reasons, and failover times.",
  ]);
  const fenced = await check(toml(["a", "b"], '[[fence]]\nname = "ipmi"\nagent = "fence_ipmilan"'));
  assertStringIncludes(fenced.text, "Split-brain protection: covers all 8 types of fault.");
});

Deno.test("if hb check finds an error on this host, it prints the error first and omits the summary of split-brain protection", async () => {
  const { text } = await check(toml(["a", "b"]), "--node", "n1");
  assertMatch(text, /^.*: error: .*\n(.*: warning: .*\n)+\/c\.toml: 1 error, \d warnings?$/);
});

Deno.test("hb check --verbose shows which fault can cause a split brain, why, and how to prevent it", async () => {
  const { text } = await check(toml(["n1", "n2"]), "--verbose");
  assertStringIncludes(
    text,
    "  the network is partitioned                split brain possible\n" +
      "      because each of the two nodes assumes that its peer has failed\n" +
      "      improve with a [[fence]] device for every node; or a third vote (a node, a witness " +
      "or an [arbiter])\n",
  );
  const invalid = await check(toml(["n1", "n2"], "[satus]\n"), "--verbose");
  assertEquals(invalid.text.includes("split brain possible"), false);
});

Deno.test("hb check --verbose shows the worst-case time of each failover step beside its last measured time", async () => {
  const started = { kind: "operation", resource: "vip", action: "start", good: true, took: 31 };
  const kept = [
    started,
    { kind: "peerDead", node: "n2", silent: 10_050 },
    { kind: "action", node: "n1", resource: "vip", action: "start", because: "it runs nowhere" },
    { ...started, took: 42 },
    { kind: "serves", unit: "vip", node: "n1", promoted: false, resources: ["vip"] },
  ].map((event, index) => JSON.stringify({ at: 1e12 + index * 20, event }));
  const files = {
    "/c.toml": toml(["n1", "n2"]),
    "/keys": KEYS,
    "/var/lib/hb/history.jsonl": kept.join("\n"),
  };
  const io = fakeIo({ files });
  assertEquals(await main(["check", "/c.toml", "--verbose"], io), 0);
  const [, printed = ""] =
    /after a node crash, .*:\n([^]*?)\nMessages/.exec(io.printed.join("\n")) ??
      [];
  assertEquals(printed.split("\n"), [
    "  failure detection           11 s at most, last measured: 10 s (deadtime + keepalive)",
    "  scheduling                  10 s at most, last measured: 20 ms (the DC waits for joining nodes)",
    "  start of vip                20 s at most, last measured: 42 ms",
    "      total: vip recovers within 41 s; last measured: 10 s",
  ]);
  const alone = await check(toml(["n1"]), "--verbose");
  assertEquals(alone.text.includes("Worst-case failover time"), false);
});

Deno.test("--strict treats a warning as an error", async () => {
  assertEquals((await check(toml(["n1", "n2"]), "--strict")).code, 78);
});

Deno.test("hb check warns of a slow stop, but the stock nginx unit passes --strict", async () => {
  const text = toml(["n1"], '[[resource]]\nname = "nginx"\nagent = "systemd:nginx"\n');
  for (const [timeout, expected] of [["5s", 0], ["90s", 78]] as const) {
    const io = fakeIo({ files: { "/c.toml": text, "/keys": KEYS } });
    const runTool: typeof io.runTool = (argv) =>
      argv.join().includes("KillSignal")
        ? Promise.resolve({ status: 0, output: `KillSignal=3\nTimeoutStopUSec=${timeout}` })
        : io.runTool(argv);
    const code = await main(["check", "/c.toml", "--strict"], { ...io, runTool });
    assertStringIncludes(io.printed.join("\n"), "warning: Slow stop: nginx.service");
    assertEquals(code, expected, io.printed.join("\n"));
  }
});

Deno.test("hb check names each missing file or program, and --strict still passes", async () => {
  const text = toml(
    ["n1"],
    `[[group]]
name = "web"
members = ["front", "app"]
[[resource]]
name = "front"
agent = "hb:vip"
params = { address = "10.0.0.10/24", drain = "60s" }
[[resource]]
name = "app"
agent = "systemd:app"
stateless = true
preflight = ["/no/preflight"]
compare = ["/etc/app", "/no/*.conf"]
check = { command = ["/no/check", "--password=x7"] }
[[resource]]
name = "api"
agent = "systemd:api"
check = { http = "https://127.0.0.1/", ca_file = "/no/ca.pem" }
[[alert]]
name = "ops"
command = "/no/alert"
`,
  );
  const io = fakeIo({ files: { "/c.toml": text, "/keys": KEYS } });
  const fileExists = (path: string): boolean => !/^\/no\/|nft$/.test(path);
  const hostFacts: typeof io.hostFacts = (keys) => ({ ...io.hostFacts(keys), fileExists });
  const code = await main(["check", "/c.toml", "--strict"], { ...io, hostFacts });
  const printed = io.printed.join("\n");
  assertEquals(printed.match(/(?<=warning: .*(cannot find|needs) )[^;]+/g), [
    "nft",
    "/no/preflight",
    "/no/*.conf",
    "/no/check",
    "/no/ca.pem",
    "/no/alert",
  ]);
  assertStringIncludes(printed, "compare takes no patterns");
  assertEquals(code, 0, printed);
});

Deno.test("hb check mentions that mail alerts depend on a managed mail server", async () => {
  for (const [unit, depends] of [["exim4", true], ["nginx", false]] as const) {
    const more = `[[resource]]\nname = "app"\nagent = "systemd:${unit}"\n` +
      '[[alert]]\nname = "ops"\nmail = ["ops@example.org"]\n';
    const { code, text } = await check(toml(["n1"], more), "--strict");
    assertEquals([code, text.includes("Mail alerts depend on app")], [0, depends], text);
  }
});

Deno.test("hb check reports every error with its line and column, and exits with 78", async () => {
  const { code, text } = await check(toml(["n1", "n2"], "intreval = 3\n[satus]\n"));
  assertEquals(code, 78);
  assertMatch(text, /^\/c\.toml:\d+:\d+: error: .*intreval/m);
  assertMatch(text, /^\/c\.toml:\d+:\d+: error: .*satus/m);
  assertMatch(text, /2 errors/);
});

Deno.test("hb check reports that it skips the host checks on a host that is not a node", async () => {
  const { code, text } = await check(toml(["a", "b"]));
  assertEquals(code, 0);
  assertStringIncludes(text, "host checks skipped because this host is not a cluster node");
});

Deno.test("hb check --node NAME runs the host checks as if this host had that name", async () => {
  const { code, text } = await check(toml(["a", "b"]), "--node", "n1");
  assertEquals(code, 78);
  assertMatch(text, /error: Cannot find this node in the file: this host is called n1/);
});

Deno.test("hb check reports why a file cannot be read", async () => {
  const io = fakeIo();
  assertEquals(await main(["check"], io), 78);
  assertEquals(io.complaints, ["Cannot read /etc/hb/cluster.toml: there is no such file"]);
});

Deno.test("hb check accepts the keys that hb keygen prints", async () => {
  const io = fakeIo();
  assertEquals(await main(["keygen"], io), 0);
  const files = { "/c.toml": toml(["n1", "n2"]), "/keys": io.printed.join("\n") };
  const checked = fakeIo({ files });
  assertEquals(await main(["check", "/c.toml"], checked), 0);
});

Deno.test("hb check warns if the agent of a promotable clone has no promote action", async () => {
  const text = toml(
    ["n1", "n2"],
    '[[clone]]\nname = "dbs"\nof = "db"\npromotable = true\n' +
      '[[resource]]\nname = "db"\nagent = "ocf:heartbeat:Dummy"\n',
  );
  const asked: string[] = [];
  const io = fakeIo({
    files: { "/c.toml": text, "/keys": KEYS },
    changes: {
      queryAgent: ({ id }, query) => {
        asked.push(`${query} of ${id}`);
        const actions = ["start", "stop"].map((name) => `<action name="${name}" timeout="20s"/>`);
        return Promise.resolve(exitedOutcome(
          0,
          `<resource-agent name="Dummy"><actions>${actions.join("")}</actions></resource-agent>`,
        ));
      },
    },
  });
  assertEquals(await main(["check", "/c.toml"], io), 0);
  assertEquals(asked, ["meta-data of db"]);
  assertMatch(io.printed.join("\n"), /warning: db can never be promoted: .* only start, stop/);
});

Deno.test("hb check --print writes the configuration with defaults to stdout and the check result to stderr", async () => {
  const { code, text, complaints } = await check(toml(["n1", "n2"]), "--print");
  assertEquals(code, 0);
  assertStringIncludes(text, '\ndeadtime = "10s"\n');
  assertStringIncludes(complaints, "/c.toml: good (2 nodes");
  const again = await check(text, "--print");
  assertEquals([again.code, again.text], [0, text]);
});

Deno.test("hb check mentions that no alert reports conditions, without a warning", async () => {
  const alert = '[[alert]]\nname = "ops"\nwebhook = "https://example.org/x"';
  const results = await Promise.all(
    ["", alert, `${alert}\non = ["condition"]`].map((more) => check(toml(["n1", "n2"], more))),
  );
  assertEquals(results.map(({ text }) => text.includes('Add "condition"')), [false, true, false]);
  const verdicts = results.map(({ code, text }) => `${code} ${text.split("\n").at(-1)}`);
  assertEquals(verdicts[1], verdicts[2]);
});

Deno.test("hb check queries the daemon of the instance that the file belongs to", async () => {
  const socketsFor = async (file: string, ...more: string[]) => {
    const sockets = new Set<string>();
    const io = fakeIo({
      files: { [file]: '[cluster]\nname = "w"\n[[node]]\nname = "n1"\n' },
      changes: {
        hostFacts: (keys) => ({
          ...fakeIo().hostFacts(keys),
          fileExists: (path) => path === "/run/hb-w/hb.sock",
        }),
        request: (socket, ...rest) => (sockets.add(socket), fakeIo().request(socket, ...rest)),
      },
    });
    await main(["check", file, "--node", "n1", ...more], io);
    return [...sockets];
  };
  assertEquals(await socketsFor("/etc/hb/w.toml"), ["/run/hb-w/hb.sock"]);
  assertEquals(await socketsFor("/etc/hb/w.toml", "--socket", "/s"), ["/s"]);
  assertEquals(await socketsFor("/etc/hb/cluster.toml"), ["/run/hb/hb.sock"]);
});
