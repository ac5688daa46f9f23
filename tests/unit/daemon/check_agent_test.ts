/** Tests the built-in agent `ocf:hb:check` as the daemon runs it. */
import { assertEquals } from "@std/assert";
import { parseAgentMetadataXml } from "../../../src/engine/executor/mod.ts";
import { runAgentMetadataOrValidation } from "../../../src/daemon/agent/run_agent.ts";
import { HOST, resource } from "../engine/executor/agents.ts";
import { withCheck } from "./check_agent_rig.ts";

Deno.test("the check agent changes its node attribute only after `fall` consecutive failures or `rise` consecutive successes", async () => {
  await withCheck(async ({ act, reportedValues, dir }) => {
    const params = { fall: "2", rise: "2" };
    assertEquals(await act("probe", params), "stopped");
    await Deno.writeTextFile(`${dir}/well`, "");
    assertEquals(await act("start", params), "done");
    await Deno.remove(`${dir}/well`);
    assertEquals(await act("monitor", params), "running");
    assertEquals(await act("monitor", params), "running");
    await Deno.writeTextFile(`${dir}/well`, "");
    await act("monitor", params);
    await act("monitor", params);
    assertEquals(await act("probe", params), "running");
    assertEquals(await act("stop", params), "done");
    assertEquals(reportedValues(), "1 1 0 0 1 1 deleted");
  });
});

Deno.test("if the check command fails during the start action, the start succeeds and the node attribute is set to 0 immediately", async () => {
  await withCheck(async ({ act, reportedValues }) => {
    assertEquals(await act("start", { fall: "5" }), "done");
    assertEquals(reportedValues(), "0");
  });
});

Deno.test("a check whose command hangs times out and sets its attribute to 0", async () => {
  await withCheck(async ({ act, reportedValues }) => {
    await act("start", { command: "true" });
    await act("monitor", { command: "sleep 30", timeout: "" });
    assertEquals(reportedValues(), "1 0");
  });
});

Deno.test("the check agent fails to start if its command parameter is empty or a numeric parameter is invalid", async () => {
  await withCheck(async ({ act }) => {
    assertEquals(await act("start", { command: "" }), "failed command is missing");
    const reason = "fall, rise and timeout must be positive integers, not many";
    assertEquals(await act("start", { fall: "many" }), `failed ${reason}`);
  });
});

Deno.test("the check agent lists its parameters in OCF meta-data", async () => {
  const outcome = await runAgentMetadataOrValidation(
    resource("ocf:hb:check"),
    "meta-data",
    HOST,
    20_000,
  );
  const metadata = parseAgentMetadataXml(outcome?.kind === "exited" ? outcome.output : "");
  assertEquals(
    metadata.ok && metadata.value.parameters.map(({ name }) => name),
    [
      "command",
      "database",
      "name",
      "fall",
      "rise",
      "timeout",
      "user",
      "default_user",
      "if_insecure",
      "init_fail",
      "warn",
      "file",
      "weight",
      "init_file",
      "overwrite",
    ],
  );
});

Deno.test("after an upgrade, the check agent resumes counting failures from the state file that the previous release wrote", async () => {
  await withCheck(async ({ act, reportedValues, dir }) => {
    await Deno.writeTextFile(`${dir}/check-r1`, "1 1\n");
    assertEquals(await act("probe"), "running");
    await act("monitor", { fall: "3" });
    await act("monitor", { fall: "3" });
    assertEquals(reportedValues(), "1 1 0");
    assertEquals(await Deno.readTextFile(`${dir}/check-r1`), "0 0\n");
  });
});

Deno.test("with init_fail, the check agent reports failure until its command has succeeded `rise` times", async () => {
  await withCheck(async ({ act, reportedValues }) => {
    const params = { command: "true", init_fail: "true", rise: "2" };
    await act("start", params);
    await act("monitor", params);
    assertEquals(await act("start", { user: "hb-absent" }), "failed user hb-absent does not exist");
    assertEquals(reportedValues(), "0 1");
  });
});

Deno.test("with the `file` parameter, the check agent computes its node attribute from the number in the file and the weight", async () => {
  await withCheck(async ({ act, reportedValues, dir }) => {
    const params = { command: "", file: `${dir}/value`, weight: "2" };
    await act("start", params);
    await act("start", { ...params, init_file: "3" });
    await act("start", { ...params, init_file: "4" });
    await act("start", { ...params, init_file: "4", overwrite: "true" });
    await act("monitor", { ...params, weight: "0" });
    for (const text of [" -5\r\n", "0x10", "010", "999", "-127", "text", ""]) {
      await Deno.writeTextFile(params.file, text);
      await act("monitor", params);
    }
    await act("monitor", { ...params, weight: "0" });
    await act("monitor", { ...params, file: dir });
    assertEquals(reportedValues(), "0 60 60 80 0 -100 320 160 2530 -2540 0 0 1 -2540");
  });
});
