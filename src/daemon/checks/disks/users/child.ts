/** The child process that `format.ts` describes. */
import { isWithin, toEscapedJson } from "../../../../base/mod.ts";
import { readText } from "../../../../host/file/text_file.ts";
import { runHostUtility } from "../../../../host/process/run_tool.ts";
import { bootNow } from "../../../../host/system/clock.ts";
import { cString, lastSystemError, libc } from "../../../../host/system/libc.ts";
import { awaitWithTimeout } from "../../../../host/system/time_limit.ts";
import { type Millis, millisBetween, parseJson } from "../../../../model/mod.ts";
import { EXCLUSIVE, majorOf, minorOf } from "../devices.ts";
import {
  type Answer,
  describeUser,
  type Finding,
  PATIENCE,
  REQUEST,
  type Request,
  type Target,
  type User,
} from "./format.ts";
import { type Namespace, readNamespaces, select, type Selection, unmount } from "./namespaces.ts";
import { findUsers } from "./processes.ts";
import { namesIn, textOf } from "./procfs.ts";

const POLL: Millis = 30;
/** At a shutdown, the stop job can wait for hb. */
const SYSTEMD_PATIENCE: Millis = 3000;
const MAX_USERS = 200;
const MAX_MOUNTS = 5;

/** Takes the request from standard input. Returns false if it is from another version of hb. */
export async function serveDiskRequest(print: (line: string) => void): Promise<boolean> {
  const input = await readText("/dev/stdin");
  const request = input.ok ? parseJson(REQUEST, input.value) : null;
  if (request === null) return false;
  const answer = (one: Answer): void => print(toEscapedJson(one));
  if (request.kind === "free") {
    await free(request, (text) => answer({ kind: "log", text }));
  }
  const namespaces = readNamespaces();
  for (const target of request.kind === "free" ? [request.target] : request.targets) {
    answer(inspect(target, namespaces));
  }
  return true;
}

function inspect(target: Target, namespaces: readonly Namespace[]): Finding {
  const selection = select(target, namespaces);
  const isHeld = isClaimed(target, selection);
  const kinds = Map.groupBy(
    isHeld ? findUsers(target, selection, namespaces) : [],
    (user) => JSON.stringify({ ...user, pid: 0 }),
  );
  const mounts = [...selection.mounts].flatMap(([namespace, all]) =>
    all.map(({ path }) => describeMount(path, namespace))
  );
  return {
    kind: "finding",
    path: target.path,
    isClaimed: isHeld,
    users: [...kinds.values()].flatMap((same) => same.slice(0, 1)).slice(0, MAX_USERS),
    mounts: mounts.slice(0, MAX_MOUNTS),
  };
}

function isClaimed({ device }: Target, { mounts }: Selection): boolean {
  if (device === null || mounts.size > 0) return mounts.size > 0;
  const fd = libc().open(cString(device.path), EXCLUSIVE, 0);
  const isBusy = fd < 0 && lastSystemError().name === "EBUSY";
  libc().close(fd);
  // A multipath or RAID device claims its members, and the partitions of those.
  const own = `/sys/dev/block/${majorOf(device.number)}:${minorOf(device.number)}`;
  return isBusy && [own, `${own}/..`].every((one) => namesIn(`${one}/holders`).length === 0);
}

async function free(
  { target, grace, isUnit }: Extract<Request, { kind: "free" }>,
  log: (text: string) => void,
): Promise<void> {
  const began = bootNow();
  let systemdLeft = isUnit ? SYSTEMD_PATIENCE : 0;
  const sent = new Set<string>();
  const signal = (user: User, name: "SIGTERM" | "SIGKILL"): void => {
    if (sent.has(`${user.pid} ${name}`) || [1, Deno.ppid, Deno.pid].includes(user.pid)) return;
    sent.add(`${user.pid} ${name}`);
    try {
      Deno.kill(user.pid, name);
      log(`sent ${name} to ${describeUser(user)}`);
    } catch {
      // The process has already exited.
    }
  };
  for (let passed = 0; passed < (grace ?? 0) + PATIENCE; passed = millisBetween(began, bootNow())) {
    const namespaces = readNamespaces();
    const selection = select(target, namespaces);
    if (!isClaimed(target, selection)) return;
    const users = findUsers(target, selection, namespaces);
    const isOver = passed >= (grace ?? 0);
    for (const user of grace === null ? [] : users) signal(user, isOver ? "SIGKILL" : "SIGTERM");
    // A job that is still ending must not find an empty directory. One that systemd keeps
    // restarting would never leave a round without users.
    for (
      const [namespace, mounts] of users.length === 0 || isOver ? nextStage(target, selection) : []
    ) {
      // Until systemd notices an unmount, it starts the units that require the mount, such as a
      // mirror job, on the empty directory. Its own stop ends them first.
      const own = systemdLeft > 0 && namespace.isOwn &&
        mounts.find(({ path }) => path === target.path);
      const direct = mounts.filter((one) => one !== own);
      for (const { path } of unmount(namespace, direct, selection)) {
        log(`unmounted ${describeMount(path, namespace)}`);
      }
      if (!own) continue;
      const asked = bootNow();
      await runHostUtility(["systemctl", "stop", "--", own.path], systemdLeft);
      systemdLeft -= POLL + millisBetween(asked, bootNow());
    }
    await awaitWithTimeout(POLL, new Promise<never>(() => {}));
  }
}

/**
 * The mount point goes first, then the host's other mounts, and then the copies. If one stage is
 * busy, the disk stays on this node, and no new mount would restore the later ones.
 */
function nextStage({ path }: Target, { mounts }: Selection): Selection["mounts"] {
  const [host, all = []] = [...mounts].find(([{ isOwn }]) => isOwn) ?? [];
  const below = all.filter((one) => isWithin(one.path, path));
  return host === undefined ? mounts : new Map([[host, below.length > 0 ? below : all]]);
}

function describeMount(path: string, { isOwn, pids: [pid], handle }: Namespace): string {
  const owner = pid === undefined ? handle : `${textOf(`/proc/${pid}/comm`).trim()} (PID ${pid})`;
  return isOwn ? path : `${path} in the namespace of ${owner}`;
}
