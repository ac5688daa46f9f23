import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { main } from "../../../src/cli/mod.ts";
import type { CliIo } from "../../../src/cli/io.ts";
import { productionCliIo } from "../../../src/cli/production_io.ts";
import { ok } from "../../../src/base/mod.ts";
import type { ResourceConfig } from "../../../src/model/mod.ts";
import { exitedOutcome, fakeIo } from "./fake_io.ts";

/**
 * A fake LSB-compliant init script. `broken.stopTwice` is the exit status for stopping an already
 * stopped service, and `broken.running` makes the service run from the outset.
 */
function service(broken: { readonly stopTwice?: number; readonly running?: boolean } = {}) {
  let running = broken.running ?? false;
  const steps: string[] = [];
  const runOperation: CliIo["runOperation"] = ({ action }) => {
    steps.push(action);
    if (action === "start") running = true;
    if (action === "stop") {
      if (!running && broken.stopTwice !== undefined) {
        return Promise.resolve(exitedOutcome(broken.stopTwice));
      }
      running = false;
    }
    const asks = action === "probe" || action === "monitor";
    return Promise.resolve(exitedOutcome(asks && !running ? 3 : 0));
  };
  return { steps, runOperation };
}

async function tryOut(typed: string, changes: Partial<CliIo>) {
  const io = fakeIo({ changes });
  const code = await main(["agent", "test", ...typed.split(" ")], io);
  return { code, text: io.printed.join("\n"), complaints: io.complaints.join("\n") };
}

Deno.test("hb agent test only probes unless --cycle is given", async () => {
  const { steps, runOperation } = service();
  assertEquals((await tryOut("lsb:x", { runOperation })).code, 0);
  assertEquals(steps, ["probe"]);
});

Deno.test("hb agent test --cycle runs start twice and then stop twice, and checks the resource's state after each action", async () => {
  const { steps, runOperation } = service();
  const { code, text } = await tryOut("lsb:x --cycle", { runOperation });
  assertEquals(code, 0);
  assertEquals(steps.join(" "), "probe start monitor start monitor stop probe stop probe");
  assertEquals(text.split("\n").length, 10);
});

Deno.test("hb agent test marks a failed step and exits with 1", async () => {
  const { runOperation } = service({ stopTwice: 1 });
  const { code, text, complaints } = await tryOut("lsb:x --cycle", { runOperation });
  assertEquals([code, complaints], [1, "1 of 9 steps failed"]);
  assertMatch(text, /stop again +1 .*← expected: ok/);
});

Deno.test("hb agent gives pgsql a copy of its configuration, unless it starts the server", async () => {
  const config = await Deno.makeTempFile();
  const { readOldFile, createDraft } = productionCliIo;
  const edit = ({ params }: ResourceConfig) => {
    Deno.writeTextFileSync(params["config"]!, "include", { append: true });
    return Promise.resolve(exitedOutcome(7));
  };
  const runOperation: CliIo["runOperation"] = ({ resource }) => edit(resource);
  const io = fakeIo({ changes: { readOldFile, createDraft, queryAgent: edit, runOperation } });
  for (
    const [words, isEdited] of [
      [["validate", "rep_mode=slave"], false],
      [["test", "rep_mode=sync"], false],
      [["test", "rep_mode=async", "--cycle"], false],
      [["test", "rep_mode=slave", "--cycle"], true],
    ] as const
  ) {
    const [verb, ...rest] = words;
    await main(["agent", verb, "ocf:heartbeat:pgsql", `config=${config}`, ...rest], io);
    assertEquals(Deno.readTextFileSync(config) !== "", isEdited, words.join(" "));
  }
  await Deno.remove(config);
});

Deno.test("hb agent meta lists the parameters of hb:vip within 80 columns", async () => {
  const io = fakeIo({});
  assertEquals(await main(["agent", "meta", "hb:vip"], io), 0);
  const lines = io.printed.join("\n").split("\n");
  assertEquals(lines.filter((line) => /^ {2}\w/.test(line)).map((line) => line.trim()), [
    "address",
    "interface",
    "interfaces",
    "garp_refresh",
    "garp_delay",
    "routes",
    "preferred_lft",
    "conflict",
    "reset_connections",
    "drain",
    "label",
    "source",
  ]);
  assertEquals(lines.filter((line) => line.length > 80), []);
});

Deno.test("hb agent test --cycle does not start or stop a resource that is already running", async () => {
  const { steps, runOperation } = service({ running: true });
  const { code, text } = await tryOut("lsb:x --cycle", { runOperation });
  assertEquals([code, steps], [1, ["probe"]]);
  assertStringIncludes(text, "cycle skipped");
});

Deno.test("hb agent test fails if the agent is not installed", async () => {
  const runOperation = () => Promise.resolve({ kind: "notSpawned", why: "no such file" } as const);
  const { code, text } = await tryOut("lsb:x", { runOperation });
  assertEquals(code, 1);
  assertStringIncludes(text, "the resource cannot run on this host");
});

Deno.test("hb agent test passes if the agent does not implement validate-all", async () => {
  const queryAgent = () => Promise.resolve(exitedOutcome(3, "usage"));
  const { code, text } = await tryOut("ocf:heartbeat:IPaddr2", {
    runOperation: () => Promise.resolve(exitedOutcome(7)),
    queryAgent,
  });
  assertEquals(code, 0);
  assertMatch(text, /validate +3 .*unimplemented feature/);
});

Deno.test("hb agent test passes the parameters to validate-all and reports its failure", async () => {
  const seen: unknown[] = [];
  const queryAgent: CliIo["queryAgent"] = (resource, query, _host, timeout) => {
    seen.push(resource.params, query, timeout);
    return Promise.resolve(exitedOutcome(6, "ocf-exit-reason:ip is missing"));
  };
  const { code, text } = await tryOut("ocf:heartbeat:IPaddr2 nic=eth0 x=a=b --timeout 3s", {
    ...service(),
    queryAgent,
  });
  assertEquals(code, 1);
  assertEquals(seen, [{ nic: "eth0", x: "a=b" }, "validate-all", 3000]);
  assertMatch(text, /validate +6 .*ip is missing.*← parameter validation failed/);
});

Deno.test("hb agent list prints installed agents in cluster.toml's syntax, without helper files", async () => {
  const files = {
    "/ocf/resource.d/heartbeat": "",
    "/ocf/resource.d/heartbeat/IPaddr2": "",
    "/ocf/resource.d/heartbeat/.ocf-shellfuncs": "",
    "/init/nginx": "",
    "/ha/IPaddr": "",
  };
  const namesIn: CliIo["namesIn"] = (directory) => {
    const inside = Object.keys(files).filter((path) =>
      path.startsWith(`${directory}/`) && !path.slice(directory.length + 1).includes("/")
    );
    return Promise.resolve(ok(inside.map((path) => path.slice(directory.length + 1))));
  };
  const io = fakeIo({ changes: { namesIn } });
  assertEquals(await main(["agent", "list"], io), 0);
  assertEquals(io.printed.join("\n").split("\n"), [
    "hb:vip",
    "ocf:hb:check",
    "ocf:heartbeat:IPaddr2",
    "lsb:nginx",
    "heartbeat:IPaddr",
  ]);
});

Deno.test("hb agent meta prints an OCF agent's meta-data, and fails for an LSB agent", async () => {
  const queryAgent: CliIo["queryAgent"] = ({ agent }, query) =>
    Promise.resolve(agent.class === "ocf" ? exitedOutcome(0, `<${query}/>\n`) : null);
  const io = fakeIo({ changes: { queryAgent } });
  assertEquals(await main(["agent", "meta", "ocf:heartbeat:IPaddr2"], io), 0);
  assertEquals(io.printed, ["<meta-data/>"]);
  assertEquals(await main(["agent", "meta", "lsb:nginx"], io), 1);
  assertMatch(
    io.complaints.join(),
    /metadata of lsb:nginx: only hb:vip and OCF agents provide metadata/,
  );
});

Deno.test("hb agent validate checks an OCF agent's parameters and starts nothing", async () => {
  const { steps, runOperation } = service();
  const validate = async (agent: string, status: number | null) => {
    const queryAgent = () =>
      Promise.resolve(
        status === null ? null : exitedOutcome(status, "ocf-exit-reason:no such file"),
      );
    const io = fakeIo({ changes: { queryAgent, runOperation } });
    return [
      await main(["agent", "validate", agent], io),
      [...io.printed, ...io.complaints].join(),
    ];
  };
  assertEquals((await validate("ocf:heartbeat:nginx", 0))[0], 0);
  const [code, output] = await validate("ocf:heartbeat:nginx", 6);
  assertEquals(code, 1);
  assertMatch(`${output}`, /validate +6 .*no such file/);
  assertMatch(
    `${(await validate("lsb:nginx", null))[1]}`,
    /only OCF agents support validation/,
  );
  assertEquals(steps, []);
});

Deno.test("hb agent validate requests the checks of the host, unless a level is given", async () => {
  const levels: unknown[] = [];
  const queryAgent: CliIo["queryAgent"] = ({ params }) => {
    levels.push(params["OCF_CHECK_LEVEL"]);
    return Promise.resolve(exitedOutcome(0, ""));
  };
  const io = fakeIo({ changes: { queryAgent } });
  await main(["agent", "validate", "ocf:heartbeat:pgsql"], io);
  await main(["agent", "validate", "ocf:heartbeat:pgsql", "OCF_CHECK_LEVEL=0"], io);
  assertEquals(levels, ["10", "0"]);
});

/** Runs the cycle on a real init script. `guard` precedes the start of its daemon. */
async function cycleWith(guard: string): Promise<{ code: number; text: string; pids: string[] }> {
  const initDir = await Deno.makeTempDir();
  const script = `#!/bin/sh
cd ${initDir}
case $1 in
start) ${guard}
  setsid sleep 60 >/dev/null 2>&1 &
  echo $! | tee pid >>all ;;
stop) [ ! -f pid ] || kill $(cat pid); rm -f pid ;;
status) [ -f pid ] || exit 3 ;;
esac
`;
  await Deno.writeTextFile(`${initDir}/app`, script, { mode: 0o755 });
  const { runOperation, findProcesses, readFile, randomBytes, agentHost } = productionCliIo;
  const result = await tryOut("lsb:app --cycle", {
    runOperation,
    findProcesses,
    readFile,
    randomBytes,
    agentHost: (node) => ({ ...agentHost(node), initDir }),
  });
  const pids = (await Deno.readTextFile(`${initDir}/all`)).trim().split("\n");
  for (const pid of pids.slice(0, -1)) Deno.kill(Number(pid));
  await Deno.remove(initDir, { recursive: true });
  return { ...result, pids };
}

Deno.test("hb agent test --cycle fails if a process survives the stops", async () => {
  const { code, text, pids } = await cycleWith("");
  assertEquals(code, 1);
  assertStringIncludes(text, `still running: sleep (PID ${pids[0]})  ←`);
  assertEquals((await cycleWith("[ ! -f pid ] || exit 0")).code, 0);
});
