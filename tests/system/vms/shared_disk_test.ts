/** fence_scsi and fence_mpath against an LIO iSCSI target, which runs on the third guest. */
import { assertEquals, assertMatch } from "@std/assert";
import type { Guest } from "./lab/guest.ts";
import {
  awaitPassingGuest,
  installHb,
  readExampleConfig,
  scenario,
  startHb,
  VIP,
} from "./lab/scenario.ts";

const TARGET = `
modprobe -a target_core_file iscsi_target_mod
mkdir -p /var/target/pr
truncate -s 64M /root/lun
mkfs.ext4 -q /root/lun 60M
mountpoint -q /sys/kernel/config || mount -t configfs none /sys/kernel/config
cd /sys/kernel/config/target
disk=$PWD/core/fileio_0/disk portal=iscsi/iqn.2000-01.test:lun/tpgt_1
mkdir -p $disk
echo fd_dev_name=/root/lun,fd_dev_size=67108864 >$disk/control
echo abcdef >$disk/wwn/vpd_unit_serial
echo 1 >$disk/enable
mkdir -p $portal/lun/lun_0 $portal/np/0.0.0.0:3260
ln -s $disk $portal/lun/lun_0/disk
cd $portal/attrib
echo 0 | tee authentication demo_mode_write_protect
echo 1 | tee generate_node_acls ../enable`;

const logIn = ({ name }: Guest, networks: readonly number[]): string => `
echo InitiatorName=iqn.2000-01.test:${name} >/etc/iscsi/initiatorname.iscsi
modprobe -a iscsi_tcp sd_mod
systemctl restart iscsid
for network in ${networks.join(" ")}; do
  iscsiadm -m node -T iqn.2000-01.test:lun -p 192.168.$network.3 -o new
done
iscsiadm -m node -l`;

const multipath = ({ number }: Guest): string => `
cat >/etc/multipath.conf <<END
defaults {
  user_friendly_names yes
  find_multipaths yes
  reservation_key 0x${number}
}
END
modprobe -a dm_multipath dm_service_time
systemctl restart multipathd`;

/** Drops the peer's packets, but keeps the storage and the clients reachable. */
const dropPeer = (
  { number }: Guest,
): string => `nft 'add table ip split; add chain ip split input { type filter hook input priority 0; }
  add rule ip split input ip saddr { 192.168.1.${3 - number}, 192.168.2.${3 - number} } drop'`;

const SET_UPS = [
  { agent: "fence_scsi", disk: "/dev/sda", networks: [1] },
  { agent: "fence_mpath", disk: "/dev/mapper/mpatha", networks: [1, 2] },
];

for (const { agent, disk, networks } of SET_UPS) {
  const guests = ["node1", "node2", "storage"];
  scenario(`with shared-disk.toml and ${agent}, a fenced node cannot write to the shared disk`, {
    guests,
  }, async (lab) => {
    const nodes = lab.guests.slice(0, 2);
    const isMultipath = networks.length > 1;
    const config = await readExampleConfig("shared-disk", {
      "/dev/disk/by-id/wwn-0x6001405abcdef": disk,
      ...isMultipath
        ? { '"fence_scsi"': '"fence_mpath"\nnodes = { node1 = "1", node2 = "2" }' }
        : {},
    });
    const slower = config.replace("[cluster]", '[cluster]\ndeadtime = "20s"')
      .replace('monitor = "30s"', 'monitor = "5m"\ntimeout = "3m"');
    await Promise.all([lab.guest(3).sh(TARGET), installHb(nodes, slower)]);
    await Promise.all(nodes.map(async (node) => {
      if (isMultipath) await node.sh(multipath(node));
      await node.sh(logIn(node, networks));
      await node.until(`test -b ${disk}`);
    }));
    await startHb(nodes);

    // A command that tests write access to the disk. It writes beyond the end of the file system,
    // so it corrupts nothing.
    const write = `dd if=/dev/zero of=${disk} bs=4k seek=16000 count=1 oflag=direct`;
    const serving = "mountpoint /var/www/html; systemctl is-active nginx";
    const page = () => lab.sh(`curl -sf --noproxy '*' -m 20 --retry 5 http://${VIP}/`);
    const unfenced = (times: number) =>
      `test $(journalctl -u hb | grep -c 'Node unfenced') = ${times}`;
    await Promise.all(nodes.map((node) => node.until(unfenced(1))));
    // The group starts on the node that is unfenced first.
    const first = await awaitPassingGuest(nodes, serving);
    const second = lab.guest(3 - first.number);
    await first.sh("echo one >/var/www/html/index.html; sync");
    for (const node of nodes) await node.sh(write);
    assertEquals(await page(), "one");

    console.log("The active node hangs behind a partition, with the file system mounted");
    await first.sh(`systemctl kill --kill-whom=main -s STOP hb\n${dropPeer(first)}`);
    await second.sh(dropPeer(second));
    await second.until(serving);
    assertMatch((await first.try(write)).output, /Invalid exchange/);
    await second.sh("echo two >>/var/www/html/index.html; sync");

    console.log("The victim resumes, stops its resources and stays fenced");
    await first.sh("systemctl kill --kill-whom=main -s CONT hb");
    await first.until("! mountpoint /var/www/html");
    assertEquals(await first.hasAddress(VIP), false);
    assertMatch((await first.try(write)).output, /Invalid exchange/);
    await second.sh(write);

    console.log("The partition ends, and the victim unfences itself");
    await Promise.all(nodes.map((node) => node.sh("nft delete table ip split")));
    await first.until(unfenced(2));
    await first.sh(write);
    await second.sh(serving);

    console.log("The active node loses power");
    await second.powerOff();
    await first.until(serving);
    assertEquals(await page(), "one\ntwo");
  });
}
