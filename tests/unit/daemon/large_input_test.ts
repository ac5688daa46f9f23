/**
 * Feeds the daemon's parsers the largest and most awkward output of other programs. A parser that
 * takes quadratic time would need many minutes for some of it.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { ok, refuse } from "../../../src/base/mod.ts";
import { readClientFirewall } from "../../../src/daemon/checks/observe/firewall.ts";
import { readDrbdOptions } from "../../../src/daemon/checks/readiness/drbd_handlers.ts";
import { agentTraitsFromInitScript } from "../../../src/engine/executor/mod.ts";
import { parseAgentMetadataXml } from "../../../src/engine/executor/agent/metadata.ts";
import { parseSystemdTimespan } from "../../../src/engine/executor/agent/metadata_query.ts";
import type { Listener } from "../../../src/engine/node/mod.ts";
import { portsInUse, zoneThatCloses } from "../../../src/engine/node/readiness/ports.ts";
import type { FirewalldHostIo } from "../../../src/host/facts/firewalld.ts";
import { readListeningSockets } from "../../../src/host/net/listeners.ts";
import { runHostUtility } from "../../../src/host/process/run_tool.ts";
import { runForParsing, type RunUtility } from "../../../src/host/system/utility.ts";
import { asResourceId } from "../../../src/model/mod.ts";

const MIB = 1024 * 1024;
const run: RunUtility = (argv, kept) => runHostUtility(argv, 60_000, kept);
const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join("");
const addressOf = (index: number): string => `10.${index >> 16}.${index >> 8 & 255}.${index & 255}`;

/** Writes the files to a temporary directory that is first in the PATH of `run`. */
async function withFiles<Value>(
  files: Readonly<Record<string, string>>,
  test: (run: FirewalldHostIo["runTool"], directory: string) => Promise<Value>,
): Promise<Value> {
  const directory = await Deno.makeTempDir();
  try {
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${directory}/${name}`, text, { mode: 0o755 });
    }
    const path = `PATH=${directory}:/usr/bin:/bin`;
    return await test(
      (argv, kept) => runHostUtility(["env", "-C", directory, path, ...argv], 60_000, kept),
      directory,
    );
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("output that is parsed is complete or fails, even if the program pauses", async () => {
  const print = (bytes: number) =>
    runForParsing(run, ["sh", "-c", `yes | head -c ${bytes}; sleep 0.6; echo end`]);
  const fitting = await print(MIB - 6);
  assertEquals([fitting.status, fitting.output.length], [0, MIB - 3]);
  assertEquals(await print(2 * MIB), { status: 125, output: "the output exceeds 1024 KiB" });
});

/** Returns the zone that closes each of the ports 443 and 444, or why that is unknown. */
const judgeFirewall = (zones: string, direct = "", service = ""): Promise<unknown> =>
  withFiles({
    zones,
    direct,
    "firewall-cmd": `#!/bin/sh
      case $* in
        --list-all-zones) cat zones ;;
        --direct*) cat direct ;;
        --get-default-zone) echo public ;;
        *) echo "unrecognized arguments" >&2; exit 2 ;;
      esac`,
  }, async (runTool) => {
    const readFile = () => Promise.resolve(ok(service));
    const rules = await readClientFirewall({ runTool, readFile });
    if (!rules.ok) return rules.problem;
    const firewall = rules.value("eth0", "192.168.0.1/24");
    return [443, 444].map((port) => zoneThatCloses({ protocol: "tcp", port }, [firewall], true));
  });

const richRules = (verdict: string): string =>
  "public\n  ports: 443/tcp\n  rich rules: \n" + lines(
    30_000,
    (at) => `\trule family="ipv4" source address="${addressOf(at)}" ${verdict}`,
  );

Deno.test("any number of bans leaves the firewall's ports known", async () => {
  const bans = lines(30_000, (at) => `ipv4 filter f2b-sshd 0 -s ${addressOf(at)} -j REJECT`);
  assertEquals(await judgeFirewall(richRules("reject"), bans), [null, "public"]);
  const admits = "ipv4 filter INPUT 0 -p tcp --dport 444 -j ACCEPT\n";
  assertEquals(await judgeFirewall(richRules("drop"), admits + bans), [null, undefined]);
  const forwards = '\trule family="ipv4" forward-port port="444" protocol="tcp" to-port="8444"\n';
  assertEquals(await judgeFirewall(richRules("drop") + forwards), [null, undefined]);
});

Deno.test("too many rules that accept make the firewall unknown", async () => {
  assertEquals(
    await judgeFirewall(richRules("accept")),
    "firewall-cmd --list-all-zones: the output exceeds 512 KiB",
  );
});

Deno.test("firewalld's listing and service files are read in linear time", async () => {
  const zone = `public\n${"\n".repeat(250_000)}  services: web\n  ports: ${"1".repeat(250_000)}`;
  const service = `${"<port ".repeat(300_000)}<port protocol="tcp" port="443"/>`;
  assertEquals(await judgeFirewall(zone, "", service), [null, "public"]);
});

Deno.test("a DRBD resource's options are found among 20,000 resources", async () => {
  const resource = (name: string, options: string): string =>
    `# resource ${name}\nresource ${name} {\n    net {\n        ${options}\n    }\n}\n`;
  const dump = "common {\n    net {\n        protocol A;\n        fencing dont-care;\n    }\n}\n" +
    resource("r", `protocol C;\n x${" ".repeat(200_000)}y`) +
    resource('"my data"', 'fence-peer "a b";') +
    lines(20_000, (at) => resource(`r${at}`, `protocol B; # ${"x".repeat(200)}`));
  await withFiles({ dump, drbdadm: "#!/bin/sh\ncat dump" }, async (runTool) => {
    const read = async (name: string) => {
      const options = await readDrbdOptions({ name, conf: "drbd.conf" }, runTool);
      return options.ok ? Object.fromEntries(options.value) : options.problem;
    };
    assertEquals(await read("r"), { protocol: "C", fencing: "dont-care" });
    assertEquals(await read("my data"), {
      protocol: "A",
      fencing: "dont-care",
      "fence-peer": "a b",
    });
    assertEquals(await read("other"), "drbd.conf does not define it");
  });
});

/** Lists the sockets of a host whose /proc/net/udp has these ports. */
const listUdp = (ports: readonly number[]): ReturnType<typeof readListeningSockets> =>
  withFiles(
    {
      tcp: "",
      ip_local_port_range: "32768\t60999\n",
      udp: lines(ports.length, (at) => {
        const port = ports[at]!.toString(16).toUpperCase().padStart(4, "0");
        return `${at}: 00000000:${port} 00000000:0000 07 0:0 00:0 0 0 0 ${10_000_000 + at} 2 0 0`;
      }),
    },
    (runTool) =>
      readListeningSockets(([awk, program = ""], kept) =>
        runTool([awk, program.replaceAll(/\/proc\/(sys\/net\/ipv4|net)\//g, "./")], kept)
      ),
  );

Deno.test("clients' UDP sockets are omitted, and too many listeners make the ports unknown", async () => {
  const clients = Array.from({ length: 100_000 }, (_, at) => 32_768 + at % 28_232);
  const servers = [53, 0x1e10, 32_767, 61_000, ...Array.from({ length: 30_000 }, (_, at) => at)];
  const listed = await listUdp([...clients, ...servers]);
  assert(listed.ok);
  assertEquals(listed.value.map(({ port }) => port), servers);
  assertEquals(
    await listUdp([...servers, ...servers]),
    refuse("cannot list the sockets: the output exceeds 1024 KiB"),
  );
});

Deno.test("a shared port is found among 100,000 addresses", () => {
  const listener = (address: string, occupant: string | null): Listener => ({
    ...{ protocol: "tcp", port: 443, address, occupant, isActivated: false, yieldsTo: [] },
    owners: occupant === null ? [asResourceId("web")] : [],
  });
  const many = Array.from(
    { length: 100_000 },
    (_, at) => listener(addressOf(at), at % 2 === 0 ? null : "other"),
  );
  const shared = (...more: readonly Listener[]): readonly string[] =>
    portsInUse([...many, ...more], () => true).filter((one) => one.shared)
      .map(({ address }) => address);
  assertEquals(shared(listener("::", "other"), listener("10.0.0.2", "other")), ["10.0.0.2"]);
  assertEquals(shared(listener("0.0.0.0", null), listener("::", null)), ["0.0.0.0"]);
  assertEquals(shared(listener("0.0.0.0", "other")).length, 50_000);
});

Deno.test("meta-data that is too large or mostly invalid is refused", () => {
  const problemOf = (text: string): string => {
    const read = parseAgentMetadataXml(`<resource-agent>${text}</resource-agent>`);
    return read.ok ? "none" : read.problem;
  };
  assertEquals(problemOf("x".repeat(120_000) + "&nbsp;".repeat(500)), "none");
  assertStringIncludes(problemOf("x".repeat(140_000)), "exceeds 128 KiB");
  assertStringIncludes(problemOf("\x01".repeat(120_000)), "disallowed character");
});

Deno.test("init scripts and time spans are read in linear time", () => {
  const pidFilesIn = (script: string) => agentTraitsFromInitScript(script).pidFiles;
  assertEquals(pidFilesIn(`${"\n".repeat(MIB)}:\n\tPIDFILE=/run/a.pid\n`), ["/run/a.pid"]);
  assertEquals(pidFilesIn(lines(50_000, (at) => `PIDFILE=/run/${at}`))?.length, 16);
  assertEquals(parseSystemdTimespan(`${"1".repeat(MIB)} 1min 30s`), 90_000);
});
