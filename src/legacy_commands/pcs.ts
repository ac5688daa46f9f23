/** pcs: its common phrases, translated to crm's. */
import { crm } from "./crm.ts";
import { Exit, fail, lacks, type Outcome, type Tool } from "./tool.ts";

/** pcs's phrases, each with crm's. */
const PHRASES: Readonly<Record<string, string>> = {
  "status": "status",
  "config": "configure show",
  "resource": "resource status",
  "resource status": "resource status",
  "resource config": "configure show",
  "resource enable": "resource start",
  "resource disable": "resource stop",
  "resource restart": "resource restart",
  "resource move": "resource move",
  "resource clear": "resource clear",
  "resource ban": "resource ban",
  "resource manage": "resource manage",
  "resource unmanage": "resource unmanage",
  "resource cleanup": "resource cleanup",
  "resource refresh": "resource refresh",
  "resource defaults": "configure rsc_defaults",
  "resource defaults update": "configure rsc_defaults",
  "property set": "configure property",
  "node standby": "node standby",
  "node unstandby": "node online",
  "node maintenance": "node maintenance",
  "node unmaintenance": "node ready",
  "cluster standby": "node standby",
  "cluster unstandby": "node online",
  "cluster start": "cluster start",
  "cluster stop": "cluster stop",
  "stonith fence": "node fence",
  "stonith confirm": "node clearstate",
};

/** The longest phrase that fits counts. */
export const pcs: Tool = async (call): Promise<Outcome> => {
  const words = call.args.filter((word) => !/^--(full|wait(=.*)?|force|all)$/.test(word));
  for (let length = Math.min(3, words.length); length > 0; length--) {
    const said = words.slice(0, length).join(" ");
    if (!Object.hasOwn(PHRASES, said)) continue;
    const args = [...PHRASES[said]?.split(" ") ?? [], ...words.slice(length)];
    return await crm({ ...call, args });
  }
  if (words.length > 0) return lacks(call, `pcs ${words.join(" ")}`, "hb help", Exit.error);
  return fail(call, Exit.error, `Supported commands: ${Object.keys(PHRASES).join(", ")}`);
};
