/**
 * The request to the child process that finds and ends the users of a disk, and its answers.
 *
 * That work reads every process, enters other namespaces and can hang on a dead device, so the
 * daemon does none of it. The child prints each answer as a line, which survives its timeout.
 */
import * as v from "valibot";
import type { Infer, Millis } from "../../../../model/mod.ts";

const TARGET = v.object({
  path: v.string(),
  /** Selects every mount of this device. Null selects only the mount on `path`, if there is one. */
  device: v.nullable(v.object({ path: v.string(), number: v.number() })),
});
export interface Target extends Infer<typeof TARGET> {}

export const REQUEST = v.variant("kind", [
  v.object({ kind: v.literal("inspect"), targets: v.array(TARGET) }),
  v.object({
    kind: v.literal("free"),
    target: TARGET,
    /** The time between SIGTERM and SIGKILL. With null, no process gets a signal. */
    grace: v.nullable(v.number()),
    /** The mount point is a unit of systemd, which other units can require. */
    isUnit: v.optional(v.boolean()),
  }),
]);
export type Request = v.InferOutput<typeof REQUEST>;

/** A process that keeps a mount busy. */
const USER = v.object({
  pid: v.number(),
  name: v.string(),
  cgroup: v.string(),
  /** The resource whose OCF agent has started the process or an ancestor. */
  resource: v.nullable(v.string()),
  /** hb has started the process or an ancestor. */
  isFromHb: v.boolean(),
  hasTerminal: v.boolean(),
});
export interface User extends Infer<typeof USER> {}

const FINDING = v.object({
  kind: v.literal("finding"),
  path: v.string(),
  /** A file system or a program has the device open exclusively. */
  isClaimed: v.boolean(),
  /** The first of those that differ in more than their PID. */
  users: v.array(USER),
  /** Each remaining mount, with a process of its namespace if that is not the daemon's. */
  mounts: v.array(v.string()),
});
export interface Finding extends Infer<typeof FINDING> {}

/** What stands for a missing finding, if the target was in use. */
export const stillClaimed = (path: string): Finding => ({
  kind: "finding",
  path,
  isClaimed: true,
  users: [],
  mounts: [],
});

export const ANSWER = v.variant("kind", [
  FINDING,
  v.object({ kind: v.literal("log"), text: v.string() }),
]);
export type Answer = Infer<typeof ANSWER>;

/** After the grace period, the time for which the child waits for the device. */
export const PATIENCE: Millis = 8000;

const MAX_NAMES = 5;

export function listOf(names: readonly string[]): string | undefined {
  const more = names.length - MAX_NAMES;
  const text = names.slice(0, MAX_NAMES).map((name) => name.slice(0, 150)).join(", ");
  return more > 0 ? `${text} and ${more} more` : text || undefined;
}

export const describeHolders = ({ users, mounts }: Finding): string | undefined =>
  listOf([...users.map(describeUser), ...mounts.map((one) => `the mount ${one}`)]);

/** The innermost systemd unit that contains the process. */
export const unitOf = ({ cgroup }: User): string | undefined =>
  cgroup.split("/").findLast((one) => /\.(service|scope)$/.test(one));

export const describeUser = (user: User): string =>
  `${user.name} (${[`PID ${user.pid}`, unitOf(user) ?? []].flat().join(", ")})`;
