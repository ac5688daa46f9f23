/** Most system tests trust this monitor to find a split brain. */
import { assertEquals } from "@std/assert";
import { eventually } from "../../support/eventually.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";
import { scenario, SERVICE_ADDRESS } from "./scenario.ts";

const ip = (verb: string, device = "eth0") =>
  `ip address ${verb} ${SERVICE_ADDRESS}/24 dev ${device}`;

scenario(
  "the address monitor sees the briefest overlap, and none in a handover",
  {},
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    await n1.shell(ip("add"));
    const monitor = monitorAddresses(lab);
    const awaitOnly = (name: string) =>
      eventually(() => monitor.nodesWith(SERVICE_ADDRESS).join() === name);
    await awaitOnly("n1");

    await n1.shell(`${ip("add", "lo")}; ${ip("delete")}`);
    await n2.shell(ip("add"));
    await awaitOnly("n2");
    assertEquals(monitor.overlaps(SERVICE_ADDRESS), []);

    await n1.shell(`printf '%s\\n' '${ip("add")}' '${ip("delete")}' | cut -c4- | ip -batch -`);
    await n2.crash();
    await awaitOnly("");
    assertEquals(monitor.overlaps(SERVICE_ADDRESS).map(({ nodes }) => nodes), [["n1", "n2"]]);
  },
);
