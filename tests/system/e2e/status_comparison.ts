/**
 * Takes one cluster through a series of states, under Pacemaker or under hb, and records the output
 * of the status commands in each state.
 */
import { assertEquals } from "@std/assert";
import { type LabCommandResult, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS } from "./scenario.ts";

export const PACEMAKER_STATUS_RECORDING_URL = new URL("status_of_pacemaker.txt", import.meta.url);

/** Controls a two-node cluster under either Pacemaker or hb. */
export interface RecordedCluster {
  /** Lets n1 promote its replica before n2 has ever joined. */
  readonly promoteAlone?: () => Promise<void>;
  readonly start: (node: LabNode) => void;
  readonly stop: (node: LabNode) => Promise<unknown>;
  /** Runs a shell command on n1. */
  readonly run: (command: string) => Promise<LabCommandResult>;
}

/**
 * A command that prints only the `CLUSTER ...` summary line of `crm_mon -s`. Other output and the
 * exit status are not compared, because the Nagios plugin behavior of `crm_mon -s` is broken in
 * Pacemaker 2.1.5.
 */
const SIMPLE = "crm_mon -s 2>&1 | grep -o 'CLUSTER.*'";
const IN_EVERY_STATE = ["crm_mon -1rfA", SIMPLE, "pcs status xml", "pcs status"];

/**
 * Takes the cluster through a series of states and returns the output of the status commands in
 * each, with times and versions masked. `whileFailed` is called while a resource has a failure.
 */
export async function recordStatusOutputs(
  cluster: RecordedCluster,
  [n1, n2]: readonly [LabNode, LabNode],
  whileFailed: () => Promise<void> = async () => {},
): Promise<string> {
  const sections: string[] = [];
  const record = async (state: string, ...more: readonly string[]): Promise<void> => {
    for (const command of [...IN_EVERY_STATE, ...more]) {
      const { code, output } = await cluster.run(
        `(${command}) 2>/run/stderr; code=$?; sed 's/^/stderr: /' /run/stderr; exit $code`,
      );
      sections.push(`### ${state}: ${command}\n${masked(output)}[exit ${code}]\n`);
    }
  };
  const change = async (command: string): Promise<void> => {
    const { code, output } = await cluster.run(command);
    assertEquals(code, 0, `${command}: ${output}`);
  };
  const shows = async (pattern: RegExp): Promise<void> => {
    let output = "";
    const matches = async (): Promise<boolean> => {
      ({ output } = await cluster.run("crm_mon -1rfA"));
      return pattern.test(output) && !/(Start|Stopp|Promot|Demot|Monitor)ing|FAILED/.test(output);
    };
    await until(`crm_mon shows ${pattern}`, EVENTUAL_TIMEOUT_MS, matches, () => output, 300);
  };

  // n1 starts alone, so that it becomes the DC and receives the resources.
  cluster.start(n1);
  await cluster.promoteAlone?.();
  await shows(/app\s.*Started n1[^]*Promoted: \[ n1 \]/);
  cluster.start(n2);
  await shows(/Started: \[ n1 n2 \][^]*Unpromoted: \[ n2 \][^]*Node: n2:[^]*master-db/);
  // hb warns until the new replica is known to be current.
  const isOk = async (): Promise<boolean> => /CLUSTER OK/.test((await cluster.run(SIMPLE)).output);
  await until("crm_mon -s is OK", EVENTUAL_TIMEOUT_MS, isOk);
  await record(
    "healthy",
    "crm_mon -1",
    "crm_mon -1R",
    "crm_mon -1nR",
    "crm_mon -1D",
    "crm_resource --list",
    "crm_mon -1r --node n2",
    "crm_mon -1 --include none,dc,resources --resource app",
    "crm_mon -n --output-as=xml --exclude all --include nodes --node n2",
    "crm_mon --version | head -1",
    "pcs --version",
    "pcs status nodes both",
    "pcs status resources",
    "pcs resource status web",
    "pcs resource status missing",
    "pcs stonith status",
    "pcs stonith status power",
    "pcs stonith status missing",
    "pcs cluster status",
  );

  await change("rm $(find /run -name Dummy-app.state)");
  await shows(/app\s.*Started n1[^]*fail-count=1/);
  await record("one failure", "crm_mon -1", "crm_mon -X", "pcs status --full");
  await whileFailed();

  await change("crm_resource --cleanup -r app");
  await change("pcs node standby n2");
  await change("crm_resource --ban -r web -N n2");
  await shows(/n2: standby\n[^]*Stopped: \[ n2 \][^]*Stopped: \[ n2 \](?![^]*fail-count)/);
  await record(
    "ban with standby",
    "crm_mon -1L",
    "crm_mon -1nr",
    "pcs status --full",
    "pcs status nodes",
  );

  await change("crm_resource --clear -r web");
  await change("pcs node unstandby n2");
  await shows(/Started: \[ n1 n2 \][^]*Unpromoted: \[ n2 \]/);
  await cluster.stop(n2);
  await shows(/OFFLINE: \[ n2 \]/);
  await record("node stopped", "crm_mon -1n", "pcs status --full", "pcs status nodes");

  await change("pcs resource disable web");
  await shows(/data\s.*Stopped \(disabled\)/);
  await record("group stopped", "crm_mon -1", "crm_mon -1nr", "pcs resource status");

  await change("pcs stonith fence n2");
  await change("pcs property set maintenance-mode=true");
  await shows(/management is DISABLED/);
  await record("fenced, in maintenance", "crm_mon -1m2", "pcs status --full --hide-inactive");

  await cluster.stop(n1);
  await record("daemon stopped", "crm_mon -X", "pcs status nodes", "pcs stonith status");
  return sections.join("");
}

const MASKS: readonly (readonly [RegExp, string])[] = [
  // Mask times and versions, which differ between runs.
  [/\w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d \d{4}/g, "TIME"],
  [/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)?(Z| [+-]\d\d:\d\d)/g, "ISO-TIME"],
  [/TIME after \S+/g, "TIME"],
  [/2\.1\.5-\w+/g, "2.1.5"],
  [/\bexec=("?)\d+/g, "exec=$1N"],
  // Mask Pacemaker's call IDs, because hb does not number operations.
  [/\bcall=("?)\d+/g, "call=$1N"],
  // hb does not record the program that made the last change or requested fencing.
  [/by \w+ via \w+|user="\w+" client="\w+"/g, "AUTHOR"],
  [/stonith_admin\.\d+|pacemaker-controld/g, "CLIENT"],
  // Remove the operation history, because hb and Pacemaker keep different operations in it. Fail
  // counts are still compared.
  [/^ *<(operation_history |resource_history (?!.*fail-count)|\/resource_history).*\n/gm, ""],
  [/^ *<node name="\w+">\n *<\/node>\n/gm, ""],
  // Mask the states of system services, because the test hosts have neither systemd nor pcsd.
  [/^( {2}(?:corosync|pacemaker|pcsd)): \w+\/\w+$/gm, "$1: STATE"],
  [/^( {2}n\d): (Online|Offline|Unable to authenticate)$/gm, "$1: STATE"],
  [/^stderr: Warning: Unable to read the known-hosts file.*\n/gm, ""],
];

/**
 * Masks the parts of a command's output that may differ between hb and Pacemaker. It also sorts
 * each node's resources, which Pacemaker lists in hash table order.
 */
const masked = (output: string): string =>
  MASKS.reduce((text, [pattern, mask]) => text.replace(pattern, mask), output)
    .replace(/(^ {6}\* .*\n)+/gm, (lines) => lines.split(/(?<=\n)/).toSorted().join(""));
