/** Finds the file systems that each resource mounts, from the configuration and from systemd. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { parseSystemdUnitProperties, unitListOf } from "../../../engine/executor/mod.ts";
import { runForParsing, type RunUtility } from "../../../host/system/utility.ts";
import {
  type ClusterConfig,
  colocatedUnits,
  FILE_SYSTEM_AGENT,
  fullSystemdUnitName,
  isBinding,
  mountPointOf,
  type ResourceConfig,
  type ResourceId,
  unitsOf,
} from "../../../model/mod.ts";
import { showUnitsWith } from "../../agent/show_units.ts";
import { PLACEHOLDER_UNITS } from "../../agent/start_guard/paths.ts";

export interface Mount {
  readonly resource: ResourceId;
  readonly path: string;
  /** The first argument of mount(8). */
  readonly source: string;
  /** Empty if mount(8) detects it. */
  readonly type: string;
  /** The mount unit, if the resource only requires it. */
  readonly unit: string | null;
  /** The units that stop with the resource. */
  readonly stopped: readonly string[];
  readonly isReadOnly: boolean;
  /** The resource does not start without it. */
  readonly isRequired: boolean;
  readonly startsAtBoot: boolean;
  /** systemd would first start a service that may create the device. */
  readonly hasProvider: boolean;
}

export interface Survey {
  readonly mounts: readonly Mount[];
  /** The units that stop with each systemd resource. */
  readonly units: ReadonlyMap<ResourceId, readonly string[]>;
}

type Properties = ReadonlyMap<string, string>;
type Units = ReadonlyMap<string, Properties>;

const REQUIRES = ["Requires", "BindsTo"];
const STARTS = [...REQUIRES, "Wants"];
const STOPS_WITH = ["PartOf", "BindsTo", "StopPropagatedFrom"];
const PROPERTIES = `--property=${
  [
    ...new Set([...STARTS, ...STOPS_WITH]),
    ...["Id", "ActiveState", "After", "WantedBy", "RequiredBy", "What", "Where", "Type", "Options"],
    ...["FragmentPath", "Triggers"],
  ].join()
}`;
const BOOT_TARGET = /^(local-fs|remote-fs|sysinit|basic|multi-user|graphical)\.target$/;
/** The host's own units. Its targets would lead to every file system in /etc/fstab. */
const OF_HOST = /^(-\.mount|systemd-journald.*|network.*\.target)$|\.slice$/;
const MOUNT_HELPER = /^systemd-(fsck|makefs|growfs)/;

export const mayMount = ({ agent }: ResourceConfig): boolean =>
  agent.class === "systemd" || agent.type === "Filesystem";

export async function findMounts(
  resources: readonly ResourceConfig[],
  config: ClusterConfig,
  run: RunUtility,
): Promise<Result<Survey, string>> {
  const roots = resources.flatMap(({ id, agent }) =>
    agent.class === "systemd" ? [[id, fullSystemdUnitName(agent.type)] as const] : []
  );
  const units = await showWithDependencies([...new Set(roots.map(([, name]) => name))], run);
  if (!units.ok) return units;
  const clones = unitsOf(config).filter(({ clone }) => clone !== null);
  const fileSystems = resources.filter(({ agent }) => FILE_SYSTEM_AGENT.test(agent.type));
  const mounts = [
    ...resources.flatMap((one) => mountOfAgent(one) ?? []),
    ...roots.flatMap(([id, root]) => {
      // A resource provides a mount only to those that run on its node.
      const near = new Set(
        [...clones, ...colocatedUnits(config, [id], "both", isBinding)]
          .flatMap(({ members }) => members.map(({ id }) => id)),
      );
      const managed = roots.filter(([other, name]) => near.has(other) || !name.endsWith(".mount"));
      const provided = fileSystems.filter(({ id }) => near.has(id))
        .map((one) => withoutFinalSlash(mountPointOf(one) ?? ""));
      return mountsOfUnit(id, root, units.value, new Set(managed.map(([, name]) => name)))
        .filter(({ path }) => root.endsWith(".mount") || !provided.includes(path));
    }),
  ];
  return ok({
    mounts: mounts.filter((one) => !isProvidedByGroup(one, mounts, config)),
    units: new Map(roots.map(([id, root]) => [id, stoppedWith(root, units.value)])),
  });
}

/** A mount that several members require belongs to the first, which stops last. */
function isProvidedByGroup(
  { resource, unit }: Mount,
  all: readonly Mount[],
  { groups }: ClusterConfig,
): boolean {
  const group = unit === null
    ? undefined
    : groups.find(({ members }) => members.includes(resource));
  if (group === undefined || group.meta.ordered === false || group.meta.colocated === false) {
    return false;
  }
  const earlier = group.members.slice(0, group.members.indexOf(resource));
  return all.some((one) => one.unit === unit && earlier.includes(one.resource));
}

const withoutFinalSlash = (path: string): string => path.replace(/(?<=.)\/+$/, "");

const isReadOnly = (options = ""): boolean => options.split(",").includes("ro");

const BIND = /(^|,)r?bind(,|$)/;

function mountOfAgent(resource: ResourceConfig): Mount | null {
  const { id, agent, params } = resource;
  if (agent.type !== "Filesystem" || agent.class === "systemd") return null;
  const [source = "", , type = "", options] = agent.class === "heartbeat"
    ? agent.args
    : ["device", "directory", "fstype", "options"].map((name) => params[name]);
  return {
    ...{ resource: id, path: withoutFinalSlash(mountPointOf(resource) ?? ""), source, type },
    ...{ unit: null, stopped: [], isReadOnly: isReadOnly(options) },
    ...{ isRequired: true, startsAtBoot: false, hasProvider: false },
  };
}

const listed = (unit: Properties | undefined, settings: readonly string[]): readonly string[] =>
  settings.flatMap((setting) => unitListOf(unit, setting));

const startsAtBoot = (unit: Properties | undefined): boolean =>
  listed(unit, ["WantedBy", "RequiredBy"]).some((one) => BOOT_TARGET.test(one));

/** True if systemd mounts one of the directories at boot. */
export async function isMountedAtBoot(paths: readonly string[], run: RunUtility): Promise<boolean> {
  const units = await showUnitsWith(run)(paths, ["Id", "WantedBy", "RequiredBy"]);
  return units.ok && units.value.values().some(startsAtBoot);
}

/** True if a unit that does not stop with the resource may need the mount unit now. */
export async function isNeeded({ unit, stopped }: Mount, run: RunUtility): Promise<boolean> {
  const [show, users] = [showUnitsWith(run), ["RequiredBy", "BoundBy", "WantedBy"]];
  const mount = await show([unit ?? ""], ["Id", ...users]);
  if (!mount.ok) return true;
  const names = listed(mount.value.get(unit ?? ""), users)
    .filter((name) => !stopped.includes(name) && !name.endsWith(".automount"));
  const found = await show(names, ["ActiveState"]);
  return !found.ok ||
    found.value.values().some((one) => !/^(inactive|failed)$/.test(one.get("ActiveState")!));
}

const dependenciesOf = (unit: Properties | undefined, settings = STARTS): readonly string[] =>
  listed(unit, settings).filter((name) => !BOOT_TARGET.test(name) && !OF_HOST.test(name));

async function showWithDependencies(
  roots: readonly string[],
  run: RunUtility,
): Promise<Result<Units, string>> {
  const units = new Map<string, Properties>();
  for (let names = roots; names.length > 0;) {
    const argv = ["systemctl", "show", PROPERTIES, "--", ...names] as const;
    const { status, output } = await runForParsing(run, argv);
    const shown = output.split("\n\n").map(parseSystemdUnitProperties);
    if (status !== 0 || shown.length !== names.length) {
      return refuse(`systemctl show failed: ${output.split("\n").at(-1)}`);
    }
    for (const [at, unit] of shown.entries()) {
      units.set(names[at] ?? "", await asConfigured(unit, run));
    }
    names = [...new Set(shown.flatMap((unit) => dependenciesOf(unit)))]
      .filter((name) => !units.has(name));
  }
  return ok(units);
}

/**
 * For an active mount, systemd shows the kernel's values: `ro` after an error, and the device in
 * place of a bind mount's directory.
 */
async function asConfigured(unit: Properties, run: RunUtility): Promise<Properties> {
  const isMounted = unit.get("ActiveState") === "active" && unit.get("What")?.startsWith("/dev/");
  if (!isMounted || !unit.get("FragmentPath")) return unit;
  const { status, output } = await runForParsing(run, ["systemctl", "cat", "--", unit.get("Id")!]);
  if (status !== 0) return unit;
  const file = parseSystemdUnitProperties(output.replaceAll(/^[ \t]*(\w+)[ \t]*=[ \t]*/gm, "$1="));
  const options = file.get("Options") ?? "";
  const source = BIND.test(`${options},${file.get("Type")}`) ? file : unit;
  return new Map([...unit, ["Options", options], ["What", source.get("What") ?? ""]]);
}

function stoppedWith(root: string, units: Units): readonly string[] {
  const started = new Set([root]);
  for (const name of started) for (const next of dependenciesOf(units.get(name))) started.add(next);
  const own = units.get(root);
  // A timer's job is a user of the disk like any other, so that a planned move does not cut it.
  const triggered = root.endsWith(".timer") ? [] : listed(own, ["Triggers"]);
  const stopped = new Set([root, own?.get("Id") ?? root, ...triggered]);
  for (const name of started) {
    if (listed(units.get(name), STOPS_WITH).some((one) => stopped.has(one))) stopped.add(name);
  }
  return [...stopped];
}

/** @param managed the units of other resources. Each answers for its own dependencies. */
function mountsOfUnit(
  resource: ResourceId,
  root: string,
  units: Units,
  managed: ReadonlySet<string>,
): readonly Mount[] {
  const reachedBy = (settings: string[]): ReadonlySet<string> => {
    const names = new Set([root]);
    for (const name of names) {
      for (const next of dependenciesOf(units.get(name), settings)) {
        if (!managed.has(next)) names.add(next);
      }
    }
    return names;
  };
  const [started, required] = [reachedBy(STARTS), reachedBy(REQUIRES)];
  const stopped = stoppedWith(root, units);
  const willStart = (name: string): boolean =>
    name.endsWith(".service") && !MOUNT_HELPER.test(name) && started.has(name) &&
    units.get(name)?.get("ActiveState") !== "active";
  const isMount = (name: string): boolean =>
    name.endsWith(".mount") && !units.get(name)?.get("FragmentPath")?.startsWith(PLACEHOLDER_UNITS);
  return [...started].filter(isMount).map((name) => {
    const unit = units.get(name);
    const devices = dependenciesOf(unit).filter((one) => one.endsWith(".device"));
    return {
      resource,
      path: unit?.get("Where") ?? "",
      source: unit?.get("What") ?? "",
      type: unit?.get("Type") ?? "",
      unit: stopped.includes(name) ? null : name,
      stopped,
      isReadOnly: isReadOnly(unit?.get("Options")),
      isRequired: required.has(name),
      startsAtBoot: startsAtBoot(unit),
      hasProvider: [
        ...listed(unit, ["After"]),
        ...devices.flatMap((device) => dependenciesOf(units.get(device))),
      ].some(willStart),
    };
  });
}
