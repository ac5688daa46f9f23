/** Inspects the hosts for a stack, before the choice of its checks. */
import { runAllOrAbort } from "../../ssh/failure.ts";
import { type RootShellHost, sh } from "../../ssh/host.ts";
import type { ProcedureStep } from "../../ssh/procedure.ts";
import type { Obstacles } from "../obstacles.ts";
import type { SetupRequest } from "../request.ts";
import { getLoadedSystemdUnitOrFail } from "../services.ts";
import { planDiskTrial, type StackDisk, surveyDisk } from "./disks.ts";
import { tierOf, unitsOfStack } from "./request.ts";

export async function surveyStack<Request extends SetupRequest>(
  request: Request,
  hosts: readonly RootShellHost[],
  obstacles: Obstacles,
): Promise<Request> {
  const { stack, service, vip } = request;
  if (stack === undefined) return request;
  const disks: StackDisk[] = [];
  const trials: ProcedureStep[] = [];
  for (const typed of stack.disks) {
    const disk = await obstacles.attempt(() => surveyDisk(typed, hosts));
    disks.push(disk ?? typed);
    if (disk !== undefined) trials.push(planDiskTrial(disk, hosts));
  }
  const mounters = new Set(disks.flatMap(({ mounter }) => mounter ?? []));
  if (mounters.size > 1) obstacles.add("The disks are mounted on different nodes; unmount them");
  const complete = (await runAllOrAbort(hosts, async (host) => {
    let isComplete = disks.every(({ mounter }) => mounter === host);
    for (const name of stack.supports) {
      const unit = await obstacles.attempt(() => getLoadedSystemdUnitOrFail(host, name));
      isComplete &&= tierOf(name) === "timer" || unit?.isActive === true;
    }
    return isComplete ? [host] : [];
  })).flat();
  const services = unitsOfStack(service, stack)
    .filter((unit) => tierOf(unit) !== "timer");
  // Beside a mounted disk, the local files are only a standby's leftovers.
  for (const { directory, hiding = [] } of disks.filter(({ mounter }) => mounter === undefined)) {
    for (const host of hiding) {
      const units = await runAllOrAbort(services, (name) => host.unit(name));
      const running = units.flatMap(({ name, isActive }) => isActive ? name : []);
      if (running.length > 0) {
        obstacles.add(describeHiddenWrites(host, directory, `systemctl stop ${running.join(" ")}`));
      }
    }
  }
  const boundIn = await findBinding(hosts[0]!, vip);
  const preferred = [...mounters, ...complete][0]?.name;
  return { ...request, preferred, stack: { ...stack, disks, complete, boundIn, trials } };
}

export const describeHiddenWrites = (
  { name }: RootShellHost,
  directory: string,
  stop: string,
): string =>
  `${name}: the disk would hide the files in ${directory} while services may write them. Run ` +
  `${stop}, bring the disk up to date, and repeat the command`;

/** A stopped service has no socket to ask. A wrong match only starts the address earlier. */
async function findBinding(host: RootShellHost, vip: string): Promise<string | undefined> {
  const pattern = `^[^#;]*(listen|bind|ExecStart).*[^0-9a-f.]${
    vip.replaceAll(".", "[.]")
  }([^0-9a-f]|$)`;
  const found = await host.run(
    sh`{ timeout 120 grep -rIilsE -D skip --exclude-dir=hb -e ${pattern} /etc
[ $? != 124 ] || echo /etc; } | head -n 1`,
  );
  return found.trim() || undefined;
}
