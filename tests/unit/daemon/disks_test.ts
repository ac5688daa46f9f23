/** Tests that a standby notices an absent disk, unless another resource creates its device. */
import { assert, assertEquals } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";
import { devicePathOf } from "../../../src/daemon/checks/disks/devices.ts";
import { DiskWatch } from "../../../src/daemon/checks/disks/watch.ts";
import { splitFailedAndInconclusiveChecks } from "../../../src/engine/node/readiness/findings.ts";
import { asNodeName, asResourceId } from "../../../src/model/mod.ts";

const filesystem = (device: string): string =>
  `[[resource]]\nname = "fs"\nagent = "ocf:heartbeat:Filesystem"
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
