/** An administrator who knows only the status, and follows its remedies as they are printed. */
import { assert, assertEquals } from "@std/assert";
import { labNow, until } from "../../../src/cli/demo/lab/until.ts";
import type { Condition } from "../../../src/model/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { runOnTerminal } from "../hosts/ssh_access.ts";

interface Cluster {
  readonly nodes: readonly BootedHost[];
}

const POLL_MS = 500;
/** A result must last this long, because the status lags behind an event. */
const STEADY_MS = 4000;
/** Two of hb's verifications. */
const RECOVERY_MS = 130_000;

/** Matches "Run on n2: COMMAND", "run: COMMAND" and "(COMMAND)". */
const REMEDY =
  /(?:\brun(?: on (n\d))?: |\()((?:hb|systemctl|firewall-cmd) .*?)(?=[,;)]|\. |\.?$)/gim;

interface Reading {
  /** No node has a condition above a notice, which is the rule of `hb status --nagios`. */
  readonly isOk: boolean;
  readonly text: string;
}

async function readNode(node: BootedHost): Promise<Reading> {
  const response = await node.get("/api/v1/status");
  if (response?.status !== 200) return { isOk: false, text: `hb does not respond on ${node.name}` };
  const warnings: readonly Condition[] = JSON.parse(response.body).warnings;
  return {
    isOk: warnings.every(({ severity }) => severity === "notice"),
    text: warnings.map(({ text }) => text).join("\n"),
  };
}

/** Polls until the nodes have been OK, or not OK, for `STEADY_MS`. */
export function readStatus({ nodes }: Cluster): Promise<Reading> {
  let wasOk: boolean | null = null;
  let since = 0;
  const readIfSteady = async (): Promise<Reading | null> => {
    const readings = await Promise.all(nodes.map(readNode));
    const isOk = readings.every((one) => one.isOk);
    if (isOk !== wasOk) [wasOk, since] = [isOk, labNow()];
    if (labNow() - since < STEADY_MS) return null;
    const lines = new Set(readings.flatMap(({ text }) => text.split("\n")));
    return { isOk, text: [...lines].join("\n").trim() };
  };
  return until("the status is steady", RECOVERY_MS, readIfSteady, undefined, POLL_MS);
}

/**
 * Waits for OK, and passes the text of each other status to `react`.
 *
 * @param remedyDue the time until which hb may print the remedy, according to the manual.
 */
export async function awaitOk(
  cluster: Cluster,
  react?: (text: string) => Promise<void>,
  remedyDue = 0,
): Promise<void> {
  const deadline = Math.max(labNow(), remedyDue) + RECOVERY_MS;
  while (true) {
    const { isOk, text } = await readStatus(cluster);
    if (isOk) return;
    assert(labNow() < deadline, `The status does not return to OK:\n${text}`);
    await react?.(text);
  }
}

/**
 * Runs each printed command once, until the status is OK.
 *
 * @param home runs the commands that name no node, and has the correct files.
 * @param fixCause returns true if the text has enabled it to repair something.
 */
export async function followRemedies(
  cluster: Cluster,
  home: BootedHost,
  fixCause?: (text: string) => Promise<boolean>,
  remedyDue?: number,
): Promise<void> {
  const done = new Set<string>();
  await awaitOk(cluster, async (text) => {
    if (await fixCause?.(text)) return;
    for (const [, name = home.name, command = ""] of text.matchAll(REMEDY)) {
      const line = `${name}# ${command}`;
      if (done.has(line)) continue;
      done.add(line);
      console.log(`  ${line}`);
      const node = cluster.nodes.find((one) => one.name === name);
      assert(node, `The remedy names an unknown node:\n${text}`);
      const { code, output } = await runOnTerminal(node, command, "y");
      return assertEquals(code, 0, `The remedy fails:\n${text}\n${line}\n${output}`);
    }
  }, remedyDue);
}
