/** Runs the scripts of `hb deploy` in a real shell. Each node's files are in its own directory. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { rejects } from "node:assert/strict";
import { ok, refuse, shellCommand } from "../../../src/base/mod.ts";
import { isProtected } from "../../../src/cli/deploy/contents.ts";
import { readEntries, withParents } from "../../../src/cli/deploy/file_tree.ts";
import { main } from "../../../src/cli/mod.ts";
import { RootShellHost } from "../../../src/cli/ssh/host.ts";
import type { NodeView, UnitView } from "../../../src/engine/node/mod.ts";
import type { ShellScriptResult } from "../../../src/host/mod.ts";
import { asNodeName, asUnitName, type HealthCheckStatus } from "../../../src/model/mod.ts";
import { TWO_NODES } from "../../support/cluster_config.ts";
import * as views from "../views/status/documents.ts";
import { grant } from "./acl.ts";
import { exitedOutcome, fakeIo } from "./fake_io.ts";

const NODES = [views.n1, views.n2, views.n3];

/** A node's reload and preflight log their calls, and fail if conf/ contains a marked word. */
const logged = (what: string): string => `echo "${what} $(basename "$HOME")" >>"$HOME/../log"
  [ ! -e "$HOME/${what}" ] || ! grep -rh "$(cat "$HOME/${what}")" "$HOME/conf" $(ls -d "$HOME/letsencrypt" 2>/dev/null)`;

async function shell(home: string, script: string, input = ""): Promise<ShellScriptResult> {
  const child = new Deno.Command("sh", {
    args: ["-ec", `input_bytes=${new TextEncoder().encode(input).length}; ${script}`],
    env: { HOME: home, LC_ALL: "C", PATH: `${home}/..:${Deno.env.get("PATH")}` },
    ...{ cwd: home, detached: true, stdin: "piped", stdout: "piped", stderr: "piped" } as const,
  }).spawn();
  const [{ code, stdout, stderr }] = await Promise.all([
    child.output(),
    new Blob([input]).stream().pipeTo(child.stdin),
  ]);
  const decoder = new TextDecoder();
  return { status: code, stdout: decoder.decode(stdout), stderr: decoder.decode(stderr) };
}

class Cluster {
  third: Partial<NodeView> = {};
  from = "n1";
  unreachable = "";
  /** The node whose hb ends abruptly in the reload. */
  killed = "";
  stopped: readonly string[] = [];
  /** The check fails while the service has loaded the word "bad". */
  hasCheck = false;
  /** More lines of cluster.toml, after those of the resource nginx. */
  toml = "";
  agent = 'agent = "lsb:nginx"\npreflight = ["preflight"]';
  members: readonly string[] = ["nginx"];
  exclude: readonly string[] = [];
  /** The status of the units besides nginx. */
  units: () => readonly UnitView[] = () => [];
  /** The daemons' results of the check of nginx. */
  checkOn: (node: string) => HealthCheckStatus | undefined = () => undefined;

  constructor(readonly root: string) {}

  async on(node: string, script: string): Promise<string> {
    const { status, stdout, stderr } = await shell(`${this.root}/${node}`, script);
    assertEquals(status, 0, stderr);
    return stdout;
  }

  files(node: string): Promise<string> {
    return this.on(
      node,
      `find conf tls state -name deployments -prune -o -printf '%p %y %m %l ' \\( -type f -exec cksum {} \\; -o -printf '\\n' \\) |
      sort`,
    );
  }

  /** Deploys from the node `from`. n1 is the active node. `calls` lists preflights and reloads. */
  deploy(...args: readonly string[]): ReturnType<Cluster["hb"]> {
    return this.hb("deploy", ...args);
  }

  async hb(...args: readonly string[]): Promise<{ code: number; calls: string; output: string }> {
    const io = this.#ioOf(this.from);
    await Deno.writeTextFile(`${this.root}/log`, "");
    const code = await main(args, io);
    const calls = (await Deno.readTextFile(`${this.root}/log`)).trim().replaceAll("\n", ", ");
    const output = [...io.printed, ...io.complaints].join("\n").replaceAll(
      `${this.root}/node/`,
      "",
    );
    return { code, calls, output };
  }

  #statusOf(self: string) {
    const places = NODES.map((node) =>
      views.reportOnNode(node, this.stopped.includes(node) ? "stopped" : "started", {
        check: this.checkOn(node),
      })
    );
    const unit = views.unitViewOf([views.resourceViewOf("nginx", "lsb:nginx", places)]);
    return views.statusDocumentOf(
      {
        nodes: [
          views.localNodeView(),
          views.peerView(),
          views.peerView({ name: views.n3, ...this.third }),
        ],
        units: [{ ...unit, holders: [views.n1] }, ...this.units()],
      },
      { madeBy: asNodeName(self) },
    );
  }

  async #run(node: string, script: string, input: string): Promise<ShellScriptResult> {
    const [, call] = /^setsid -w hb (.*)/.exec(script) ?? [];
    if (call !== undefined) {
      const io = this.#ioOf(node, input);
      const status = await main(call.split(" "), io);
      return { status, stdout: io.printed.join("\n"), stderr: io.complaints.join("\n") };
    }
    const stdout =
      { "uname -n": node, "hb status --json": JSON.stringify(this.#statusOf(node)) }[script];
    if (stdout !== undefined) return { status: 0, stdout, stderr: "" };
    const [own, home] = [`${this.root}/node`, `${this.root}/${node}`];
    const [there, stdin] = [script, input].map((text) =>
      text.replaceAll(own, home).replaceAll("/var/lib/hb", `${home}/state`)
    );
    const result = await shell(home, there!, stdin);
    return { ...result, stdout: result.stdout.replaceAll(home, own) };
  }

  #ioOf(self: string, stdin = "") {
    const [own, home] = [`${this.root}/node`, `${this.root}/${self}`];
    return fakeIo({
      status: () => this.#statusOf(self),
      files: { "/dev/stdin": stdin },
      activeConfig: `[cluster]\nname = "shop"\n${TWO_NODES}[[node]]\nname = "n3"
[[group]]\nname = "web"\nmembers = ${JSON.stringify(this.members)}
[[resource]]\nname = "nginx"\n${this.agent}
${
  this.hasCheck
    ? `check = { command = ["/bin/sh", "-c", "! grep -s bad ${home}/loaded"], timeout = "60s" }`
    : ""
}
compare = ["${own}/conf", "${own}/tls/live", "${own}/letsencrypt"]
compare_exclude = ${JSON.stringify(["*.local", `${own}/conf/own`, ...this.exclude])}\n${
  this.toml.replaceAll("HOME", own).replaceAll("SELF", home)
}`,
      changes: {
        hostname: () => self,
        runOperation: async () => {
          if (self === this.killed) throw new Error("killed");
          const script = `cp conf/main loaded; ${logged("reload")}`;
          return exitedOutcome((await shell(home, script)).status);
        },
        runTool: async (argv) => {
          const { status, stdout } = await this.#run(self, shellCommand(argv), "");
          return { status, output: stdout.trim() };
        },
        openRootShell: (node) =>
          Promise.resolve(
            node === this.unreachable ? refuse("no route to host") : ok({
              run: (script, input = "") => this.#run(node ?? self, script, String(input)),
              close: () => Promise.resolve(),
            }),
          ),
      },
    });
  }
}

function test(name: string, play: (cluster: Cluster) => Promise<void>): void {
  Deno.test(`hb deploy ${name}`, async () => {
    const root = await Deno.realPath(await Deno.makeTempDir());
    try {
      await Deno.chmod(root, 0o755);
      await Deno.writeTextFile(`${root}/preflight`, `#!/bin/sh\n${logged("preflight")}`, {
        mode: 0o755,
      });
      await shell(
        root,
        `umask 022; for node in n1 n2 n3; do
          mkdir -p $node/conf $node/tls $node/state; echo old >$node/conf/main; done`,
      );
      await play(new Cluster(root));
    } finally {
      await Deno.remove(root, { recursive: true });
    }
  });
}

const EDIT = `umask 022; echo new >conf/main; mkdir -p conf/sites tls/live; mkdir -m 700 tls/archive
printf '\\0\\377' >"conf/sites/it's \\$a *"; chmod 640 conf/sites/it*; : >conf/empty
echo certificate >tls/archive/1; ln -s ../archive/1 tls/live/cert; ln -s nowhere conf/dangling`;

test("copies files, modes, links and their targets, and ends on the active node", async (c) => {
  await c.on("n1", EDIT);
  const old = await c.files("n2");
  const preview = await c.deploy("nginx", "--dry-run");
  assertMatch(preview.output, /update conf.main \(content\)\n +@@ .*\n +-old\n +\+new\n/);
  assertMatch((await c.deploy("nginx")).output, /no terminal to confirm on; add --yes/);
  assertEquals([preview.code, preview.calls, await c.files("n2")], [0, "preflight n1", old]);
  const order = ", preflight n2, reload n2, preflight n3, reload n3, reload n1";
  for (const heading of [/^Differences on n3/m, /^No differences on n3/m]) {
    const { code, calls, output } = await c.deploy("nginx", "--yes");
    assertEquals([code, calls], [0, `preflight n1${order}`], output);
    assertMatch(output, heading);
    for (const node of ["n2", "n3"]) assertEquals(await c.files(node), await c.files("n1"));
  }
  assertEquals(
    (await c.deploy("nginx", "--yes", "--no-reload")).calls,
    "preflight n1, preflight n2, preflight n3, preflight n1",
  );
});

test("restores a node whose preflight or reload fails, and stops", async (c) => {
  await c.on("n1", `${EDIT}; chmod 750 conf`);
  await c.on("n3", "mkdir -m 710 conf/gone; echo 1 >conf/gone/file; ln -s main conf/empty");
  const old = await c.files("n3");
  const before = await c.files("n2");
  const start = "preflight n1, preflight n2, reload n2, preflight n3";

  await c.on("n3", "echo new >reload");
  const rejected = await c.deploy("nginx", "--yes", "--delete");
  assertEquals(
    [rejected.code, rejected.calls, await c.files("n2"), await c.files("n3")],
    [1, `${start}, reload n3, preflight n3, reload n3, preflight n2, reload n2`, before, old],
    rejected.output,
  );
  assertMatch(rejected.output, /n2: old files\n +n3: old files\n +n1: rejected files/);

  await c.on("n3", "mv reload preflight");
  const { code, calls, output } = await c.deploy("nginx", "--yes", "--delete");
  assertEquals([code, calls, await c.files("n3")], [1, start, old], output);
  assertMatch(output, /n2: new files\n +n3: old files\n +n1: new files, not reloaded$/);
});

test("removes a database's file only after the server has started without it", async (c) => {
  c.agent = 'agent = "systemd:mariadb"';
  const systemctl = `#!/bin/sh
case $* in *CanReload*) echo CanReload=no ;; *Timestamp*) cat "$HOME/started" ;; esac`;
  await Deno.writeTextFile(`${c.root}/systemctl`, systemctl, { mode: 0o755 });
  await c.on("n2", "mkdir conf/tuning; echo 1 >conf/tuning/size");
  await c.on("n1", "date -ud '-1 minute' >started");
  const refused = await c.deploy("nginx", "--yes", "--delete");
  assertEquals([refused.code, await c.on("n2", "cat conf/tuning/size")], [1, "1\n"]);
  assertMatch(refused.output, /Files not tested.* conf\/,.*hb restart nginx/);
  await c.on("n1", "date -u >started");
  const { code, output } = await c.deploy("nginx", "--yes", "--delete");
  assertEquals([code, await c.on("n2", "ls conf")], [0, "main\n"], output);
});

test("changes nothing if this node's preflight fails, or another node is unfit", async (c) => {
  const old = await c.files("n2");
  const refused = async (pattern: RegExp, name = "nginx"): Promise<void> => {
    const { code, calls, output } = await c.deploy(name, "--yes");
    assertEquals([code, calls.includes("reload"), await c.files("n2")], [1, false, old]);
    assertMatch(output, pattern);
  };
  await c.on("n1", `${EDIT}; echo new >preflight`);
  await refused(/n1: the preflight failed with status 1: new\nNothing was changed/);
  await c.on("n3", "mkdir conf/empty");
  await refused(/n3: conf.empty is a directory, but a file on n1/);
  c.unreachable = "n3";
  await refused(/n3: no route to host/);
  await refused(/not a resource with a compare list; try nginx/, "web");
});

test("deletes only on request, and never touches excluded or packaged files", async (c) => {
  await c.on("n1", "cd conf; echo 1 | tee a.local own; ln -s own alias; ln -s /usr/bin/env module");
  await c.on(
    "n2",
    `mkdir conf/old elsewhere; echo 2 | tee conf/own conf/b.local conf/old/file elsewhere/file
    ln -s ../elsewhere conf/link`,
  );
  const listing = () => c.on("n2", "echo conf/* elsewhere/* $(cat conf/own)");
  const { output } = await c.deploy("nginx", "--yes");
  assertMatch(output, /keep conf.old.file \(--delete would remove it\)/);
  const kept = "conf/main conf/module";
  assertEquals(
    await listing(),
    `conf/alias conf/b.local conf/link ${kept} conf/old conf/own elsewhere/file 2\n`,
  );
  await c.deploy("nginx", "--yes", "--delete");
  assertEquals(await listing(), `conf/alias conf/b.local ${kept} conf/own elsewhere/file 2\n`);
});

test("skips a witness, a banned node and an offline node, and reports the last", async (c) => {
  const old = await c.files("n3");
  await c.on("n1", EDIT);
  [c.unreachable, c.stopped] = ["n3", ["n3"]];
  const readiness = { verified: true, failed: [], inconclusive: [], excluded: [asUnitName("web")] };
  const offline = { standing: "offline", because: "silent" } as const;
  for (
    const [third, status] of [[{ witness: true }, 0], [{ readiness }, 0], [offline, 1]] as const
  ) {
    c.third = third;
    const { code, calls, output } = await c.deploy("nginx", "--yes");
    assertEquals(
      [code, calls.endsWith("reload n1"), await c.files("n3")],
      [status, true, old],
      output,
    );
    assertEquals(output.includes("n3: offline, not changed"), status === 1);
  }
});

test("leaves shared storage alone, and does not reload where it is absent", async (c) => {
  c.members = ["disk", "nginx"];
  c.toml = `[[resource]]\nname = "disk"\nagent = "ocf:heartbeat:Filesystem"
params = { device = "/dev/sdb", directory = "HOME/conf/data", fstype = "xfs" }`;
  await c.on("n1", "echo new >conf/main; mkdir conf/data; echo 1 >conf/data/table");
  await c.on("n2", "echo new >preflight");
  c.stopped = ["n2", "n3"];
  const { code, calls, output } = await c.deploy("nginx", "--yes");
  assertEquals([code, calls.includes("reload n2")], [0, false], output);
  assertMatch(output, /n2: new files, untested/);
  assertEquals(await c.on("n2", "echo conf/*; cat conf/main"), "conf/main\nnew\n");
});

test("keeps the old files of a node whose hb is killed", async (c) => {
  const old = await c.files("n2");
  await c.on("n1", EDIT);
  c.killed = "n2";
  assertMatch((await c.deploy("nginx", "--yes")).output, /n2: unknown.*\n +n3: old files/);
  assertMatch((await c.deploy("nginx", "--yes")).output, /n2: another hb deploy .*\/restore\n/);
  assertEquals(await c.on("n2", "cat conf/main; sh state/deploy/restore"), "new\n");
  assertEquals(await c.files("n2"), old);
});

/** Kills n2's hb after it has replaced the files. */
async function interrupt(c: Cluster): Promise<void> {
  c.third = { witness: true };
  await c.on("n1", "echo 1 | tee conf/key conf/cert");
  await c.deploy("nginx", "--yes");
  await c.on("n1", "echo 2 | tee conf/key conf/cert");
  c.killed = "n2";
  await c.deploy("nginx", "--yes");
  c.killed = "";
}

test("restores nothing after a later edit, and then accepts a deployment", async (c) => {
  await interrupt(c);
  await c.on("n2", "echo later >conf/cert");
  const output = await c.on("n2", "! sh state/deploy/restore 2>&1; cat conf/key conf/cert");
  assertMatch(output, /conf.cert was edited[^]*\n2\nlater\n$/);
  c.from = "n2";
  assertEquals((await c.deploy("nginx", "--yes", "--force")).code, 0);
  assertEquals(await c.on("n1", "cat conf/cert"), "later\n");
});

test("completes a deployment that a power loss has interrupted", async (c) => {
  await interrupt(c);
  await c.on("n2", "mv conf/key conf/.hb-deploy-0; echo 1 >conf/key; echo 0 >state/deploy/boot");
  await c.on("n1", "echo 3 >conf/cert");
  const interrupted = await c.files("n2");
  assertNotMatch((await c.deploy("nginx", "--dry-run")).output, /conflict|keep|Cannot/);
  assertEquals(await c.files("n2"), interrupted);
  const { code, output } = await c.deploy("nginx", "--yes", "--delete");
  assertEquals([code, await c.files("n2")], [0, await c.files("n1")], output);
  assertEquals(await c.on("n2", "cat $(find state -name cert) | sort"), "1\n2\n");
});

test("can undo a deployment that it has completed after a power loss", async (c) => {
  await interrupt(c);
  await c.on("n2", "echo 0 >state/deploy/boot");
  await c.deploy("nginx", "--yes");
  await c.deploy("nginx", "--yes", "--undo");
  for (const node of ["n1", "n2"]) assertEquals(await c.on(node, "cat conf/key"), "1\n");
});

test("keeps a file that was edited while the node tried it, and restores the others", async (c) => {
  await c.on("n1", "echo new | tee conf/main conf/site");
  await c.on("n1", `echo 'case $HOME in */n2) echo late >conf/main; exit 1; esac' >../preflight`);
  assertMatch((await c.deploy("nginx", "--yes")).output, /conf.main was edited/);
  assertEquals(await c.on("n2", "cat conf/* $(find state -name main)"), "late\nold\n");
});

test("prints no secret", async (c) => {
  const lines = [
    "stats auth admin:hush1",
    "user admin insecure-password hush2",
    'proxy_set_header Authorization "Basic hush3";',
    'set $api_key "hush4";',
    "proxy_pass http://user:hush5@app;",
    "alice:$apr1$hush6",
    "bob:$6$salt$hushhushhushhushhushhush",
    "proxy_pass https://hooks.example.org/hush;",
    "requirepass hush7",
    '"hush0123456789abcdef0123" client;',
  ];
  const visible = [
    "proxy_pass http://app/api/;",
    "return 301 https://$host$request_uri;",
    "rewrite ^/a(.*) https://$host/$1$is_args$args;",
    "ssl_certificate_key /etc/tls/www.key;",
  ];
  await Deno.writeTextFile(`${c.root}/n1/conf/main`, [...lines, ...visible].join("\n"));
  await c.on(
    "n1",
    `umask 022; cd conf; mkdir -m 750 closed; echo hush | tee closed/file private users.key was
    chmod 640 private; printf '%s\\n' '-----BEGIN EC PRIVATE KEY-----' hush >site.pem`,
  );
  await c.on("n2", "echo hush >conf/was; chmod 600 conf/was");
  await c.on("n1", "echo public >conf/was");
  const { output } = await c.deploy("nginx", "--dry-run");
  assert(!output.includes("hush"), output);
  for (const line of visible) assert(output.includes(`+${line}\n`), output);
});

test("writes nothing through a directory that became a link after the comparison", async (c) => {
  await c.on("n1", "mkdir -m 777 conf/sites; echo new >conf/sites/file");
  await c.on("n3", "mkdir conf/sites; mkdir -m 700 tls/private; echo own >tls/private/file");
  // The first preflight runs after the comparison.
  await c.on(
    "n1",
    `echo 'cd ${c.root}/n3/conf; rmdir sites && ln -s ../tls/private sites; :' >../preflight`,
  );
  const { code, output } = await c.deploy("nginx", "--yes");
  assertEquals(await c.on("n3", "stat -c %a tls/private; cat tls/private/*"), "700\nown\n");
  assertEquals(code, 1, output);
});

test("keeps the backup of a file whose directory has vanished", async (c) => {
  await c.on(
    "n1",
    `echo new >conf/main; echo 'case $HOME in */n2) rm -r "$HOME/conf"; exit 1; esac' >../preflight`,
  );
  assertEquals((await c.deploy("nginx", "--yes")).code, 1);
  assertEquals(await c.on("n2", "cat state/deploy/old/*"), "old\n");
});

const everywhere = async (c: Cluster, script: string): Promise<string> =>
  (await Promise.all(NODES.map((node) => c.on(node, `echo $(${script})`)))).join("").trim()
    .replaceAll("\n", ", ");

test("stops at a standby whose check newly fails, but repairs a failing site", async (c) => {
  c.hasCheck = true;
  await everywhere(c, "cp conf/main loaded");
  await c.on("n1", "echo bad >conf/main");
  const { code, calls, output } = await c.deploy("nginx", "--yes");
  assertEquals([code, /reload n[13]/.test(calls)], [1, false], output);
  assertEquals(await everywhere(c, "cat conf/main loaded"), "bad old, old old, old old");
  await everywhere(c, "echo bad >loaded");
  for (const word of ["bad2", "good"]) {
    await c.on("n1", `echo ${word} >conf/main`);
    assertEquals((await c.deploy("nginx", "--yes")).code, 0);
    assertEquals(await everywhere(c, "cat loaded"), `${word}, ${word}, ${word}`);
  }
});

test("restores all nodes, and saves the edit, if only the active node can run the check", async (c) => {
  [c.hasCheck, c.stopped] = [true, ["n2", "n3"]];
  await c.deploy("nginx", "--yes", "--no-reload");
  await c.on("n1", "echo bad | tee conf/main conf/site");
  const { code, output } = await c.deploy("nginx", "--yes");
  assertEquals([code, await everywhere(c, "cat conf/*")], [1, "old, old, old"], output);
  const saved = "cat loaded $(find state/deployments/nginx/replaced -type f ! -name reapply)";
  assertEquals(await c.on("n1", saved), "old\nbad\nbad\n");
});

test("keeps a newer file unless forced, saves a private copy, and can undo", async (c) => {
  c.third = { witness: true };
  await c.deploy("nginx", "--yes");
  await c.on("n2", "echo theirs >conf/main");
  await c.on("n1", "mkdir conf/tls; echo renewed >conf/tls/cert");
  const { code, output } = await c.deploy("nginx", "--yes");
  assertMatch(output, /Newer files on n2: conf.main/);
  assertEquals([code, await c.on("n2", "cat conf/main conf/tls/*")], [1, "theirs\nrenewed\n"]);
  assertEquals((await c.deploy("nginx", "--yes", "--force")).code, 0);
  const copies = "cat conf/main $(find state -name main); find state/* -perm /077";
  assertEquals(await c.on("n2", copies), "old\ntheirs\n");
  c.from = "n2";
  await c.on("n1", "echo later >conf/main");
  assertMatch((await c.deploy("nginx", "--yes", "--undo")).output, /on n1: conf.main.*\nNothing/);
  await c.deploy("nginx", "--yes", "--undo", "--force");
  await c.deploy("nginx", "--yes", "--undo");
  assertEquals(await everywhere(c, "ls conf; cat conf/main"), "main theirs, main theirs, main old");
  assertMatch((await c.deploy("nginx", "--yes", "--undo")).output, /cannot be undone/);
});

test("tests its own files again only if they have changed, and tells the daemon", async (c) => {
  c.third = { witness: true };
  await c.deploy("nginx", "--yes");
  assertEquals(await c.on("n2", "ls state/deployments/nginx/tested | wc -l"), "1\n");
  await c.on("n1", `echo 'echo "$HOME" >>${c.root}/log; touch "$HOME/conf/new"' >../preflight`);
  await c.on("n2", "rm state/deployments/nginx/tested");
  assertEquals((await c.deploy("nginx", "--yes")).calls.match(/\/n1/g)?.length, 2);
  assertNotMatch(await c.on("n2", "ls state/deployments/nginx"), /tested/);
});

test("does not replace a file that was edited after the comparison", async (c) => {
  await c.on("n1", `echo new >conf/main; echo 'echo late >${c.root}/n2/conf/main' >../preflight`);
  assertEquals((await c.deploy("nginx", "--yes")).code, 1);
  assertEquals(await c.on("n2", "cat conf/main"), "late\n");
});

test("sets a rejected edit aside without a reload, and prints how to get it back", async (c) => {
  c.third = { witness: true };
  c.stopped = ["n1"];
  await c.on("n1", "mkdir tls/live; echo 1 >conf/retired");
  await c.deploy("nginx", "--yes");
  const old = await c.files("n1");
  await c.on("n1", `${EDIT}; rm conf/retired`);
  const edited = await c.files("n1");
  await c.on("n2", "echo new >reload");
  const { code, calls, output } = await c.deploy("nginx", "--yes", "--delete");
  assertEquals([code, calls.includes("reload n1")], [1, false], output);
  assertEquals(await c.on("n1", "echo conf/* tls/live/*"), "conf/main conf/retired tls/live/*\n");
  assertEquals([await c.on("n1", "cat conf/main"), await c.files("n2")], ["old\n", old]);
  await c.on("n1", "echo later work >conf/main");
  await c.on("n1", /get them back, run: (.*)/.exec(output)![1]!.replace("/var/lib/hb", "state"));
  assertEquals(await c.files("n1"), edited);
  assertEquals(await c.on("n1", "grep -rhx 'later work' state || :"), "later work\n");
});

test("keeps a rejected edit that the clients' server may have loaded", async (c) => {
  c.third = { witness: true };
  await c.deploy("nginx", "--yes");
  await c.on("n1", "echo new >conf/main");
  await c.on("n2", "echo new >reload");
  const { output } = await c.deploy("nginx", "--yes");
  assertEquals(await everywhere(c, "cat conf/main"), "new, old, old");
  assertMatch(output, /n1: rejected files/);
});

test("keeps the edit if the service cannot reload the old files either", async (c) => {
  c.third = { witness: true };
  await c.deploy("nginx", "--yes");
  await everywhere(c, "echo . >reload");
  await c.on("n1", "echo new >conf/main");
  for (c.stopped of [[], ["n2"]]) {
    const { code, output } = await c.deploy("nginx", "--yes");
    assertEquals([code, await c.on("n1", "cat conf/main")], [1, "new\n"], output);
  }
});

test("changes no node if two nodes have changed the same file", async (c) => {
  await c.deploy("nginx", "--yes");
  await c.on("n1", "echo ours >conf/main");
  await c.on("n3", "echo theirs >conf/main");
  const { code, calls, output } = await c.deploy("nginx", "--yes");
  assertMatch(output, /Conflicting changes on n1 and n3: conf.main.*\nNothing was changed/);
  const files = await everywhere(c, "cat conf/main");
  assertEquals([code, calls, files], [1, "preflight n1", "ours, old, theirs"]);
  assertEquals((await c.deploy("nginx", "--dry-run")).code, 0);
});

test("deletes old copies, but never one that no other node had", async (c) => {
  c.third = { witness: true };
  await c.on("n2", "echo only here >conf/main");
  assertMatch((await c.deploy("nginx", "--yes")).output, /replaced files stay in .* until you/);
  for (const version of [1, 2, 3, 4, 5, 6]) {
    await c.on("n1", `echo ${version} >conf/main`);
    assertNotMatch((await c.deploy("nginx", "--yes")).output, /replaced files stay/);
  }
  assertEquals(
    await c.on("n2", "echo $(cat $(find state -name main | sort))"),
    "only here 1 2 3 4 5\n",
  );
});

test("skips and names the leftovers that no server would load", async (c) => {
  await c.on("n1", "cd conf; mkdir a.d; touch main.rpmnew .main.swp a.d/site~");
  await c.on("n1", "mkdir -p letsencrypt/accounts/acme-staging-v02 letsencrypt/accounts/acme-v02");
  const { output } = await c.deploy("nginx", "--yes");
  assertMatch(output, /Skipping leftovers .*main\.rpmnew/);
  assertEquals(await c.on("n2", "ls letsencrypt/accounts"), "acme-v02\n");
  assertEquals(await c.on("n2", "find conf -type f | sort"), "conf/a.d/site~\nconf/main\n");
});

test("refuses a copy or an undo that more users could read, until the remedy", async (c) => {
  await c.on("n1", EDIT);
  for (const flags of [[], ["--undo"]]) {
    await c.on("n1", "chmod 700 tls; chmod 755 tls/archive; echo again >>tls/archive/1");
    if (flags.length > 0) {
      assertEquals((await c.deploy("nginx", "--yes")).code, 0);
      await c.on("n2", "chmod 755 tls");
    }
    const old = await c.files("n2");
    const { code, output } = await c.deploy("nginx", "--yes", ...flags);
    assertEquals([code, await c.files("n2")], [1, old], output);
    assertMatch(output, /n2: every user could read tls\/archive\/1, .* n2: chmod 700 tls/);
    for (const node of ["n2", "n3"]) await c.on(node, "chmod 700 tls");
    assertEquals((await c.deploy("nginx", "--yes", ...flags)).code, 0);
  }
});

const ARCHIVE = "letsencrypt/archive/www";

/** Adds these versions as certbot does, and links the last one. */
const renew = (
  ...versions: readonly number[]
): string => `mkdir -p ${ARCHIVE} letsencrypt/live/www; for kind in cert privkey; do
  for n in ${versions.join(" ")}; do echo "$kind $n of \${HOME##*/}" >${ARCHIVE}/$kind$n.pem; done
  ln -sf ../../archive/www/$kind$n.pem letsencrypt/live/www/$kind.pem; done`;

const certificatesOn = async (c: Cluster, node: string): Promise<string> =>
  (await c.on(node, `cd ${ARCHIVE}; echo $(ls -v cert*) $(cat ../../live/www/cert.pem)`)).trim();

test("leaves no rejected edit for certbot's hook to reload", async (c) => {
  const reload = async (): Promise<string> => {
    const { code, calls } = await c.hb("reload", "nginx");
    return `${code} ${calls.includes("reload")}`;
  };
  c.third = { witness: true };
  await c.deploy("nginx", "--yes");
  await c.on("n2", "echo new >reload");
  for (const end of ["a correction", "a deployment"]) {
    await c.on("n1", `echo new >conf/main; echo 1 >conf/harmless; ${renew(1)}`);
    assertMatch((await c.deploy("nginx", "--yes")).output, /n1: rejected files/);
    assertEquals(await reload(), "1 false");
    if (end === "a correction") await c.on("n1", "echo corrected >conf/main");
    else await c.on("n2", "rm reload").then(() => c.deploy("nginx", "--yes"));
    assertEquals(await reload(), "0 true", end);
  }
  await c.on("n1", "echo new >preflight");
  assertEquals([(await c.deploy("nginx", "--yes")).code, await reload()], [1, "1 false"]);
});

test("lets certbot's hook load a renewal that a broken standby has rejected", async (c) => {
  c.third = { witness: true };
  await c.deploy("nginx", "--yes");
  await c.on("n1", renew(1));
  await c.on("n2", "echo cert 1 >reload");
  assertMatch((await c.deploy("nginx", "--yes")).output, /n1: rejected files/);
  assertEquals((await c.hb("reload", "nginx")).code, 0);
});

test("copies certbot's old versions, but records only those that an undo needs", async (c) => {
  c.third = { witness: true };
  const recorded = () =>
    c.on("n2", "echo $(grep -o 'cert[0-9]*.pem\":' state/deployments/nginx/record.json | sort -u)");
  const deploy = async (...flags: readonly string[]): Promise<void> => {
    const { code, output } = await c.deploy("nginx", "--yes", ...flags);
    assertEquals(code, 0, output);
  };
  await c.on("n1", renew(1, 2, 3));
  await deploy();
  assertEquals(await certificatesOn(c, "n2"), "cert1.pem cert2.pem cert3.pem cert 3 of n1");
  assertEquals(await recorded(), 'cert.pem": cert3.pem":\n');
  for (const version of [4, 5]) {
    await c.on("n1", renew(version));
    await deploy();
  }
  await deploy("--undo");
  await deploy("--undo");
  assertEquals(await certificatesOn(c, "n2"), "cert1.pem cert2.pem cert3.pem cert 3 of n1");
  await c.on("n1", `${renew(4)}; chmod 600 ${ARCHIVE}/privkey1.pem`);
  for (const edit of [0, 1, 2, 3, 4, 5]) {
    await c.on("n1", `echo ${edit} >conf/main`);
    await deploy();
  }
  assertNotMatch(await recorded(), /cert3/);
  assertEquals(await c.on("n2", `stat -c %a ${ARCHIVE}/privkey1.pem`), "600\n");
});

test("deletes pruned versions on request, but neither restores them nor deletes later ones", async (c) => {
  c.third = { witness: true };
  await c.on("n1", renew(1, 2, 3));
  await c.deploy("nginx", "--yes");
  await c.on("n2", `${renew(4, 5)}; rm ${ARCHIVE}/*1.pem`);
  await c.deploy("nginx", "--yes", "--delete");
  assertEquals(
    await certificatesOn(c, "n2"),
    "cert2.pem cert3.pem cert4.pem cert5.pem cert 5 of n2",
  );
  c.from = "n2";
  assertMatch((await c.deploy("nginx", "--yes")).output, /keep .*cert1.pem \(--delete/);
  assertMatch(await certificatesOn(c, "n1"), /^cert1.pem .* cert4.pem cert5.pem cert 5 of n2/);
  await c.on("n2", `rm ${ARCHIVE}/*3.pem`);
  assertNotMatch((await c.deploy("nginx", "--yes", "--delete")).output, /replaced files stay/);
  assertEquals(await certificatesOn(c, "n1"), "cert2.pem cert4.pem cert5.pem cert 5 of n2");
  await c.on("n2", "rm -r letsencrypt/*/www");
  await c.deploy("nginx", "--yes", "--delete");
  assertEquals(await c.on("n1", "find letsencrypt -mindepth 2"), "");
});

test("neither spreads nor hides the versions of a certificate that was deleted and issued again", async (c) => {
  c.third = { witness: true };
  await c.on("n1", renew(1, 2, 3));
  await c.deploy("nginx", "--yes");
  await c.on("n2", `rm ${ARCHIVE}/*; ${renew(1)}`);
  for (const from of ["n1", "n2", "n1"]) {
    c.from = from;
    const { output } = await c.deploy("nginx", "--yes");
    assertEquals(await certificatesOn(c, "n2"), "cert1.pem cert 1 of n2");
    if (from === "n2") assertMatch(output, /keep .*cert2.pem \(--delete/);
  }
  c.from = "n2";
  await c.deploy("nginx", "--yes", "--delete");
  assertEquals(await certificatesOn(c, "n1"), "cert1.pem cert 1 of n2");
});

test("copies certbot's old versions from behind a link", async (c) => {
  c.third = { witness: true };
  await c.on("n1", `mkdir tls/certbot; ln -s tls/certbot letsencrypt; ${renew(1, 2)}`);
  await c.deploy("nginx", "--yes");
  assertEquals(await certificatesOn(c, "n2"), "cert1.pem cert2.pem cert 2 of n1");
});

test("counts the changes beyond a screenful, except in a dry run", async (c) => {
  c.third = { witness: true };
  await c.on("n1", "echo new >conf/main; cd conf; touch $(seq 40)");
  assertEquals((await c.deploy("nginx", "--dry-run")).output.match(/create conf/g)?.length, 40);
  const { output } = await c.deploy("nginx", "--yes");
  assertMatch(output, /on n2\n +update conf.main[^]*\n +create 11 more/);
  assertEquals(await c.files("n2"), await c.files("n1"));
});

test("reads a file in bulk only if no other user can redirect its path", async (c) => {
  await c.on("n1", "cd conf; mkdir -m 755 a; mkdir -m 775 b; mkdir -m 1777 c; touch a/f b/f c/f");
  const run = (script: string, input?: unknown) => shell(c.root, script, String(input ?? ""));
  const host = new RootShellHost(views.n1, { run, close: () => Promise.resolve() });
  const paths = ["a", "b", "c"].map((name) => `${c.root}/n1/conf/${name}/f`);
  const found = await readEntries(host, withParents(paths));
  const protectedIf = (foreign: RegExp): readonly boolean[] => {
    const entries = new Map([...found].map(([path, entry]) => {
      return [path, { ...entry, owner: foreign.test(path) ? "web:web" : "root:root" }];
    }));
    return paths.map((path) => isProtected(path, entries));
  };
  assertEquals(protectedIf(/^$/), [true, false, true]);
  assertEquals(protectedIf(/\/f$/), [true, false, false]);
  assertEquals(protectedIf(/\/n1$/), [false, false, false]);
});

test("takes only a missing file for missing, and no other error of its path", async (c) => {
  await c.on("n1", "ln -s loop conf/loop");
  const run = (script: string, input?: unknown) => shell(c.root, script, String(input ?? ""));
  const host = new RootShellHost(views.n1, { run, close: () => Promise.resolve() });
  const read = (...names: string[]) =>
    readEntries(host, names.map((name) => `${c.root}/n1/conf/${name}`));
  assertEquals((await read("gone", "main/below", "loop/below")).size, 0);
  await rejects(read("x".repeat(300)), /File name too long/);
});

test("passes over a compared path that this node lacks, or that all nodes lack", async (c) => {
  await c.on("n1", "echo new >conf/main");
  await c.on("n2", renew(1, 2));
  const { code, output } = await c.deploy("nginx", "--yes", "--delete");
  assertEquals([code, await everywhere(c, "cat conf/main")], [0, "new, new, new"], output);
  assertNotMatch(output, /Warning|keep/);
  assertEquals(await certificatesOn(c, "n2"), "cert1.pem cert2.pem cert 2 of n2");
});

test("refuses to copy an old version whose ACL denies a user", async (c) => {
  await c.on("n1", renew(1, 2));
  const key = `${c.root}/n1/${ARCHIVE}/privkey1.pem`;
  grant(key, "access");
  // The mask then denies the named user, whom the copy would count among the others.
  await Deno.chmod(key, 0o614);
  const { code, output } = await c.deploy("nginx", "--yes");
  assertEquals(code, 1, output);
  assertMatch(output, /Wider access on n2: .*privkey1.pem/);
});

test("gives a new file its directory's default ACL, if the original has an ACL", async (c) => {
  c.third = { witness: true };
  await c.on("n1", "echo 1 >conf/plain; chmod 640 conf/plain");
  for (const node of NODES) grant(`${c.root}/${node}/conf`, "default");
  await c.on("n1", "mkdir conf/sub; echo 1 | tee conf/users conf/sub/users");
  const withAcl = () => c.on("n2", "echo $(ls -l conf/* | grep '^-.........+' | sed 's/.* //')");
  const { code, output } = await c.deploy("nginx", "--yes");
  assertEquals([code, await withAcl()], [0, "conf/users users\n"], output);
  assertEquals(await c.files("n2"), await c.files("n1"));
  await c.on("n1", "rm conf/users conf/plain");
  await c.deploy("nginx", "--yes", "--delete");
  await c.deploy("nginx", "--yes", "--undo");
  assertEquals(
    [await withAcl(), await c.on("n2", "cat conf/plain")],
    ["conf/users users\n", "1\n"],
  );
});

test("sets a rejected edit aside, but not a renewal, which certbot would not repeat", async (c) => {
  [c.third, c.stopped] = [{ witness: true }, ["n1"]];
  await c.on("n1", renew(1));
  await c.deploy("nginx", "--yes");
  await c.on("n1", `${renew(2)}; echo new >conf/main`);
  await c.on("n2", "echo new >reload");
  await c.deploy("nginx", "--yes");
  assertEquals(await c.on("n1", "cat conf/main"), "old\n");
  assertEquals(await certificatesOn(c, "n1"), "cert1.pem cert2.pem cert 2 of n1");
  assertEquals(await certificatesOn(c, "n2"), "cert1.pem cert 1 of n1");
});

test("keeps the copy of a renewal that a hook has made", async (c) => {
  [c.third, c.stopped] = [{ witness: true }, ["n1"]];
  const join = (at: number) =>
    `echo data${at} >>${ARCHIVE}/cert${at}.pem; cat ${ARCHIVE}/*${at}.pem >conf/site.pem`;
  await c.on("n1", `${renew(1)}; ${join(1)}`);
  await c.deploy("nginx", "--yes");
  await c.on("n1", `${renew(2)}; ${join(2)}; echo new >conf/main`);
  await c.on("n2", "echo new >reload");
  await c.deploy("nginx", "--yes");
  assertEquals(await c.on("n1", "cat conf/main; grep data conf/site.pem"), "old\ndata2\n");
});

test("undoes a renewal with every later version, which certbot would link again", async (c) => {
  c.third = { witness: true };
  await c.on("n1", renew(1));
  await c.deploy("nginx", "--yes");
  await c.on("n1", renew(2, 3));
  await c.deploy("nginx", "--yes");
  await c.on("n2", `mv ${ARCHIVE}/privkey1.pem .`);
  const renewed = await c.files("n1");
  assertMatch((await c.deploy("nginx", "--yes", "--undo")).output, /n2: .*privkey1.pem.*\nNothing/);
  assertEquals(await c.files("n1"), renewed);
  await c.on("n2", `mv privkey1.pem ${ARCHIVE}`);
  const { code, output } = await c.deploy("nginx", "--yes", "--undo");
  assertEquals(code, 0, output);
  for (const node of ["n1", "n2"]) {
    assertEquals(await certificatesOn(c, node), "cert1.pem cert 1 of n1");
  }
});

test("an undo keeps the key that it removes from every node, however many deployments follow", async (c) => {
  c.third = { witness: true };
  await c.on("n1", "mkdir -p letsencrypt/live letsencrypt/archive");
  await c.deploy("nginx", "--yes");
  await c.on("n1", renew(1));
  await c.deploy("nginx", "--yes");
  assertEquals((await c.deploy("nginx", "--yes", "--undo")).code, 0);
  assertEquals(await c.on("n1", "find letsencrypt -name '*.pem'"), "");
  // These stand for the copies of five more deployments.
  await c.on("n1", "cd state/deployments/nginx/replaced; mkdir 91 92 93 94 95");
  await c.on("n1", "echo new >conf/main");
  assertEquals((await c.deploy("nginx", "--yes")).code, 0);
  assertEquals(await c.on("n1", "find state -name 'privkey*' -exec cat {} +"), "privkey 1 of n1\n");
});

test("undoes a renewal's links that hb does not deploy", async (c) => {
  c.third = { witness: true };
  c.exclude = ["cert.pem"];
  await c.on("n1", renew(1));
  await c.deploy("nginx", "--yes");
  await c.on("n1", renew(2));
  await c.deploy("nginx", "--yes");
  assertEquals((await c.deploy("nginx", "--yes", "--undo")).code, 0);
  assertEquals(await certificatesOn(c, "n1"), "cert1.pem cert 1 of n1");
});

test("undoes a first deployment that changes a link whose content was equal", async (c) => {
  c.third = { witness: true };
  const hash = (await c.on("n1", "sha256sum <conf/main")).slice(0, 64);
  for (const [node, peer] of [["n1", "n2"], ["n2", "n1"]] as const) {
    const saved = JSON.stringify({
      ...{ format: 1, received: {}, selection: [[], []] },
      hashes: [[`${c.root}/node/conf/link`, hash]],
    });
    await c.on(
      node,
      `ln -s main conf/link; mkdir -p state/deployments/nginx/shared
      echo '${saved}' >state/deployments/nginx/shared/${peer}.json`,
    );
  }
  await c.on("n1", "echo new >conf/next; ln -sf next conf/link");
  await c.deploy("nginx", "--yes");
  const { code, output } = await c.deploy("nginx", "--yes", "--undo");
  assertEquals([code, await c.on("n1", "cat conf/link")], [0, "old\n"], output);
});

const ADDRESS =
  `[[resource]]\nname = "vip6"\nagent = "hb:vip"\nparams = { address = "2001:db8::1/64" }
check = { command = ["/bin/sh", "-c", "! grep -s bad SELF/loaded"], timeout = "60s" }`;

test("rejects an edit that fails only the check of a virtual IP, unless that failed before", async (c) => {
  c.third = { witness: true };
  c.members = ["nginx", "vip6"];
  c.toml = ADDRESS;
  await c.on("n1", "echo bad >conf/main");
  const { code, output } = await c.deploy("nginx", "--yes");
  assertEquals([code, await c.on("n2", "cat conf/main loaded")], [1, "old\nold\n"], output);
  assertMatch(output, /n2: the health check of vip6 passed before the reload, but no longer/);
  await everywhere(c, "echo bad >loaded");
  assertEquals((await c.deploy("nginx", "--yes")).code, 0);
});

test("ignores the check of a virtual IP that the administrator has stopped", async (c) => {
  c.third = { witness: true };
  c.members = ["nginx", "vip6"];
  c.toml = ADDRESS;
  const address = views.unitViewOf([views.resourceViewOf("vip6", "hb:vip", [])]);
  c.units = () => [{ ...address, name: asUnitName("blog"), targetRole: "stopped" }];
  await c.on("n1", "echo bad >conf/main");
  const { code, output } = await c.deploy("nginx", "--yes");
  assertEquals(code, 0, output);
});

test("prints the command that accepts a login on a virtual IP", async (c) => {
  c.third = { witness: true };
  await everywhere(c, "cp conf/main loaded");
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, async () => {
    const loaded = await Deno.readTextFile(`${c.root}/n2/loaded`);
    return new Response("", { status: loaded === "login\n" ? 401 : 200 });
  });
  try {
    c.members = ["nginx", "vip6"];
    c.toml = ADDRESS.replace(/command = .*\]/, `http = "http://127.0.0.1:${server.addr.port}/"`);
    await c.on("n1", "echo login >conf/main");
    assertMatch((await c.deploy("nginx", "--yes")).output, /hb set resource.vip6.check.status/);
  } finally {
    await server.shutdown();
  }
});

interface Move {
  /** The word that n1 deploys. A server that has loaded "bad" fails only on the virtual IP. */
  readonly edit: string;
  /** The virtual IP leaves n1 for n2 when this node reloads. */
  readonly at: string;
  /** The virtual IP is back on n1 after the deployment's checks. */
  readonly returns?: boolean;
  /** The check failed on this node before the deployment. */
  readonly failing?: string;
  /** The deployment repairs that check on loopback. */
  readonly repairs?: boolean;
  /** The virtual IP refuses requests from other nodes. */
  readonly isPrivate?: boolean;
}

/** The server stands for loopback during the steps, and for the virtual IP after the last one. */
async function deployDuringMove(c: Cluster, move: Move) {
  const { edit, at, returns, failing, repairs, isPrivate } = move;
  const read = (path: string): string => Deno.readTextFileSync(`${c.root}/${path}`);
  const hasMoved = (): boolean => read("log").includes(`reload ${at}`);
  const isBad = (node: string): boolean => node === failing || read(`${node}/loaded`) === "bad\n";
  const holder = (): string => hasMoved() && !returns ? "n2" : "n1";
  c.third = { witness: true };
  await c.deploy("nginx", "--yes", "--no-reload");
  const record = (node: string): string => read(`${node}/state/deployments/nginx/record.json`);
  const first = { n1: record("n1"), n2: record("n2") };
  const isDone = (node: "n1" | "n2"): boolean => record(node) !== first[node];
  const fails = (): boolean =>
    isDone("n1") ? isPrivate || isBad(holder()) : !isDone("n2") && failing === "n2" && !repairs;
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => new Response("", { status: fails() ? 500 : 200 }),
  );
  c.members = ["nginx", "vip6"];
  c.toml = `check = { http = "http://localhost:${server.addr.port}/", timeout = "60s" }
${ADDRESS.replace(/check = .*/, "")}`;
  c.checkOn = (node) => {
    const fails = node === failing || (node === holder() && isBad(node));
    return { name: "", state: fails ? "failing" : "passing", detail: fails ? "status 500" : "" };
  };
  c.units = () => {
    const history = [views.operationEntry({ wall: hasMoved() ? 2000 : 1000 })];
    const report = views.reportOnNode(asNodeName(holder()), "started", { history });
    const unit = views.unitViewOf([views.resourceViewOf("vip6", "hb:vip", [report])]);
    return [{ ...unit, name: asUnitName("address") }];
  };
  try {
    await everywhere(c, "cp conf/main loaded");
    await c.on("n1", `echo ${edit} >conf/main`);
    return await c.deploy("nginx", "--yes");
  } finally {
    await server.shutdown();
  }
}

for (
  const [name, move] of Object.entries<Move>({
    "moves away from the last node": { edit: "bad", at: "n1" },
    "moves before the last node's turn": { edit: "bad", at: "n2" },
    "moves away and returns": { edit: "bad", at: "n1", returns: true },
    "moves to a node that it has repaired": { edit: "bad", at: "n1", failing: "n2", repairs: true },
  })
) {
  test(`rejects an edit that fails on a virtual IP that ${name}`, async (c) => {
    const { code, output } = await deployDuringMove(c, move);
    const files = await everywhere(c, "cat conf/main loaded");
    assertEquals([code, files], [1, "old old, old old, old old"], output);
    assertMatch(output, /vip6 has moved.* no longer does: status 500[^]*Your edits are in/);
  });
}

for (
  const [name, move] of Object.entries<Move>({
    "for another reason": { edit: "new", at: "n1" },
    "and refuses other nodes": { edit: "new", at: "n1", isPrivate: true },
    "to a node whose check failed before": { edit: "new", at: "n1", failing: "n2" },
    "from a node whose check failed before": { edit: "bad", at: "n1", failing: "n1" },
  })
) {
  test(`keeps an edit if the virtual IP moves ${name}`, async (c) => {
    const { code, output } = await deployDuringMove(c, move);
    assertEquals([code, await c.on("n2", "cat loaded")], [0, `${move.edit}\n`], output);
  });
}
