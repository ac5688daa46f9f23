/** Runs the command of `ocf:hb:check` as another user, and with pgrep. */
import { assertEquals } from "@std/assert";
import { findProgram } from "../../../src/cli/demo/lab/mod.ts";
import { withCheck } from "../../unit/daemon/check_agent_rig.ts";

Deno.test(
  "the check agent runs its command as default_user only if that user exists and the `user` parameter is not set",
  {
    ignore: Deno.uid() !== 0,
  },
  async () => {
    await withCheck(async ({ act, reportedValues }) => {
      const runsAs = (user: string) => ({ command: `test "$(id -un)" = ${user}` });
      await act("start", { ...runsAs("daemon"), default_user: "daemon" });
      await act("monitor", { ...runsAs("daemon"), default_user: "daemon" });
      await act("monitor", { ...runsAs("root"), default_user: "hb-absent" });
      await act("monitor", { ...runsAs("root"), default_user: "daemon", user: "root" });
      assertEquals(reportedValues(), "1 1 1 1");
    });
  },
);

Deno.test("a check command that uses pgrep -f does not match its own shell", {
  ignore: findProgram("pgrep") === null,
}, async () => {
  await withCheck(async ({ act, reportedValues }) => {
    await act("start", { command: `pgrep -f ${crypto.randomUUID()}; test $? = 1` });
    assertEquals(reportedValues(), "1");
  });
});
