/** `--fencing` for a running cluster, and with SCSI reservations. */
import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { HYPERVISOR_PASSWORD_FILE, imitateLibvirt } from "../../support/lab/hypervisor/mod.ts";
import SG_PERSIST from "../../support/lab/hypervisor/sg_persist.sh" with { type: "text" };
import { DISK_DEVICE, MOUNT_POINT, MOUNT_UNIT, SharedDisk } from "../../support/lab/shared_disk.ts";
import { EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario, serveHostName } from "./host_scenario.ts";
import { enableSsh, labAddress } from "./ssh_access.ts";

const ADDRESS = labAddress(201);
const APP = `--vip ${ADDRESS} --service app --port 9100 --yes`;

async function prepare(lab: BootedLab, directory: string): Promise<void> {
  await enableSsh(lab.hosts);
  await lab.hosts[0]!.copy(HB[0], "/opt/hb", 0o755);
  for (const host of lab.hosts) {
    const unit = `[Service]\nExecStart=/usr/bin/python3 -m http.server 9100 -d ${directory}\n`;
    await host.write("/etc/systemd/system/app.service", unit);
    await host.shell("systemctl daemon-reload");
  }
}

async function failsOver(lab: BootedLab, active: BootedHost, survivor: BootedHost): Promise<void> {
  const status = () => survivor.hb("status", "--nagios");
  await until("the status is OK", EVENTUAL_TIMEOUT_MS, async () => (await status()).code === 0);
  await active.shell("systemctl is-active app");
  await active.powerOff();
  await until("the survivor serves", EVENTUAL_TIMEOUT_MS, async () => {
    const { code } = await lab.runOnClient(`curl -fs --noproxy '*' -m 2 http://${ADDRESS}:9100/`);
    return code === 0;
  });
  await survivor.shell("systemctl is-active app");
}

bareHostScenario("hb service add gives a running cluster its fence device", async (lab) => {
  const [n1, n2, n3] = lab.hosts as [BootedHost, BootedHost, BootedHost];
  await prepare(lab, "/usr/share");
  await imitateLibvirt(lab, n3, [n1, n2]);
  for (const host of [n1, n2]) await serveHostName(host);
  await n1.shell(`/opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --yes`);
  await n1.shell("systemctl start app");
  const add = `hb service add ${APP} --shared-data --fencing libvirt://root@n3 ` +
    `--fence-password-file ${HYPERVISOR_PASSWORD_FILE}`;
  await expectExit(n1.run("sh", "-c", add), 0, /Fencing n2 resets vm-n2/);
  await failsOver(lab, n1, n2);
}, 3);

bareHostScenario("hb setup fences with SCSI reservations", async (lab) => {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  await using disk = await SharedDisk.create();
  await using reservations = await SharedDisk.create();
  await prepare(lab, MOUNT_POINT);
  for (const host of lab.hosts) {
    await reservations.attach(host);
    await host.shell(`mv ${DISK_DEVICE} /dev/reservations`);
    await disk.attach(host);
    await host.write("/usr/bin/sg_persist", SG_PERSIST, 0o755);
    await host.shell(`rm /etc/systemd/system/${MOUNT_UNIT}; systemctl daemon-reload`);
  }
  await n1.shell(`mount ${DISK_DEVICE} ${MOUNT_POINT} && systemctl start app`);
  const setUp = `/opt/hb setup n1 n2 ${APP} --disk ${DISK_DEVICE}:${MOUNT_POINT}`;
  await expectExit(n1.run("sh", "-c", setUp), 1, /SCSI reservations.*\n.* --fencing scsi\n/);
  await expectExit(n1.run("sh", "-c", `${setUp} --fencing scsi`), 0, /is running/);
  const keys = async (): Promise<number> =>
    (await n2.shell(`sg_persist -k -d ${DISK_DEVICE}`)).split("0x").length - 1;
  assertEquals(await keys(), 2);
  await failsOver(lab, n1, n2);
  assertEquals(await keys(), 1);
});
