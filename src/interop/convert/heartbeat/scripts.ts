/**
 * Scripts of /etc/ha.d/resource.d that only call an OCF agent, and how they name their arguments.
 * Source: the scripts of Heartbeat 3.0.6. All others are run as they are.
 */
import { explainAgent } from "../../../config/mod.ts";
import { ok, own, refuse, type Result } from "../../../base/mod.ts";
import { formatAgentRef, parseAgentRef } from "../../../model/mod.ts";
import type { Host } from "../task.ts";

/** Arguments behind `?` may be left out. */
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

export interface Script {
  readonly agent: string;
  readonly params: Readonly<Record<string, string>>;
  /** It is a script on the host, which need not be there on a new one. */
  readonly isOnHost: boolean;
  /** A good name for the whole group: it is a service, and no disk, message or delay. */
  readonly isService: boolean;
}

const IN_SERVICE =
  /^(Delay|Filesystem|IPsrcaddr|LVM|MailTo|Raid1|SendArp|Xinetd|drbd.*|portblock)$/;

/**
 * `Filesystem::/dev/sda1::/srv::xfs`. The problem is why hb cannot run it.
 * @param host one of the nodes; there a script that has gone may have become a unit.
 */
export function readScript(word: string, host: Host | null): Result<Script, string> {
  const [name = "", ...written] = word.split("::");
  // The shell loses empty ones.
  const args = written.filter((each) => each !== "");
  const isService = !IN_SERVICE.test(name);
  const [needed = [], more = []] = (own(WRAPPERS, name) ?? "").split("?")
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
    explainAgent(script.value, host) !== null && explainAgent(unit.value, host) === null;
  const agent = formatAgentRef(isUnit ? unit.value : script.value);
  return ok({ agent, params: {}, isOnHost: !isUnit, isService });
}
