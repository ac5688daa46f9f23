/**
 * Tests `pcs cluster` on a simulated cluster with scripted SSH replies. tests/system/hosts tests it
 * on real hosts.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { parseConfig } from "../../../src/config/mod.ts";
import type { RootShell } from "../../../src/host/mod.ts";
import { ok, refuse } from "../../../src/base/mod.ts";
import { asNodeName, type NodeName } from "../../../src/model/mod.ts";
import { Rig, WEB } from "../engine/node/rig.ts";
import { fakeShell, type ShellReplies } from "./fake_shell.ts";
import { activeOn, hb } from "./simulated_cluster.ts";

/** Runs pcs on n1. `hosts` scripts the SSH replies of each host; SSH to any other host fails. */
const pcs = (rig: Rig, line: string, hosts: Readonly<Record<string, ShellReplies>> = {}) =>
  hb(rig, asNodeName("n1"), `tool pcs ${line}`, {
    hostname: () => "n1",
    openRootShell: (destination) => {
      const name = destination ?? "n1";
      return Promise.resolve(
        hosts[name]
          ? ok(fakeShell(name.slice(1), { "uname -n": name, ...hosts[name] }))
          : refuse("no route"),
      );
    },
  });

Deno.test("pcs cluster start needs no SSH for nodes that are online", async () => {
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  assertMatch(await pcs(rig, "cluster start --all"), /^\[0\].*n2: Starting Cluster/s);
  assertMatch(await pcs(rig, "cluster start n9"), /^\[1\].*'n9' does not exist/s);
});

Deno.test("pcs cluster stop refuses to cause a loss of quorum, or to stop a host whose name differs from the node name", async () => {
  const rig = Rig.settled({ ...WEB, nodes: 3 });
  const stopped: string[] = [];
  const host = (name: string): ShellReplies => ({
    "systemctl stop hb": () => void stopped.push(name),
  });
  const hosts = { n2: host("n2"), n3: host("n3") };
  assertMatch(await pcs(rig, "cluster stop n2 n3", hosts), /^\[1\].*loss of the quorum/s);
  assertMatch(
    await pcs(rig, "cluster stop n2", { n2: { ...hosts.n2, "uname -n": "mail" } }),
    /^\[1\].*n2 is not the host name/s,
  );
  assertEquals(stopped, []);
  assertMatch(await pcs(rig, "cluster stop n2 n3 --force", hosts), /^\[0\]/);
  assertEquals(stopped.splice(0), ["n2", "n3"]);
  // n1 is unreachable, so the command fails. It still stops the other nodes.
  assertMatch(await pcs(rig, "cluster stop --all", hosts), /^\[1\].*n1: no route/s);
  assertEquals(stopped, ["n2", "n3"]);
});

Deno.test("pcs host auth reports for each host whether SSH works", async () => {
  const output = await pcs(
    Rig.settled({ ...WEB, nodes: 2 }),
    "host auth n7 n8 -u hacluster -p Secret",
    { n8: {} },
  );
  for (const pattern of [/^\[1\](?!.*Secret)/s, /n7: no route/, /n8: Authorized/, /ignores -u/]) {
    assertMatch(output, pattern);
  }
});

Deno.test("pcs cluster setup writes one link for each address", async () => {
  let written = "";
  const bare = (last: number): ShellReplies => ({
    "ip -o address": `2: eth0 inet 192.168.1.${last}/24 scope global eth0\n` +
      `3: eth1 inet6 fd00::${last}/64 scope global\n`,
    "uname -s": "",
    "getent": "",
    "keys.part": "",
    "cluster.toml.part": (text) => void (written = text),
    "hb install": "",
    "hb check": "",
  });
  const rig = Rig.settled({ ...WEB, nodes: 2 });
  const setup = (words: string) =>
    pcs(rig, `cluster setup shop ${words}`, { n1: bare(1), n2: bare(2) });
  const nodes = "n2 addr=192.168.1.2 addr=fd00::2 n1 addr=192.168.1.1 addr=fd00::1";
  for (
    const [words, problem] of [
      ["n1 n2", /n1 does not resolve to an address of this host/],
      ["n1 addr=a addr=b n2", /same number of addresses/],
      [`${nodes} totem token=soon`, /does not support totem token=soon/],
      [`${nodes} totem tokn=9`, /does not support totem tokn=9/],
      [`${nodes} quorum auto_tie_breaker=1`, /does not support quorum auto_tie_breaker=1/],
      ["n1 n2;reboot", /invalid node name/],
    ] as const
  ) assertMatch(await setup(words), problem);
  assertEquals(written, "");
  assertMatch(
    await setup(`${nodes} transport knet totem token=30000 join=60 max_messages=20`),
    /^\[0\].*Note: hb ignores the totem options join, max_messages,/s,
  );
  const config = parseConfig(written, "cluster.toml").config!;
  assertEquals<unknown>(
    [config.deadtime, config.links.map((link) => link.kind === "ucast" && link.addresses)],
    [30_000, [{ n1: "192.168.1.1", n2: "192.168.1.2" }, { n1: "fd00::1", n2: "fd00::2" }]],
  );
});

/**
 * Runs pcs on n1 while each SSH command on the node `slow` begins two seconds late. Returns the
 * nodes in the order of their SIGTERM, and the resources that began to run on a node meanwhile.
 */
async function stopWithSlowLogin(
  rig: Rig,
  line: string,
  slow: string,
): Promise<{ order: string[]; started: string[] }> {
  const running = () => rig.names.flatMap((name) => rig.runsOn(name).map((id) => `${id} ${name}`));
  const [before, seen] = [new Set(running()), new Set<string>()];
  const order: string[] = [];
  const waiting = new Map<() => void, () => boolean>();
  const until = (isDue: () => boolean) => new Promise<void>((go) => waiting.set(go, isDue));
  const shellOf = (name: NodeName): RootShell => {
    const boot = -100_000 * Number(name.slice(1));
    const replies = { "uname -n": name, "systemctl stop": "", "disable": "", "rm -f": "" };
    const fake = fakeShell(name.slice(1), replies);
    return {
      ...fake,
      run: async (script, input) => {
        const login = rig.now + (name === slow ? 2000 : 0);
        const moment = boot + 10 * Number(/until=(\d+)/.exec(script)?.[1] ?? 0);
        await until(() => rig.now >= Math.max(login, moment));
        if (script.includes("systemctl stop hb")) {
          order.push(name);
          rig.sendInput(name, { kind: "leave" });
          await until(() => !rig.daemons.has(name));
        }
        return script === "cat /proc/uptime"
          ? { status: 0, stdout: `${(rig.now - boot) / 1000} 0`, stderr: "" }
          : fake.run(script, input);
      },
    };
  };
  let output: string | undefined;
  const command = hb(rig, asNodeName("n1"), `tool pcs ${line}`, {
    hostname: () => "n1",
    openRootShell: (name) => Promise.resolve(ok(shellOf(asNodeName(name ?? "n1")))),
  }).then((text) => output = text, (error) => output = String(error));
  for (const end = rig.now + 120_000; output === undefined && rig.now < end;) {
    await new Promise((resolve) => setTimeout(resolve));
    if (waiting.size === 0) continue;
    rig.until(() => {
      running().forEach((one) => seen.add(one));
      return waiting.values().some((isDue) => isDue());
    }, 120_000);
    for (const [go, isDue] of waiting) if (isDue() && waiting.delete(go)) go();
  }
  assertMatch(output ?? "the command did not end", /^\[0\]/);
  await command;
  assertEquals(running(), []);
  return { order, started: [...seen.difference(before)] };
}

Deno.test("pcs cluster stop --all and destroy --all start nothing on a node with a slow login", async () => {
  for (const line of ["cluster stop --all", "cluster destroy --all"]) {
    for (const nodes of [2, 3]) {
      const rig = Rig.settled({ ...WEB, nodes });
      const [active] = activeOn(rig, "vip");
      const slow = rig.names.findLast((name) => name !== active)!;
      const { order, started } = await stopWithSlowLogin(rig, line, slow);
      assertEquals([started, order.at(-1)], [[], active]);
    }
  }
});

Deno.test("pcs cluster stop --all starts nothing if both nodes are active", async () => {
  for (const slow of ["n1", "n2"]) {
    const rig = Rig.settled({ nodes: 2, groups: ["a: one prefer n1", "b: two prefer n2"] });
    assertEquals(rig.names.map((name) => rig.runsOn(name).length), [1, 1]);
    assertEquals((await stopWithSlowLogin(rig, "cluster stop --all", slow)).started, []);
  }
});
