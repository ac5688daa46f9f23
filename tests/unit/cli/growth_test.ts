/** `hb link`, `hb alert` and `hb service add` on a simulated cluster. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asNodeName } from "../../../src/model/mod.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { backNetwork, firewalld, listening, type ShellReplies } from "./fake_shell.ts";
import { runWithHosts as run } from "./run_with_hosts.ts";
import { hb } from "./simulated_cluster.ts";
import { hasWorkingLink } from "../../../src/cli/setup/back_networks.ts";
import { joinGroup } from "../../../src/cli/setup/stack/join.ts";
import { parseConfigOrAbort } from "../../../src/cli/ssh/failure.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";

const n1 = asNodeName("n1");

const addresses = (...ends: readonly string[]): ShellReplies => ({
  "ip -o address": ends.map((end) => `2: ${end.replace(" ", "    inet ")}/24 scope global \n`)
    .join(""),
});

Deno.test("hb link add finds the subnet under any name, and omits a node that lacks it", async () => {
  const rig = Rig.settled({ ...WEB, nodes: 3 });
  const hosts = {
    n1: addresses("eth7 10.0.7.1"),
    n2: { ...addresses("eth7 10.0.8.2", "ens9 10.0.7.2"), ...firewalld("") },
  };
  const plan = await run(rig, "link add eth7 --dry-run", hosts);
  assertMatch(plan, /^\[0\].*omits n3.*n2: open 694\/udp.*\(n1 10.0.7.1, n2 10.0.7.2\)/s);
  assertMatch(await run(rig, "link add eth8 --yes", hosts), /^\[1\].*No node has an address/s);
  assertMatch(await run(rig, "link add eth7 n1 n3 --yes", hosts), /^\[1\].*Only n1 has/s);
  const foreign = { ...hosts, n2: { ...hosts.n2, "cat /etc/hb/keys": "other" } };
  assertMatch(await run(rig, "link add eth7 --yes", foreign), /^\[1\].*n2: .* not a node/s);
});

Deno.test("hb link add fails if no heartbeat arrives, and hb link remove undoes it", async () => {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  const status = { "hb status --json": await hb(rig, n1, "status --json").then((s) => s.slice(3)) };
  const hosts = {
    n1: { ...addresses("eth7 10.0.7.1"), ...status },
    n2: { ...addresses("eth7 10.0.7.2"), ...status },
  };
  assertMatch(
    await run(rig, "link add eth7 --yes --timeout 5s", hosts),
    /^\[1\].*n1 receives no heartbeats from n2.*694\/udp.*hb link remove ucast:eth7/s,
  );
  assertMatch(await run(rig, "link remove ucast:eth7"), /^\[0\].*ucast:eth7 is removed/s);
  assertMatch(await run(rig, "link remove ucast:eth7"), /^\[1\].*there is no link/s);
});

Deno.test("hb alert add chooses the key by the destination, and asks for incidents and conditions", async () => {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  for (
    const line of [
      "ops a@example.org b@example.org",
      "chat https://chat.example.org/x@7",
      "agent /usr/bin/alert --set on=node,fencing",
    ]
  ) assertMatch(await run(rig, `alert add ${line}`), /^\[0\]/);
  const alerts = () =>
    rig.host(n1).file?.alerts.map(({ mail, webhook, command, on }) =>
      `${mail ?? ""}|${webhook ?? ""}|${command ?? ""}|${on}`
    );
  assertEquals(alerts(), [
    "a@example.org,b@example.org|||incident,condition",
    "|https://chat.example.org/x@7||incident,condition",
    "||/usr/bin/alert|node,fencing",
  ]);
  assertMatch(await run(rig, "alert add ops c@example.org"), /^\[1\].*already exists/s);
  assertMatch(await run(rig, "alert add x chat.example.org"), /^\[64\].*specify one HTTP/s);
  assertMatch(await run(rig, "alert remove chat"), /^\[0\]/);
  assertMatch(await run(rig, "alert remove chat"), /^\[1\].*there is no alert chat/s);
  assertEquals(alerts()?.length, 2);
});

Deno.test("hb service add plans only the new service, and refuses what it cannot add", async () => {
  const rig = Rig.settled({
    nodes: 2,
    groups: ["web: vip nginx"],
    resource: {
      vip: ['agent = "hb:vip"', 'params = { address = "192.168.1.100/24" }'],
      nginx: ['agent = "systemd:nginx"'],
    },
  });
  const running = {
    ...firewalld(""),
    "-- app": "LoadState=loaded\nActiveState=inactive\nUnitFileState=enabled",
  };
  const add = (options: string) =>
    run(rig, `service add ${options} --dry-run`, { n1: running, n2: running });
  const APP = "--vip 192.168.1.101 --service app --port 9100";
  const plan = await add(`${APP} --stateless`);
  assertMatch(plan, /^\[0\].*members = \["app-vip", "app"\].*drain.*tcp = "\[app-vip\]:9100"/s);
  assertEquals(plan.split("Plan:\n")[1]?.match(/(?<=^ {2})\w+: .*/gm), [
    "n1: open 9100/tcp in firewalld zone public",
    "n2: open 9100/tcp in firewalld zone public",
    "n1: disable app at boot; hb will manage it",
    "n2: disable app at boot; hb will manage it",
    "cluster: add app-group with the virtual IP 192.168.1.101",
  ]);
  const backend = await add(`${APP.replace("101", "100")} --check http --local-data`);
  assertMatch(backend, /^\[0\].*http = "http:\/\/127.0.0.1:9100\/"/s);
  assertEquals(backend.split("Plan:\n")[1]?.match(/(?<=^ {2})\w+: .*/gm), [
    "n1: disable app at boot; hb will manage it",
    "n2: disable app at boot; hb will manage it",
    "n1: start app unless it runs, and test it",
    "cluster: add app to the group web",
  ]);
  const serving = { "/dev/tcp": "HTTP/1.1 200", ...listening("app", 9100) };
  for (const options of [APP, `${APP.replace("101", "100")} --check http`]) {
    const commands = (await add(options)).match(/(?<=^ +hb )service add .*/gm) ?? [];
    assert(commands.length >= 3, options);
    for (const command of commands) {
      assertMatch(await run(rig, command, { n1: serving, n2: serving }), /^\[0\]/);
    }
    assertMatch(await add(`${options} --shared-data`), /^\[1\].*No fencing: app must/s);
  }
  for (
    const [options, pattern] of [
      [`${APP.replace("101", "100")} --name other`, /already belongs to vip/],
      ["--vip 192.168.1.100 --service app", /TCP port of app/],
      ["--vip 192.168.1.101 --service nginx", /nginx already manages nginx/],
      ["--vip 192.168.1.101 --service nginx --stateless", /nginx already manages nginx/],
      [`${APP} --name web`, /group web already exists/],
      [`${APP} n1`, /List a host for n2/],
      [APP.replace("192.168.1", "10.9.9"), /no interface is in the subnet/],
      ["--vip 192.168.1.101 --service mariadb --stateless", /stores data/],
    ] as const
  ) assertMatch(await add(options), new RegExp(`^\\[(1|64)\\].*${pattern.source}`, "s"));
  await run(rig, "maintenance on");
  assertMatch(await add(APP), /^\[1\].*maintenance mode/s);
});

Deno.test("hb service add puts a service on a managed disk into the disk's group", async () => {
  const rig = Rig.settled({
    nodes: 2,
    groups: ["web: vip disk nginx"],
    resource: {
      vip: ['agent = "hb:vip"', 'params = { address = "192.168.1.100/24" }'],
      disk: ['agent = "systemd:srv.mount"', 'requires = "quorum"'],
      nginx: ['agent = "systemd:nginx"'],
    },
  });
  const host = (state: string, point: string) => ({
    "hb-data": `required ${point}.mount|xfs|${state}|demand|u|1|/dev/sdb|/${point}`,
    ...listening("app", 9100),
    "-- srv.mount": `LoadState=loaded\nActiveState=${state}\nUnitFileState=enabled`,
  });
  const on = (point: string) => ({ n1: host("active", point), n2: host("inactive", point) });
  const line = "service add --vip 192.168.1.101 --service app --port 9100 --check tcp " +
    "--fencing off --dry-run";
  const refusal = await run(rig, `${line} --name own`, on("srv"));
  assertMatch(refusal, /^\[1\].*\/srv, which disk manages/s);
  const plan = await run(rig, /(?<=^ +hb )service add .*/m.exec(refusal)![0], on("srv"));
  assertMatch(plan, /^\[0\].*add app to the group web/s);
  assert(!/srv\.mount|app-disk/.test(plan), plan);
  assertMatch(await run(rig, `${line} --shared-data`, on("other")), /^\[0\].*systemd:other.mount/s);
});

Deno.test("hb service add puts an application first only if it would wait for its proxy", () => {
  const membersWith = (proxy: string, keys: readonly string[]): string => {
    const text = `[cluster]
name = "web"
${TWO_NODES}
[[group]]
name = "web"
members = ["vip", "proxy"]
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "192.168.1.100/24" }
[[resource]]
name = "proxy"
agent = "systemd:${proxy}"
stateless = true
check = { http = "http://[vip]/" }
[[resource]]
name = "app"
agent = "systemd:app"
${keys.join("\n")}
`;
    const joined = joinGroup(text, parseConfigOrAbort(text).groups[0]!, "app");
    return /members = \[(.*)\]/.exec(joined)![1]!.replaceAll(/[",]/g, "");
  };
  const STATELESS = "stateless = true";
  assertEquals(membersWith("envoy", [STATELESS]), "vip app proxy");
  assertEquals(membersWith("nginx", [STATELESS]), "vip proxy app");
  assertEquals(membersWith("envoy", []), "vip proxy app");
  const checked = [STATELESS, 'check = { tcp = "127.0.0.1:8000" }'];
  assertEquals(membersWith("envoy", checked), "vip proxy app");
});

Deno.test("hb alert add tests the alert that it has added, and succeeds without a delivery", async () => {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  assertMatch(await run(rig, "alert add ops root --dry-run"), /^\[0\](?!.*test)/s);
  assertMatch(await run(rig, "alert add ops root"), /^\[0\].*Warning: .*hb alert test ops/s);
  assertEquals(rig.host(n1).file?.alerts[0]?.mail, ["root"]);
  assertMatch(await run(rig, "alert add ops root"), /^\[1\](?!.*test)/s);
});

Deno.test("hb link add refuses an overlong interface name without repeating it", async () => {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  assertMatch(await run(rig, `link add ${"x".repeat(1000)}`), /^\[1\].{1,400}$/s);
});

Deno.test("in a pair, hb service add pings a back network only beside a link that works", async () => {
  const add = (rig: Rig) =>
    run(rig, "service add --vip 192.168.1.101 --service nginx --port 5432 --check tcp --dry-run", {
      n1: backNetwork(1),
      n2: backNetwork(2),
      n3: backNetwork(3),
    });
  const PING = /^ *\[\[ping]]/m;
  const rig = Rig.settled({ nodes: 2 });
  const advice = await add(rig);
  assertMatch(advice, /^\[0\].*hb link add eth9.*then.*10\.9\.0\.9/s);
  assertEquals(advice.match(PING), null);
  assertMatch(await add(Rig.settled({ nodes: 3 })), PING);
  const hosts = { n1: backNetwork(1), n2: backNetwork(2) };
  await run(rig, "link add eth9 --yes --timeout 1s", hosts);
  rig.run(5000);
  assertEquals((await add(rig)).match(PING), null, "the simulator carries nothing on a new link");
  const config = rig.host(n1).file!;
  const snapshot = rig.daemons.get(n1)!.node.snapshot(rig.now);
  const nodes = snapshot.nodes.map((node) => ({
    ...node,
    links: node.links.map((link) => ({ ...link, up: true })),
  }));
  const ends = [1, 2].map((at) => ({ name: `n${at}`, interface: "eth9", address: `10.9.0.${at}` }));
  assert(hasWorkingLink({ targets: [], ends }, config, { ...snapshot, nodes }));
  assert(!hasWorkingLink({ targets: [], ends: [] }, config, { ...snapshot, nodes }));
});
