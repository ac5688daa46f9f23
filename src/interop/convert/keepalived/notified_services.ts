/** Turns the services that `notify_master` and similar directives start and stop into resources. */
import type { KeepalivedDirective } from "./entry.ts";
import type { VrrpInstance } from "./instance.ts";

export interface ServiceRunByNotifyScript {
  readonly name: string;
  /** The resource agent, such as `systemd:nginx`. */
  readonly agent: string;
  readonly lines: readonly KeepalivedDirective[];
}

/**
 * Returns the services that follow the virtual IP: `notify_master` starts them and `notify_backup`
 * stops them.
 */
export function findServicesRunByNotifyScripts(
  instances: readonly VrrpInstance[],
): readonly ServiceRunByNotifyScript[] {
  const orders = instances.flatMap(({ notifyLines }) => notifyLines).map((line) => ({
    line,
    isMaster: line.keyword === "notify_master",
    order: /^notify(_master_rx_lower_pri)?$/.test(line.keyword)
      ? null
      : parseServiceCommand(line.args.join(" ")),
  }));
  const services = Map.groupBy(
    orders.filter(({ isMaster, order }) => order !== null && order.isStart === isMaster),
    ({ order }) => order?.agent ?? "",
  );
  const whole = [...services].filter(([, own]) =>
    own.some(({ isMaster }) => isMaster) && own.some(({ line }) => line.keyword === "notify_backup")
  );
  return whole.map(([agent, own]) => ({
    name: agent.slice(agent.indexOf(":") + 1),
    agent,
    lines: own.map(({ line }) => line),
  }));
}

/** Recognizes a systemctl, service or init script command. Null for any other script. */
function parseServiceCommand(
  command: string,
): { readonly agent: string; readonly isStart: boolean } | null {
  const words = command.trim().replace(/^(\/\S*\/)?sudo\s+/, "");
  const [, verb, unit] =
    /^(?:\/\S*\/)?systemctl\s+(start|restart|stop)\s+([\w@.-]+)$/.exec(words) ??
      [];
  if (unit !== undefined) {
    return { agent: `systemd:${unit.replace(/\.service$/, "")}`, isStart: verb !== "stop" };
  }
  const [, directory, script, action] =
    /^(\/etc\/(?:rc\.d\/)?init\.d\/|(?:\/\S*\/)?service\s+)([\w@.-]+)\s+(start|restart|stop)$/
      .exec(words) ?? [];
  if (script === undefined) return null;
  const agentClass = directory?.startsWith("/etc/") ? "lsb" : "systemd";
  return { agent: `${agentClass}:${script}`, isStart: action !== "stop" };
}
