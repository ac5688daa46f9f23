/** One Samba instance, whose share both nodes mount from a third host with sshfs. */
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "../hosts/expect_exit.ts";
import type { Service } from "./service.ts";

const SMB_CONF = `[global]
server role = standalone server
map to guest = bad user
load printers = no
disable netbios = yes
smb ports = 445

[files]
path = /srv/files
guest ok = yes
read only = no
`;

const MOUNT_UNIT = `[Mount]
What=n3:/srv/files
Where=/srv/files
Type=fuse.sshfs
Options=_netdev,allow_other,dir_cache=no,sftp_server=/usr/lib/openssh/sftp-server
`;

/** Keeps smbclient's files out of this machine's directories. */
const clientConf = (directory: string): string =>
  [
    "[global]",
    ...["lock directory", "state directory", "cache directory", "private dir"]
      .map((key) => `${key} = ${directory}`),
  ].join("\n");

const smbclient = (address: string, commands: string): string =>
  `smbclient -s smb.conf -N -U guest% //${address}/files -c "${commands}"`;

export const SAMBA: Service = {
  title: "Samba",
  options: "--service smbd --fencing off",
  kind: "single",
  packages: ["samba", "smbclient", "sshfs"],
  needsFileServer: true,
  process: "smbd",
  unit: "smbd",
  // Three attempts, each with an interval of 2 s and a timeout of 5 s.
  detection: 25,
  timeout: 2,
  request: `echo $number >$number.sent
    ${smbclient("$address", "put $number.sent $number; get $number $number.read")}
    cmp $number.sent $number.read`,
  stored: `rm -rf copy; mkdir copy
    ${smbclient(SERVICE_ADDRESS, "lcd copy; prompt; mget *")} >copy.log 2>&1
    cat copy/*`,
  async start(pair) {
    const { directory } = pair.client;
    await Deno.writeTextFile(`${directory}/smb.conf`, clientConf(directory));
    await pair.write("/etc/samba/smb.conf", SMB_CONF);
    await pair.shell(`install -d -m 777 /srv/files
      mkdir -p /run/samba /var/lib/samba/private /var/log/samba
      systemctl enable --now smbd`);
  },
  async beforeSetup(pair) {
    await pair.assertRefused(SAMBA.options, /\/srv\/files/);
    await pair.lab.hosts[2]!.shell("install -d -m 777 /srv/files");
    await pair.write("/etc/systemd/system/srv-files.mount", MOUNT_UNIT);
    await pair.write("/etc/tmpfiles.d/fuse.conf", "c /dev/fuse 0666 - - - 10:229\n");
    await pair.shell(`systemd-tmpfiles --create fuse.conf
      mkdir -p /etc/systemd/system/smbd.service.d
      printf '[Unit]\\nRequiresMountsFor=/srv/files\\n' >/etc/systemd/system/smbd.service.d/files.conf
      systemctl daemon-reload
      systemctl restart smbd`);
  },
  async afterSetup(pair) {
    const { standby } = pair;
    await standby.write("/etc/samba/smb.conf", SMB_CONF.split("[files]")[0]!);
    await expectExit(
      standby.hb("move", pair.group, standby.name),
      1,
      /uses \/srv\/files on n1, but not on n2/,
    );
    await standby.write("/etc/samba/smb.conf", SMB_CONF);
    await standby.hb("cleanup");
    await pair.awaitHealthy();
  },
};
