/** The options that choose how the nodes fence each other. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import type { CommandOption, ParsedArgs } from "../../command.ts";
import type { Endpoint, Method } from "./method.ts";
import { FORMS, METHODS } from "./methods.ts";

export interface DeviceChoice {
  readonly method: Method;
  readonly endpoints: readonly Endpoint[];
  readonly machines: ReadonlyMap<string, string>;
  readonly passwordFile?: string;
  readonly isInsecure: boolean;
}

export interface FencingChoice {
  readonly fencing?: "manual" | "off" | DeviceChoice;
}

export const FENCING_OPTIONS: readonly CommandOption[] = [
  {
    name: "fencing",
    value: "METHOD",
    many: true,
    help: "A device, as in libvirt://root@HYPERVISOR; or manual or off",
  },
  {
    name: "fence-password-file",
    value: "FILE",
    help: "Read the fence device's password",
  },
  {
    name: "fence-machine",
    value: "NODE=MACHINE",
    many: true,
    help: "A node's machine or IPMI address, if hb cannot verify it",
  },
  { name: "fence-insecure", help: "Do not verify the certificate of vCenter or Proxmox VE" },
];

export function readFencing({ values, lists, flags }: ParsedArgs): Result<FencingChoice, string> {
  const typed = [...new Set(lists.get("fencing") ?? [])];
  const [first] = typed;
  if (typed.length > 1 && !typed.every((one) => one.startsWith("libvirt:"))) {
    return refuse("specify --fencing only once, or once for each libvirt hypervisor");
  }
  if (first === undefined || first === "manual" || first === "off") {
    const idle = FENCING_OPTIONS.slice(1).find(({ name }) => values.has(name) || flags.has(name));
    return idle
      ? refuse(`--${idle.name} requires --fencing with a device`)
      : ok({ fencing: first });
  }
  const [name, method]: readonly [string, Method?] =
    Object.entries(METHODS).find(([name]) => first.split(":")[0] === name) ?? [""];
  // No message repeats the value, which may contain a password.
  if (method === undefined) return refuse(`--fencing must be ${FORMS}, manual or off`);
  const endpoints: Endpoint[] = [];
  for (const one of typed) {
    const match = method.syntax.exec(one.slice(name.length));
    if (match === null) return refuse(`write --fencing ${method.form}, without a password`);
    const { user = "", host = "", port } = match.groups ?? {};
    endpoints.push({ user, host, port });
  }
  const machines = new Map<string, string>();
  for (const one of lists.get("fence-machine") ?? []) {
    const [, node, machine] = /^([^=]+)=(.+)$/.exec(one) ?? [];
    if (node === undefined || machine === undefined || machines.has(node)) {
      return refuse("write --fence-machine NODE=MACHINE, at most once for each node");
    }
    machines.set(node, machine);
  }
  const passwordFile = values.get("fence-password-file");
  const isInsecure = flags.has("fence-insecure");
  return ok({ fencing: { method, endpoints, machines, passwordFile, isInsecure } });
}
