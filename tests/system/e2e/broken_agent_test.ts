/**
 * Tests an agent that cannot be executed on one of two hosts, so that the service's state on that
 * host is unknown. The tests expect that:
 * - a stopped service starts on the host with the working agent;
 * - a running service keeps running;
 * - no node is fenced.
 *
 * Monitors run every 500 ms, so each node checks several times within a few seconds.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  type DemoLab,
  labClusterToml,
  type LabNode,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitAllReportActive,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { installPowerSwitch } from "../../support/lab/power_switch.ts";

const SERVICE = "service";

const script = (interpreter: string): string => `#!${interpreter}
case $1 in
  start) touch /run/${SERVICE} ;;
  stop) rm -f /run/${SERVICE} ;;
  status) [ -e /run/${SERVICE} ] || exit 3 ;;
esac
`;

const fileOn = ({ directory }: LabNode): string => `${directory}/init.d/${SERVICE}`;

const runsOn = async (node: LabNode): Promise<boolean> =>
  (await node.shell(`[ ! -e /run/${SERVICE} ] || echo yes`)).trim() === "yes";

const warnings = async (node: LabNode): Promise<string> =>
  (await node.status())?.snapshot.warnings.join("\n") ?? "";

scenario(
  "if a node cannot execute an agent, the resource is banned from that node only, and no node is fenced",
  {},
  async (
    lab,
  ) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const power = await installPowerSwitch(lab);
    await lab.configure(`${
      labClusterToml({
        nodes: lab.names,
        directory: lab.directory,
        groups: [{
          name: GROUP_NAME,
          address: SERVICE_ADDRESS,
          agent: `lsb:${SERVICE}`,
          prefer: ["n1"],
        }],
      })
    }
[[fence]]
name = "power"
agent = "command"
command = ["${power.command}"]
`);
    await Deno.writeTextFile(fileOn(n1), script("/bin/sh\r"), { mode: 0o755 });
    await Deno.writeTextFile(fileOn(n2), script("/bin/sh"), { mode: 0o755 });
    lab.nodes.forEach((node) => node.start());
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals([await runsOn(n1), await runsOn(n2)], [false, true]);
    const moved = await n1.hb("move", GROUP_NAME, "n1");
    assertStringIncludes(moved.output, "has Windows line endings");

    await n2.shell("mount -o remount,bind,noexec /etc/init.d");
    const complaint = `/etc/init.d/${SERVICE} cannot be executed: /etc/init.d is mounted noexec`;
    await until(
      "the status warns that the agent cannot run",
      EVENTUAL_TIMEOUT_MS,
      async () => (await warnings(n1)).includes(complaint),
    );
    assertEquals([await runsOn(n1), await runsOn(n2)], [false, true]);
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    await n2.shell("mount -o remount,bind,exec /etc/init.d");
    await until(
      "the warning about the agent is cleared",
      EVENTUAL_TIMEOUT_MS,
      async () => !(await warnings(n1)).includes(complaint),
    );

    await Deno.writeTextFile(fileOn(n1), script("/bin/sh"));
    assertEquals((await n1.hb("cleanup", GROUP_NAME)).code, 0);
    const back = await n1.hb("move", GROUP_NAME, "n1");
    assertEquals(back.code, 0, back.output);
    assertEquals([await runsOn(n1), await runsOn(n2)], [true, false]);
    assertEquals(power.calls.filter(({ action }) => action !== "status"), []);
  },
);

/**
 * An init script with two common bugs: status returns 1 instead of LSB's 3, and stop fails if the
 * service is not running.
 */
const CARELESS = `#!/bin/sh
case $1 in
  start) touch /run/${SERVICE} ;;
  stop) rm /run/${SERVICE} ;;
  status) [ -e /run/${SERVICE} ] || exit 1 ;;
esac
`;

scenario(
  "hb can start and move a service whose init script reports the stopped state with exit status 1 instead of 3",
  {},
  async (
    lab,
  ) => {
    for (const node of lab.nodes) await Deno.writeTextFile(fileOn(node), CARELESS, { mode: 0o755 });
    await configure(lab, `lsb:${SERVICE}`);
    lab.nodes.forEach((node) => node.start());
    await movesOnce(lab);
  },
);

/**
 * A fake systemctl with one unit. It behaves like an unresponsive systemd while /run/reexec exists.
 */
const SYSTEMCTL = `#!/bin/sh
[ ! -e /run/reexec ] || {
  echo "Message recipient disconnected from message bus without replying" >&2; exit 1
}
case "$*" in
  *show*)
    state=inactive; [ ! -e /run/${SERVICE} ] || state=active
    printf 'LoadState=loaded\\nActiveState=%s\\nSubState=x\\nResult=success\\n' $state ;;
  *start*) touch /run/${SERVICE} ;;
  *stop*) rm -f /run/${SERVICE} ;;
esac
`;

scenario("hb records no resource failure if systemd is briefly unresponsive", {}, async (lab) => {
  for (const node of lab.nodes) {
    await Deno.writeTextFile(`${node.directory}/systemctl`, SYSTEMCTL, { mode: 0o755 });
    await node.shell(
      `mkdir -p /run/systemd/system && mount -t tmpfs tmpfs /usr/local/sbin &&
        cp ${node.directory}/systemctl /usr/local/sbin/`,
    );
  }
  await configure(lab, `systemd:${SERVICE}`);
  lab.nodes.forEach((node) => node.start());
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  const [n1] = lab.nodes;
  const silence = async () => await n1!.shell("touch /run/reexec; (sleep 2; rm /run/reexec) &");
  await silence();
  await new Promise((resolve) => setTimeout(resolve, 3000));
  const failures = async () =>
    (await n1!.status())?.events.filter(({ event }) => event.kind === "failures");
  assertEquals(await failures(), []);
  await silence();
  await movesOnce(lab);
  assertEquals(await failures(), []);
});

const configure = async (lab: DemoLab, agent: string): Promise<void> =>
  await lab.configure(labClusterToml({
    nodes: lab.names,
    directory: lab.directory,
    groups: [{ name: GROUP_NAME, address: SERVICE_ADDRESS, agent, prefer: ["n1"] }],
  }));

async function movesOnce(lab: DemoLab): Promise<void> {
  const [n1, n2] = [lab.node(1), lab.node(2)];
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  assertEquals([await runsOn(n1), await runsOn(n2)], [true, false]);
  const { code, output } = await n2.hb("standby", "n1");
  assertEquals(code, 0, output);
  await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
  assertEquals([await runsOn(n1), await runsOn(n2)], [false, true]);
}
