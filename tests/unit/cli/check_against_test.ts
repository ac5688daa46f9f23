/**
 * `hb check --against`: previews a configuration change, and whether a running cluster can apply it
 * safely.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import { guaranteesOf, parseConfig } from "../../../src/config/mod.ts";
import type { StatusDocument } from "../../../src/views/status/mod.ts";
import { localNodeView, n2, n3, peerView, statusDocumentOf } from "../views/status/documents.ts";
import { fakeIo, type FakeIoSetup } from "./fake_io.ts";

const KEYS = "key-1 0707070707070707070707070707070707070707070707070707070707070707\n";

interface Draft {
  readonly name?: string;
  readonly cluster?: string;
  readonly nodes?: readonly string[];
  readonly port?: number;
  readonly members?: readonly string[];
  readonly address?: string;
  readonly nginx?: string;
  readonly more?: string;
}

/**
 * Returns the cluster.toml of the fixture cluster in `documents.ts`, with the values that `draft`
 * overrides.
 */
const toml = (draft: Draft = {}): string => {
  const members = draft.members ?? ["vip", "nginx"];
  return `[cluster]
name = "${draft.name ?? "shop"}"
deadtime = "10s"
keys = "/keys"
${draft.cluster ?? ""}
${(draft.nodes ?? ["n1", "n2"]).map((name) => `[[node]]\nname = "${name}"`).join("\n")}
[[link]]
kind = "bcast"
interface = "eth0"
port = ${draft.port ?? 694}
[[group]]
name = "web"
members = ${JSON.stringify(members)}
[[resource]]
name = "vip"
agent = "hb:vip"
params = { address = "${draft.address ?? "10.0.0.9"}/24", interface = "eth0" }
${
  members.filter((name) => name !== "vip").map((name) =>
    `[[resource]]\nname = "${name}"\nagent = "lsb:${name}"\n${draft.nginx ?? ""}`
  ).join("\n")
}
${draft.more ?? ""}
`;
};

async function check(before: string, after: string, scene: FakeIoSetup = {}) {
  const running = scene.documents !== undefined;
  const io = fakeIo({
    files: { "/new.toml": after, "/old.toml": before, "/keys": KEYS },
    activeConfig: before,
    ...scene,
  });
  const against = running ? "running" : "/old.toml";
  const code = await main(["check", "/new.toml", "--against", against], io);
  const text = io.printed.join("\n");
  const [, compared = ""] = /^((?:Compared|No difference)[^]*?)\n\S*: good/m.exec(text) ?? [];
  return { code, compared, text, complaints: io.complaints.join("\n") };
}

const running = (...documents: readonly StatusDocument[]): FakeIoSetup => ({ documents });

Deno.test("hb check --against reports no difference for an identical file", async () => {
  const { code, compared } = await check(toml(), toml());
  assertEquals([code, compared], [0, "No difference from /old.toml."]);
});

Deno.test("hb check --against reports that a change of keepalive and deadtime applies cluster-wide without downtime", async () => {
  const after = toml().replace('deadtime = "10s"', 'deadtime = "5s"\nkeepalive = "500ms"');
  const { code, compared } = await check(toml(), after, running(statusDocumentOf()));
  assertEquals(code, 0);
  assertStringIncludes(
    compared,
    "Compared with the active configuration:\n" +
      "  Applied cluster-wide after all nodes have reloaded, without downtime:\n" +
      "    keepalive 1s -> 500ms\n" +
      "    deadtime 10s -> 5s\n",
  );
  assertEquals(/Resource actions|NOT safe/.test(compared), false, compared);
});

Deno.test('hb check --against lists changes to auto_failback or a monitor under "Applied on each node as soon as it reloads"', async () => {
  const after = toml({ cluster: "auto_failback = true", nginx: 'monitor = "3s"' });
  const { code, compared } = await check(toml(), after);
  assertEquals(
    [code, compared],
    [
      0,
      "Compared with /old.toml:\n" +
      "  Applied on each node as soon as it reloads:\n" +
      "    auto_failback false -> true\n" +
      "    resource nginx: monitors",
    ],
  );
});

Deno.test("hb check --against reports adding a node as safe, and removing a node as safe only if hb is stopped there", async () => {
  const three = toml({ nodes: ["n1", "n2", "n3"] });
  const added = await check(toml(), three, running(statusDocumentOf()));
  assertEquals(added.code, 0);
  assertMatch(
    added.compared,
    /^ {4}n3 is added: start hb on it at any time; it joins after the other nodes have reloaded$/m,
  );
  const views = (third: Parameters<typeof peerView>[0]) =>
    running(
      statusDocumentOf({ nodes: [localNodeView(), peerView(), peerView({ name: n3, ...third })] }),
    );
  const there = await check(three, toml(), views({}));
  assertEquals(there.code, 75);
  assertStringIncludes(
    there.compared,
    "  NOT safe to apply with a reload alone:\n" +
      "    n3 is removed: run systemctl stop hb on n3 first, then reload the other nodes",
  );
  const left = await check(three, toml(), views({ standing: "offline", because: "left" }));
  assertEquals(left.code, 0);
  assertStringIncludes(left.compared, "    n3 is removed: hb is already stopped on it\n");
});

Deno.test("renaming the cluster or changing a link's port is reported as unsafe while hb runs", async () => {
  const renamed = await check(toml(), toml({ name: "store" }));
  assertEquals(renamed.code, 75);
  assertStringIncludes(
    renamed.compared,
    "    the cluster cannot be renamed from shop to store while it is running: stop hb on all nodes first",
  );
  const moved = await check(toml(), toml({ port: 6940 }));
  assertEquals(moved.code, 75);
  assertMatch(
    moved.compared,
    /port and the addresses of link bcast:eth0 .* add another link first/,
  );
});

Deno.test("the preview of a rename lists no stop or start, unless a parameter changes too", async () => {
  const preview = async (draft: Draft): Promise<string> =>
    (await check(toml(), toml(draft).replaceAll('"vip"', '"ip"'))).compared;
  assertMatch(await preview({}), /healthy:\n {4}vip: rename to ip; restart only if .*$/);
  assertMatch(await preview({ address: "10.0.0.10" }), /vip: stop n1/);
});

Deno.test("hb check --against lists the resource actions that the new configuration would cause", async () => {
  const scene = () => running(statusDocumentOf());
  const vip = await check(toml(), toml({ address: "10.0.0.10" }), scene());
  assertEquals(vip.code, 0);
  assertMatch(
    vip.compared,
    /Resource actions, based on the current cluster state:\n {4}vip: reload n1$/,
  );
  const nginx = await check(toml(), toml({ nginx: "params = { port = 80 }" }), scene());
  assertMatch(nginx.compared, /nginx: restart n1, or reload if the agent supports it/);
  const gone = await check(toml(), toml({ members: ["vip"] }), scene());
  assertMatch(gone.compared, /based on the current cluster state:\n {4}nginx: stop n1/);
  const more = await check(toml(), toml({ members: ["vip", "nginx", "db"] }), scene());
  assertMatch(more.compared, /based on the current cluster state:\n {4}db: start n1/);
  const away = await check(
    toml(),
    toml({ more: '[[location]]\nresource = "web"\nnode = "n1"\nscore = "-INFINITY"\n' }),
    scene(),
  );
  assertMatch(away.compared, /vip: move n1 -> n2.*\n {4}nginx: move n1 -> n2/);
});

Deno.test("hb check --against does not print parameter values, which may be secret", async () => {
  const after = toml({ nginx: "", more: "" }).replace(
    'agent = "lsb:nginx"',
    [
      'agent = "ocf:heartbeat:Dummy"',
      'params = { passwd = "hunter22" }',
    ].join("\n"),
  );
  const { text } = await check(toml(), after);
  assertMatch(text, /nginx: restart n1/);
  assertEquals(text.includes("hunter22"), false);
});

Deno.test("hb check --against lists a change to a resource's agent or parameters even if its target role is stopped", async () => {
  const stopped = (more: string): string => toml({ nginx: `target_role = "stopped"\n${more}` });
  const before = stopped('params = { a = "1", b = "2" }');
  const changes = {
    agent: before.replace("lsb:nginx", "lsb:httpd"),
    params: stopped('params = { a = "1", b = "3" }'),
  };
  for (const [key, after] of Object.entries(changes)) {
    assertMatch((await check(before, after)).compared, new RegExp(`resource nginx: ${key}$`));
  }
  const reordered = await check(before, stopped('params = { b = "2", a = "1" }'));
  assertMatch(reordered.compared, /^No difference/);
});

Deno.test("hb check --against lists the split-brain guarantees that removing a fence device weakens", async () => {
  const fenced = toml({ more: '[[fence]]\nname = "hand"\nagent = "manual"\n' });
  const { code, compared } = await check(fenced, toml());
  assertEquals(code, 0);
  assertMatch(
    compared,
    /Applied on each node as soon as it reloads:\n(?: {4}.*\n)* {4}fence device hand is removed/,
  );
  assertMatch(
    compared,
    /Weaker guarantees:\n(.*\n)* {4}the network is partitioned: at most one -> split brain possible\n {8}because /,
  );
});

Deno.test("hb check --against fails if the daemon is stopped or either configuration is invalid", async () => {
  const none = await check(toml(), toml(), { documents: [] });
  assertEquals([none.code, none.complaints], [69, "Cannot talk to the daemon on /run/hb/hb.sock"]);
  const strange = await check("[clutser]\n", toml(), running(statusDocumentOf()));
  assertEquals(strange.code, 1);
  assertMatch(
    strange.complaints,
    /^Cannot compare with the active configuration: this version of hb cannot/,
  );
  assertEquals((await check("[clutser]\n", toml())).code, 78);
  assertEquals((await check(toml(), "[clutser]\n")).code, 78);
});

Deno.test("if a node is offline, hb check --against lists no resource actions for a change that affects no resource", async () => {
  const down = statusDocumentOf({
    nodes: [localNodeView(), peerView({ name: n2, standing: "offline", because: "silent" })],
  });
  const { compared } = await check(toml(), toml({ cluster: 'initdead = "70s"' }), running(down));
  assertEquals(/Resource actions/.test(compared), false, compared);
});

Deno.test("hb check --against also lists an earlier configuration change that the cluster has not applied yet", async () => {
  const next = { changes: ["nodes", "deadtime"], awaited: [] };
  const waiting = statusDocumentOf({ config: { outdated: false, next, keyless: [] } });
  const { compared } = await check(toml(), toml(), running(waiting));
  assertMatch(compared, /Pending change, .*\n {4}nodes\n {4}deadtime$/);
});

Deno.test("hb check --against lists an added or removed resource even if its target role is stopped", async () => {
  const more = '[[resource]]\nname = "spare"\nagent = "systemd:spare"\ntarget_role = "stopped"';
  assertStringIncludes((await check(toml(), toml({ more }))).compared, "resource spare is added");
  assertStringIncludes((await check(toml({ more }), toml())).compared, "resource spare is removed");
});

Deno.test("an upgrade that ends a failover or a protection needs other steps first", async () => {
  const [web, app] = [toml(), toml({ members: ["vip", "ledger"] })];
  const accepted = toml({ members: ["vip", "ledger"], nginx: "overlap = true" });
  const daemon = (like: string, ...predictions: object[]) =>
    running({
      ...statusDocumentOf(),
      promises: guaranteesOf(parseConfig(like, "").config!),
      failover: { units: predictions.map((one) => ({ unit: "web", from: "n1", ...one })) },
    } as unknown as StatusDocument);
  const unproven = { node: null, reason: "ledger must run once, and nothing would prove it" };
  const inStandby = { node: "n2", reason: "n2 is in standby" };
  const movers = [
    daemon(web, { state: "ready", obstacles: [] }),
    daemon(web, { state: "impossible", obstacles: [inStandby] }),
    daemon(web),
  ];
  const waiters = [daemon(app, { state: "impossible", obstacles: [unproven] }), daemon(app)];
  for (
    const [before, after, scenes, loss] of [
      [app, app, movers, "failover"],
      // Another resource has waited before.
      [app, app, [daemon(app, { state: "ready", obstacles: [] })], "failover"],
      [web, web, waiters, "protection"],
      [app, accepted, movers, undefined],
      [app, app, waiters, undefined],
      [web, web, movers, undefined],
      // The edit causes these, and the comparison of the guarantees reports them.
      [accepted, app, movers, undefined],
      [app, accepted, waiters, undefined],
    ] as const
  ) {
    for (const scene of scenes) {
      const { code, text } = await check(before, after, scene);
      assertEquals([code, /Upgrade ends a (\w+): /.exec(text)?.[1]], [loss ? 75 : 0, loss], text);
    }
  }
});
