/** hb restores a virtual IP that another program removes. */
import { assertEquals, assertMatch } from "@std/assert";
import { sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitEvent,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";

scenario(
  "if another program deletes a virtual IP, hb re-adds it without counting a failure, unless this happens too often",
  {
    nodes: 1,
  },
  async (lab) => {
    const n1 = lab.node(1);
    const file = await Deno.readTextFile(`${n1.directory}/cluster.toml`);
    await lab.configure(
      file.replace(`${SERVICE_ADDRESS}/24"`, `${SERVICE_ADDRESS}/24", source = true`),
    );
    const wait = (what: string, holds: () => Promise<boolean>) =>
      until(what, EVENTUAL_TIMEOUT_MS, holds, () => n1.diagnostics());
    const shows = (command: string, text: string) =>
      wait(`${command} shows ${text}`, async () => (await n1.shell(command)).includes(text));
    const addresses = `ip -o addr show to ${SERVICE_ADDRESS}`;
    const remove = () => n1.shell(`ip addr del ${SERVICE_ADDRESS}/24 dev eth0`);
    const logged = async (text: string) => (await Deno.readTextFile(n1.logFile)).includes(text);

    await n1.shell("ip route replace default via 10.77.0.254");
    n1.start();
    await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    await n1.killDaemon();
    n1.start();
    await awaitEvent(n1, "adopted", EVENTUAL_TIMEOUT_MS);
    await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);

    for (let round = 0; round < 10; round++) {
      await remove();
      await shows("ip route get 192.0.2.1", `src ${SERVICE_ADDRESS}`);
    }
    await wait(
      "ten repairs are counted",
      async () => Object.values((await n1.status())?.addressRepairs ?? {})[0] === 10,
    );
    await wait("the repair is logged", () => logged("Virtual IP restored"));
    const disruptions = (await n1.status())?.events.filter(({ event }) =>
      event.kind === "failures" || (event.kind === "operation" && event.action === "stop")
    );
    assertEquals(disruptions, []);

    await remove();
    await awaitEvent(n1, "failures", EVENTUAL_TIMEOUT_MS);
    assertEquals((await n1.hb("cleanup")).code, 0);
    await shows(addresses, SERVICE_ADDRESS);
    await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);

    assertEquals((await n1.hb("maintenance", "on")).code, 0);
    await remove();
    await wait("the repair is refused", () => logged("the resource is unmanaged"));
    assertEquals(await n1.shell(addresses), "");
  },
);

scenario(
  "hb adds a virtual IP as a secondary address, after the interface has a carrier and the host's own address",
  {
    nodes: 1,
    cluster: { groups: [{ name: GROUP_NAME, address: SERVICE_ADDRESS }] },
  },
  async (lab) => {
    const n1 = lab.node(1);
    const [link] = n1.vethLinks;
    const own = `${link?.address}/24 dev eth0`;
    const addresses = () => n1.shell("ip -4 -o address show eth0");
    const shows = (pattern: RegExp) =>
      until(
        `eth0 has ${pattern}`,
        EVENTUAL_TIMEOUT_MS,
        async () => pattern.test(await addresses()),
        addresses,
      );
    const waits = (why: string) =>
      until(
        why,
        EVENTUAL_TIMEOUT_MS,
        async () => (await Deno.readTextFile(n1.logFile)).includes(why),
      );
    const secondary = new RegExp(`${SERVICE_ADDRESS}/24 .* secondary`);
    const promotion = "/proc/sys/net/ipv4/conf/eth0/promote_secondaries";
    await n1.shell(`echo 0 | tee ${promotion} ${promotion.replace("eth0", "all")}`);

    await link?.unplug();
    n1.start();
    await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    await waits("Virtual IP waiting: eth0 has no carrier");
    assertEquals((await addresses()).includes(SERVICE_ADDRESS), false);
    await link?.plug();
    await shows(secondary);

    await n1.shell("ip address flush dev eth0");
    await waits("Virtual IP waiting: eth0 has lost the host's own address");
    await sleepMillis(1500);
    assertEquals(await addresses(), "");
    await n1.shell(`ip address add ${own}`);
    await shows(secondary);

    // Simulate a DHCP lease that expires and is granted again. hb must preserve the limited
    // lifetime of the host's new address.
    await n1.shell(`echo 1 >${promotion}; ip address del ${own}; echo 0 >${promotion}
    ip address add ${own} valid_lft 600 preferred_lft 600`);
    await shows(secondary);
    assertMatch(await addresses(), /^\d+: eth0 +inet 10\.77\.0\.1\/24 scope global dynamic/);
    assertEquals(await n1.shell(`cat ${promotion}`), "0\n");
    assertEquals((await n1.status())?.events.filter(({ event }) => event.kind === "failures"), []);
  },
);

scenario(
  "hb restores a deleted virtual IP even on lo or on an interface that has no other address",
  {
    nodes: 1,
    networks: 2,
    cluster: {
      groups: [{ name: "a", address: "10.77.1.200" }, { name: "b", address: "10.9.9.9" }],
    },
  },
  async (lab) => {
    const n1 = lab.node(1);
    const file = await Deno.readTextFile(`${n1.directory}/cluster.toml`);
    await lab.configure(
      file.replace('1.200/24", interface = "eth0', '1.200/24", interface = "eth1')
        .replace('9.9/24", interface = "eth0', '9.9/32", interface = "lo'),
    );
    await n1.shell("ip address flush dev eth1");
    n1.start();
    for (const [unit, address] of [["a", "10.77.1.200/24 dev eth1"], ["b", "10.9.9.9/32 dev lo"]]) {
      await n1.sees(unit!, "n1", EVENTUAL_TIMEOUT_MS);
      await n1.shell(`ip address del ${address}`);
      await until(
        `${address} is restored`,
        EVENTUAL_TIMEOUT_MS,
        async () => await n1.shell(`ip -o address show to ${address}`) !== "",
      );
    }
    assertEquals((await n1.status())?.events.filter(({ event }) => event.kind === "failures"), []);
  },
);
