/** Shared helpers of the tests that follow the PostgreSQL and Redis guides on booted hosts. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import type { Writer } from "../databases/writer.ts";
import { HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { enableSsh } from "./ssh_access.ts";

export const WITHIN = 240_000;

/** Returns the fence command. */
export async function installPowerSwitch(lab: BootedLab): Promise<string> {
  const power = await lab.powerSwitch(lab.hosts.map((host) => ({
    name: host.name,
    get isOff() {
      return host.isOff;
    },
    crash: () => host.powerOff(),
    powerOn: () => Promise.resolve(host.switchOn()),
  })));
  return power.command;
}

/** Provides SSH, a fence device and the executable on the first host. Returns the fence command. */
export async function prepareHosts(lab: BootedLab): Promise<string> {
  await enableSsh(lab.hosts);
  await lab.hosts[0]!.copy(HB[0], "/root/hb", 0o755);
  return await installPowerSwitch(lab);
}

/** Answers the question of `hb setup`. */
export const confirmed = (step: string): string => step.replace("hb setup", "$& --yes");

export async function awaitStatus(host: BootedHost, pattern: RegExp): Promise<void> {
  let output = "";
  const matches = async () => pattern.test(output = (await host.hb("status", "-A")).output);
  await until(`the status matches ${pattern}`, WITHIN, matches, () => output, 2000);
}

export async function assertServes(primary: BootedHost, writer: Writer): Promise<void> {
  const wanted = writer.committed.length + 10;
  await until("the client writes", WITHIN, () => writer.committed.length >= wanted);
  assertStringIncludes(await primary.shell("ip address"), `${SERVICE_ADDRESS}/`);
  assertEquals(await writer.lost(), []);
  console.log(`${primary.name} has all ${writer.committed.length} acknowledged writes`);
}
