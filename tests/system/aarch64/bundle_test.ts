/**
 * `deno task aarch64`: tests a cluster of one native node and one emulated arm64 node. The emulated
 * node runs the JavaScript bundle of dist/hb with Deno's arm64 build under qemu-user.
 *
 * Requires the Debian packages qemu-user and libgcc-s1-arm64-cross.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { runLabCommand, runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { labClusterToml, labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import { bundleDirectory, RUNTIME_FLAGS } from "../../../tools/executable.ts";
import { ROOT } from "../../../tools/checkout.ts";
import {
  awaitAllReportActive,
  GROUP_NAME,
  RELAXED,
  scenario,
  SERVICE_ADDRESS,
} from "../e2e/scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const SYSROOT = "/usr/aarch64-linux-gnu";
const CACHE = `${ROOT}/.cache/deno-${Deno.version.deno}-arm64`;
const EMULATED_DENO = ["qemu-aarch64", "-L", SYSROOT, `${CACHE}/package/deno`] as const;
/** An emulated daemon takes many seconds to start. */
const SLOWLY = 240_000;

const DOWNLOAD = `[ -x "$0/package/deno" ] && exit
mkdir -p "$0"; cd "$0"; tar -xzf "$(npm pack --silent "$1")"; chmod +x package/deno`;

scenario(
  "an aarch64 node runs a service, detects that the service exits, and takes over from its peer",
  {
    needs: {
      "qemu-aarch64": "qemu-user",
      [`${SYSROOT}/lib/libgcc_s.so.1`]: "libgcc-s1-arm64-cross",
      nginx: "nginx-light",
    },
  },
  async (lab) => {
    await runOrThrow([
      "sh",
      "-ec",
      DOWNLOAD,
      CACHE,
      `@deno/linux-arm64-glibc@${Deno.version.deno}`,
    ]);
    assertMatch(await runOrThrow([...EMULATED_DENO, "--version"]), /aarch64-unknown-linux-gnu/);
    const [arm, native] = [lab.node(1), lab.node(2)];
    arm.executable = [
      ...EMULATED_DENO,
      "run",
      ...RUNTIME_FLAGS,
      `${bundleDirectory("hb")}/main.js`,
    ];
    await lab.configure(labClusterToml({
      nodes: lab.names,
      directory: lab.directory,
      keepalive: "1s",
      deadtime: "15s",
      initdead: "200s",
      defaults: 'monitor = "1h"',
      groups: [{
        name: GROUP_NAME,
        address: SERVICE_ADDRESS,
        agent: `lsb:${lab.service}`,
        prefer: ["n1"],
      }],
    }));
    const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS, RELAXED), monitorAddresses(lab)];
    const serves = (name: string, since = labNow()) =>
      until(`${name} serves`, SLOWLY, () => probe.firstFrom(name, since), () => arm.diagnostics());
    for (const node of lab.nodes) node.start({ DENO_NO_UPDATE_CHECK: "1" });
    await serves("n1");
    await awaitAllReportActive(lab, "n1", SLOWLY);

    console.log("nginx exits, which only its pidfd can reveal before the next monitor");
    const descriptors = async () =>
      (await runLabCommand(["ls", "-l", `/proc/${arm.daemon.pid}/fd`])).output;
    await until("hb has a pidfd", SLOWLY, async () => (await descriptors()).includes("pidfd"));
    const killed = arm.processes("nginx");
    arm.killService();
    const isRestarted = () => arm.processes("nginx").some((pid) => !killed.includes(pid));
    await until("nginx is restarted", SLOWLY, isRestarted, () => arm.diagnostics());
    await serves("n1");

    console.log("a planned move, and a power loss of the other node");
    const { code, output } = await arm.hb("move", GROUP_NAME, "n2");
    assert(code === 0, output);
    await serves("n2");
    await serves("n1", await native.crash());
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
    assertEquals(await arm.stop(), 0);
  },
);
