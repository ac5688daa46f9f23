/** hb restores a virtual IP that another program removes. */
import { assertEquals } from "@std/assert";
import { until } from "../../src/lab/mod.ts";
import { ADDRESS, EVENTUALLY, scenario, tells, UNIT } from "./scenario.ts";

scenario("a removed virtual IP is restored without a failure, unless it keeps happening", {
  nodes: 1,
}, async (lab) => {
  const n1 = lab.node(1);
  const file = await Deno.readTextFile(`${n1.room}/cluster.toml`);
  await lab.configure(file.replace(`${ADDRESS}/24"`, `${ADDRESS}/24", source = true`));
  const wait = (what: string, holds: () => Promise<boolean>) =>
    until(what, EVENTUALLY, holds, () => n1.lastWords());
  const shows = (command: string, text: string) =>
    wait(`${command} shows ${text}`, async () => (await n1.shell(command)).includes(text));
  const addresses = `ip -o addr show to ${ADDRESS}`;
  const remove = () => n1.shell(`ip addr del ${ADDRESS}/24 dev eth0`);
  const logged = async (text: string) => (await Deno.readTextFile(n1.logFile)).includes(text);

  await n1.shell("ip route replace default via 10.77.0.254");
  n1.start();
  await n1.sees(UNIT, "n1", EVENTUALLY);
  await n1.killDaemon();
  n1.start();
  await tells(n1, "adopted", EVENTUALLY);
  await n1.sees(UNIT, "n1", EVENTUALLY);

  for (let round = 0; round < 10; round++) {
    await remove();
    await shows("ip route get 192.0.2.1", `src ${ADDRESS}`);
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
  await tells(n1, "failures", EVENTUALLY);
  assertEquals((await n1.hb("cleanup")).code, 0);
  await shows(addresses, ADDRESS);
  await n1.sees(UNIT, "n1", EVENTUALLY);

  assertEquals((await n1.hb("maintenance", "on")).code, 0);
  await remove();
  await wait("the repair is refused", () => logged("the resource is unmanaged"));
  assertEquals(await n1.shell(addresses), "");
});
