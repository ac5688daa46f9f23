/** Runs a STONITH plugin of the package cluster-glue. */
import { assertEquals, assertMatch } from "@std/assert";
import { runFenceOperation } from "../../../src/daemon/fence/run_fence.ts";
import { fenceDeviceFor, fenceOperationFor } from "../../unit/daemon/fence_devices.ts";
import { DONE, inDirectory } from "../../unit/daemon/run_fence_rig.ts";

Deno.test({
  name: "a STONITH library plugin is called through cluster-glue's stonith command",
  ignore: !await Deno.stat("/usr/lib/stonith/plugins/stonith2/null.so").then(
    () => true,
    () => false,
  ),
  fn: () =>
    inDirectory(async (_, host) => {
      const device = fenceDeviceFor({ kind: "stonith", name: "null" }, { hostlist: "plug-7" });
      assertEquals(await runFenceOperation(fenceOperationFor(device, "monitor"), host), DONE);
      assertEquals(await runFenceOperation(fenceOperationFor(device, "reboot"), host), DONE);
      const outcome = await runFenceOperation(
        fenceOperationFor({ ...device, params: {} }, "monitor"),
        host,
      );
      const why = outcome.kind === "failed" ? outcome.why : "";
      assertMatch(why, /^Invalid config info for null device; exit status \d+$/);
    }),
});
