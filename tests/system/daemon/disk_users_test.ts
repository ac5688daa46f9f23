/** Tests the freeing of a disk against the kernel, in namespaces that hide the host's processes. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { ANSWER } from "../../../src/daemon/checks/disks/users/format.ts";
import { DISK_USERS_OPTION, parseJson } from "../../../src/model/mod.ts";

const MAIN = new URL("../../../main.ts", import.meta.url).pathname;

/** `user NAME SETUP` leaves a process of that name behind, which has run SETUP. */
const PRELUDE =
  `set -e; mount --make-rshared /; mount -t tmpfs none /mnt; mkdir /mnt/d /mnt/e /mnt/bin
user() {
  cp /bin/sleep /mnt/bin/$1; name=$1 setup=$2; shift 2
  "$@" sh -c "$setup; exec /mnt/bin/$name 99" >/dev/null &
  until pgrep -x $name >/dev/null; do kill -0 $!; sleep 0.02; done
}`;

async function play(setup: string, { byDevice = true, type = "ext4", request = {}, after = "" }) {
  const image = await Deno.makeTempFile();
  await Deno.truncate(image, 128 * 2 ** 20);
  await runOrThrow([`mkfs.${type}`, "-q", image]);
  const loop = (await runOrThrow(["losetup", "--find", "--show", image])).trim();
  try {
    const device = byDevice ? { path: loop, number: (await Deno.stat(loop)).rdev } : null;
    const target = { path: "/mnt/d", device };
    const input = JSON.stringify({
      kind: "free",
      target,
      targets: [target],
      grace: 300,
      ...request,
    });
    const script = `${PRELUDE}\nDEV=${loop}\n${setup}
      echo '${input}' | "$@" ${DISK_USERS_OPTION}
      echo alive $(pgrep -af '^/mnt/.* 99$' | sed 's|.*/||; s| 99||' | sort)
      ${after}`;
    const lines = (await runOrThrow([
      ...["unshare", "--pid", "--fork", "--mount-proc", "sh", "-c", script, "sh"],
      ...[Deno.execPath(), "run", "-A", "--no-check", MAIN],
    ])).split("\n");
    const answers = lines.flatMap((line) => parseJson(ANSWER, line) ?? []);
    return {
      log: answers.flatMap((one) => one.kind === "log" ? one.text : []).join("\n"),
      finding: answers.find((one) => one.kind === "finding")!,
      alive: lines.find((line) => line.startsWith("alive"))!.slice(6),
    };
  } finally {
    await runOrThrow(["losetup", "--detach", loop]);
    await Deno.remove(image);
  }
}

const test = (name: string, fn: () => Promise<void>) =>
  Deno.test({ name, ignore: Deno.uid() !== 0, fn });

const UNTIDY = `user beneath 'cd /mnt/d'
  mount $DEV /mnt/d; mkdir /mnt/d/gone /mnt/d/www /mnt/d/dev /mnt/www; cp /bin/sleep /mnt/d/program
  mount --bind /mnt/d/www /mnt/www
  user follower : unshare --mount --propagation slave
  user container : unshare --mount --propagation private
  user rootless : unshare --user --map-root-user --mount --propagation private
  mount --rbind /dev /mnt/d/dev
  user deleted 'cd /mnt/d/gone'; rmdir /mnt/d/gone
  user reader 'exec 5>/mnt/www/log'
  user stubborn 'trap "" TERM; cd /mnt/d'
  /mnt/d/program 99 >/dev/null & until pgrep -x program >/dev/null; do sleep 0.02; done`;

test("freeing a disk ends its users, and only unmounts an idle container's copy", async () => {
  const { log, finding, alive } = await play(UNTIDY, { after: "mountpoint -q /dev/pts" });
  assertEquals([finding.isClaimed, alive], [false, "beneath container follower"], log);
  assertMatch(log, /SIGTERM to stubborn[^]*SIGKILL to stubborn/);
  assert(!/SIGKILL to reader/.test(log), log);
  assertMatch(log, /unmounted \/mnt\/d in the namespace of container/);
});

test("an inspection names the users, and changes nothing", async () => {
  const { finding, alive } = await play(UNTIDY, { request: { kind: "inspect" } });
  assert(finding.isClaimed);
  assertEquals(
    finding.users.map(({ name }) => name).sort().join(" "),
    "deleted program reader rootless stubborn",
  );
  assertEquals(alive.split(" ").length, 8);
});

const LAZY = "mount $DEV /mnt/d; user lazy 'cd /mnt/d'; umount -l /mnt/d; user other 'cd /mnt/d'";

test("the user of a lazily unmounted disk is found", async () => {
  const { log, finding, alive } = await play(LAZY, {});
  assertEquals([finding.isClaimed, alive], [false, "other"], log);
});

test("a disk is not free if only the exclusive open shows its use", async () => {
  const { finding } = await play(LAZY, { type: "btrfs", request: { kind: "inspect" } });
  assertEquals([finding.isClaimed, finding.mounts], [true, []]);
});

test("a user in a btrfs subvolume is found", async () => {
  const setup = "mount $DEV /mnt/d; btrfs -q subvolume create /mnt/d/s; user sub 'cd /mnt/d/s'";
  const { log, finding, alive } = await play(setup, { type: "btrfs" });
  assertEquals([finding.isClaimed, alive], [false, ""], log);
});

test("freeing one mount spares the users of the device's other mount", async () => {
  const setup = `mount $DEV /mnt/d; mount --bind /mnt/d /mnt/e
    user here 'cd /mnt/d'; user there 'cd /mnt/e'`;
  const { log, finding, alive } = await play(setup, {
    byDevice: false,
    after: "mountpoint -q /mnt/e",
  });
  assertEquals([finding.isClaimed, alive], [false, "there"], log);
});

test("the users of a directory that is no mount point get no signal", async () => {
  const { log, alive } = await play("user here 'cd /mnt/d'", { byDevice: false });
  assertEquals([log, alive], ["", "here"]);
});

test("a disk stays claimed if its users may get no signal", async () => {
  const setup = "mount $DEV /mnt/d; user here 'cd /mnt/d'; umount -l /mnt/d";
  const { finding, alive } = await play(setup, { request: { grace: null } });
  assertEquals([finding.isClaimed, finding.users[0]?.name, alive], [true, "here", "here"]);
});

test("a busy mount point keeps the other mounts and the copies", async () => {
  const setup = `mount $DEV /mnt/d; mount --bind /mnt/d /mnt/e; user here 'cd /mnt/d'
    user sandbox : unshare --mount --propagation slave`;
  const { log, finding } = await play(setup, { request: { grace: null } });
  assertEquals([finding.isClaimed, log], [true, ""]);
});

test("an idle service in a user namespace only loses its copy", async () => {
  const setup = "mount $DEV /mnt/d; user sandbox : unshare --mount unshare --user";
  const { log, finding, alive } = await play(setup, {});
  assertEquals([finding.isClaimed, alive], [false, "sandbox"], log);
});

test("a container cannot write in place of its lost volume, and a sandbox gets the next mount", async () => {
  const setup = `mount $DEV /mnt/d; mkdir /mnt/d/cache /mnt/p; touch /mnt/d/file /mnt/f
    user container 'mount --bind /mnt/d /mnt/e; mount --bind /mnt/d/file /mnt/f; mount --make-rshared /' unshare --mount --propagation private
    user sandbox 'mount --bind /mnt/d /mnt/d; mount --make-rshared /' unshare --mount --propagation slave
    user renamed 'mount --rbind /mnt /mnt/p; mount -t tmpfs none /mnt/p/d/cache' unshare --mount --propagation slave`;
  const after = `root() { echo /proc/$(pgrep -x $1)/root/mnt; }
    for lost in $(root container)/e/lost $(root container)/f $(root sandbox)/d/lost; do
      if touch $lost 2>/dev/null; then echo "wrote $lost"; exit 1; fi
    done
    if ls $(root container)/e || cat $(root container)/f; then echo "a mirror can read it"; exit 1; fi
    if mountpoint -q /mnt/d; then exit 1; fi
    for round in 1 2; do
      mount $DEV /mnt/d; touch $(root sandbox)/d/cache/a $(root renamed)/p/d/cache/b; umount /mnt/d
    done
    mount $DEV /mnt/d; rm /mnt/d/cache/a /mnt/d/cache/b`;
  const { log, finding, alive } = await play(setup, { after });
  assertEquals([finding.isClaimed, alive], [false, "container renamed sandbox"], log);
});
