/** Starts the new executable on the state directory that each release left when it stopped. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { until } from "../../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, scenario } from "../../e2e/scenario.ts";
import { ALL_RELEASES } from "../release.ts";
import { recordingOf, writeFiles } from "./recording.ts";

const NEEDS = { "/usr/lib/ocf/resource.d/heartbeat/Dummy": "resource-agents" };

for (const release of ALL_RELEASES) {
  scenario(`a stopped node of ${release} starts with its data`, { needs: NEEDS }, async (lab) => {
    const n1 = lab.node(1);
    const files = new Map(
      [...recordingOf(release)]
        .map(([name, text]) => [name, text.replaceAll("/lab/", `${lab.directory}/`)]),
    );
    writeFiles(files, n1.state);
    await Deno.writeTextFile(`${lab.directory}/power`, "#!/bin/sh\n", { mode: 0o755 });
    await lab.configure(JSON.parse(files.get("config.json")!).inForce);
    for (const node of lab.nodes) node.start();

    // Only n1 has a recording, so n2 must receive the runtime settings from it.
    for (const node of lab.nodes) {
      const { nodes: [first, second] } = await until(
        `${node.name} is in maintenance mode`,
        EVENTUAL_TIMEOUT_MS,
        async () => {
          const snapshot = (await node.status())?.snapshot;
          return snapshot?.phase === "joined" && snapshot.maintenance && snapshot;
        },
      );
      assertEquals([first?.attributes.permanent["site"], second?.standby], ["north", true]);
    }
    const { output } = await n1.hb("status");
    assert(/disabled.*batch/.test(output), output);
    assertStringIncludes((await n1.hb("history", "--json")).output, '"kind":"fenced"');
  });
}
