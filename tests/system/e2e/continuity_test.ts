/** Interrupts a service in ways that the other tests rely on `watchService` to detect. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { sleepMillis } from "../../../src/cli/demo/lab/mod.ts";
import { eventually } from "../../support/eventually.ts";
import { watchInstance, watchService } from "./continuity.ts";
import { PATIENT, scenarioServedByN1, SERVICE_ADDRESS } from "./scenario.ts";

const address = (verb: string): string => `ip address ${verb} ${SERVICE_ADDRESS}/24 dev eth0`;
const errorOf = (assertion: () => Promise<void>): Promise<string> =>
  assertion().then(() => "no error", String);

scenarioServedByN1(
  "the continuity assertion fails after each kind of interruption",
  PATIENT,
  async (stage) => {
    const { lab, n1, n2, addressMonitor } = stage;
    const detects = async (message: string, interrupt: () => unknown) => {
      const assertUninterrupted = await watchService(n1, stage);
      await assertUninterrupted();
      await interrupt();
      assertStringIncludes(await errorOf(assertUninterrupted), message);
    };
    const awaitActive = (nodes: string) =>
      eventually(() => addressMonitor.nodesWith(SERVICE_ADDRESS).join() === nodes);

    assertStringIncludes(await errorOf(await watchInstance(n2)), "did not run on n2");
    await detects("web server stopped", () => n1.hb("restart", "web-service"));
    assertEquals((await n1.hb("maintenance", "on")).code, 0);
    await detects(
      "virtual IP was removed",
      () => n1.shell(`${address("del")}; ${address("replace")}`),
    );
    await detects("another node had", async () => {
      await n2.disconnectSilently();
      await n2.shell(address("add"));
      await awaitActive("n1,n2");
      // The monitor counts an overlap only if several of its polls see the address.
      await sleepMillis(300);
      await n2.shell(address("del"));
      await awaitActive("n1");
    });
    await detects("web server stopped", () => n1.shell(`/etc/init.d/${lab.service} stop`));
  },
);
