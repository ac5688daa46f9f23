/**
 * Refuses a deployment that would let a user read or write a copy, but not its original.
 *
 * Equal modes and owners do not ensure equal access. A peer keeps its own parent directories and
 * ACLs, and an ID without a name may be an account there. A refusal of every such difference would
 * stop harmless deployments, such as a renewed key of mode 600. hb therefore compares what each
 * user could do on the two nodes after the changes.
 */
import { Buffer } from "node:buffer";
import { dirname } from "node:path";
import { getOrInsertComputed } from "../../base/mod.ts";
import type { NodeName } from "../../model/mod.ts";
import { formatAbbreviatedList } from "../../views/status/mod.ts";
import { abortProcedure, runAllOrAbort } from "../ssh/failure.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import { findGains, type Gain, type Inode, type User } from "./access.ts";
import { isSame } from "./changes.ts";
import { withRemovedAcls } from "./removed_acls.ts";
import type { NodePlan } from "./draft.ts";
import type { NodeFiles } from "./edits.ts";
import { prefixesOf } from "../../files/paths/mod.ts";
import type { Entry } from "./file_tree.ts";
import { type Acl, type Permissions, type Principal, readPermissions } from "./permissions.ts";

const NO_ACL: Acl = new Map();
const MAX_CAUSES = 5;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[\w+/=\s]*-----END CERTIFICATE-----/g;

interface Plan extends Pick<NodePlan, "changes"> {
  readonly node: Pick<NodeFiles, "name" | "present">;
}

/** A node's files after its changes. */
export class Outcome {
  readonly name: NodeName;
  readonly #wanted: ReadonlyMap<string, Entry | null>;
  readonly #inodes = new Map<string, Inode | null>();

  /** @param source the outcome of the node with the originals, unless it is this one. */
  constructor(readonly plan: Plan, readonly permissions: Permissions, readonly source?: Outcome) {
    this.name = plan.node.name;
    this.#wanted = new Map(plan.changes.map(({ path, wanted }) => [path, wanted]));
  }

  inodeOf(path: string): Inode | null {
    return getOrInsertComputed(this.#inodes, path, () => {
      const entry = this.#wanted.has(path) ? this.#wanted.get(path) : this.#old(path);
      if (!entry) return null;
      const [user = "", group = ""] = principalsOf(entry)
        .map((one) => this.permissions.names.get(one) ?? one);
      const { acl, ancestor } = this.#aclOf(entry);
      const key = JSON.stringify([entry.mode, user, group, ...acl]);
      return { entry, user, group, acl, ancestor, key };
    });
  }

  #old(path: string): Entry | undefined {
    return this.plan.node.present.get(path);
  }

  /** As in files.sh: a replaced entry keeps its ACL, and a new one may inherit one. */
  #aclOf({ path, type, hasAcl }: Entry): Pick<Inode, "acl" | "ancestor"> {
    const { acls } = this.permissions;
    if (this.#old(path)?.type === type) return { acl: acls.get(path)?.access ?? NO_ACL };
    const ancestor = prefixesOf(dirname(path)).findLast((one) => this.#old(one)) ?? "/";
    const acl = acls.get(ancestor)?.inherited;
    // If the original has no ACL, each inherited entry would admit more users.
    const original = this.source?.inodeOf(path);
    const inherits = type === "d" || (type === "f" && (original ? original.acl.size > 0 : hasAcl));
    return inherits && acl?.size ? { acl, ancestor } : { acl: NO_ACL };
  }

  /** The plan's changes, in which each file that inherits an ACL is marked. */
  get changes(): Plan["changes"] {
    return this.plan.changes.map((one) =>
      one.wanted?.type === "f" && this.inodeOf(one.path)?.ancestor
        ? { ...one, inherits: true }
        : one
    );
  }
}

/**
 * Returns the plans with the ACLs that new files inherit, or aborts if a copy would be exposed.
 * @param origin the node whose files are the originals.
 */
export const settleAccess = async (
  hosts: readonly RootShellHost[],
  plans: readonly NodePlan[],
  origin: NodeName,
): Promise<readonly NodePlan[]> => withRemovedAcls(hosts, await settleCopies(hosts, plans, origin));

async function settleCopies(
  hosts: readonly RootShellHost[],
  plans: readonly NodePlan[],
  origin: NodeName,
): Promise<readonly NodePlan[]> {
  const source = plans.find(({ node }) => node.name === origin) as NodePlan;
  const peers = plans.filter((plan) => plan !== source);
  const copies = plans.flatMap((plan) => copiesOf(plan, source));
  if (copies.length === 0) return plans;
  const paths = [...new Set(copies.flatMap(({ path }) => prefixesOf(path)))];
  const owners = [...new Set(copies.flatMap(principalsOf))];
  const [own, ...read] = await runAllOrAbort([source, ...peers], async (plan) => {
    const host = hosts.find(({ name }) => name === plan.node.name) as RootShellHost;
    const present = paths.filter((path) => plan.node.present.has(path));
    return await readPermissions(host, present, owners);
  });
  const ours = new Outcome(source, own as Permissions);
  const others = peers.map((plan, at) => new Outcome(plan, read[at] as Permissions, ours));
  const problems = others.flatMap((theirs) => describeExposure(ours, theirs));
  if (problems.length > 0) abortProcedure(problems.join("\n"));
  return plans.map((plan) => ({
    ...plan,
    changes: (others.find((one) => one.plan === plan) ?? ours).changes,
    // An edit that is set aside and brought back is a new file too.
    edits: plan.edits.map((one) => ({ ...one, inherits: !!ours.inodeOf(one.path)?.acl.size })),
  }));
}

/** A directory's new mode also affects the copies that are already in it. */
function copiesOf({ node, changes }: Plan, source: Plan): readonly Entry[] {
  const updated = new Set(
    changes.filter(({ old, wanted }) => old && wanted?.type === "d").map(({ path }) => path),
  );
  const below = updated.size === 0
    ? []
    : node.present.values().filter((entry) =>
      isSame(entry, source.node.present.get(entry.path) ?? null) &&
      prefixesOf(entry.path).some((one) => updated.has(one))
    );
  return [...changes.flatMap(({ wanted }) => wanted ?? []), ...below]
    .filter(({ type }) => type !== "l");
}

const principalsOf = ({ owner }: Entry): readonly Principal[] =>
  owner.split(":").map((name, at) => `${at === 0 ? "user" : "group"}:${name}`);

export function describeExposure(source: Outcome, peer: Outcome): readonly string[] {
  const gains = new Map<string, readonly Gain[]>();
  const exposed = copiesOf(peer.plan, source.plan).flatMap((copy) => {
    const theirs = prefixesOf(copy.path).flatMap((path) => peer.inodeOf(path) ?? []);
    const ours = theirs.map((inode) => source.inodeOf(inode.entry.path) ?? inode);
    const [ourKey, theirKey] = [ours, theirs].map((way) => way.map(({ key }) => key).join());
    if (ourKey === theirKey) return [];
    const gain = getOrInsertComputed(
      gains,
      `${ourKey} ${theirKey}`,
      () => findGains(ours, theirs, peer.permissions.members),
    ).find(({ verb }) => verb !== "read" || mayBeSecret(copy));
    if (gain === undefined) return [];
    const cause = explain(ours[gain.at] as Inode, theirs[gain.at] as Inode, source.name, peer.name);
    return [{ path: copy.path, gain, ...cause }];
  });
  const causes = [...Map.groupBy(exposed, ({ gain, reason }) => `${gain.verb} ${reason}`).values()];
  return causes.slice(0, MAX_CAUSES).flatMap((files) =>
    files.slice(0, 1).map(({ gain: { user, verb }, reason, remedy }) =>
      `Wider access on ${peer.name}: ${nameOf(user)} could ${verb} ` +
      `${formatAbbreviatedList(files.map(({ path }) => path))}, because ${reason}. ${remedy}`
    )
  );
}

/** A server sends its certificates to every client. A directory's files are judged one by one. */
const mayBeSecret = ({ type, content }: Entry): boolean =>
  type === "f" &&
  (content === "" || /\S/.test(Buffer.from(content, "base64").toString().replace(CERTIFICATE, "")));

const nameOf = ({ name, groups }: User): string =>
  name?.replace(":", " ") ?? groups[0]?.replace("group:", "members of group ") ?? "every user";

/** Files with the same reason are reported together, with the remedy for the first. */
function explain(
  ours: Inode,
  theirs: Inode,
  source: NodeName,
  peer: NodeName,
): Record<"reason" | "remedy", string> {
  const { path, mode, owner, type } = ours.entry;
  const kind = (["user", "group"] as const).find((one) => ours[one] !== theirs[one]);
  if (kind !== undefined && owner === theirs.entry.owner) {
    const [id, name] = [ours[kind], theirs[kind]].map((one) => one.replace(":", " "));
    const named = `${kind === "user" ? "root" : ""}${ours.group === theirs.group ? "" : ":root"}`;
    return {
      reason: `${id} has no name on ${source}, and is ${name} on ${peer}`,
      remedy: `Give the number the same name on both nodes, or change the owner on ${source}: ` +
        sh`chown ${named} ${path}`,
    };
  }
  const [ourAcl, theirAcl] = [ours, theirs].map(({ acl }) => [...acl].map(String).sort().join());
  if (ourAcl !== theirAcl && theirs.ancestor !== undefined) {
    return {
      reason: `new files inherit the default ACL of ${theirs.ancestor}`,
      remedy: `Set the same ACL on both nodes, or run on ${peer}: ` +
        sh`setfacl -k ${theirs.ancestor}`,
    };
  }
  if (ourAcl !== theirAcl) {
    const nodes = [...ourAcl ? [source] : [], ...theirAcl ? [peer] : []].join(" and ");
    return {
      reason: `the ACLs${type === "d" ? ` of ${path}` : ""} differ, and hb does not copy them`,
      remedy: `Set the same ACL on both nodes, or run on ${nodes}: ${sh`setfacl -b ${path}`}`,
    };
  }
  const [octal, theirOctal] = [mode, theirs.entry.mode].map((one) => one.toString(8));
  const chown = owner === theirs.entry.owner ? "" : sh`chown ${owner} ${path}; `;
  return {
    reason:
      `${path} is ${theirOctal} ${theirs.entry.owner} there, but ${octal} ${owner} on ${source}`,
    remedy: `Run on ${peer}: ${chown}${sh`chmod ${octal ?? ""} ${path}`}`,
  };
}
