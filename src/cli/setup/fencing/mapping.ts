/**
 * Maps nodes to the machines that a fence device switches.
 *
 * A wrong mapping resets a bystander and reports success, so a name is no evidence. A node and a
 * machine are the same if their UUIDs are equal or, if one has no UUID, if they share a MAC
 * address. The administrator may state a mapping that hb cannot verify, but none that it disproves.
 */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import type { NodeName } from "../../../model/mod.ts";
import { abortProcedure, runAllOrAbort, unwrapOrAbort } from "../../ssh/failure.ts";
import type { Device, Findings, Survey } from "./method.ts";

export interface Identity {
  readonly uuid: string | null;
  readonly macs: readonly string[];
}

/** A machine that is running. */
export interface Machine extends Identity {
  readonly name: string;
  /** The agent's name for it. */
  readonly plug: string;
  /** Another machine has the same plug. */
  readonly hasNamesake?: boolean;
}

/** A device with the machines that it can switch. */
export interface Hypervisor extends Pick<Device, "name" | "params"> {
  readonly machines: readonly Machine[];
}

export interface Match {
  readonly node: NodeName;
  readonly machine: Machine;
  readonly evidence: "UUID" | "MAC address" | null;
}

/** Finds the first UUID and all MAC addresses in a text, except the placeholders of firmware. */
export function identityIn(text: string): Identity {
  const all = (pattern: RegExp): readonly string[] =>
    (text.toLowerCase().match(pattern) ?? []).filter((one) => !/^([0:-]+|[f:-]+)$/.test(one));
  return {
    uuid: all(/\b[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}\b/g)[0] ?? null,
    macs: all(/(?<![\w:])[\da-f]{2}(:[\da-f]{2}){5}(?![\w:])/g),
  };
}

/** SMBIOS 2.6 changed the byte order of the first three fields, and VMware reports the old one. */
const swapped = (uuid: string): string =>
  uuid.split("-").map((field, at) => at < 3 ? field.match(/../g)!.reverse().join("") : field)
    .join("-");

const differ = ({ uuid }: Identity, other: Identity): boolean =>
  uuid !== null && other.uuid !== null && other.uuid !== uuid && other.uuid !== swapped(uuid);

function evidenceOf(node: Identity, machine: Identity): Match["evidence"] {
  if (node.uuid !== null && machine.uuid !== null) return differ(node, machine) ? null : "UUID";
  return node.macs.some((mac) => machine.macs.includes(mac)) ? "MAC address" : null;
}

export function mapNodes(
  reported: ReadonlyMap<NodeName, Identity>,
  machines: readonly Machine[],
  stated: Survey["stated"],
): Result<readonly Match[], string> {
  const results = [...reported].map(([node, { uuid, macs }]) => {
    // A value that two nodes report identifies neither.
    const others = [...reported].filter(([name]) => name !== node).map(([, one]) => one);
    const own = {
      uuid: others.some((one) => one.uuid === uuid) ? null : uuid,
      macs: macs.filter((mac) => !others.some((one) => one.macs.includes(mac))),
    };
    return mapNode(node, own, machines, stated.get(node));
  });
  const matches = results.flatMap((one) => one.ok ? [one.value] : []);
  const problems = [
    ...results.flatMap((one) => one.ok ? [] : [one.problem]),
    ...matches.flatMap((one) => {
      const first = matches.find(({ machine }) => machine === one.machine)!;
      return first === one ? [] : [
        `Wrong fence target: ${first.node} and ${one.node} cannot both be ${one.machine.name}. ` +
        "Each node needs its own machine.",
      ];
    }),
  ];
  return problems.length > 0 ? refuse(problems.join("\n")) : ok(matches);
}

function mapNode(
  node: NodeName,
  own: Identity,
  machines: readonly Machine[],
  stated: string | undefined,
): Result<Match, string> {
  const names = (some: readonly Machine[]): string =>
    some.slice(0, 10).map(({ name, plug }) => name === plug ? name : `${name} (${plug})`)
      .join(", ") + (some.length > 10 ? ", …" : "");
  const proven = machines.filter((one) => evidenceOf(own, one) !== null);
  const possible = proven.length > 0 ? proven : machines.filter((one) => !differ(own, one));
  const named = machines.filter(({ name, plug }) => name === stated || plug === stated);
  const [machine, second] = stated === undefined ? proven : named;
  if (machine !== undefined && second === undefined) {
    return possible.includes(machine)
      ? ok({ node, machine, evidence: evidenceOf(own, machine) })
      : refuse(
        `Wrong fence target: ${stated} does not have the UUID or MAC address of ${node}. ` +
          `Omit --fence-machine ${node}=${stated}`,
      );
  }
  if (possible.length === 0) {
    return refuse(
      `Machine not found: no running machine has the UUID or MAC address of ${node}. Check the ` +
        "server in --fencing and the permissions of its user. With libvirt, repeat --fencing for " +
        "each hypervisor.",
    );
  }
  const reason = stated === undefined
    ? `${proven.length} running machines have the UUID or MAC address of ${node}`
    : `${named.length} running machines are named ${stated}`;
  return refuse(
    `Machine not verified: ${reason}. If ${node} is one of ${names(possible)}, state which: ` +
      `--fence-machine ${node}=MACHINE`,
  );
}

export const describeMatch = ({ node, machine, evidence }: Match): string =>
  `Fencing ${node} resets ${machine.name} (${
    evidence === null ? "as you stated; not verified" : `verified by its ${evidence}`
  }).`;

const IDENTIFY = "cat /sys/class/dmi/id/product_uuid /sys/class/net/*/address 2>/dev/null || true";

/** Returns a device for each hypervisor that runs a node. */
export async function mapGuests(
  { hosts, stated }: Survey,
  hypervisors: readonly Hypervisor[],
): Promise<Findings> {
  const identities = await runAllOrAbort(
    hosts,
    async (host) => [host.name, identityIn(await host.run(IDENTIFY))] as const,
  );
  const all = hypervisors.flatMap(({ machines }) => machines);
  const matches = unwrapOrAbort(mapNodes(new Map(identities), all, stated));
  const devices = hypervisors.flatMap(({ name, params, machines }) => {
    const own = matches.filter(({ machine }) => machines.includes(machine));
    for (const { machine: { plug, hasNamesake } } of own) {
      // The agents split a plug at commas, and switch the first machine with that name.
      if (plug.includes(",") || hasNamesake) {
        abortProcedure(`Ambiguous machine: give ${plug} a unique name without a comma.`);
      }
    }
    const plugs = Object.fromEntries(own.map(({ node, machine }) => [node, machine.plug]));
    return own.length === 0 ? [] : [{ name, params, plugs, from: hosts }];
  });
  return { devices, notes: matches.map(describeMatch) };
}
