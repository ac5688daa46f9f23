/**
 * Runs scripts that were written for earlier releases. The public surface lists only names, so it
 * misses a command that still exists but behaves differently. Never adapt a script to a new version;
 * add another.
 */
import { assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import { DemoLab, labClusterToml, runLabCommand } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS } from "../e2e/scenario.ts";
import { NEW, upgradeTest } from "./options.ts";

const SCRIPTS = fileURLToPath(new URL("scripts", import.meta.url));

const RESOURCE = `
[[resource]]
name = "app"
agent = "ocf:test:App"
params = { colour = "crimson", options = "user=shop,password=example" }
prefer = ["n1"]
`;

/** The service is a file with its parameters. It cannot start while the file `broken` exists. */
const agent = (broken: string): string => `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="App"><parameters>
  <parameter name="colour"/><parameter name="options"/></parameters></resource-agent>' ;;
start) [ ! -e ${broken} ] && echo "$OCF_RESKEY_colour $OCF_RESKEY_options" >/run/app ;;
stop) rm -f /run/app ;;
monitor) [ -e /run/app ] || exit 7 ;;
esac
`;

/** Runs a script on the active node of a new cluster. */
async function checkScript(script: string): Promise<void> {
  const lab = await DemoLab.open({ hb: [NEW], nodes: 2 });
  try {
    const { directory, names: nodes } = lab;
    const broken = `${directory}/broken`;
    await Deno.mkdir(`${directory}/agents/test`, { recursive: true });
    await Deno.writeTextFile(`${directory}/agents/test/App`, agent(broken), { mode: 0o755 });
    await Deno.mkdir(`${directory}/tools`);
    for (const tool of ["hb", "crm", "crm_mon", "pcs"]) {
      await Deno.symlink(NEW, `${directory}/tools/${tool}`);
    }
    const timers = { deadtime: "10s", initdead: "20s", defaults: 'monitor = "1s"' };
    // The scripts expect OK, which needs a failover that waits for no administrator.
    const more = "[fencing]\nenabled = false\n";
    await lab.configure(
      labClusterToml({ nodes, directory, groups: [], more, ...timers }) + RESOURCE,
    );
    for (const node of lab.nodes) {
      await node.shell(`mount --bind ${directory}/agents /usr/lib/ocf/resource.d`);
      await Deno.chmod(`${node.directory}/cluster.toml`, 0o600);
      node.start();
    }
    const n1 = lab.node(1);
    await n1.sees("app", "n1", EVENTUAL_TIMEOUT_MS);
    const { code, output } = await runLabCommand(n1.space.enter([
      ...["env", "-C", n1.directory, `BASH_ENV=${SCRIPTS}/lib.sh`, `BROKEN=${broken}`],
      `PATH=${directory}/tools:/usr/sbin:/usr/bin`,
      ...["bash", "-euxo", "pipefail", `${SCRIPTS}/${script}`],
    ]));
    const trace = output.trimEnd().split("\n").slice(-20).join("\n");
    assertEquals(code, 0, `${script} exited with status ${code}:\n${trace}`);
  } finally {
    await lab.close();
  }
}

for (const script of [...Deno.readDirSync(SCRIPTS)].map(({ name }) => name).toSorted()) {
  if (script !== "lib.sh") {
    upgradeTest(`the script ${script} passes`, () => checkScript(script));
  }
}
