/** A host's root shell with scripted replies. */
import { assert } from "@std/assert";
import { BUILD } from "../../../src/cli/build_info.ts";
import type { RootShell } from "../../../src/host/mod.ts";

/**
 * The fake shell's replies. Each key is a substring to find in a script; its value is the output,
 * the exit status, or a callback that receives the script's input.
 */
export type ShellReplies = Readonly<Record<string, string | number | ((input: string) => void)>>;

const bareHost = (number: string): ShellReplies => ({
  "uname -s": "",
  "uname -n": `node${number}.example.com\n`,
  "uname -m": `${Deno.build.arch}\n`,
  "ip -o address": `2: eth${number}    inet 192.168.1.${number}/24 scope global eth${number}\n` +
    `2: eth${number}    inet6 fd00::a${number}/64 scope global temporary dynamic \n` +
    `2: eth${number}    inet6 fd00::${number}/64 scope global \n`,
  "then cat": "",
  "state.json": 1,
  "systemctl show": "LoadState=loaded\nActiveState=inactive\n",
  "is-active firewalld": 3,
  "route show": "",
  "ip neighbor": "",
  "ping -n": 1,
  "for unit in pacemaker": "",
  "ss -H": "",
  "cat /proc/uptime": "100.00 100.00\n",
  "hb version": `hb ${BUILD.version} (commit ${BUILD.commit}, deno)`,
});

/**
 * Returns a fake root shell that replies like a host without a cluster, except for the scripts that
 * `overrides` matches.
 */
export function fakeShell(number: string, overrides: ShellReplies): RootShell {
  const replies = [overrides, bareHost(number)].flatMap((one) => Object.entries(one));
  return {
    run: (script, input) => {
      const reply = replies.find(([key]) => script.includes(key))?.[1];
      assert(reply !== undefined, `unexpected script: ${script}`);
      if (typeof reply === "function") reply(String(input));
      return Promise.resolve({
        status: typeof reply === "number" ? reply : 0,
        stdout: typeof reply === "string" ? reply : "",
        stderr: "",
      });
    },
    close: () => Promise.resolve(),
  };
}
