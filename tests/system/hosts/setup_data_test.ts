/** `hb setup` for a service on a shared disk, from its refusal to a fenced failover. */
import { assert, assertEquals } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { installPowerSwitch } from "./database_guide.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { enableSsh } from "./ssh_access.ts";

/** systemd escapes the hyphen in the name of its mount unit. */
const DATA = "/srv/app-data";

const UNIT = `[Unit]
RequiresMountsFor=${DATA}
[Service]
ExecStart=/usr/bin/python3 -m http.server 9100 -d ${DATA}
[Install]
WantedBy=multi-user.target
`;

const DROP_HEARTBEATS =
  "nft 'table inet own { chain in { type filter hook input priority 0; udp dport 694 drop; }; }'";

const SETUP = `/opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service app --port 9100 --yes`;

bareHostScenario("hb setup protects a service on a shared disk", async (lab) => {
  const image = await Deno.makeTempFile();
  await runOrThrow(["sh", "-ec", 'truncate -s 32M "$0"; mkfs.ext4 -qF "$0"', image]);
  const device = (await runOrThrow(["losetup", "--find", "--show", image])).trim();
  await Deno.remove(image);
  try {
    await play(lab, (await runOrThrow(["stat", "-c", "%Hr %Lr", device])).trim());
  } finally {
    // The kernel detaches the device after its last use.
    await runOrThrow(["losetup", "--detach", device]);
  }
});

async function play(lab: BootedLab, deviceNumbers: string): Promise<void> {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  const onAll = (script: string) => Promise.all(lab.hosts.map((host) => host.shell(script)));
  const sh = (line: string) => n1.run("sh", "-c", line);
  const users = async (): Promise<string> =>
    (await onAll(`! mountpoint -q ${DATA} || hostname; ! systemctl is-active -q app || hostname`))
      .join("").trim().replaceAll("\n", " ");
  const firewalls = () => onAll("firewall-cmd --list-ports; firewall-cmd --permanent --list-ports");
  const written = async () =>
    (await lab.runOnClient(`curl -s --noproxy '*' -m 2 http://${SERVICE_ADDRESS}:9100/log`)).output;
  await enableSsh(lab.hosts);
  await n1.copy(HB[0], "/opt/hb", 0o755);
  await Promise.all(lab.hosts.map((host) => host.write("/etc/systemd/system/app.service", UNIT)));
  // In a container, systemd ignores the lines of /etc/fstab that name a path in /dev.
  await onAll(`set -e; mknod /dev/san b ${deviceNumbers}; ln -s /dev/san /san; mkdir ${DATA}
    echo '/san ${DATA} ext4 nofail' >>/etc/fstab; systemctl daemon-reload`);
  await n1.shell(`systemctl enable --now app && echo first >${DATA}/log`);
  await n2.shell("firewall-cmd --add-port=9100/tcp");
  const [pid, rules] = [await n1.shell("systemctl show -P MainPID app"), await firewalls()];

  console.log("the set-up refuses a disk that is mounted at boot, and asks for the data");
  await expectExit(sh(SETUP), 1, /n2: systemd mounts the shared disk/, /Nothing was changed/);
  await onAll("sed -i 's/ nofail$/ noauto/' /etc/fstab; systemctl daemon-reload");
  const { output } = await sh(SETUP);
  const [printed] = /\/opt\/hb setup .*--shared-data.*/.exec(output) ?? [];
  assert(printed !== undefined, output);

  console.log("a link that fails in one direction stops nothing");
  await n2.shell(DROP_HEARTBEATS);
  await expectExit(sh(printed), 1, /n2 receives nothing from n1 on ucast/);
  assertEquals(await n1.shell("systemctl show -P MainPID app"), pid);
  assertEquals(await firewalls(), rules);
  await n2.shell("nft delete table inet own");

  console.log("a daemon that does not start leaves the service where it was");
  await n1.shell(`mkdir -p /etc/systemd/system/hb.service.d
    printf '[Unit]\\nAssertPathExists=/run/allowed\\n' >/etc/systemd/system/hb.service.d/fault.conf
    systemctl daemon-reload`);
  await expectExit(sh(printed), 1, /Service restored: n1/);
  assertEquals([await users(), await firewalls()], ["n1 n1", rules]);
  await onAll("! systemctl is-active hb && ! systemctl is-enabled hb");

  console.log("the repeated command resumes, and a move takes the disk along");
  await n1.shell("touch /run/allowed");
  await expectExit(sh(printed), 0, /The cluster main is running/);
  await expectExit(sh(printed), 0, /No changes are needed/);
  assertEquals([await users(), await written()], ["n1 n1", "first\n"]);
  await expectExit(n1.hb("move", "main", "n2"), 0);
  assertEquals([await users(), await written()], ["n2 n2", "first\n"]);

  console.log("a standby whose unit names a local directory gets no service");
  const unitOnN1 = async (text: string): Promise<void> => {
    await n1.write("/etc/systemd/system/app.service", text);
    await n1.shell("systemctl daemon-reload");
  };
  await unitOnN1(UNIT.replaceAll(DATA, "/var/lib/app"));
  await expectExit(n1.hb("move", "main", "n1"), 1, /n1 would serve other data: .*\/var\/lib\/app/);
  await unitOnN1(UNIT);
  await expectExit(n1.hb("cleanup"), 0);

  console.log("with a real device, a crash needs no administrator");
  const command = await installPowerSwitch(lab);
  await n1.shell(`set -e; hb fence add pdu command --set command=${command} --set verify=false
    hb fence remove manual-n1 manual-n2`);
  await n2.shell(`echo second >>${DATA}/log; sync ${DATA}/log`);
  await n2.powerOff();
  await until("n1 serves", EVENTUAL_TIMEOUT_MS, async () => await written() === "first\nsecond\n");
  await n2.booted();
  assertEquals(await users(), "n1 n1");
}
