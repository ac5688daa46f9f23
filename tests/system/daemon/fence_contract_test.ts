/** Runs the same cases against every kind of fence device, with real agents. */
import { assertEquals, assertMatch } from "@std/assert";
import type { FenceAgentResult } from "../../../src/engine/fencing/mod.ts";
import type { FenceAgentPathsAndNames } from "../../../src/daemon/fence/call.ts";
import { runFenceOperation } from "../../../src/daemon/fence/run_fence.ts";
import {
  COMMAND_DEVICES,
  FENCE_AGENT_DEVICES,
  type FenceDeviceKind,
  fenceHostIn,
  fenceOperationFor,
  powerStateFile,
  STONITH_PLUGIN_DEVICES,
} from "../../unit/daemon/fence_devices.ts";
import { until } from "../../../src/cli/demo/lab/until.ts";

type Case = (kind: FenceDeviceKind, host: FenceAgentPathsAndNames, dir: string) => Promise<void>;

const DONE: FenceAgentResult = { kind: "done" };

const CASES: Readonly<Record<string, Case>> = {
  "passes its monitor": async (kind, host, dir) => {
    assertEquals(
      await runFenceOperation(fenceOperationFor(await kind.works(dir), "monitor"), host),
      DONE,
    );
  },

  "switches a node off and on": async (kind, host, dir) => {
    const device = await kind.works(dir);
    assertEquals(await runFenceOperation(fenceOperationFor(device, "off"), host), DONE);
    assertEquals(await power(dir), "off");
    assertEquals(await runFenceOperation(fenceOperationFor(device, "on"), host), DONE);
    assertEquals(await power(dir), "on");
    assertEquals(await runFenceOperation(fenceOperationFor(device, "reboot"), host), DONE);
    assertEquals(await power(dir), "on");
  },

  "reports the power state, or that status is unsupported": async (kind, host, dir) => {
    const device = await kind.works(dir);
    await runFenceOperation(fenceOperationFor(device, "off"), host);
    const status = await runFenceOperation(fenceOperationFor(device, "status"), host);
    if (!kind.reportsPowerState) {
      assertMatch(
        failureReason(status),
        /(cannot report a node's power state|does not support the status action); set verify = false/,
      );
      return;
    }
    assertEquals(status, { kind: "isOff" });
    await runFenceOperation(fenceOperationFor(device, "on"), host);
    assertEquals(await runFenceOperation(fenceOperationFor(device, "status"), host), DONE);
  },

  "reports a failure in one line": async (kind, host, dir) => {
    const why = failureReason(
      await runFenceOperation(fenceOperationFor(await kind.fails(dir), "off"), host),
    );
    assertMatch(
      why,
      /^(the switch \*\*\*\* is stuck|Timed out waiting to power OFF); exit status 1$/,
    );
  },

  "is killed with its children after the timeout": async (kind, host, dir) => {
    const why = failureReason(
      await runFenceOperation(fenceOperationFor(await kind.hangs(dir), "off", 1000), host),
    );
    assertMatch(why, /^no response within 1 s/);
    const child = await Deno.readTextFile(`${dir}/child`).catch(() => null);
    if (child !== null) await untilDead(Number(child));
  },

  "fails if it is not installed": async (kind, host) => {
    const why = failureReason(
      await runFenceOperation(fenceOperationFor(kind.missing, "off"), host),
    );
    assertMatch(why, /^\S+ (does not exist|was not found in .*); install it$/);
  },
};

for (const kind of [COMMAND_DEVICES, STONITH_PLUGIN_DEVICES, FENCE_AGENT_DEVICES]) {
  if (kind.lacks !== null) {
    console.log(`skipped: tests of ${kind.name}, because ${kind.lacks} is not installed`);
  }
  for (const [name, play] of Object.entries(CASES)) {
    Deno.test({
      name: `${kind.name} ${name}`,
      ignore: kind.lacks !== null,
      fn: async () => {
        const dir = await Deno.makeTempDir();
        try {
          await play(kind, fenceHostIn(dir), dir);
        } finally {
          await Deno.remove(dir, { recursive: true });
        }
      },
    });
  }
}

const power = async (dir: string): Promise<string> =>
  (await Deno.readTextFile(powerStateFile(dir))).trim();

const failureReason = (outcome: FenceAgentResult): string =>
  outcome.kind === "failed" ? outcome.why : `it was ${outcome.kind}`;

/** Waits until the process is dead, because the kernel may take a moment to deliver SIGKILL. */
const untilDead = (pid: number): Promise<unknown> =>
  until("the child is dead", 5000, () => !isAlive(pid));

function isAlive(pid: number): boolean {
  try {
    return !/^State:\s+Z/m.test(Deno.readTextFileSync(`/proc/${pid}/status`));
  } catch {
    return false;
  }
}
