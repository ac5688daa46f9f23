/**
 * Keeps the set-up from building a cluster that loses data or never fails over.
 *
 * A resource that must run once needs two facts: where its data lives, and how a node learns that
 * its peer has stopped it. If one is missing, the set-up refuses. Each command that it then prints
 * supplies both, so that the next attempt is not refused again.
 */
import { shellCommand } from "../../base/mod.ts";
import {
  addPlaceholder,
  composeTomlEdits,
  missingPlaceholders,
  placeholdersIn,
  readTomlValue,
  setTomlValue,
  unsetTomlValue,
} from "../../config/mod.ts";
import {
  isStorageAgent,
  isWitness,
  knownServiceOf,
  type ResourceId,
  resourcesWithoutFailover,
} from "../../model/mod.ts";
import type { ParsedArgs } from "../command.ts";
import type { CliIo } from "../io.ts";
import { abortProcedure, parseConfigOrAbort, unwrapOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { DataDoubt } from "./data_layout.ts";
import { fittingMethods } from "./fencing/advice.ts";
import { planDevices, type Protection } from "./fencing/devices.ts";
import { FORMS } from "./fencing/methods.ts";
import type { FencingChoice } from "./fencing/options.ts";
import { requireReservedDisks } from "./fencing/scsi.ts";
import { Obstacles } from "./obstacles.ts";
import { DATA_FLAGS, type SetupCommandOptions } from "./request.ts";

export type { Protection };

export type ProtectionChoice = Pick<SetupCommandOptions, "data"> & FencingChoice;

const ENABLED = ["fencing", "enabled"] as const;

const isOptedOut = (text: string): boolean => readTomlValue(text, ENABLED) === false;

/**
 * Writes the choice into a configuration. Manual devices stand in for those that `protect` finds.
 * @param existing the resources of a running cluster, whose risk the choice must not raise.
 */
export function withProtection(
  text: string,
  { data, fencing }: ProtectionChoice,
  existing?: readonly ResourceId[],
): string {
  if (fencing === "manual" || typeof fencing === "object") return withManualFencing(text);
  const config = parseConfigOrAbort(text);
  const waiting = resourcesWithoutFailover(config).filter((id) => !existing?.includes(id));
  if (waiting.length === 0) return text;
  const edits = fencing === "off" && existing === undefined
    ? [setTomlValue(ENABLED, false)]
    : config.resources.flatMap(({ id, agent }, at) =>
      // --local-data accepts lost writes, but not a corrupted disk.
      waiting.includes(id) && (fencing === "off" || (data === "local" && !isStorageAgent(agent)))
        ? [setTomlValue(["resource", at, "requires"], "quorum")]
        : []
    );
  return unwrapOrAbort(composeTomlEdits(edits)(text));
}

function withManualFencing(text: string): string {
  const enabled = isOptedOut(text) ? unwrapOrAbort(unsetTomlValue(ENABLED)(text)) : text;
  return unwrapOrAbort(composeTomlEdits(missingPlaceholders(enabled).map(addPlaceholder))(enabled));
}

/** A repeated set-up keeps the file of a cluster that has run, so that file must fence already. */
export function requireChosenFencing(text: string, { fencing }: ProtectionChoice): void {
  const { enabled, devices } = parseConfigOrAbort(text).fencing;
  if (typeof fencing === "object") {
    const wanted = fencing.method.agent;
    if (enabled && devices.some(({ agent }) => "name" in agent && agent.name === wanted)) return;
    abortProcedure(
      `The cluster already exists without ${wanted}, and hb setup does not change that. Omit ` +
        "--fencing, and add the devices on a node: see hb help fence add.",
    );
  }
  if (fencing !== "manual" || (enabled && devices.length > 0)) return;
  const added = placeholdersIn(withManualFencing(text)).filter(() => devices.length === 0);
  abortProcedure([
    "The cluster already exists without fencing, and hb setup does not change that. Run on a node:",
    ...enabled ? [] : ["    hb set fencing.enabled true"],
    ...added.slice(0, 1).map(({ name, node }) =>
      `    hb fence add ${name} manual --set nodes=${node}`
    ),
  ].join("\n"));
}

/** A configuration that a command is about to deploy. */
export interface Draft {
  readonly text: string;
  readonly doubts: readonly DataDoubt[];
  /** The resources of the running cluster, for `hb service add`. */
  readonly existing?: readonly ResourceId[];
  /** The service joins a group, so it cannot be replicated. */
  readonly isBackend?: boolean;
}

/**
 * Aborts if a fact is missing, or a fence device does not work.
 * @param hosts the nodes that the command has connected to.
 */
export async function protect(
  draft: Draft,
  choice: ProtectionChoice,
  hosts: readonly RootShellHost[],
  given: ParsedArgs,
  io: CliIo,
): Promise<Protection> {
  const { fencing } = choice;
  const text = withProtection(draft.text, choice, draft.existing);
  const obstacles = new Obstacles();
  await obstacles.attempt(() => requireFacts(draft, choice, hosts, given, io));
  const devices = typeof fencing === "object"
    ? await obstacles.attempt(() => planDevices(text, fencing, hosts, io))
    : undefined;
  obstacles.abortIfAny();
  if (draft.existing) requireReservedDisks(parseConfigOrAbort(text), draft.existing);
  const optIn = isOptedOut(draft.text) ? ["hb removes enabled = false from [fencing]."] : [];
  if (devices !== undefined) return { ...devices, notes: [...optIn, ...devices.notes] };
  const note = fencing === "manual"
    ? [
      ...optIn,
      "cluster.toml gets a manual fence device for each node without one. Until you add real " +
      "ones with hb fence add, a failover after a crash waits for hb fence confirm, and the " +
      "status warns of that. To accept it, run on a node: hb set fencing.allow_manual true",
    ].join(" ")
    : `cluster.toml accepts that two nodes run ${waitingWith(draft, {}).join(", ")} in a ` +
      "network partition.";
  return { text, notes: text === draft.text ? [] : [note], steps: [] };
}

/** The new resources that could not fail over with this choice. */
const waitingWith = ({ text, existing }: Draft, choice: ProtectionChoice): readonly ResourceId[] =>
  resourcesWithoutFailover(parseConfigOrAbort(withProtection(text, choice, existing)))
    .filter((id) => !existing?.includes(id));

async function requireFacts(
  draft: Draft,
  choice: ProtectionChoice,
  hosts: readonly RootShellHost[],
  given: ParsedArgs,
  io: CliIo,
): Promise<void> {
  const { doubts, existing } = draft;
  const repairs = doubts.filter(({ needsRepair }) => needsRepair);
  if (repairs.length > 0) abortProcedure(repairs.map(({ problem }) => `${problem}.`).join("\n"));
  const waiting = waitingWith(draft, choice);
  if (doubts.length + waiting.length === 0) return;
  const command = (...added: readonly string[]): string =>
    "    " + retype(existing ? ["hb", "service", "add"] : [io.program, "setup"], given, added);
  const config = parseConfigOrAbort(draft.text);
  const fitting = await fittingMethods(
    config,
    hosts.filter(({ name }) => !isWitness(config, name)),
  );
  const others = [
    `The methods of --fencing are ${FORMS}. Replace the words in capitals.`,
    "Without a device, --fencing manual makes every failover after a crash wait for hb fence " +
    `confirm${existing ? ", also that of the other services" : ""}. --fencing off risks split ` +
    "brain and lost writes.",
  ];
  if (doubts.length === 0) {
    abortProcedure([
      `No fencing: ${waiting.join(", ")} must run only once, so hb needs a device that stops a ` +
      `failed node. ${fitting.length > 0 ? "These fit the hosts:" : "It detects none here."}`,
      ...fitting.flatMap(({ title, form }) => [`- ${title}:`, command("--fencing", form)]),
      ...others,
      ...fitting.length > 0 ? [] : ["manual", "off"].map((one) => command("--fencing", one)),
    ].join("\n"));
  }
  const withData = (flag: string): string => {
    const data = flag === "local-data" ? "local" : undefined;
    const isWaiting = flag !== "stateless" && waitingWith(draft, { ...choice, data }).length > 0;
    const isUnread = flag === "replicated" && !isMariadb(doubts);
    return command(
      `--${flag}`,
      ...isUnread ? ["--local-data"] : [],
      ...isWaiting ? ["--fencing", fitting[0]?.form ?? "manual"] : [],
    );
  };
  const choices = dataChoicesFor(draft, given).flatMap(([when, flag]) =>
    flag === undefined ? [`- ${when}.`] : [`- ${when}:`, withData(flag)]
  );
  abortProcedure([
    ...doubts.map(({ problem }) => `${problem}.`),
    "hb copies no data, so clients could lose their writes in a move.",
    ...choices,
    ...waiting.length > 0 && choices.some((line) => line.includes(" --fencing ")) ? others : [],
  ].join("\n"));
}

const isMariadb = (doubts: readonly DataDoubt[]): boolean =>
  doubts.every(({ service }) => knownServiceOf(service)?.units.includes("mariadb"));

type DataChoice = readonly [condition: string, flag?: typeof DATA_FLAGS[number]];

function dataChoicesFor({ doubts, isBackend }: Draft, given: ParsedArgs): readonly DataChoice[] {
  const known = doubts.map(({ service }) => knownServiceOf(service));
  const guide = known.find((one) => one?.promotion)?.promotion;
  const isFile = given.values.has("config");
  const hasDisk = doubts.some((one) => one.hasDisk);
  const mayBeStateless = !hasDisk && known.every((one) => one?.kind !== "data");
  const stateless: DataChoice = isFile
    ? ["If it may run on every node, as a mail relay may, set stateless = true in the file"]
    : ["If it may run on every node at once", "stateless"];
  const replicated: readonly DataChoice[] = guide !== undefined
    ? [[`If it replicates its data, make it a promotable clone (docs/operate/${guide})`]]
    : isFile || isBackend || hasDisk || given.values.has("url") || given.flags.has("insecure") ||
        (given.values.get("check") ?? "tcp") !== "tcp" || known[0]?.kind === "mail"
    ? []
    : [[
      `If it replicates its data itself${
        isMariadb(doubts) ? "" : ", and a move may lose recent writes"
      }`,
      "replicated",
    ]];
  return [
    ...mayBeStateless ? [stateless] : [],
    doubts.every(({ mayBeShared }) => mayBeShared)
      ? ["If every node reaches the same data, on shared storage or in a database", "shared-data"]
      : ["If its data can be on shared storage or DRBD, put it there, and repeat the command"],
    ...replicated,
    ["If each node may serve its own data, so that a move loses writes", "local-data"],
  ];
}

/** The command that was typed. An added data option replaces the typed one. */
export function retype(
  command: readonly string[],
  { operands, values, lists, flags }: ParsedArgs,
  added: readonly string[],
): string {
  const isData = (flag: string): boolean => DATA_FLAGS.some((one) => one === flag);
  const replacesData = added.some((word) => isData(word.slice(2)));
  return shellCommand([
    ...command,
    ...operands,
    ...[...values].flatMap(([name, last]) =>
      (lists.get(name) ?? [last]).flatMap((value) => [`--${name}`, value])
    ),
    ...[...flags].filter((flag) => !replacesData || !isData(flag)).map((flag) => `--${flag}`),
    ...added,
  ]);
}
