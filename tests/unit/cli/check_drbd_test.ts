/** Tests the warnings of `hb check` about DRBD, using the real drbdadm. */
import { assertEquals } from "@std/assert";
import { checkDrbd } from "../../../src/cli/check/drbd.ts";
import { productionCliIo } from "../../../src/cli/production_io.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { PrivateRunDirectory } from "../../../src/daemon/checks/readiness/private_run.ts";
import { verifyAgentsAndRunPreflights } from "../../../src/daemon/checks/readiness/verify.ts";
import { asNodeName } from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const EXAMPLE = await Deno.readTextFile(
  new URL("../../../config/mariadb-drbd.toml", import.meta.url),
);

const drbdConf = (common: string, own: string): string =>
  `global { usage-count no; }
common { ${common} }
resource mysql {
  ${own}
  device /dev/drbd0; disk /dev/none; meta-disk internal;
  on ${Deno.hostname()} { address 127.0.0.1:7788; }
  on other { address 127.0.0.2:7788; }
}\n`;

Deno.test("hb check and the failover readiness check warn if DRBD's fencing policy or handlers are not set up for hb", async () => {
  const directory = await Deno.makeTempDir();
  const conf = `${directory}/drbd.conf`;
  const parsed = parseConfig(
    EXAMPLE.replace("{ drbd_resource", `{ drbdconf = "${conf}", drbd_resource`),
    "c.toml",
  );
  const warnings = async (common: string, own: string, node = "node1") => {
    await Deno.writeTextFile(conf, drbdConf(common, own));
    const problems = await checkDrbd(parsed, asNodeName(node), "c.toml", productionCliIo);
    return problems.map(({ message }) => message.split(/( for)? mysql/)[0]);
  };
  const readiness = async () => {
    const drbd = parsed.config!.resources.filter(({ agent }) => agent.type === "drbd");
    const { signal } = new AbortController();
    const host = productionCliIo.hostFacts("/nonexistent");
    const findings = await verifyAgentsAndRunPreflights(
      drbd,
      host,
      new PrivateRunDirectory(() => {}),
      signal,
    );
    return findings.map(({ kind, reason }) => `${kind}: ${reason.split(" must ")[0]}`);
  };
  const handler = (name: string) =>
    `${name} "PATH=${directory}:$PATH /usr/lib/drbd/crm-${name}.9.sh";`;
  const policy = "net { fencing resource-only; }";
  const complete = `${policy} handlers { ${handler("fence-peer")} ${handler("unfence-peer")} }`;
  try {
    await Deno.writeTextFile(`${directory}/hb`, "");
    for (const tool of ["cibadmin", "crmadmin", "crm_diff", "crm_mon", "crm_node"]) {
      await Deno.symlink("hb", `${directory}/${tool}`);
    }
    for (
      const [common, own, ...expected] of [
        ["", complete],
        [complete, ""],
        ["", "", "No DRBD fencing policy", "No DRBD fence-peer handler"],
        [complete, "net { fencing dont-care; }", "No DRBD fencing policy"],
        [policy, `handlers { ${handler("fence-peer")} }`, "No DRBD unfence handler"],
        [complete, 'handlers { fence-peer "/bin/true"; }', "Unsupported DRBD fence-peer handler"],
        ["", "nonsense;", "Cannot check the fencing of DRBD resource"],
      ] as const
    ) assertEquals(await warnings(common, own), expected, `${common} / ${own}`);
    assertEquals(await warnings("", "", "witness"), []);
    await warnings("", complete);
    assertEquals(await readiness(), []);
    await Deno.remove(`${directory}/crm_diff`);
    await Deno.writeTextFile(`${directory}/crm_diff`, "");
    assertEquals(await warnings("", complete), ["DRBD handlers cannot find hb's tools"]);
    assertEquals(await readiness(), [
      "file: DRBD handlers cannot find hb's tools for mysql: crm_diff",
    ]);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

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
      ["", fence + arbiter, "Set wait_for_all = true in [cluster], or add a witness"],
      ["wait_for_all = false", fence, "Set wait_for_all = true in [cluster], or add a witness"],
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
