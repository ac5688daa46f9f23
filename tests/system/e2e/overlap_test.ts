/**
 * Tests a service that may run on two nodes while it moves (`overlap = true`). The old instance
 * serves the client while the new one starts, and keeps running if that start fails.
 *
 * The service needs 3 s to start, and the client's downtime must be much shorter.
 */
import { assertEquals, assertLess, assertNotEquals, assertStringIncludes } from "@std/assert";
import { type LabNode, labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  MAX_UNDISTURBED_GAP,
  scenarioServedByN1,
  SERVICE_ADDRESS,
  TIMING_SLACK,
} from "./scenario.ts";

const START_SECONDS = 3;

/** Inserts a line at the beginning of the init script. */
function begin(node: LabNode, service: string, line: string): void {
  const path = `${node.directory}/init.d/${service}`;
  const [interpreter, ...rest] = Deno.readTextFileSync(path).split("\n");
  Deno.writeTextFileSync(path, [interpreter, line, ...rest].join("\n"));
}

scenarioServedByN1(
  "with overlap = true, a slow service keeps serving clients on the old node while it starts on the new node",
  {
    needs: { nginx: "nginx-light" },
    cluster: {
      groups: [{
        name: GROUP_NAME,
        address: SERVICE_ADDRESS,
        agent: "lsb:web",
        prefer: ["n1"],
        more: "overlap = true",
      }],
    },
    prepare: ({ nodes, service }) => {
      for (const node of nodes) {
        Deno.renameSync(`${node.directory}/init.d/${service}`, `${node.directory}/init.d/web`);
        begin(node, "web", `[ "$1" != start ] || sleep ${START_SECONDS}`);
      }
    },
  },
  async ({ lab, n1, n2, probe, addressMonitor }) => {
    const began = labNow();
    const moved = await n1.hb("move", GROUP_NAME, "n2");
    assertEquals(moved.code, 0, moved.output);
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    await until("n2 answers", EVENTUAL_TIMEOUT_MS, () => probe.firstFrom("n2", began) !== null);
    await until(
      "the service has stopped on n1",
      EVENTUAL_TIMEOUT_MS,
      () => n1.processes("nginx").length === 0,
    );
    console.log(`planned, ${START_SECONDS} s to start: ${Math.round(probe.longestGap(began))} ms`);
    assertLess(probe.longestGap(began), START_SECONDS * 1000 / 2);
    await awaitSoleActiveNode(addressMonitor, "n2", TIMING_SLACK);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);

    begin(n1, "web", `[ "$1" != start ] || { echo "no licence"; exit 1; }`);
    const tried = labNow();
    const refused = await n2.hb("move", GROUP_NAME, "n1");
    assertNotEquals(refused.code, 0);
    assertStringIncludes(refused.output, "no licence");
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals(probe.firstFrom("n1", tried), null, "n1 answered");
    assertLess(probe.longestGap(tried), MAX_UNDISTURBED_GAP);
  },
);
