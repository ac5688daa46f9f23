/** Runs a converted `vrrp_track_process` against real processes. */
import { assertEquals } from "@std/assert";
import { findProgram } from "../../../src/cli/demo/lab/mod.ts";
import { converted } from "../../unit/interop/convert/keepalived_rig.ts";

Deno.test(
  "a converted vrrp_track_process matches process arguments in the same way as keepalived",
  { ignore: findProgram("pgrep") === null },
  async () => {
    const argument = `900.${Deno.pid}0`;
    const child = new Deno.Command("/bin/sleep", { args: [`${argument}1`, "60"] }).spawn();
    const passes = async (text: string): Promise<boolean> => {
      const [params] =
        converted("process", `vrrp_track_process c { process sleep ${text} }`).params;
      const args = ["-c", params?.["command"] ?? ""];
      return (await new Deno.Command("/bin/sh", { args }).output()).success;
    };
    try {
      while (!(await Deno.readTextFile(`/proc/${child.pid}/cmdline`)).includes(argument));
      for (
        const [text, expected] of [
          [`${argument}1 60`, true],
          [`${argument}1`, false],
          [`${argument}1, param_match partial`, true],
          [`${argument}, param_match partial`, false],
          [`${argument}, param_match initial`, true],
          [`${argument}, quorum_max 1`, false],
          [`${argument}, quorum_max 0`, true],
          [", full_command", true],
        ] as const
      ) assertEquals(await passes(text), expected, text);
    } finally {
      child.kill();
      await child.status;
    }
  },
);
