/**
 * Tests a service that may run on two nodes while it moves (`overlap = true`). The old instance
 * serves the client while the new one starts, and keeps running if that start fails.
 */
import { assertEquals, assertNotEquals, assertStringIncludes } from "@std/assert";
import { type LabNode, labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import { watchService } from "./continuity.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  LONG_TIMERS,
  scenarioServedByN1,
  SERVICE_ADDRESS,
} from "./scenario.ts";

/** Blocks a start for as long as /run/hold exists. */
const HOLD_START =
  '[ "$1" != start ] || while [ -e /run/hold ]; do touch /run/held; sleep 0.1; done';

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
      ...LONG_TIMERS,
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
        begin(node, "web", HOLD_START);
      }
    },
  },
  async ({ lab, n1, n2, probe, addressMonitor }) => {
    const began = labNow();
    const assertServedByN1 = await watchService(n1, { probe, addressMonitor });
    await n2.shell("touch /run/hold");
    const moving = n1.hb("move", GROUP_NAME, "n2");
    await until(
      "the service is starting on n2",
      EVENTUAL_TIMEOUT_MS,
      async () => (await n2.shell("ls /run")).includes("held"),
    );
    await assertServedByN1();
    await n2.shell("rm /run/hold");
    const moved = await moving;
    assertEquals(moved.code, 0, moved.output);
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    await until("n2 answers", EVENTUAL_TIMEOUT_MS, () => probe.firstFrom("n2", began) !== null);
    await until(
      "the service has stopped on n1",
      EVENTUAL_TIMEOUT_MS,
      () => n1.processes("nginx").length === 0,
    );
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);

    begin(n1, "web", `[ "$1" != start ] || { echo "no licence"; exit 1; }`);
    const assertUninterrupted = await watchService(n2, { probe, addressMonitor });
    const refused = await n2.hb("move", GROUP_NAME, "n1");
    assertNotEquals(refused.code, 0);
    assertStringIncludes(refused.output, "no licence");
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    await assertUninterrupted();
  },
);
