/**
 * The steps of the field test. Each acts through hb's commands, as the README does, and judges by
 * the client and the hosts' kernels. It throws if it fails.
 */
import { gunzipSync } from "node:zlib";
import { shellCommand } from "../../../src/base/mod.ts";
import { until } from "../../../src/cli/demo/lab/until.ts";
import type { StatusDocument } from "../../../src/views/status/mod.ts";
import { runCommand } from "../../../tools/command.ts";
import {
  DOWNLOAD_BYTES,
  downloadDuring,
  requestFor,
  SITE,
  SITE_CONFIG,
  SITE_ROOT,
  whoAnswers,
} from "./client.ts";
import type { Host } from "./host.ts";
import { findTraces } from "./inspect.ts";
import type { Outcome } from "./result.ts";
import { slowedConfig } from "./slow_timers.ts";

export interface Field {
  readonly hosts: readonly [Host, Host];
  readonly vip: string;
  /** The path of the executable on this machine. */
  readonly hb: string;
  readonly slow: number;
  /** The directory on this machine for the logs and the archive of `hb report`. */
  readonly output: string;
}

interface Cluster extends Field {
  readonly stateless: boolean;
}

export type Step = readonly [name: string, run: () => Promise<Outcome | void>];

export function stepsOf(field: Field): readonly Step[] {
  const [stateless, single] = [{ ...field, stateless: true }, { ...field, stateless: false }];
  // The first set-up finds nginx stopped, as after `dnf install`. The second finds it running.
  return [
    ["add a site to nginx", () => onBoth(field, addSite)],
    ["stateless: hb setup", () => setUp(stateless)],
    ["stateless: move during a download", () => moveDuringDownload(stateless)],
    ["stateless: reboot", () => restartActiveHost(stateless, "systemctl reboot")],
    ["stateless: hb report", () => report(field)],
    ["stateless: removal", () => remove(field)],
    ["single instance: hb setup", () => setUp(single)],
    ["single instance: move during a download", () => moveDuringDownload(single)],
    // This stops no unit. SysRq would do the same, but in a container it resets the outer host.
    ["single instance: forced reset", () => restartActiveHost(single, "systemctl reboot -ff")],
    ["single instance: removal", () => remove(field)],
    ["remove the site", () => onBoth(field, (host) => host.sh(REMOVE_SITE))],
  ];
}

const UNINSTALL = "systemctl disable --now hb; hb install --uninstall";
/** The manual says that an uninstallation keeps these files. */
const PURGE = "rm -rf /etc/hb /var/lib/hb /etc/systemd/system/nginx.service.d/hb-stop.conf";
const REMOVE_SITE = `rm -rf ${SITE_CONFIG} ${SITE_ROOT}; systemctl restart nginx`;
export const CLEAN_UP: readonly string[] = [UNINSTALL, PURGE, REMOVE_SITE];

async function onBoth({ hosts }: Field, act: (host: Host) => Promise<unknown>): Promise<void> {
  await Promise.all(hosts.map(act));
}

async function addSite(host: Host): Promise<void> {
  await host.write(SITE_CONFIG, SITE);
  await host.sh(`systemctl stop nginx
    mkdir -p ${SITE_ROOT}
    head -c ${DOWNLOAD_BYTES} /dev/urandom >${SITE_ROOT}/download
    if [ -e /sys/fs/selinux/enforce ]; then restorecon -R /var/www ${SITE_CONFIG}; fi`);
}

const timeoutOption = ({ slow }: Field): string => `--timeout=${60 * slow}s`;

async function setUp(cluster: Cluster): Promise<Outcome> {
  const { hosts, vip, hb, slow, stateless } = cluster;
  const warnings = new Set<string>();
  const run = async (option: string): Promise<string> => {
    const { code, output } = await runCommand([
      hb,
      ...["setup", ...hosts.map(({ destination }) => destination), "--vip", vip],
      ...[
        "--service",
        "nginx",
        ...stateless ? ["--stateless"] : [],
        timeoutOption(cluster),
        option,
      ],
    ], { timeoutMs: 600_000 * slow });
    await Deno.writeTextFile(`${cluster.output}/setup.log`, output, { append: true });
    for (const warning of output.match(/^Warning: .*/gm) ?? []) warnings.add(warning);
    if (code === 0) return output;
    const reason = /^Cannot complete.*/ms.exec(output)?.[0] ?? output;
    throw new Error(`hb setup exited with status ${code}\n${reason.trim()}`);
  };
  if (slow > 1) {
    // `hb setup` keeps a cluster.toml that the hosts already have.
    const config = slowedConfig(await run("--dry-run"), slow);
    await onBoth(cluster, async (host) => {
      await host.sh("mkdir /etc/hb; install -m 600 /dev/null /etc/hb/cluster.toml");
      await host.write("/etc/hb/cluster.toml", config);
    });
  }
  await run("--yes");
  await awaitOnly(cluster, hosts[0]);
  return { state: "passed", note: [...warnings].join("\n") };
}

async function moveDuringDownload(cluster: Cluster): Promise<Outcome> {
  const { hosts: [from, to], vip, slow, stateless } = cluster;
  await awaitJoined(cluster);
  // `hb move` may wait for the drain, which waits for the download.
  const { bytes, sha256, hung } = await downloadDuring(vip, slow, async () => {
    await from.sh(`hb move web ${to.name} --no-wait`);
    await awaitAnswer(cluster, to);
    await awaitFact(cluster, `${from.name} has released ${vip}`, async () => {
      const devices = await devicesWithVip(cluster, from);
      return devices.every((device) => device === "lo") || `It is on ${devices.join(", ")}`;
    });
  });
  const note = `${bytes} of ${DOWNLOAD_BYTES} bytes`;
  if (hung) throw new Error(`the download hung after ${note}`);
  if (!(await from.sh(`head -c ${bytes} ${SITE_ROOT}/download | sha256sum`)).startsWith(sha256)) {
    throw new Error(`the client received ${note}, which differ from the file on ${from.name}`);
  }
  await awaitOnly(cluster, to);
  if (bytes === DOWNLOAD_BYTES) return { state: "passed", note: `${note}, intact` };
  if (!stateless) return { state: "passed", note: `cut as documented, after ${note}, intact` };
  for (const host of cluster.hosts) {
    if (await host.sh("command -v nft || true") !== "") continue;
    return { state: "not tested", note: `moved, but cannot drain: ${host.name} lacks nft` };
  }
  throw new Error(`the download was cut after ${note}`);
}

/** The second host is active. After its restart, it must be able to serve again. */
async function restartActiveHost(cluster: Cluster, command: string): Promise<Outcome> {
  const [peer, active] = cluster.hosts;
  await awaitJoined(cluster);
  await active.goDown(command);
  const began = performance.now();
  await awaitAnswer(cluster, peer);
  const seconds = ((performance.now() - began) / 1000).toFixed(0);
  await active.awaitNewBoot();
  await awaitJoined(cluster);
  await awaitOnly(cluster, peer);
  await peer.sh(`hb move web ${active.name} ${timeoutOption(cluster)}`);
  await awaitOnly(cluster, active);
  const note = `${peer.name} served ${seconds} s after the command; ${active.name} serves again`;
  return { state: "passed", note };
}

async function report({ hosts: [, host], output }: Field): Promise<Outcome> {
  const remote = "/var/tmp/hb-field-test.tar.gz";
  await host.sh(`hb report -o ${remote}`);
  const encoded = await host.sh(`base64 -w0 ${remote}; rm ${remote}`);
  const archive = Uint8Array.from(atob(encoded), (character) => character.charCodeAt(0));
  await Deno.writeFile(`${output}/report.tar.gz`, archive, { mode: 0o600 });
  const text = new TextDecoder().decode(gunzipSync(archive));
  const missing = [`${host.name}/status.json`, "config/cluster.toml", "host/journal.txt"]
    .filter((name) => !text.includes(`${name}\0`));
  if (missing.length > 0) throw new Error(`the archive lacks ${missing.join(", ")}`);
  const keys = (await host.sh("grep -v '^#' /etc/hb/keys")).match(/[\w+/-]{32,}/g);
  if (keys === null) throw new Error("cannot find the key in /etc/hb/keys");
  if (keys.some((key) => text.includes(key))) throw new Error("the archive has the cluster's key");
  return { state: "passed", note: "" };
}

const ASK_LOCALLY = `exec 3<>/dev/tcp/127.0.0.1/80; printf %s "$0" >&3; tail -n 1 <&3`;

async function remove(field: Field): Promise<void> {
  // The standby goes first, so that nothing moves.
  for (const host of field.hosts) await host.sh(UNINSTALL);
  await onBoth(field, async (host) => {
    await host.sh(`${PURGE}; systemctl daemon-reload`);
    const addresses = (await devicesWithVip(field, host)).map((one) => `${field.vip} on ${one}`);
    const left = [...await findTraces(host), ...addresses];
    if (left.length > 0) throw new Error(`${host.name} still has ${left.join(", ")}`);
    await host.sh("systemctl enable --now nginx");
    const answer = await host.sh(shellCommand(["bash", "-c", ASK_LOCALLY, requestFor("/")]));
    if (answer !== host.name.toLowerCase()) throw new Error(`${host.name}: nginx sent ${answer}`);
  });
}

/** Waits until `check` returns true instead of what it has found. */
async function awaitFact(
  { slow }: Field,
  what: string,
  check: () => Promise<true | string>,
): Promise<void> {
  let found: true | string = "";
  const holds = async () => (found = await check()) === true;
  await until(what, 90_000 * slow, holds, () => String(found), 200 * slow);
}

const awaitAnswer = (field: Field, host: Host): Promise<void> =>
  awaitFact(field, `${host.name} answers this machine on ${field.vip}`, async () => {
    const answer = await whoAnswers(field.vip, field.slow);
    return answer === host.name.toLowerCase() || `The last result was: ${answer}`;
  });

const devicesWithVip = async ({ vip }: Field, host: Host): Promise<readonly string[]> =>
  (await host.sh(`ip -o address show to ${vip}`)).match(/(?<=^\d+: )\S+/gm) ?? [];

/** Waits until only `active` has the virtual IP and, unless nginx is stateless, its port. */
async function awaitOnly(cluster: Cluster, active: Host): Promise<void> {
  await awaitAnswer(cluster, active);
  await Promise.all(cluster.hosts.map((host) => {
    const role = host === active ? "active" : "a standby";
    return awaitFact(cluster, `the kernel of ${host.name} shows that it is ${role}`, async () => {
      const hasVip = (await devicesWithVip(cluster, host)).length > 0;
      const listens = await host.sh("ss -Hltn 'sport = :80'") !== "";
      return hasVip === (host === active) && listens === (host === active || cluster.stateless) ||
        `It ${hasVip ? "has" : "lacks"} the virtual IP, and port 80 is ${
          listens ? "open" : "closed"
        }`;
    });
  }));
}

/** hb's status only decides when the next action may begin. */
const awaitJoined = (field: Field): Promise<void> =>
  awaitFact(field, "both nodes are online and have verified their readiness", async () => {
    const status = await field.hosts[0].sh("hb status --json || true");
    if (!status.startsWith("{")) return status;
    const waiting = (JSON.parse(status) as StatusDocument).snapshot.nodes
      .filter(({ standing, readiness }) => standing !== "online" || readiness?.verified !== true);
    return waiting.length === 0 ||
      waiting.map(({ name, standing }) => `${name} is ${standing}`).join(", ");
  });
