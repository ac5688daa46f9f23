/** Tests the warnings of `hb check` about DRBD and quorum. */
import { assertEquals } from "@std/assert";
import { checkDrbd } from "../../../src/cli/check/drbd.ts";
import { productionCliIo } from "../../../src/cli/production_io.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

Deno.test("if the quorum settings could let an outdated DRBD replica miss its ban, hb check suggests a fix", async () => {
  const drbd = '[[resource]]\nname = "drbd"\nagent = "ocf:linbit:drbd"\n' +
    'params = { drbd_resource = "r0", drbdconf = "/dev/null" }\n';
  const fence = '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/bin/false"]\n';
  const arbiter = '[arbiter]\nkind = "etcd"\nendpoints = ["http://127.0.0.1:2379"]\n';
  const witness = '[[node]]\nname = "n3"\nwitness = true\n';
  for (
    const [cluster, more, ...expected] of [
      ["", fence],
      ["", fence + witness],
      ["wait_for_all = true", fence + arbiter],
      ["", fence + arbiter],
      ["wait_for_all = false", fence],
      ["wait_for_all = true", arbiter, "Configure node fencing, or add a witness"],
      ['no_quorum = "ignore"', fence + witness, 'Set no_quorum = "stop" in [cluster]'],
    ] as const
  ) {
    const parsed = parseConfig(
      `[cluster]\nname = "db"\n${cluster}\n${TWO_NODES}${more}${drbd}`,
      "c.toml",
    );
    assertEquals(parsed.problems.filter(({ severity }) => severity === "error"), []);
    const problems = await checkDrbd(parsed, asNodeName("n1"), "c.toml", productionCliIo);
    const remedies = problems.flatMap(({ message }) =>
      /^DRBD ban can be missed.*\. (.*)/.exec(message)?.[1] ?? []
    );
    assertEquals(remedies, expected, cluster + more);
  }
});
