/** Generates keepalived configurations and a sequence of faults from a seed. */
import { Random } from "../../../src/base/mod.ts";

/** The directory with the files that a host's checks read. Each host has its own. */
export const TRACKED_DIRECTORY = "/run/tracked";
export const TRACKED_SCRIPTS = ["script1", "script2"] as const;
export const TRACKED_FILE = "offset";

/**
 * A fault or a repair on one host. Hosts are numbered from 1. The kind `write` stores `value` in a
 * file that keepalived tracks, directly or through a script. Each tracked script succeeds as long
 * as the file of the same name contains 0.
 */
export type KeepalivedFault =
  | { readonly host: number; readonly kind: "write"; readonly file: string; readonly value: number }
  | { readonly host: number; readonly kind: "crash" | "stop" | "start" | "unplug" | "plug" };

export interface KeepalivedCase {
  readonly summary: string;
  /** The keepalived.conf of each host. */
  readonly files: readonly string[];
  /** The host with the highest priority. */
  readonly preferred: number;
  readonly addresses: readonly string[];
  readonly faults: readonly KeepalivedFault[];
}

interface Features {
  readonly priorities: readonly number[];
  readonly nopreempt: boolean;
  readonly unicast: boolean;
  readonly sync: "none" | "plain" | "weighted";
  /** The weight of each tracked script and file. */
  readonly weights: Readonly<Record<string, number>>;
  /**
   * If true, each weight is written in the `vrrp_instance` that tracks the script or file. If
   * false, it is written in the definition of the script or file.
   */
  readonly inline: boolean;
}

const FAULT_COUNT = 8;

export function generateKeepalivedCase(seed: number): KeepalivedCase {
  const random = new Random(seed);
  const nopreempt = random.chance(0.3);
  // Generate three hosts only if keepalived's preemption is on. With `nopreempt`, the two backup
  // hosts would race for the virtual IP.
  const length = !nopreempt && random.chance(0.3) ? 3 : 2;
  const preferred = random.between(1, length);
  // The hosts' priorities differ by `step`, which is not a multiple of 10. The weights change
  // priorities only by multiples of 10, so two hosts never tie.
  const step = random.pick([1, 11, 21]);
  const weights: Record<string, number> = {};
  for (const name of TRACKED_SCRIPTS.slice(0, random.between(1, 2))) {
    weights[name] = random.pick([0, 0, -30, -10, 10, 30]);
  }
  if (random.chance(0.5)) weights[TRACKED_FILE] = random.pick([0, 1, -1, 2]);
  const features: Features = {
    priorities: Array.from(
      { length },
      (_, at) => 150 - (at + 1 - preferred + length) % length * step,
    ),
    nopreempt,
    unicast: random.chance(0.5),
    sync: random.pick(["none", "none", "plain", "weighted"] as const),
    weights,
    inline: random.chance(0.3),
  };
  const addresses = features.sync === "none" ? ["10.77.0.200"] : ["10.77.0.200", "10.77.0.201"];
  return {
    summary: JSON.stringify(features),
    files: features.priorities.map((_, at) => configuration(features, addresses, at)),
    preferred,
    addresses,
    faults: generateFaults(random, features, preferred),
  };
}

/**
 * Generates a random sequence of faults and repairs in which at most one host is down at a time.
 */
function generateFaults(
  random: Random,
  features: Features,
  preferred: number,
): readonly KeepalivedFault[] {
  const values = new Map<string, number>();
  const repairs: KeepalivedFault[] = [];
  return Array.from({ length: FAULT_COUNT }, (): KeepalivedFault => {
    const repair = random.chance(0.6) ? repairs.pop() : undefined;
    if (repair !== undefined) return repair;
    const host = random.chance(0.4) ? preferred : random.between(1, features.priorities.length);
    if (repairs.length === 0 && random.chance(0.25)) {
      const kind = random.pick(["crash", "stop", "unplug"] as const);
      repairs.push({ host, kind: kind === "unplug" ? "plug" : "start" });
      return { host, kind };
    }
    const file = random.pick(Object.keys(features.weights));
    const current = values.get(`${host} ${file}`) ?? 0;
    const choices = file === TRACKED_FILE ? [0, -20, 10, 20] : [0, 1];
    const value = random.pick(choices.filter((choice) => choice !== current));
    values.set(`${host} ${file}`, value);
    return { host, kind: "write", file, value };
  });
}

const block = (head: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [`${head} {`, ...lines.map((line) => `  ${line}`), "}"];

function configuration(features: Features, addresses: readonly string[], index: number): string {
  const { priorities, nopreempt, unicast, sync, weights, inline } = features;
  const names = Object.keys(weights);
  const hosts = priorities.map((_, at) => `10.77.0.${at + 1}`);
  const reference = (name: string) => inline ? `${name} weight ${weights[name]}` : name;
  const definitions = names.flatMap((name) => {
    const weight = inline ? [] : [`weight ${weights[name]}`];
    const script = `script "/bin/grep -qx 0 ${TRACKED_DIRECTORY}/${name}"`;
    return name === TRACKED_FILE
      ? block(`track_file ${name}`, [`file ${TRACKED_DIRECTORY}/${name}`, ...weight])
      : block(`vrrp_script ${name}`, [script, "interval 1", "timeout 5", ...weight]);
  });
  const group = sync === "none" ? [] : block("vrrp_sync_group both", [
    ...block("group", addresses.map((_, at) => `VI_${at}`)),
    ...sync === "weighted" ? ["sync_group_tracking_weight"] : [],
  ]);
  const instances = addresses.flatMap((address, at) =>
    block(`vrrp_instance VI_${at}`, [
      "state BACKUP",
      "interface eth0",
      `virtual_router_id ${51 + at}`,
      `priority ${priorities[index]}`,
      "advert_int 0.5",
      ...nopreempt ? ["nopreempt"] : [],
      ...unicast ? [`unicast_src_ip ${hosts[index]}`] : [],
      ...block("unicast_peer", unicast ? hosts.toSpliced(index, 1) : []),
      ...block("virtual_ipaddress", [`${address}/24`]),
      ...block("track_script", names.filter((name) => name !== TRACKED_FILE).map(reference)),
      ...block("track_file", names.filter((name) => name === TRACKED_FILE).map(reference)),
    ])
  );
  const globals = block("global_defs", ["vrrp_version 3", "script_user root"]);
  return [...globals, ...definitions, ...group, ...instances, ""].join("\n");
}
