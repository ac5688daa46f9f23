/** The real fence_ipmilan and ipmitool log in to OpenIPMI's simulator on loopback. */
import { assert, assertEquals } from "@std/assert";
import { runFenceOperation } from "../../../src/daemon/fence/run_fence.ts";
import { eventually } from "../../support/eventually.ts";
import { fenceDeviceFor, fenceOperationFor } from "../../unit/daemon/fence_devices.ts";
import { inDirectory } from "../../unit/daemon/run_fence_rig.ts";

const PASSWORD = "s3'c$r;et";

async function startController(dir: string) {
  const probe = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = probe.addr;
  probe.close();
  await Deno.writeTextFile(`${dir}/power`, "#!/bin/sh\necho power:1", { mode: 0o755 });
  await Deno.writeTextFile(
    `${dir}/conf`,
    `name "bmc"
set_working_mc 0x20
startlan 1
addr 127.0.0.1 ${port}
priv_limit admin
allowed_auths_admin md5
guid a1b2c3d4e5f60718293a4b5c6d7e8f61
endlan
chassis_control "${dir}/power"
user 2 true "admin" "${PASSWORD}" admin 10 md5
`,
  );
  await Deno.writeTextFile(
    `${dir}/emu`,
    "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n",
  );
  const args = ["-n", "-c", `${dir}/conf`, "-f", `${dir}/emu`, "-s", dir];
  const process = new Deno.Command("ipmi_sim", { args, stdin: "null", stdout: "null" }).spawn();
  const local = `0100007F:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  await eventually(() => Deno.readTextFileSync("/proc/net/udp").includes(local));
  return { process, port };
}

Deno.test("an IPMI password reaches the controller, but not ipmitool's arguments", () =>
  inDirectory(async (dir, host) => {
    const { process, port } = await startController(dir);
    await using _ = process;
    const tool = `#!/bin/sh\nprintf '%s\\n' "$*" >>${dir}/arguments; exec ipmitool "$@"`;
    await Deno.writeTextFile(`${dir}/tool`, tool, { mode: 0o755 });
    const agent = `#!/bin/sh\n{ cat; echo ipmitool_path=${dir}/tool; } | /usr/sbin/fence_ipmilan`;
    await Deno.writeTextFile(`${dir}/bin/fence_ipmilan`, agent, { mode: 0o755 });
    await Deno.writeTextFile(`${dir}/it's secret`, `${PASSWORD} \r\n`);
    const status = async (login: Record<string, string>) => {
      const device = fenceDeviceFor(
        { kind: "fence", name: "fence_ipmilan" },
        {
          ip: "127.0.0.1",
          ipport: `${port}`,
          username: "admin",
          lanplus: "1",
          cipher: "3",
          ...login,
        },
      );
      return (await runFenceOperation(fenceOperationFor(device, "status"), host)).kind;
    };
    const script = `cat "${dir}/it's secret" | cat`;
    assertEquals(await status({ password: PASSWORD }), "done");
    assertEquals(await status({ passwd: `"${PASSWORD}"` }), "done");
    assertEquals(await status({ password: "overruled", password_script: script }), "done");
    assertEquals(await status({ passwd_script: script }), "done");
    assertEquals(await status({ password: "wrong" }), "failed");
    const seen = await Deno.readTextFile(`${dir}/arguments`);
    assert(seen.includes("power status") && !/s3|wrong|overruled/.test(seen), seen);
  }));
