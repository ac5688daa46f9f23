/** Tests how fence agents are called, with scripts that record their input. */
import { assert, assertEquals } from "@std/assert";
import type { FenceAgentOperation, FenceAgentResult } from "../../../src/engine/fencing/mod.ts";
import { FenceMetadataCache } from "../../../src/daemon/fence/agents.ts";
import {
  type FenceAgentPathsAndNames,
  interpretFenceAgentOutcome,
} from "../../../src/daemon/fence/call.ts";
import { FenceOperationRunner, runFenceOperation } from "../../../src/daemon/fence/run_fence.ts";
import type { FenceDeviceConfig } from "../../../src/model/mod.ts";
import { fenceDeviceFor, fenceOperationFor } from "./fence_devices.ts";
import { eventually } from "../../support/eventually.ts";
import { DONE, inDirectory } from "./run_fence_rig.ts";

const metadata = (parameters: readonly string[], actions: readonly string[]): string =>
  `<resource-agent name="fence_test"><parameters>${
    parameters.map((name) => `<parameter name="${name}"/>`).join("")
  }</parameters><actions>${
    actions.map((name) => `<action name="${name}"/>`).join("")
  }</actions></resource-agent>`;

const ALL = ["on", "off", "reboot", "status", "monitor", "metadata"];

/**
 * Installs an agent that records its standard input and answers the metadata action with
 * `metadataXml`.
 */
async function agent(dir: string, metadataXml: string): Promise<FenceDeviceConfig> {
  const body = `#!/bin/sh
input=$(cat)
echo "$input" >>${dir}/calls
case $input in *action=metadata*) cat ${dir}/metadata ;; esac
`;
  await Deno.writeTextFile(`${dir}/metadata`, metadataXml);
  await Deno.writeTextFile(`${dir}/bin/fence_test`, body, { mode: 0o755 });
  return fenceDeviceFor(
    { kind: "fence", name: "fence_test" },
    { ip: "10.0.0.9", password: "sesame" },
  );
}

const calls = async (dir: string): Promise<readonly string[]> =>
  (await Deno.readTextFile(`${dir}/calls`)).trim().split("\n");

Deno.test("a fence agent gets its options on standard input, including the target's plug if the agent supports `plug` or `port`", () =>
  inDirectory(async (dir, host) => {
    for (
      const [parameters, plugs] of [
        [["action", "plug", "port"], ["plug=plug-7"]],
        [["action", "port"], ["port=plug-7"]],
        [["action"], []],
      ] as const
    ) {
      const device = await agent(dir, metadata(parameters, ALL));
      assertEquals(await runFenceOperation(fenceOperationFor(device, "off"), host), DONE);
      assertEquals(await calls(dir), [
        "action=metadata",
        "nodename=n2",
        ...plugs,
        "ip=10.0.0.9",
        "password=sesame",
        "action=off",
      ]);
      await Deno.remove(`${dir}/calls`);
    }
  }));

Deno.test("a fence agent with unreadable meta-data gets the target in both the `plug` and `port` options", () =>
  inDirectory(async (dir, host) => {
    const device = await agent(dir, "no XML");
    assertEquals(await runFenceOperation(fenceOperationFor(device, "off"), host), DONE);
    assertEquals((await calls(dir)).slice(1, 4), ["nodename=n2", "plug=plug-7", "port=plug-7"]);
  }));

Deno.test("a fence agent's monitor action is called without a target node", () =>
  inDirectory(async (dir, host) => {
    const device = await agent(dir, metadata(["action", "plug"], ALL));
    assertEquals(await runFenceOperation(fenceOperationFor(device, "monitor"), host), DONE);
    const expected = ["action=metadata", "ip=10.0.0.9", "password=sesame", "action=monitor"];
    assertEquals(await calls(dir), expected);
  }));

Deno.test("a fence agent's meta-data is cached once it has been read successfully", () =>
  inDirectory(async (dir, host) => {
    const device = await agent(dir, "no XML");
    const agents = new FenceMetadataCache(host);
    const asked = async () =>
      (await calls(dir)).filter((line) => line === "action=metadata").length;
    await runFenceOperation(fenceOperationFor(device, "off"), host, agents);
    await runFenceOperation(fenceOperationFor(device, "off"), host, agents);
    assertEquals(await asked(), 2);
    await agent(dir, metadata(["plug"], ALL));
    await runFenceOperation(fenceOperationFor(device, "off"), host, agents);
    await runFenceOperation(fenceOperationFor(device, "off"), host, agents);
    assertEquals(await asked(), 3);
  }));

Deno.test("if a fence agent does not support reboot, hb uses off instead; any other unsupported action fails", () =>
  inDirectory(async (dir, host) => {
    const cuts = await agent(dir, metadata(["plug"], ["on", "off", "monitor"]));
    assertEquals(await runFenceOperation(fenceOperationFor(cuts, "reboot"), host), DONE);
    assertEquals((await calls(dir)).at(-1), "action=off");
    const resets = await agent(dir, metadata(["plug"], ["reboot", "monitor"]));
    for (
      const [action, why] of [
        ["off", 'fence_test does not support the off action; set action = "reboot"'],
        ["on", "fence_test does not support the on action"],
        ["status", "fence_test does not support the status action; set verify = false"],
      ] as const
    ) {
      assertEquals(await runFenceOperation(fenceOperationFor(resets, action), host), {
        kind: "failed",
        why,
      });
    }
  }));

Deno.test("secrets are redacted from the output of fence agents and fence commands", () =>
  inDirectory(async (dir, host) => {
    const device = await agent(dir, metadata(["plug"], ALL));
    await Deno.writeTextFile(
      `${dir}/bin/fence_test`,
      `#!/bin/sh\nread -r first; sed -n 's/^password=/ERROR: no login with /p'; exit 1\n`,
      { mode: 0o755 },
    );
    assertEquals(await runFenceOperation(fenceOperationFor(device, "off"), host), {
      kind: "failed",
      why: "no login with ****; exit status 1",
    });
    const body = `#!/bin/sh\necho "cannot log in: $*"; exit 1\n`;
    await Deno.writeTextFile(`${dir}/bin/pdu`, body, { mode: 0o755 });
    const pdu = fenceDeviceFor({ kind: "command", command: ["pdu", "--password", "tops3cret"] });
    const outcome = await runFenceOperation(fenceOperationFor(pdu, "off"), host);
    assert(outcome.kind === "failed" && outcome.why.startsWith("cannot log in: --password ****"));
  }));

Deno.test("hb rejects a fence agent parameter that contains a newline, because it could inject another option", () =>
  inDirectory(async (dir, host) => {
    const device = await agent(dir, metadata(["plug"], ALL));
    const params = { ip: "10.0.0.9\naction=monitor" };
    const why = "the value of ip has more than one line";
    assertEquals(await runFenceOperation(fenceOperationFor({ ...device, params }, "off"), host), {
      kind: "failed",
      why,
    });
  }));

Deno.test("runFenceOperation returns a failure for a fence device of kind manual or watchdog", () =>
  inDirectory(async (_, host) => {
    for (const kind of ["manual", "watchdog"] as const) {
      assertEquals(
        (await runFenceOperation(fenceOperationFor(fenceDeviceFor({ kind }), "off"), host)).kind,
        "failed",
      );
    }
  }));

Deno.test("if a fence device must fence a node while its monitor action hangs, hb cancels the monitor action", () =>
  inDirectory(async (dir, host) => {
    const body = `#!/bin/sh
case $1 in
  monitor) echo $$ >${dir}/monitor; exec sleep 600 ;;
  *) [ ! -e /proc/"$(cat ${dir}/monitor)" ] ;;
esac
`;
    await Deno.writeTextFile(`${dir}/bin/switch`, body, { mode: 0o755 });
    const device = fenceDeviceFor({ kind: "command", command: ["switch"] });
    const { runner, next } = watched(host);
    runner.run({ ...fenceOperationFor(device, "monitor", 600_000), id: 1 });
    await eventually(() => Deno.stat(`${dir}/monitor`).then(({ size }) => size > 0, () => false));
    runner.run({ ...fenceOperationFor(device, "off"), id: 2 });
    const monitor = `/proc/${Number(await Deno.readTextFile(`${dir}/monitor`))}`;
    await eventually(() => Deno.stat(monitor).then(() => false, () => true), "the monitor ends");
    const why = "monitor cancelled because the device is needed to fence a node";
    assertEquals(await next(), { id: 1, outcome: { kind: "failed", why } });
    assertEquals(await next(), { id: 2, outcome: DONE });
  }));

Deno.test("FenceOperationRunner calls back once for each fence operation, with the operation's duration", () =>
  inDirectory(async (_, host) => {
    const { runner, next, took } = watched(host);
    const device = fenceDeviceFor({ kind: "command", command: ["true"] });
    const operations: readonly FenceAgentOperation["action"][] = ["off", "status", "monitor", "on"];
    const start = performance.now();
    operations.forEach((action, id) => runner.run({ ...fenceOperationFor(device, action), id }));
    const ids = [];
    for (const _ of operations) ids.push((await next()).id);
    assertEquals(ids.toSorted(), [0, 1, 2, 3]);
    const total = Math.ceil(performance.now() - start);
    assertEquals(took.every((length) => length >= 0 && length <= total + 1), true);
  }));

Deno.test("a fence agent that times out is reported with the configured timeout", () => {
  const device = fenceDeviceFor({ kind: "command", command: ["true"] });
  // The meta-data query shortens the agent's share, and a busy host lengthens it.
  for (const after of [750, 1080]) {
    const outcome = { kind: "timedOut", after, output: "" } as const;
    assertEquals(
      interpretFenceAgentOutcome(fenceOperationFor(device, "off", 1000), outcome),
      { kind: "failed", why: "no response within 1 s" },
    );
  }
});

interface Ended {
  readonly id: number;
  readonly outcome: FenceAgentResult;
}

function watched(host: FenceAgentPathsAndNames) {
  const ended: Ended[] = [];
  const took: number[] = [];
  const runner = new FenceOperationRunner(host, (id, outcome, length) => {
    ended.push({ id, outcome });
    took.push(length);
  });
  const next = async (): Promise<Ended> => {
    await eventually(() => ended.length > 0);
    return ended.shift()!;
  };
  return { runner, next, took };
}

Deno.test("hb passes disable_timeout=true to a fence agent unless the device has its own timeout parameter", () =>
  inDirectory(async (dir, host) => {
    const device = await agent(dir, metadata(["plug", "disable_timeout"], ALL));
    for (const name of ["ip", "power_timeout", "disable_timeout"]) {
      await runFenceOperation(
        fenceOperationFor({ ...device, params: { [name]: "0" } }, "off"),
        host,
      );
    }
    assertEquals((await calls(dir)).filter((line) => line.includes("timeout")), [
      "disable_timeout=true",
      "power_timeout=0",
      "disable_timeout=0",
    ]);
  }));

Deno.test("fence_scsi receives a reservation key that stays the same across hb versions", () =>
  inDirectory(async (dir, host) => {
    await agent(dir, metadata(["plug", "key"], ALL));
    await Deno.rename(`${dir}/bin/fence_test`, `${dir}/bin/fence_scsi`);
    const device = fenceDeviceFor({ kind: "fence", name: "fence_scsi" });
    await runFenceOperation(fenceOperationFor(device, "off"), { ...host, cluster: "shop" });
    assert((await calls(dir)).includes("key=1c7dad3a58f299d9"));
  }));

/** Fences n2 with a controller whose power is `state`. Returns the result, the calls and the problems. */
async function fenceByPower(
  dir: string,
  host: FenceAgentPathsAndNames,
  {
    state = "on",
    off = "echo off >state",
    on = "echo on >state",
    xml = metadata([], ALL),
    action = "reboot",
    changes = {},
  },
) {
  const device = { ...await agent(dir, xml), verify: true, ...changes };
  await Deno.writeTextFile(`${dir}/state`, state);
  await Deno.writeTextFile(`${dir}/calls`, "");
  await Deno.writeTextFile(
    `${dir}/bin/fence_test`,
    `#!/bin/sh
cd ${dir}; action=$(sed -n s/^action=//p)
[ $action = metadata ] && exec cat metadata
echo $action >>calls
case $action in
  status) grep -q on state || exit 2 ;;
  off) grep -q stuck state || { ${off}; } ;;
  on) ${on} ;;
esac`,
  );
  const problems: string[] = [];
  let end: (outcome: FenceAgentResult) => void;
  const runner = new FenceOperationRunner(
    host,
    (_, outcome) => end(outcome),
    (one) => problems.push(one),
  );
  const retry = (more = {}) => new Promise<FenceAgentResult>((resolve) => {
    end = resolve;
    runner.run({ ...fenceOperationFor(device, action as "reboot"), timeout: 3000, ...more });
  });
  return { result: await retry(), problems, retry };
}

Deno.test("off is the proof of a reboot, and a power-on that hangs is only reported", () =>
  inDirectory(async (dir, host) => {
    const { result, problems } = await fenceByPower(dir, host, { on: "exec sleep 60" });
    assertEquals([result, problems], [DONE, []]);
    await eventually(() => problems.length > 0);
    assertEquals(await calls(dir), ["status", "off", "status", "on"]);
    assert(/^Power-on failed: .*n2/.test(problems[0]!), problems[0]);
    const stuck = await fenceByPower(dir, host, { state: "on stuck" });
    assertEquals([stuck.result.kind, await calls(dir)], ["failed", ["status", "off", "status"]]);
  }));

Deno.test("a machine that is off already stays off, because it may be suspended", () =>
  inDirectory(async (dir, host) => {
    for (const action of ["reboot", "off"]) {
      const { result } = await fenceByPower(dir, host, { state: "off", action });
      assertEquals([result, await calls(dir)], [{ kind: "isOff" }, ["status"]]);
    }
  }));

Deno.test("a reboot stays one call if the agent or the node cannot split it", () =>
  inDirectory(async (dir, host) => {
    const cycles = metadata([], ALL).replace(
      "<parameters>",
      '$&<parameter name="method"><content type="select" default="cycle"/></parameter>',
    );
    const cases = [
      ...["off", "status", "on"].map((lacking) => ({
        xml: metadata([], ALL.filter((one) => one !== lacking)),
      })),
      { xml: cycles },
      { changes: { params: { method: "cycle" } } },
      { changes: { verify: false } },
    ];
    for (const one of cases) {
      assertEquals(
        [(await fenceByPower(dir, host, one)).result, await calls(dir)],
        [DONE, ["reboot"]],
      );
    }
    await fenceByPower(dir, { ...host, node: "n2" as typeof host.node }, {});
    assertEquals(await calls(dir), ["reboot"]);
  }));

Deno.test("a path that an agent without reboot has cut stays cut", () =>
  inDirectory(async (dir, host) => {
    const xml = metadata([], ALL.filter((one) => one !== "reboot"));
    const { retry } = await fenceByPower(dir, host, { xml });
    await retry({ action: "on", endsReboot: true });
    assertEquals(await calls(dir), ["off"]);
    await retry({ action: "on" });
    assertEquals(await calls(dir), ["off", "on"]);
  }));

Deno.test("the retry of a reboot powers on what the first attempt has powered off", () =>
  inDirectory(async (dir, host) => {
    const first = await fenceByPower(dir, host, { off: "echo off >state; exit 1" });
    assertEquals([first.result.kind, await first.retry()], ["failed", DONE]);
    await eventually(async () => (await calls(dir)).join() === "status,off,status,on");
  }));

Deno.test("a plug in the parameters replaces hb's", () =>
  inDirectory(async (dir, host) => {
    const device = {
      ...await agent(dir, metadata(["plug", "port"], ALL)),
      params: { port: "vm2" },
    };
    await runFenceOperation(fenceOperationFor(device, "off"), host);
    assertEquals((await calls(dir)).filter((one) => /^(plug|port)=/.test(one)), ["port=vm2"]);
  }));

Deno.test("a machine that has migrated is not fenced, also without verify or meta-data", () =>
  inDirectory(async (dir, host) => {
    const agent = { kind: "fence", name: "fence_virsh" } as const;
    for (const [verify, xml] of [[false, metadata(["plug"], ALL)], [true, "broken"]] as const) {
      await Deno.writeTextFile(`${dir}/metadata`, xml);
      await Deno.writeTextFile(
        `${dir}/bin/fence_virsh`,
        `#!/bin/sh
case $(cat) in
  *action=metadata*) cat ${dir}/metadata ;;
  *--reason*) exit 0 ;;
  *action=status*) exit 2 ;;
esac`,
        { mode: 0o755 },
      );
      const operation = fenceOperationFor({ ...fenceDeviceFor(agent), verify }, "reboot");
      const result = await new Promise((resolve) =>
        new FenceOperationRunner(host, (_, outcome) => resolve(outcome))
          .run({ ...operation, isHypervisor: true })
      );
      assertEquals(result, { kind: "failed", why: "n2 has migrated to another hypervisor" });
    }
  }));

Deno.test("a hypervisor may lack this node's machine only if another one may have it", () =>
  inDirectory(async (dir, host) => {
    const device = await agent(dir, metadata(["plug"], ALL));
    const script = "#!/bin/sh\n! grep -q action=status";
    await Deno.writeTextFile(`${dir}/bin/fence_test`, script);
    const monitor = (more: object) =>
      new Promise<FenceAgentResult>((resolve) =>
        new FenceOperationRunner(host, (_, outcome) => resolve(outcome))
          .run({ ...fenceOperationFor(device, "monitor"), isHypervisor: true, ...more })
      );
    assertEquals((await monitor({})).kind, "failed");
    assertEquals(await monitor({ mayLackMachine: true }), DONE);
  }));
