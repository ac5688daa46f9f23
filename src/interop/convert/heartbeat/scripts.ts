/**
 * Maps the scripts in /etc/ha.d/resource.d that only wrap an OCF agent to that agent and its
 * parameters. All other scripts run unchanged. Source: the scripts of Heartbeat 3.0.6.
 */
import { explainMissingAgent } from "../../../config/mod.ts";
import { getOwnProperty, ok, refuse, type Result } from "../../../base/mod.ts";
import { formatAgentRef, parseAgentRef } from "../../../model/mod.ts";
import type { ConverterHostFacts } from "../task.ts";

/**
 * Heartbeat's scripts that only wrap an OCF agent, each with the OCF parameter names for its
 * positional arguments. Names after `?` are optional.
 */
const WRAPPERS: Readonly<Record<string, string>> = {
  Delay: "? startdelay stopdelay",
  Filesystem: "device directory ? fstype options",
  IPsrcaddr: "ipaddress",
  LVM: "volgrpname",
  MailTo: "email ? subject",
  Raid1: "raidconf raiddev",
  Xinetd: "service",
  apache: "? configfile",
  db2: "instance",
  portblock: "protocol portno action",
};

export interface HaresourcesScript {
  readonly agent: string;
  readonly params: Readonly<Record<string, string>>;
  /** True if the agent is a script on the host, which may be missing on a new host. */
  readonly isOnHost: boolean;
  /**
   * True for an application service, as opposed to a supporting resource such as Filesystem, MailTo
   * or Delay. The converted group is named after its service.
   */
  readonly isService: boolean;
}

const HELPER_SCRIPTS =
  /^(Delay|Filesystem|IPsrcaddr|LVM|MailTo|Raid1|SendArp|Xinetd|drbd.*|portblock)$/;

/**
 * Converts a haresources entry such as `Filesystem::/dev/sda1::/srv::xfs`, or returns the reason
 * why hb cannot run it.
 *
 * @param host describes a cluster node. If that node lacks the entry's script, a systemd unit with
 * the script's name is used instead.
 */
export function parseHaresourcesScriptSpec(
  word: string,
  host: ConverterHostFacts | null,
): Result<HaresourcesScript, string> {
  const [name = "", ...written] = word.split("::");
  // Heartbeat's shell code drops empty arguments.
  const args = written.filter((each) => each !== "");
  const isService = !HELPER_SCRIPTS.test(name);
  const [needed = [], more = []] = (getOwnProperty(WRAPPERS, name) ?? "").split("?")
    .map((names) => names.split(" ").filter((each) => each !== ""));
  const names = [...needed, ...more];
  if (
    Object.hasOwn(WRAPPERS, name) && args.length >= needed.length && args.length <= names.length
  ) {
    const params = Object.fromEntries(args.map((value, at) => [names[at] ?? "", value]));
    return ok({ agent: `ocf:heartbeat:${name}`, params, isOnHost: false, isService });
  }
  const [script, unit] = [`heartbeat:${[name, ...args].join("::")}`, `systemd:${name}`].map(
    parseAgentRef,
  );
  if (!script?.ok) return refuse(script?.problem ?? "");
  const isUnit = host !== null && unit?.ok && args.length === 0 &&
    explainMissingAgent(script.value, host) !== null &&
    explainMissingAgent(unit.value, host) === null;
  const agent = formatAgentRef(isUnit ? unit.value : script.value);
  return ok({ agent, params: {}, isOnHost: !isUnit, isService });
}
