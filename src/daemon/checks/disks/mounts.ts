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

export interface Mount {
  readonly resource: ResourceId;
  readonly path: string;
  /** The first argument of mount(8). */
  readonly source: string;
  /** Empty if mount(8) detects it. */
  readonly type: string;
  /** The mount unit, if it stays active after the resource has stopped. */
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

type Properties = ReadonlyMap<string, string>;
type Units = ReadonlyMap<string, Properties>;

const REQUIRES = ["Requires", "BindsTo"];
const STARTS = [...REQUIRES, "Wants"];
const STOPS_WITH = ["PartOf", "BindsTo", "StopPropagatedFrom"];
const PROPERTIES = `--property=${
  [
    ...new Set([...STARTS, ...STOPS_WITH]),
    ...["Id", "ActiveState", "After", "WantedBy", "RequiredBy", "What", "Where", "Type", "Options"],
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
): Promise<Result<readonly Mount[], string>> {
  const roots = resources.flatMap(({ id, agent }) =>
    agent.class === "systemd" ? [[id, fullSystemdUnitName(agent.type)] as const] : []
  );
  const units = await showWithDependencies([...new Set(roots.map(([, name]) => name))], run);
  if (!units.ok) return units;
  const clones = unitsOf(config).filter(({ clone }) => clone !== null);
  const fileSystems = resources.filter(({ agent }) => FILE_SYSTEM_AGENT.test(agent.type));
  return ok([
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
  ]);
}

const withoutFinalSlash = (path: string): string => path.replace(/(?<=.)\/+$/, "");

const isReadOnly = (options = ""): boolean => options.split(",").includes("ro");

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
    shown.forEach((unit, at) => units.set(names[at] ?? "", unit));
    names = [...new Set(shown.flatMap((unit) => dependenciesOf(unit)))]
      .filter((name) => !units.has(name));
  }
  return ok(units);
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
  const stopped = new Set([root, units.get(root)?.get("Id") ?? root]);
  for (const name of started) {
    if (listed(units.get(name), STOPS_WITH).some((one) => stopped.has(one))) stopped.add(name);
  }
  const willStart = (name: string): boolean =>
    name.endsWith(".service") && !MOUNT_HELPER.test(name) && started.has(name) &&
    units.get(name)?.get("ActiveState") !== "active";
  return [...started].filter((name) => name.endsWith(".mount")).map((name) => {
    const unit = units.get(name);
    const devices = dependenciesOf(unit).filter((one) => one.endsWith(".device"));
    return {
      resource,
      path: unit?.get("Where") ?? "",
      source: unit?.get("What") ?? "",
      type: unit?.get("Type") ?? "",
      unit: stopped.has(name) ? null : name,
      stopped: [...stopped],
      isReadOnly: isReadOnly(unit?.get("Options")),
      isRequired: required.has(name),
      startsAtBoot: listed(unit, ["WantedBy", "RequiredBy"]).some((one) => BOOT_TARGET.test(one)),
      hasProvider: [
        ...listed(unit, ["After"]),
        ...devices.flatMap((device) => dependenciesOf(units.get(device))),
      ].some(willStart),
    };
  });
}
