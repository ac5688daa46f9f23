/** Tests which self-fencing methods are tried. No test really reboots or powers off the host. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  type HostPowerControl,
  runPanicCommand,
  selfFenceHost,
} from "../../../src/daemon/fence/panic.ts";
import { fenceHostIn } from "./fence_devices.ts";

/** Returns a fake host that records each attempt to reboot it or power it off. */
function fakeHost(problem: string | null) {
  const tried: string[] = [];
  const note = (what: string) => {
    tried.push(what);
    return problem;
  };
  const power: HostPowerControl = {
    sysrq: (key) => note(`sysrq ${key}`),
    reboot: (how) => note(`reboot ${how.toString(16)}`),
    command: (command) => Promise.resolve(note(command.join(" "))),
  };
  return { power, tried };
}

Deno.test("to reboot its own host, self-fencing tries SysRq and then reboot(2), even if SysRq reported no error", () => {
  for (const problem of [null, "Cannot"]) {
    const { power, tried } = fakeHost(problem);
    const complaints: string[] = [];
    selfFenceHost("reboot", power, (text) => complaints.push(text));
    assertEquals(tried, ["sysrq b", "reboot 1234567"]);
    assertEquals(complaints, problem === null ? [] : [problem, problem]);
  }
});

Deno.test("to power off its own host, self-fencing tries SysRq and then reboot(2)", () => {
  const { power, tried } = fakeHost(null);
  selfFenceHost("off", power, () => {});
  assertEquals(tried, ["sysrq o", "reboot 4321fedc"]);
});

Deno.test("if a panic command is configured, self-fencing runs only that command, and reports if it fails", async () => {
  const { power, tried } = fakeHost("Cannot");
  const reported = Promise.withResolvers<string>();
  selfFenceHost(["power", "off"], power, reported.resolve);
  assertEquals(tried, ["power off"]);
  assertEquals(await reported.promise, "Cannot");
});

Deno.test("runPanicCommand runs the command, and returns the reason if it fails", async () => {
  const dir = await Deno.makeTempDir();
  try {
    const host = fenceHostIn(dir);
    const mark = ["sh", "-c", 'echo "$HB_NODE" >"$0"', `${dir}/mark`];
    assertEquals(await runPanicCommand(mark, host), null);
    assertEquals(await Deno.readTextFile(`${dir}/mark`), "n1\n");
    assertEquals(
      await runPanicCommand(["sh", "-c", "echo no power; exit 3"], host),
      "Cannot self-fence with sh: exit status 3 (no power)",
    );
    assertMatch(
      await runPanicCommand(["/no/such"], host) ?? "",
      /\/no\/such does not exist; install it$/,
    );
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
