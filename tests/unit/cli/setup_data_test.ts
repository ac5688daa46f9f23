/** Tests what `hb setup` requires of a service that must run once: its data, and protection. */
import { assert, assertEquals, assertMatch, assertStringIncludes, assertThrows } from "@std/assert";
import { ok } from "../../../src/base/mod.ts";
import { main } from "../../../src/cli/mod.ts";
import { requireChosenFencing, withProtection } from "../../../src/cli/setup/protection.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { type ClusterConfig, resourcesWithoutFailover } from "../../../src/model/mod.ts";
import { fakeIo } from "./fake_io.ts";
import { fakeShell, type ShellReplies } from "./fake_shell.ts";

interface Outcome {
  readonly output: string;
  /** What the command has written on node1. Null if it has refused. */
  readonly config: ClusterConfig | null;
}

/** The hosts fail `hb install`, which follows the writing of cluster.toml. */
async function hb(line: string, hosts: readonly ShellReplies[] = [], file = ""): Promise<Outcome> {
  let written = "";
  const io = fakeIo({
    files: { "new/cluster.toml": file },
    changes: {
      namesIn: () => Promise.resolve(ok([])),
      openRootShell: (name) => {
        const number = name?.at(-1) ?? "";
        return Promise.resolve(ok(fakeShell(number, {
          "cluster.toml.part": (text) => void (written = text),
          "mv -f": 0,
          "hb install": 1,
          ...hosts[Number(number) - 1] ?? hosts[0],
        })));
      },
    },
  });
  await main(line.split(" "), io);
  const output = [...io.printed, ...io.complaints].join("\n");
  if (written === "") assertStringIncludes(output, "Nothing was changed");
  return { output, config: parseConfig(written, "").config };
}

const SETUP = "setup node1 node2 --vip 192.168.1.100 --yes --port 81 --service";
const DEPLOY = "setup node1 node2 --config new/cluster.toml --yes";

const host = (...lines: string[]): ShellReplies => ({
  "hb-data": ["mounted / xfs", ...lines].join("\n"),
});
const DATA = "data /srv/db/a";
const disk = (state: string, uuid = "u", block = "1", start = "demand", device = "sdb"): string =>
  `required srv-db.mount|xfs|${state}|${start}|${uuid}|${block}|/dev/${device}|/srv/db`;
const LOCAL = host(DATA);
const NFS = host(DATA, "mounted /srv nfs4");
const PARTLY = host(DATA, "data /var/b", "mounted /srv nfs4");
const SHARED_DISK = [host(DATA, disk("active")), host(DATA, disk("inactive"))];

const membersOf = ({ config }: Outcome): string | undefined => config?.groups[0]?.members.join(" ");

Deno.test("hb setup needs no option about the data only if every node reaches all of it", async () => {
  const [plain, mounted] = ["vip mariadb", "vip mariadb-disk mariadb"];
  const drbd = (state: string) => host(DATA, disk(state, "", "", "demand", "drbd0"));
  const active = host(DATA, disk("active"));
  // The hosts, the group without an option, and the group with --shared-data.
  const cases = [
    [[LOCAL], undefined, undefined],
    [[NFS, LOCAL], undefined, undefined],
    [[host(DATA, "mounted /srv/d nfs4")], undefined, undefined],
    [[NFS, host(DATA, "mounted /srv nfs4", "mounted /srv/db xfs")], undefined, undefined],
    [[active], undefined, undefined],
    [[active, host(DATA, disk("inactive", "other"))], undefined, undefined],
    [[active, host(DATA, disk("inactive", "u", "copy"))], undefined, mounted],
    [[active, host(DATA, disk("inactive", ""))], undefined, mounted],
    [[PARTLY], undefined, undefined],
    [[host()], undefined, plain],
    [[NFS], plain, plain],
    [[host(DATA, "required srv.mount|nfs|inactive|boot|||filer:/a|/srv")], plain, plain],
    [SHARED_DISK, mounted, mounted],
    [[drbd("active"), drbd("inactive")], mounted, mounted],
  ] as const;
  for (const [hosts, ...expected] of cases) {
    const line = `${SETUP} mariadb --fencing manual`;
    const found = [await hb(line, hosts), await hb(`${line} --shared-data`, hosts)];
    assertEquals(found.map(membersOf), expected, JSON.stringify(hosts));
  }
});

Deno.test("hb setup accepts no option that its survey contradicts, and prints the repair", async () => {
  const ON_DISK = "setting DATA /srv/db/a";
  const active = host(ON_DISK, disk("active"), "user 27 app");
  const packaged = host("setting DATA /var/lib/app");
  const differs = /The nodes differ: .* on node2\S* it is \/var\/lib\/app on a local disk/;
  const cases = [
    ["app --shared-data", [active, packaged], differs],
    ["app --local-data", [active, packaged], differs],
    ["app --shared-data", [active, host(ON_DISK, disk("inactive"), "user 28 app")], /usermod/],
    ["app --shared-data", [active, host(ON_DISK, disk("inactive", "other"))], /do not share/],
    ["mariadb --local-data", SHARED_DISK, /Omit --local-data/],
    [
      "mariadb --shared-data",
      [host(DATA, "mounted /srv/db xfs"), LOCAL],
      /repeat the command with --disk \/dev\/sdb:\/srv\/db\nNothing/,
    ],
  ] as const;
  for (const [options, hosts, problem] of cases) {
    const { config, output } = await hb(`${SETUP} ${options} --fencing manual`, hosts);
    assertEquals(config, null, options);
    assertMatch(output, problem);
  }
  const own = [active, host(ON_DISK, disk("inactive", "other"), "user 28 app")];
  for (const hosts of [own, [PARTLY]]) {
    assertEquals(membersOf(await hb(`${SETUP} app --local-data`, hosts)), "vip app");
  }
});

Deno.test("only the active node may mount a shared disk", async () => {
  const boot = [host(disk("active", "u", "1", "boot")), host(disk("inactive"))];
  assertMatch((await hb(`${SETUP} nginx --fencing off`, boot)).output, /node1\S*: .*noauto/);
  assertMatch((await hb(`${SETUP} nginx --stateless`, SHARED_DISK)).output, /Omit --stateless/);
  const required = [host(disk("active")), host(disk("inactive"))];
  for (const service of ["nginx", "app --local-data"]) {
    assertMatch((await hb(`${SETUP} ${service}`, required)).output, /No fencing: \w+-disk must/);
  }
  const own = host(disk("active", "u", "1", "boot"));
  for (const hosts of [[own, own], [own, host()]]) {
    assertEquals(membersOf(await hb(`${SETUP} nginx --stateless`, hosts)), "vip");
  }
});

Deno.test("hb setup writes the choice of protection, and none for a web server", async () => {
  const cases = [
    ["nginx", true, 0, undefined],
    ["named", true, 0, undefined],
    ["app --stateless", true, 0, undefined],
    ["app --local-data", true, 0, "quorum"],
    ["app --local-data --fencing manual", true, 2, undefined],
    ["app --shared-data --fencing manual", true, 2, undefined],
    ["app --shared-data --fencing off", false, 0, undefined],
  ] as const;
  for (const [options, ...expected] of cases) {
    const { fencing, resources } = (await hb(`${SETUP} ${options}`)).config!;
    const found = [fencing.enabled, fencing.devices.length, resources.at(-1)?.meta.requires];
    assertEquals(found, expected, options);
  }
});

const fileWith = (agent: string, more = "", members = '"db"'): string => `[cluster]
name = "c"
[[node]]
name = "node1.example.com"
[[node]]
name = "node2.example.com"
[[link]]
kind = "bcast"
interface = "eth1"
[[group]]
name = "main"
members = [${members}]
[[resource]]
name = "db"
agent = "${agent}"
${more}
`;
const withFileSystem = (directory: string): string =>
  fileWith(
    "systemd:mariadb",
    `[[resource]]\nname = "fs"\nagent = "systemd:${directory}.mount"`,
    '"fs", "db"',
  );

Deno.test("each command that a refusal prints builds a cluster that fails over or states its risk", async () => {
  const cases = [
    [`${SETUP} app`, [], "", 4],
    [`${SETUP} app --shared-data`, [], "", 2],
    [`${SETUP} app --witness node3 --fencing off`, [], "", 4],
    [`${SETUP} mariadb@shop`, [], "", 3],
    [`${SETUP} postgresql --shared-data`, [LOCAL], "", 1],
    [`${SETUP} mariadb`, SHARED_DISK, "", 2],
    [`${SETUP} app`, SHARED_DISK, "", 2],
    [DEPLOY, [], fileWith("ocf:heartbeat:Dummy"), 2],
    [DEPLOY, [LOCAL], fileWith("systemd:mariadb"), 1],
    [DEPLOY, [LOCAL], fileWith("systemd:postfix"), 1],
    [DEPLOY, [NFS], fileWith("systemd:mariadb"), 2],
    [DEPLOY, [LOCAL], withFileSystem("srv-db"), 2],
    [DEPLOY, [LOCAL], withFileSystem("mnt"), 1],
    [
      DEPLOY,
      [],
      fileWith("systemd:mariadb", "stateless = true").replace(/\[\[group[^]*?"\]/, ""),
      1,
    ],
  ] as const;
  for (const [line, hosts, file, count] of cases) {
    const { output, config } = await hb(line, hosts, file);
    const commands = output.match(/(?<=^ +hb )setup .*/gm) ?? [];
    assertEquals([config, commands.length], [null, count], output);
    for (const command of commands) {
      // A replicated server must be running.
      if (command.includes("--replicated")) continue;
      const { output, config } = await hb(command, hosts, file);
      assert(config !== null && resourcesWithoutFailover(config).length === 0, output);
    }
  }
});

Deno.test("hb setup --config adds a shared disk that the file lacks, and nothing else", async () => {
  const line = `${DEPLOY} --fencing manual`;
  assertEquals(membersOf(await hb(line, SHARED_DISK, fileWith("systemd:mariadb"))), "db-disk db");
  assertEquals(membersOf(await hb(line, SHARED_DISK, withFileSystem("srv-db"))), "fs db");
  assertEquals(membersOf(await hb(DEPLOY, [], fileWith("lsb:nginx"))), "db");
});

Deno.test("hb setup --config refuses a disk that can run apart from its service", async () => {
  const file = withFileSystem("srv-db").replace('"fs", "db"', '"db"');
  const tied = (score: string): string =>
    `${file}[[colocation]]\nresource = "main"\nwith = "fs"\nscore = ${score}\n`;
  const deploy = (text: string) => hb(`${DEPLOY} --fencing manual`, SHARED_DISK, text);
  for (const text of [file, tied("100")]) {
    assertMatch((await deploy(text)).output, /put fs and then db into one group/);
  }
  assertEquals(membersOf(await deploy(tied('"INFINITY"'))), "db");
});

Deno.test("a bind mount is as shared as the mount that holds its source", async () => {
  const bound = (source: string, active: readonly string[], standby = active) =>
    ([
      [active, "xfs|active|demand|u|1|/dev/sdb"],
      [standby, `none|inactive|demand|||${source}`],
    ] as const)
      .map(([holder, state]) =>
        host("data /db/a", ...holder, `bind db.mount|${source}`, `required db.mount|${state}|/db`)
      );
  const cases = [
    [
      bound("/srv/db/x", [disk("active")], [disk("inactive")]),
      "vip mariadb-disk mariadb-disk2 mariadb",
    ],
    [bound("/srv/x", ["mounted /srv nfs4"]), "vip mariadb"],
    [bound("/srv/db/x", [disk("active")]), undefined],
    [bound("/home/x", []), undefined],
  ] as const;
  for (const [hosts, members] of cases) {
    assertEquals(membersOf(await hb(`${SETUP} mariadb --fencing manual`, hosts)), members);
  }
});

Deno.test("--fencing manual replaces a file's opt-out, or is refused if the cluster exists", async () => {
  const file = fileWith("systemd:mariadb", "[fencing]\nenabled = false");
  for (const [option, ...expected] of [["", false, 0], [" --fencing manual", true, 2]] as const) {
    const { fencing } = (await hb(DEPLOY + option, [NFS], file)).config!;
    assertEquals([fencing.enabled, fencing.devices.length], expected);
  }
  assertThrows(
    () => requireChosenFencing(file, { fencing: "manual" }),
    Error,
    "hb set fencing.enabled true\n    hb fence add manual-node1",
  );
  requireChosenFencing(file, { fencing: "off" });
  requireChosenFencing(withProtection(file, { fencing: "manual" }), { fencing: "manual" });
});

Deno.test("hb setup --config requires --local-data for a mount of each node's own disk", async () => {
  const files = `[[resource]]
name = "files"
agent = "ocf:heartbeat:Filesystem"
params = { device = "/dev/sdb", directory = "/srv/db", fstype = "xfs" }`;
  const file = fileWith("systemd:mariadb", files, '"files", "db"');
  const cases = [
    ["b", "", /files mounts different disks: node1\S* has the file system a, .* b\./],
    ["b", " --shared-data", /files mounts different disks/],
    ["b", " --local-data", null],
    ["a", "", null],
    ["", "", null],
  ] as const;
  for (const [uuid, option, refusal] of cases) {
    const hosts = ["a", uuid].map((one) => ({ ...LOCAL, "hb-uuid": one }));
    const { output } = await hb(`${DEPLOY} --fencing off${option}`, hosts, file);
    if (refusal) assertMatch(output, refusal);
    else assert(!/different disks|Omit --local-data/.test(output), output);
  }
});
