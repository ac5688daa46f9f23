/** Runs a command that uses SSH on n1 of a simulated cluster. */
import { ok } from "../../../src/base/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import type { Rig } from "../engine/node/rig.ts";
import { fakeShell, type ShellReplies } from "./fake_shell.ts";
import { hb } from "./simulated_cluster.ts";

const n1 = asNodeName("n1");
const KEYS = "the keys";

export async function runWithHosts(
  rig: Rig,
  line: string,
  hosts: Readonly<Record<string, ShellReplies>> = {},
): Promise<string> {
  const output = await hb(rig, n1, line, {
    randomBytes: (count) => new TextEncoder().encode(String(rig.now).padEnd(count)),
    readFile: () => Promise.resolve(ok(KEYS)),
    openRootShell: (destination) => {
      const name = destination ?? n1;
      const replies = { "uname -n": name, "cat /etc/hb/keys": KEYS, ...hosts[name] };
      return Promise.resolve(ok(fakeShell(name.slice(1), { "uname -s": "", ...replies })));
    },
  });
  rig.run(500);
  return output;
}
