/** `deno task field-test`: follows the README on two disposable SSH hosts of any distribution. */
import { parseArgs } from "@std/cli";
import { isIPv4 } from "node:net";
import { explainInvalidDestination } from "../../../src/cli/ssh/procedure.ts";
import { runCommand } from "../../../tools/command.ts";
import { requireBinary, ROOT } from "../../../tools/checkout.ts";
import { DenialWatch } from "./denials.ts";
import { BOOT_ID, Host } from "./host.ts";
import { describeSoftware, findObstacle } from "./inspect.ts";
import { formatResult, formatRow, hasFailed, type Outcome, type Row } from "./result.ts";
import { CLEAN_UP, type Field, stepsOf } from "./steps.ts";

const WARNING =
  `This test is destructive. It installs and removes hb, reconfigures nginx, opens port 80,
and reboots and resets the second host. Use only hosts that you can discard.`;

const USAGE = `Usage: deno task field-test [USER@]HOST [USER@]HOST --vip ADDRESS [OPTIONS]

${WARNING}

Each host needs nginx, an SSH login without a password, and root or passwordless sudo.
Run the test on a third machine that can reach ADDRESS, because it is also the client.

  --vip ADDRESS  An unused IPv4 address in the hosts' subnet
  --destroy      Do not ask for confirmation
  --slow FACTOR  Multiply the deadlines and hb's timers; use 20 for emulated hosts
  --hb FILE      Test this executable instead of building dist/hb

The exit status is 0 if no step failed, 1 if one failed, and 2 if the test did not begin.`;

/** The test does not begin, and has changed nothing. */
class Refusal extends Error {}

function parseOptions(args: readonly string[]) {
  const reject = (problem: string): never => {
    throw new Refusal(`${problem}\n\n${USAGE}`);
  };
  const values = ["vip", "slow", "hb"] as const;
  const given = parseArgs(args, {
    boolean: ["destroy"],
    string: [...values, "_"],
    collect: values,
    unknown: (argument, key) => key === undefined || reject(`unknown option ${argument}`),
  });
  const [vip = "", slow = "1", hb] = values.map((name) => given[name].at(-1));
  const destinations = given._.map(String);
  if (destinations.length !== 2) reject("specify two hosts");
  const invalid = explainInvalidDestination(destinations);
  if (invalid !== null) reject(invalid);
  if (!isIPv4(vip)) reject("--vip needs an IPv4 address");
  if (!/^[1-9]\d?$/.test(slow)) reject("--slow needs a whole number from 1 to 99");
  const isConfirmed = given.destroy;
  if (!isConfirmed && !Deno.stdin.isTerminal()) reject("no terminal to confirm on; add --destroy");
  return { destinations, vip, slow: Number(slow), hb, isConfirmed };
}

async function refuseUnsuitable(hosts: Field["hosts"]): Promise<void> {
  const own = await Deno.readTextFile(BOOT_ID);
  for (const host of hosts) {
    await host.connect();
    if (host.bootId === own.trim()) throw new Refusal(`${host.destination} is this machine`);
    const obstacle = await findObstacle(host);
    if (obstacle !== null) throw new Refusal(obstacle);
  }
  if (hosts[0].bootId === hosts[1].bootId) throw new Refusal("both names lead to the same host");
}

const failure = (error: Error): Outcome => ({ state: "FAILED", note: error.message });

/** Runs the steps up to the first failure, and leaves the hosts as they are then. */
async function runSteps(field: Field, watches: readonly DenialWatch[]): Promise<readonly Row[]> {
  const rows: Row[] = [];
  const add = (step: string, outcome: Outcome): void => {
    rows.push({ step, ...outcome });
    console.log(formatRow({ step, ...outcome }));
  };
  for (const [step, run] of stepsOf(field)) {
    if (hasFailed(rows)) {
      rows.push({ step, state: "not tested", note: "" });
      continue;
    }
    console.log(`${new Date().toTimeString().slice(0, 8).padEnd(12)}${step} …`);
    add(step, await run().catch(failure) ?? { state: "passed", note: "" });
    // The end of the test reports a host whose logs cannot be read.
    await Promise.allSettled(watches.map((watch) => watch.collect()));
  }
  for (const [index, watch] of watches.entries()) {
    const { name } = field.hosts[index]!;
    add(`SELinux on ${name}`, await watch.collect().then(() => watch.verdict(), failure));
    await Deno.writeTextFile(`${field.output}/denials-${name}.log`, watch.denials.join("\n"));
  }
  return rows;
}

async function main(): Promise<number> {
  const { destinations, vip, slow, hb: chosen, isConfirmed } = parseOptions(Deno.args);
  if (chosen === undefined) await requireBinary();
  const hb = chosen ?? `${ROOT}/dist/hb`;
  const version = await runCommand([hb, "version"]);
  if (version.code !== 0) throw new Refusal(version.output);
  // A socket's path is limited to 107 bytes, and TMPDIR may be long.
  const output = await Deno.makeTempDir({ dir: "/tmp", prefix: "hb-field-test-" });
  const hosts = destinations.map((one, at) => new Host(one, `${output}/ssh${at}`, slow)) as [
    Host,
    Host,
  ];
  try {
    const [software, watches] = await refuseUnsuitable(hosts).then(async () =>
      [
        await Promise.all(hosts.map(describeSoftware)),
        await Promise.all(hosts.map(DenialWatch.start)),
      ] as const
    ).catch((error: Error) => Promise.reject(new Refusal(error.message)));
    const describeHosts = () =>
      hosts.map(({ name }, at) => `${name}: ${software[at]}, SELinux ${watches[at]!.mode}`);
    console.log([...describeHosts(), "", WARNING, ""].join("\n"));
    if (!isConfirmed && prompt('Type "destroy" to begin:') !== "destroy") {
      throw new Refusal("not confirmed");
    }
    const rows = await runSteps({ hosts, vip, hb, slow, output }, watches);
    const result = formatResult([
      version.output.split("\n")[0]!,
      ...describeHosts(),
      ...slow === 1 ? [] : [`The deadlines and hb's timers were multiplied by ${slow}.`],
    ], rows);
    await Deno.writeTextFile(`${output}/result.txt`, `${result}\n`);
    console.log(`\nThe logs are in ${output}.`);
    if (rows.some(({ step, state }) => state === "FAILED" && !step.startsWith("SELinux"))) {
      console.log("Run hb report on both hosts. Before you repeat the test, run there:");
      for (const command of CLEAN_UP) console.log(`  ${command}`);
    }
    console.log(`\n${result}`);
    return hasFailed(rows) ? 1 : 0;
  } finally {
    await Promise.all(hosts.map((host) => host.disconnect()));
    // This succeeds only if the directory is empty, as after a refusal.
    await Deno.remove(output).catch(() => {});
  }
}

Deno.exit(
  await main().catch((error) => {
    if (!(error instanceof Refusal)) throw error;
    console.error(`Cannot begin the field test: ${error.message}`);
    return 2;
  }),
);
