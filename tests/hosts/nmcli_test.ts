/** Virtual IPs on booted hosts whose interfaces belong to the real NetworkManager. */
import { assertEquals } from "@std/assert";
import { labNow, until } from "../../src/lab/mod.ts";
import { ADDRESS, EVENTUALLY } from "../e2e/scenario.ts";
import type { BootedHost } from "../lab/booted_host.ts";
import { enableNetworkManager, moveClientBehindRouter, PROFILE } from "../lab/nmcli.ts";
import { bothSee, onBareHosts, setUp } from "./stage.ts";

onBareHosts("nmcli connection up on the active node moves nothing", async (lab) => {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  await enableNetworkManager(lab.hosts);
  await moveClientBehindRouter(lab, ADDRESS);
  const probe = lab.probe(ADDRESS);
  await setUp(lab.hosts, { deadtime: "2s" });
  await bothSee({ n1, n2 }, "n1");
  await n1.shell(`nmcli connection up ${PROFILE}`);
  const done = labNow();
  await until("n1 serves", EVENTUALLY, () => probe.firstFrom("n1", done) !== null);
  assertEquals(probe.firstFrom("n2", 0), null);
});
