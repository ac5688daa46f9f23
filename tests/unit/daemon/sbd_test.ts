/**
 * Tests hb's checks of the sbd daemon, using a fake /proc and a fake sbd command in a temporary
 * directory.
 */
import { assertEquals, assertLess, assertStringIncludes } from "@std/assert";
import { runFenceOperation } from "../../../src/daemon/fence/run_fence.ts";
import { checkSbd } from "../../../src/daemon/fence/sbd_check.ts";
import { SbdMonitor } from "../../../src/daemon/fence/sbd_monitor.ts";
import { asNodeName, type FencingConfig } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { eventually } from "../../support/eventually.ts";
import { plantBug } from "../../support/planted_bug.ts";
import { recordCaughtBugs } from "./caught_bugs.ts";
import { fenceHostIn, fenceOperationFor } from "./fence_devices.ts";

const N1 = asNodeName("n1");
const DEVICE = 'agent = "fence_sbd"\nparams.devices = "/disk/a"';
const fencing = (device: string): FencingConfig =>
  clusterConfig({ nodes: 2, more: [`[[fence]]\nname = "pill"\n${device}`] }).fencing;

type Files = Readonly<Record<string, string>>;

const process = (pid: number, parent: number, title: string): Files => ({
  [`proc/${pid}/stat`]: `${pid} (sbd) S ${parent} ${"0 ".repeat(17)}500 0`,
  [`proc/${pid}/cmdline`]: `sbd: ${title}\0\0`,
});

const HEALTHY: Files = {
  ...process(10, 1, "inquisitor"),
  ...process(11, 10, "watcher: /disk/a - slot: 1 - uuid: 5f1c"),
  "usr/sbin/sbd": '#!/bin/sh\nexec /bin/cat "${0%/usr/*}/$3"\n',
  "etc/default/sbd": '#SBD_DEVICE=""\nSBD_DEVICE="/disk/a;"\n',
  list: "0\tn2\tclear\t\n1\tN1\tclear\t\n",
  dump: "Timeout (watchdog) : 5\nTimeout (loop)     : 1\nTimeout (msgwait)  : 10\n",
};

async function onHost(files: Files, test: (root: string) => Promise<void>): Promise<void> {
  const root = await Deno.makeTempDir();
  try {
    for (const [path, text] of Object.entries({ ...HEALTHY, ...files })) {
      await Deno.mkdir(`${root}/${path}`.replace(/[^/]+$/, ""), { recursive: true });
      await Deno.writeTextFile(`${root}/${path}`, text, { mode: 0o755 });
    }
    await Deno.mkdir(`${root}/proc/10/fd`);
    await Deno.symlink("/dev/watchdog", `${root}/proc/10/fd/4`);
    await test(root);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
}

const CASES: readonly (readonly [expected: string, files: Files, device?: string])[] = [
  ["ready", {}, 'agent = "external/sbd"'],
  ["sbd is not running", { "proc/10/stat": "" }],
  ["Pacemaker integration", process(12, 10, "watcher: Pacemaker")],
  ["watches no disk", process(11, 99, "watcher: /disk/a - slot: 1")],
  ["instead of /disk/a", process(12, 10, "watcher: /disk/b - slot: 1")],
  ["instead of /disk/a, /disk/b", {}, DEVICE.replace("/disk/a", "/disk/a, /disk/b")],
  ["names no disk", {}, 'agent = "fence_sbd"'],
  ['slot "n1.example.org", not "n1"', { list: "0\tn1\tclear\n1\tn1.example.org\tclear\n" }],
  ["cannot read the disk", { "usr/sbin/sbd": "#!/bin/sh\nexit 1\n" }],
  ["did not print", { dump: "" }],
  ["reset can take 34 s", { "sys/class/watchdog/watchdog0/timeout": "30\n" }],
  ["timeout (10 s) must be longer", {}, `${DEVICE}\ntimeout = "10s"`],
  ["power_timeout (8 s) must be longer", {}, `${DEVICE}\nparams.power_timeout = 8`],
];
for (const [expected, files, device = DEVICE] of CASES) {
  Deno.test(`the SBD check detects a faulty set-up and reports "${expected}"`, () =>
    onHost(files, async (root) => {
      const checked = await checkSbd(fencing(device).devices[0]!, N1, root);
      assertStringIncludes(checked.ok ? "ready" : checked.problem, expected);
    }));
}

const physical = (): Promise<boolean> => Promise.resolve(false);

Deno.test("SbdMonitor reports that its host is a virtual machine", () =>
  onHost({}, async (root) => {
    const { promise, resolve } = Promise.withResolvers<boolean | undefined>();
    const monitor = new SbdMonitor(
      N1,
      ([report]) => resolve(report!.isVirtual),
      root,
      () => Promise.resolve(true),
    );
    monitor.configure(fencing(DEVICE));
    assertEquals(await promise.finally(() => monitor.close()), true);
  }));

Deno.test("SbdMonitor reports a problem if sbd closes the watchdog device, but not if sbd's disk watcher exits", () =>
  onHost({}, async (root) => {
    let next = Promise.withResolvers<string | null>();
    const monitor = new SbdMonitor(N1, ([report]) => next.resolve(report!.problem), root, physical);
    const without = (path: string): Promise<string | null> => {
      Deno.removeSync(`${root}/${path}`, { recursive: true });
      next = Promise.withResolvers();
      return next.promise;
    };
    try {
      monitor.configure(fencing(DEVICE));
      assertEquals(await next.promise, null);
      assertEquals(await without("proc/11"), null);
      assertStringIncludes(await without("proc/10/fd/4") ?? "", "without a watchdog");
    } finally {
      monitor.close();
    }
  }));

Deno.test("if fence_sbd reports that a node is already off, hb still waits for the node to reset", () =>
  onHost({ "bin/fence_sbd": "#!/bin/sh\necho Success: Already OFF\n" }, async (root) => {
    const start = performance.now();
    await runFenceOperation(
      fenceOperationFor(fencing(DEVICE).devices[0]!, "off", 1000),
      fenceHostIn(root),
    );
    assertLess(500, performance.now() - start);
  }));

Deno.test("if SbdMonitor's check throws, it reports a problem until the check succeeds again", () =>
  onHost({}, async (root) => {
    using caught = recordCaughtBugs();
    let problem: string | null | undefined;
    const monitor = new SbdMonitor(N1, ([report]) => problem = report!.problem, root, physical);
    monitor.configure(fencing(DEVICE));
    await eventually(() => problem === null);
    {
      using _bug = plantBug(Deno, "readTextFile");
      await eventually(() => problem?.includes("internal error") === true);
    }
    await eventually(() => problem === null);
    monitor.close();
    assertEquals(caught.parts[0], "the sbd check");
  }));
