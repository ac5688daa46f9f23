/**
 * Verifies that the hosts share each disk of a stack, and that nothing but hb will mount it.
 *
 * An equal UUID proves nothing, because a cloned virtual machine has a copy of its disks. The plan
 * therefore compares the first blocks, and its first step proves the sharing: one host writes a
 * file, and the others read its block from their device.
 */
import { shellCommand, shellProgram } from "../../../base/mod.ts";
import { abortProcedure, runAllOrAbort } from "../../ssh/failure.ts";
import type { RootShellHost } from "../../ssh/host.ts";
import type { ProcedureStep } from "../../ssh/procedure.ts";
import type { DiskRequest, Stack } from "./request.ts";
import SCRIPT from "./disk.sh" with { type: "text" };

export interface SurveyedDisk extends DiskRequest {
  /** The host that has mounted it on its directory. */
  readonly mounter: RootShellHost | undefined;
  /** The hosts with local files in its directory. */
  readonly hiding: readonly RootShellHost[];
  /** True if the directory has an entry. `path` is relative to the disk's root. */
  readonly isFilled: (path: string) => Promise<boolean>;
  readonly notes: readonly string[];
}

/** A disk whose survey has failed has only its request. */
export type StackDisk = DiskRequest & Partial<SurveyedDisk>;

export interface SurveyedStack extends Stack {
  readonly disks: readonly StackDisk[];
  /** The hosts on which the front has all that it needs. Elsewhere its answers prove nothing. */
  readonly complete?: readonly RootShellHost[];
  /** The file in which a service listens on the virtual IP, so that the address must precede it. */
  readonly boundIn?: string;
  /** The steps that prove that the nodes share the disks. */
  readonly trials?: readonly ProcedureStep[];
}

type Facts = ReadonlyMap<string, string>;

interface Sight {
  readonly host: RootShellHost;
  readonly facts: Facts;
}

const run = (
  host: RootShellHost,
  action: string,
  { device, directory }: DiskRequest,
  ...more: readonly string[]
): Promise<string> =>
  host.run(
    shellCommand(["sh", "-c", shellProgram(SCRIPT), "hb-disk", action, device, directory, ...more]),
  );

const readFacts = (disk: DiskRequest, hosts: readonly RootShellHost[]): Promise<readonly Sight[]> =>
  runAllOrAbort(hosts, async (host) => ({
    host,
    facts: new Map(
      (await run(host, "facts", disk)).matchAll(/^(\w+)=(.*)$/gm)
        .map(([, name = "", value = ""]) => [name, value]),
    ),
  }));

const distinct = (sights: readonly Sight[], fact: string): number =>
  new Set(sights.map(({ facts }) => facts.get(fact))).size;

const namesOf = (sights: readonly Sight[]): string =>
  sights.map(({ host }) => host.name).join(", ");

export async function surveyDisk(
  typed: DiskRequest,
  hosts: readonly RootShellHost[],
): Promise<SurveyedDisk> {
  const sights = await readFacts(typed, hosts);
  const problems = [
    ...sights.flatMap(({ host, facts }) =>
      problemsOn(facts, typed).map((one) => `${host.name}: ${one}`)
    ),
    ...compare(sights.filter(({ facts }) => facts.has("BLOCK")), typed) ?? [],
  ];
  if (problems.length > 0) abortProcedure(problems.join("\n"));
  const disk = { ...typed, device: lastingName(typed.device, sights) };
  const mounter = sights.find(({ facts }) => facts.has("MOUNTED"))?.host;
  // A mounted disk may change between the readings, so only the trial can judge it.
  if (mounter === undefined && distinct(sights, "BLOCK") > 1) abortProcedure(describeCopy(disk));
  const isFilled = async (path: string): Promise<boolean> =>
    await run(mounter ?? hosts[0]!, "list", disk, path) !== "";
  const hiding = sights.filter(({ facts }) => facts.has("HIDES"));
  if (hiding.length > 0 && !await isFilled("")) {
    abortProcedure(
      `The data is not on the disk: ${disk.device} is empty, and would hide the files in ` +
        `${disk.directory} on ${
          namesOf(hiding)
        }. hb moves no data. Stop the services (in a cluster, with hb ` +
        `stop), and run on the node with the valid files:\n    ${
          [
            ["mount", disk.device, "/mnt"],
            ["cp", "-aT", disk.directory, "/mnt"],
            ["umount", "/mnt"],
          ].map(shellCommand).join(" && ")
        }`,
    );
  }
  const notes = [
    `hb will mount ${disk.device} on ${disk.directory}, only on the active node.`,
    ...hiding.length === 0
      ? []
      : [`That hides the local files in ${disk.directory} on ${namesOf(hiding)}.`],
  ];
  return { ...disk, mounter, hiding: hiding.map(({ host }) => host), isFilled, notes };
}

function problemsOn(facts: Facts, { device, directory }: DiskRequest): readonly string[] {
  const [node, target, real] = ["NODE", "TARGET", "REAL"].map((name) => facts.get(name));
  const isElsewhere = !facts.has("MOUNTED") && (facts.has("BUSY") || target !== undefined);
  const rules: readonly (readonly [boolean, string])[] = [
    [
      node === undefined,
      `the block device ${device} does not exist. Attach the disk, and find its name with: ls -l ` +
      "/dev/disk/by-id",
    ],
    [
      node?.startsWith("/dev/drbd") ?? false,
      `${device} is a DRBD device, which hb must promote; see docs/operate/drbd.md`,
    ],
    [facts.has("HOLDER"), `${device} is a part of ${facts.get("HOLDER")}; use that device`],
    [facts.get("READONLY") === "1", `${device} is write-protected; attach it for writing`],
    [real !== directory, `${directory} leads through a link; use the directory ${real}`],
    [
      facts.has("OTHER"),
      `${directory} is occupied by ${facts.get("OTHER")}; choose another directory`,
    ],
    [
      isElsewhere,
      `${device} is mounted ${target ? `on ${target}` : "in a container"}. Unmount it there` +
      (target ? `, or use --disk ${device}:${target}` : ""),
    ],
    [
      facts.has("AUTOMATIC"),
      `systemd mounts ${device} or ${directory} at boot or on access, so two nodes could mount ` +
      "the disk. Remove its line from /etc/fstab, disable any mount unit, and run: systemctl " +
      "daemon-reload",
    ],
  ];
  return rules.flatMap(([isBroken, text]) => isBroken ? text : []);
}

/** @param sights of the hosts that can read the device. */
function compare(sights: readonly Sight[], disk: DiskRequest): readonly string[] | null {
  const [{ device, directory }, first] = [disk, sights[0]?.facts];
  if (first === undefined) return null;
  if (distinct(sights, "UUID") > 1 || distinct(sights, "PTUUID") > 1) {
    const each = sights.map(({ host, facts }) =>
      `${facts.get("UUID") ?? "no file system"} on ${host.name}`
    );
    return [
      `The hosts see different disks: ${device} has ${each.join(", and ")}. Attach one disk to ` +
      "all hosts, and name it as in /dev/disk/by-id",
    ];
  }
  if (first.get("USAGE") !== "filesystem") {
    const content = first.get("TYPE") ?? (first.has("PTTYPE") ? "a partition table" : undefined);
    return [
      content === undefined
        ? `${device} has no file system, and hb formats nothing. If the disk is new, run on one ` +
          `node:\n    ${shellCommand(["mkfs.xfs", device])}`
        : `${device} holds ${content}, and no file system. Name the partition or volume that ` +
          "lsblk -f shows with one",
    ];
  }
  const mounted = sights.filter(({ facts }) => facts.has("MOUNTED"));
  return mounted.length < 2 ? null : [
    `${device} is mounted on ${namesOf(mounted)} at once, which corrupts a shared disk. Unmount ` +
    `${directory} on all nodes now, and check the file system`,
  ];
}

const describeCopy = ({ device }: DiskRequest): string =>
  `The hosts see different disks: ${device} has the same UUID on each, but other contents, as ` +
  "after cloning a virtual machine. Attach one disk to all hosts, without a cache in the hypervisor";

/** The kernel assigns these names in the order of detection. */
const KERNEL_NAME = /^\/dev\/(x?[shv]d[a-z]+\d*|nvme\d\w+|dm-\d+)$/;
const LINK_RANKS: readonly RegExp[] = [/by-id\/(wwn|dm-uuid)-/, /by-id\//, /by-uuid\//];

function lastingName(device: string, sights: readonly Sight[]): string {
  if (!KERNEL_NAME.test(device)) return device;
  const common = sights.map(({ facts }) => new Set(facts.get("LINKS")?.split(" ")))
    .reduce((all, own) => all.intersection(own));
  return LINK_RANKS.flatMap((rank) => [...common].filter((link) => rank.test(link)).sort())[0] ??
    `UUID=${sights[0]?.facts.get("UUID")}`;
}

/** If a file's block is unknown, the superblock must show the write. */
const SUPERBLOCKS = ["0", "32"] as const;

export function planDiskTrial(disk: SurveyedDisk, hosts: readonly RootShellHost[]): ProcedureStep {
  const writer = disk.mounter ?? hosts[0]!;
  const mark = `hb-${crypto.randomUUID()}`;
  return {
    where: "cluster",
    what: `write a test file to ${disk.device} on ${writer.name}, and read it on the other nodes`,
    run: async () => {
      try {
        const before = await run(writer, "read", disk, ...SUPERBLOCKS);
        const block = (await run(writer, "mark", disk, mark)).trim();
        const range = block === "" ? SUPERBLOCKS : [block, "1"];
        const sums = await runAllOrAbort(hosts, (host) => run(host, "read", disk, ...range));
        if (new Set(sums).size > 1) abortProcedure(describeCopy(disk));
        if (sums[0] === before) {
          abortProcedure(
            `Disk not verified: hb cannot locate a file on ${disk.device}, to prove that the hosts ` +
              "share it. Use XFS or ext4",
          );
        }
      } finally {
        await run(writer, "unmark", disk, mark);
      }
    },
  };
}
