/** Tests that a standby notices an absent disk, unless another resource creates its device. */
import { assert, assertEquals } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";
import { devicePathOf } from "../../../src/daemon/checks/disks/devices.ts";
import { UNKNOWN_IDENTITY } from "../../../src/daemon/checks/disks/identity.ts";
import { DiskLedger } from "../../../src/daemon/checks/disks/ledger.ts";
import type { LocalDisk } from "../../../src/daemon/checks/disks/scan.ts";
import { parseMountTable } from "../../../src/daemon/checks/disks/mount_table.ts";
import { findWriteFault } from "../../../src/daemon/checks/disks/read_only.ts";
import { findMounts } from "../../../src/daemon/checks/disks/mounts.ts";
import { DiskWatch } from "../../../src/daemon/checks/disks/watch.ts";
import type { User } from "../../../src/daemon/checks/disks/users/format.ts";
import { strangersAmong } from "../../../src/daemon/checks/disks/users/strangers.ts";
import { splitFailedAndInconclusiveChecks } from "../../../src/engine/node/readiness/findings.ts";
import type { RunUtility } from "../../../src/host/system/utility.ts";
import { asNodeName, asResourceId } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";

const filesystem = (
  device: string,
): string => `[[resource]]\nname = "fs"\nagent = "ocf:heartbeat:Filesystem"
  params = { device = "${device}", directory = "/srv", fstype = "ext4" }\n`;

const ABSENT = filesystem("/dev/hb-absent");

const earlier = (agent: string): string =>
  `${ABSENT}[[resource]]\nname = "first"\nagent = "ocf:heartbeat:${agent}"\n`;

const GROUP = '[[group]]\nname = "all"\nmembers = ["first", "fs"]';
const ORDER = '[[clone]]\nname = "firsts"\nof = "first"\n[[order]]\nfirst = "firsts"\nthen = "fs"';

async function verdictOf(resources: string, active: readonly string[] = []): Promise<string> {
  const { config, problems } = parseConfig(
    `node = [{ name = "n1" }, { name = "n2" }]
    link = [{ kind = "bcast", interface = "eth0" }]
    [cluster]
    name = "test"
    ${resources}`,
    "",
  );
  assert(config !== null, JSON.stringify(problems));
  const watch = new DiskWatch(asNodeName("n2"), () => config, () => {});
  const findings = await watch.verify();
  watch.close();
  const result = splitFailedAndInconclusiveChecks(
    findings,
    config,
    new Set(active.map(asResourceId)),
  );
  return Object.entries(result).find(([, reasons]) => "fs" in reasons)?.[0] ?? "ready";
}

Deno.test("a Filesystem needs its device", async () => {
  assertEquals(await verdictOf(ABSENT), "failed");
  const legacy =
    '[[resource]]\nname = "fs"\nagent = "heartbeat:Filesystem::/dev/hb-absent::/srv::ext4"';
  assertEquals(await verdictOf(legacy), "failed");
  for (const source of ["/dev/null", "server:/export", "//server/share", "/srv/absent"]) {
    assertEquals(await verdictOf(filesystem(source)), "ready", source);
  }
});

Deno.test("a device may be absent while the resource that creates it is stopped", async () => {
  for (const tie of [GROUP, ORDER]) {
    assertEquals(await verdictOf(earlier("iscsi") + tie), "ready");
    assertEquals(await verdictOf(earlier("iscsi") + tie, ["first"]), "failed");
    assertEquals(await verdictOf(earlier("rbd") + tie), "inconclusive");
  }
  assertEquals(await verdictOf(earlier("iscsi")), "failed");
});

Deno.test("a tag names the link that udev creates", () => {
  const paths = {
    "UUID=1-a": "uuid/1-a",
    "-U 1-a": "uuid/1-a",
    "--uuid=1-a": "uuid/1-a",
    "-Ldata": "label/data",
    'LABEL="my data/1"': "label/my\\x20data\\x2f1",
    "PARTUUID=7": "partuuid/7",
  };
  for (const [source, path] of Object.entries(paths)) {
    assertEquals(devicePathOf(source), `/dev/disk/by-${path}`);
  }
});

Deno.test("a mount resource provides the disk only to a service that runs with it", async () => {
  const units: Readonly<Record<string, string>> = {
    "app.service": "Id=app.service\nRequires=srv.mount",
    "db.service": "Id=db.service\nRequires=srv.mount",
    "srv.mount": "Id=srv.mount\nWhat=/dev/san\nWhere=/srv",
  };
  const run: RunUtility = (argv) => {
    const output = argv.slice(argv.indexOf("--") + 1).map((name) => units[name]).join("\n\n");
    return Promise.resolve({ status: 0, output });
  };
  const unmanagedWith = async (...more: readonly string[]): Promise<string> => {
    const app = '[[resource]]\nname = "app"\nagent = "systemd:app"';
    const config = clusterConfig({ nodes: 2, more: [app, ...more] });
    const found = await findMounts(config.resources, config, run);
    assert(found.ok);
    return found.value.mounts.flatMap(({ unit }) => unit ?? []).join();
  };
  for (const fs of [ABSENT, '[[resource]]\nname = "fs"\nagent = "systemd:srv.mount"']) {
    assertEquals(await unmanagedWith(fs), "srv.mount");
    assertEquals(await unmanagedWith(fs, '[[group]]\nname = "all"\nmembers = ["fs", "app"]'), "");
  }
  const db = '[[resource]]\nname = "db"\nagent = "systemd:db"';
  assertEquals(await unmanagedWith(db), "srv.mount,srv.mount");
  assertEquals(
    await unmanagedWith(db, '[[group]]\nname = "all"\nmembers = ["db", "app"]'),
    "srv.mount",
  );
});

Deno.test("a file system has failed if the kernel refuses every write", async () => {
  const fails = async (type: string, options: string): Promise<boolean> => {
    const [mount] = parseMountTable(`7 1 8:16 / / rw shared:3 - ${type} /dev/sdb ${options}`);
    return await findWriteFault(mount!) !== null;
  };
  assert(await fails("ext4", "ro,errors=remount-ro"));
  assert(await fails("ext4", "rw,errors=remount-ro,emergency_ro"));
  assert(!await fails("ext4", "rw,errors=remount-ro"));
  assert(!await fails("xfs", "rw,noquota"));
  assert(!await fails("iso9660", "ro"));
});

Deno.test("a user of a disk is a stranger unless it may belong to a resource", () => {
  const user = (name: string, cgroup: string, more: Partial<User> = {}): User => (
    { pid: 9, name, cgroup, resource: null, isFromHb: false, hasTerminal: false, ...more }
  );
  const session = "/user.slice/user-0.slice/session-4.scope";
  const others = [
    user("backup", "/system.slice/backup.service"),
    user("login", session, { hasTerminal: true }),
    user("cron", session),
    user("container", "/machine.slice/libpod-1.scope/container"),
    user("monitor", "/system.slice/hb.service", { isFromHb: true }),
  ];
  const strangers = (agent: string, ...own: User[]): string => {
    const more = [`[[resource]]\nname = "app"\nagent = "${agent}"`];
    const units = new Map([[asResourceId("reports"), ["reports.service"]]]);
    return strangersAmong([...others, ...own], clusterConfig({ nodes: 2, more }).resources, units)
      .map(({ name }) => name).join(" ");
  };
  const all = "backup login cron container";
  assertEquals(strangers("systemd:nginx"), all);
  const underTmux = user("app", "/system.slice/app.service", { hasTerminal: true });
  // The service may be the container, run through su, or be a unit that its agent starts.
  assertEquals(strangers("systemd:app", underTmux), "backup login cron");
  assertEquals(strangers("lsb:app", underTmux), "backup login cron");
  assertEquals(
    strangers("ocf:heartbeat:oracle", user("app", session, { resource: "app" })),
    "backup login cron",
  );
  assertEquals(strangers("systemd:app"), "backup login");
  assertEquals(strangers("ocf:heartbeat:oracle"), "login");
  // These resources do not stop with the disk.
  const reports = user("reports", "/system.slice/reports.service");
  const job = user("job", "/system.slice/hb.service", { isFromHb: true, resource: "job" });
  assertEquals(strangers("systemd:nginx", reports, job), `${all} reports job`);
});

Deno.test("the unit file decides whether an active mount is meant to be read-only", async () => {
  const isReadOnly = async (file: string): Promise<boolean | undefined> => {
    const shown = "Id=srv.mount\nActiveState=active\nFragmentPath=/u\nWhat=/dev/san\nOptions=ro";
    const run: RunUtility = (argv) =>
      Promise.resolve({ status: 0, output: argv[1] === "cat" ? file : shown });
    const config = clusterConfig({
      nodes: 2,
      more: ['[[resource]]\nname = "fs"\nagent = "systemd:srv.mount"'],
    });
    const found = await findMounts(config.resources, config, run);
    return found.ok ? found.value.mounts[0]?.isReadOnly : undefined;
  };
  assertEquals(await isReadOnly("[Mount]\nOptions=errors=remount-ro"), false);
  assertEquals(await isReadOnly("[Mount]\n  Options = noatime,ro\r\n"), true);
});

Deno.test("hb frees a stopped resource's disk only if it has not seen the disk free since", () => {
  const resource = asResourceId("fs");
  const diskAt = (table: string): LocalDisk => ({
    mount: {
      ...{ resource, path: "/srv", source: "/dev/san", type: "", unit: null, stopped: [] },
      ...{ isReadOnly: false, isRequired: true, startsAtBoot: false, hasProvider: false },
    },
    ...{ device: { path: "/dev/san", number: 2064 }, hidden: null, identity: UNKNOWN_IDENTITY },
    places: parseMountTable(table),
  });
  const [mounted, free] = [diskAt("7 1 8:16 / /mnt rw - ext4 /dev/san rw"), diskAt("")];
  const mayFreeAfter = (...scans: LocalDisk[]): boolean => {
    const ledger = new DiskLedger(() => []);
    ledger.enter(resource, "stopped");
    for (const disk of scans) ledger.update([disk], new Set());
    return ledger.mayFree(mounted);
  };
  assert(mayFreeAfter(mounted));
  assert(!mayFreeAfter(mounted, free, mounted));
});
