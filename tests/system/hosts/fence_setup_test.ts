/** `hb setup --fencing` with the real agents, against the imitated hypervisor n3. */
import { assert, assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import {
  CONTROLLER_PASSWORD,
  guestUuid,
  HYPERVISOR_PASSWORD,
  HYPERVISOR_PASSWORD_FILE,
  imitateApis,
  imitateController,
  imitateLibvirt,
} from "../../support/lab/hypervisor/mod.ts";
import { EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { enableSsh, labAddress, runOnTerminal } from "./ssh_access.ts";

const UNIT = "[Service]\nExecStart=/usr/bin/python3 -m http.server 9100 -d /etc/app\n";
const SETUP =
  `/opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service app --port 9100 --shared-data`;
const PASSWORD = `--fence-password-file ${HYPERVISOR_PASSWORD_FILE}`;
const WRONG = "--fence-password-file /etc/hostname";
const LIBVIRT = "--fencing libvirt://root@n3";

bareHostScenario("hb setup finds, tests and uses fence devices", async (lab, context) => {
  const [n1, n2, n3] = lab.hosts as [BootedHost, BootedHost, BootedHost];
  const nodes = [n1, n2];
  const setUp = (options: string) => n1.run("sh", "-c", `${SETUP} ${options}`);
  const plan = (options: string) => setUp(`${options} --dry-run`);
  await enableSsh(lab.hosts);
  const power = await imitateLibvirt(lab, n3, nodes);
  const switched = (): readonly string[] =>
    power.calls.filter(({ action }) => action !== "status").map((one) =>
      `${one.action} ${one.node}`
    );
  await n1.copy(HB[0], "/opt/hb", 0o755);
  for (const host of nodes) {
    await host.write("/etc/systemd/system/app.service", UNIT);
    await host.shell("mkdir /etc/app; hostname >/etc/app/node; systemctl daemon-reload");
  }
  await n1.shell("systemctl start app");

  await context.step("one run reports a missing agent and an unknown host key", async () => {
    await n1.shell("mv /usr/sbin/fence_virsh /opt");
    await n2.shell("mv /etc/ssh/lab_known_hosts /opt");
    const agent = /n1: fence_virsh is not installed.*dnf install fence-agents-virsh/;
    await expectExit(plan(LIBVIRT), 1, agent, /n2: Host key not trusted.*ssh root@n3 true/);
    await n1.shell("mv /opt/fence_virsh /usr/sbin");
    await n2.shell("mv /opt/lab_known_hosts /etc/ssh");
    await expectExit(plan(`${LIBVIRT} ${WRONG}`), 1, /n2: Fence login failed/);
  });

  await context.step("libvirt needs no password if it accepts the nodes' keys", async () => {
    for (const host of nodes) await host.shell("install -Dm600 /etc/ssh/lab_key ~/.ssh/id_ed25519");
    await expectExit(plan(LIBVIRT), 0, /identity_file = "\/root\/.ssh\/id_ed25519"/);
    for (const host of nodes) await host.shell("rm -r ~/.ssh");
  });

  await context.step("vSphere and Proxmox VE need a trusted certificate", async () => {
    const certificate = await imitateApis(n3);
    const vsphere = "--fencing vsphere://hb@vsphere.local@n3";
    const proxmox = "--fencing proxmox://root@pam@n3";
    await expectExit(plan(`${vsphere} ${PASSWORD}`), 1, /n2: Certificate not trusted/);
    await expectExit(plan(`${proxmox} ${PASSWORD} --fence-insecure`), 0, /n2 = "101"/);
    // update-ca-certificates is slow.
    for (const host of nodes) await host.write("/etc/ssl/certs/ca-certificates.crt", certificate);
    await expectExit(plan(`${proxmox} ${WRONG}`), 1, /Fence login failed/);
    await expectExit(plan(`${vsphere} ${PASSWORD}`), 0, /n2 = "vm-n2"/, /ssl_secure/);
  });

  await context.step("a controller must be the one that its node sees in-band", async () => {
    const [first, second] = [labAddress(61), labAddress(62)];
    await imitateController(n3, n1, first);
    await imitateController(n3, n2, second);
    await n1.write("/etc/bmc", CONTROLLER_PASSWORD, 0o600);
    const ipmi = "--fencing ipmi://admin --fence-password-file /etc/bmc";
    await expectExit(plan(ipmi), 0, new RegExp(`n2 resets ${second} \\(verified by its UUID`));
    const swapped = `--fence-machine n1=${second} --fence-machine n2=${first}`;
    await expectExit(plan(`${ipmi} ${swapped}`), 1, /Wrong fence target/);
  });

  console.log("the set-up prompts for the password, changes no power, and can be repeated");
  const typed = runOnTerminal(n1, `${SETUP} ${LIBVIRT} --yes`, HYPERVISOR_PASSWORD);
  await expectExit(typed, 0, /Fencing n2 resets vm-n2 \(verified by its MAC/, /is running/);
  await expectExit(setUp(`${LIBVIRT} --yes`), 0, /No changes are needed/);
  assertEquals(switched(), []);
  const file = await n2.shell("cat /etc/hb/cluster.toml; journalctl");
  assert(file.includes(`n2 = "${guestUuid(1)}"`) && !file.includes("cr$t"), file);
  assertEquals(await n2.shell("stat -c %a /etc/hb/fence-password"), "600\n");
  await expectExit(n1.hb("status", "--nagios"), 0, /CLUSTER OK/);

  console.log("a machine that has migrated to another hypervisor does not count as fenced");
  await n1.shell("hb set fence.libvirt.monitor off");
  await n3.shell("touch /run/migrated-n2");
  await expectExit(n1.hb("fence", "n2", "--timeout", "20s"), 1, /n2 has migrated/);
  await expectExit(n1.hb("node", "add", "n2", "--yes"), 1, /Wrong fence target/);
  await n1.shell("hb set fence.libvirt.monitor 5s");
  const warns = async (): Promise<boolean> =>
    /running node as off/.test((await n1.hb("status")).output);
  await until("the status warns", EVENTUAL_TIMEOUT_MS, warns);
  await n3.shell("rm /run/migrated-n2");
  await until("the warning ends", EVENTUAL_TIMEOUT_MS, async () => !await warns());

  console.log("in a network partition, only the standby is reset");
  const served = async (): Promise<string> =>
    (await lab.runOnClient(`curl -s --noproxy '*' -m 2 http://${SERVICE_ADDRESS}:9100/node`))
      .output;
  await n1.shell(`nft 'table inet cut { chain in { type filter hook input priority 0;
    udp dport 694 drop; }; chain out { type filter hook output priority 0; udp dport 694 drop; }; }'`);
  await until("n2 is reset", EVENTUAL_TIMEOUT_MS, () => switched().includes("on n2"));
  await n1.shell("nft delete table inet cut");
  await n2.booted();
  const isOk = async (): Promise<boolean> => (await n2.hb("status", "--nagios")).code === 0;
  await until("the status is OK", EVENTUAL_TIMEOUT_MS, isOk);
  assertEquals([switched(), await served()], [["off n2", "on n2"], "n1\n"]);

  console.log("a power loss needs no administrator");
  await n1.powerOff();
  await until("n2 serves", EVENTUAL_TIMEOUT_MS, async () => await served() === "n2\n");
}, 3);
