/** The sysctl that lets a stateless service bind to a virtual IP, in a fake /proc/sys. */
import { assertEquals, assertMatch } from "@std/assert";
import { NonlocalBind } from "../../../src/daemon/vip/nonlocal_bind.ts";
import { asNodeName, type ClusterConfig } from "../../../src/model/mod.ts";
import { clusterConfig } from "../../support/cluster_config.ts";
import { eventually } from "../../support/eventually.ts";

const web = (isStateless: boolean): ClusterConfig =>
  clusterConfig({
    nodes: 2,
    groups: ["web: vip app"],
    resource: {
      vip: ['agent = "hb:vip"', 'params = { address = "10.0.0.9/24" }'],
      app: ['agent = "systemd:haproxy"', `stateless = ${isStateless}`],
    },
  });

Deno.test("hb restores ip_nonlocal_bind while a stateless service needs it", async () => {
  const root = await Deno.makeTempDir();
  const path = `${root}/net/ipv4/ip_nonlocal_bind`;
  const logged: string[] = [];
  const bind = new NonlocalBind(asNodeName("n1"), (_, text) => logged.push(text), root, 10);
  try {
    bind.configure(web(true));
    bind.ensure();
    assertEquals(logged.length, 1);
    assertMatch(logged.join(), /^Cannot set net.ipv4.ip_nonlocal_bind/);
    Deno.mkdirSync(`${root}/net/ipv4`, { recursive: true });
    for (const message of [/^Set /, /^Sysctl reset: .*sysctl\.d/]) {
      Deno.writeTextFileSync(path, "0\n");
      await eventually(() => Deno.readTextFileSync(path) === "1");
      assertMatch(logged.at(-1)!, message);
    }
    bind.configure(web(false));
    Deno.writeTextFileSync(path, "0\n");
    bind.ensure();
    assertEquals(Deno.readTextFileSync(path), "0\n");
  } finally {
    bind.close();
    await Deno.remove(root, { recursive: true });
  }
});
