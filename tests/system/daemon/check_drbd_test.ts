/** Tests the warnings about DRBD's configuration, using the real drbdadm. */
import { assertEquals } from "@std/assert";
import { checkDrbd } from "../../../src/cli/check/drbd.ts";
import { findProgram } from "../../../src/cli/demo/lab/mod.ts";
import { productionCliIo } from "../../../src/cli/production_io.ts";
import { parseConfig } from "../../../src/config/mod.ts";
import { verifyAgentsAndRunPreflights } from "../../../src/daemon/checks/readiness/verify.ts";
import { asNodeName } from "../../../src/model/mod.ts";

const EXAMPLE = await Deno.readTextFile(
  new URL("../../../config/mariadb-drbd.toml", import.meta.url),
);

const drbdConf = (common: string, own: string): string => `global { usage-count no; }
common { ${common} }
resource mysql {
  ${own}
  device /dev/drbd0; disk /dev/none; meta-disk internal;
  on ${Deno.hostname()} { address 127.0.0.1:7788; }
  on other { address 127.0.0.2:7788; }
}\n`;

Deno.test(
  "hb check and the failover readiness check warn if DRBD's fencing policy or handlers are not set up for hb",
  { ignore: findProgram("drbdadm") === null },
  async () => {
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
  },
);
