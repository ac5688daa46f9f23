/** nfs.toml with the kernel's NFS server and client, and XFS on a shared disk. */
import { assertEquals, assertMatch } from "@std/assert";
import type { Guest } from "./lab/guest.ts";
import { withLongerTimeouts } from "./lab/longer_timeouts.ts";
import { installHb, readExampleConfig, scenario, startHb, VIP } from "./lab/scenario.ts";

/**
 * A script that locks a file, and prints each record that fsync acknowledges. It exits on any
 * error.
 */
const WRITER = `
import fcntl, itertools, os, time
file = os.open("/mnt/records", os.O_WRONLY | os.O_CREAT)
fcntl.lockf(file, fcntl.LOCK_EX)
for number in itertools.count(1):
    os.write(file, b"%d\\n" % number)
    os.fsync(file)
    print(number, flush=True)
    time.sleep(0.2)
`;

async function awaitWrites(client: Guest): Promise<void> {
  const before = Number(await client.sh("wc -l <acknowledged"));
  await client.until(`test -s errors || test $(wc -l <acknowledged) -ge ${before + 20}`);
  assertEquals(await client.sh("cat errors"), "");
}

scenario("with nfs.toml, locks and acknowledged writes survive if the active node loses power", {
  guests: ["node1", "node2", "client"],
}, async (lab) => {
  const [active, standby, client] = [lab.guest(1), lab.guest(2), lab.guest(3)];
  const servers = [active, standby];
  await Promise.all(servers.map((server) =>
    server.sh(`mkdir -p /srv/files
      dpkg-statoverride --update --add root root 644 /etc/init.d/nfs-kernel-server`)
  ));
  await active.sh(`mkfs.xfs /dev/vdc; mount /dev/vdc /srv/files
    install -d -o nobody /srv/files/data; umount /srv/files`);
  const config = await readExampleConfig("nfs", { "/dev/mapper/files": "/dev/vdc" });
  await installHb(servers, withLongerTimeouts(config));
  await startHb(servers);
  await active.until(`ip -o address show to ${VIP} | grep .`);

  await client.sh(`mount -o hard ${VIP}:/srv/files/data /mnt`);
  await client.write("writer.py", WRITER);
  await client.sh("touch acknowledged; python3 writer.py </dev/null >acknowledged 2>errors &");
  await awaitWrites(client);
  assertEquals(await client.sh("ls -A /mnt"), "records");

  await active.powerOff();
  await awaitWrites(client);
  const inode = await standby.sh("stat -c %i /srv/files/data/records");
  assertMatch(await standby.sh("cat /proc/locks"), new RegExp(`POSIX .* WRITE .*:${inode} 0 EOF`));

  // Read the disk itself, because the client's cache could hide a lost write.
  await standby.sh("systemctl stop hb");
  assertEquals((await standby.try("findmnt /dev/vdc")).output, "");
  const acknowledged = (await client.sh("cat acknowledged")).split("\n");
  const stored = (await standby.sh("mount /dev/vdc /mnt; cat /mnt/data/records")).split("\n");
  assertEquals(stored.slice(0, acknowledged.length), acknowledged);
  console.log(`Found all ${acknowledged.length} acknowledged writes.`);
});
