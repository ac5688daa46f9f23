import { assert, assertEquals } from "@std/assert";
import { type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, scenario } from "./scenario.ts";

async function hb(node: LabNode, ...args: readonly string[]): Promise<string> {
  const { code, output } = await node.hb(...args);
  assertEquals(code, 0, output);
  return output;
}

scenario(
  "hb config rollback undoes a configuration edit that was made on another node",
  { cluster: { nodes: ["n1", "n2"], deadtime: "10s", initdead: "30s" } },
  async (lab) => {
    const nodes = [lab.node(1), lab.node(2)] as const;
    const [n1, n2] = nodes;
    const files = (): Promise<string[]> =>
      Promise.all(nodes.map(({ directory }) => Deno.readTextFile(`${directory}/cluster.toml`)));
    const recorded = (what: string): Promise<unknown> =>
      until(
        `n2 records "${what}"`,
        EVENTUAL_TIMEOUT_MS,
        async () => (await hb(n2, "config", "history")).includes(what),
      );
    for (const node of nodes) node.start();
    await Promise.all(nodes.map((node) => node.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS)));
    const before = await files();

    n1.executable = ["env", "VISUAL=sed -i '1i# sesame'", ...n1.executable];
    await hb(n1, "config", "edit", "--yes");
    assertEquals(await files(), before.map((text) => `# sesame\n${text}`));
    await recorded("n1    edit the configuration");

    await hb(n2, "config", "rollback");
    assertEquals(await files(), before);
    await recorded("n2    roll back to revision 1");
    assert((await hb(n2, "config", "diff", "2")).includes("\n-# ****\n"));
    assert((await hb(n2, "config", "diff", "2", "--secrets")).includes("\n-# sesame\n"));

    const report = await hb(
      n2,
      "report",
      "--here",
      `--state=${n2.state}`,
      `--config=${n2.directory}/cluster.toml`,
    );
    assert(report.includes("history.jsonl") && !report.includes("sesame"));
  },
);
