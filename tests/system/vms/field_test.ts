/**
 * `deno task field-test` on guests under Debian's SELinux policy in enforcing mode. They run no
 * firewalld, because that policy forbids it to answer root's own firewall-cmd.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { fieldTestIn } from "../field/in_lab.ts";
import { VM_IMAGE_DIRECTORY } from "./lab/image.ts";
import { scenario, VIP } from "./lab/scenario.ts";

/** It replaces `setsebool -P`, which compiles the policy for many minutes under emulation. */
const ALLOW_EXECMEM = `[Unit]
Before=hb.service
[Service]
Type=oneshot
ExecStart=/bin/sh -c 'cd /sys/fs/selinux; echo 1 >booleans/allow_execmem; echo 1 >commit_pending_bools'
[Install]
WantedBy=multi-user.target
`;

/**
 * The guests boot in permissive mode, because their first boot created unlabelled files. The image
 * lacks the runlevel links, without which Debian cannot enable a unit that has an init script.
 */
const ENFORCE = `
cat >/etc/systemd/system/execmem.service
uname -n >/etc/hostname; restorecon /etc/hostname
sed -i s/^SELINUX=.*/SELINUX=enforcing/ /etc/selinux/config
rm /etc/init.d/nginx /etc/init.d/auditd
systemctl enable execmem auditd
find /etc /root /var /tmp -xdev -context '*:unlabeled_t:*' -print0 | restorecon -0 -f -
setenforce 1
systemctl start execmem auditd`;

scenario(
  "the field test passes with SELinux in enforcing mode",
  { kernelOptions: "security=selinux noautorelabel" },
  async (lab) => {
    await Promise.all(lab.guests.map((guest) => guest.sh(ENFORCE, ALLOW_EXECMEM)));
    const task = await fieldTestIn(lab.space, lab.room, `${VM_IMAGE_DIRECTORY}/key`);
    const hosts = lab.guests.map(({ number }) => `root@192.168.1.${number}`);
    const { code, output } = await task(...hosts, "--vip", VIP, "--slow", "20", "--destroy");
    assertEquals(code, 0);
    assertMatch(output, /^hb field test: passed$/m);
    assertMatch(output, /^node2: .*SELinux enforcing$/m);
  },
);
