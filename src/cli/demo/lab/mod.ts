/**
 * Runs test clusters on one machine, for `hb demo`, the end-to-end tests and the benchmarks.
 *
 *     host ── outer namespace: switches sw0, sw1 … (bridges)
 *                 ├─ port n1p0 ══ link ══ eth0  n1: hb run, nginx
 *                 ├─ port n2p0 ══ link ══ eth0  n2: the same
 *                 └─ port cp0  ══ link ══ eth0  client: polls the virtual IP every 10 ms (`probe`)
 *
 * Each node has its own network, mounts and host name, with real interfaces, init scripts and a web
 * server. This changes nothing on the host, and needs no root if user namespaces are enabled.
 * `tests/support/lab/booted_lab.ts` boots each node with systemd-nspawn instead, and needs root.
 *
 * Invariants
 * - The lab finds a node's processes by their network namespace and kills them by PID.
 * - If the lab closes or its process dies, the process that owns the outer namespace kills the
 *   remaining processes and removes the files.
 * - Measurements come from the kernel and from HTTP requests, never from hb.
 *
 * A failed set-up step throws `DemoLabError`.
 */
export {
  type LabClusterOptions,
  labClusterToml,
  type LabResourceGroupOptions,
} from "./cluster_file.ts";
export { DemoLabError, findProgram, type LabCommandResult, runLabCommand } from "./command.ts";
export { DemoLab, type LabOptions } from "./lab.ts";
export { LabNode } from "./lab_node.ts";
export { explainWhyHostCannotRunDemo } from "./namespace.ts";
export type { HbExecutableArgv } from "./child_process.ts";
export { runLabChildProgram } from "./child_programs.ts";
export { openSlowRequest } from "./slow_request.ts";
export { type HttpPollSample, LabHttpPoller } from "./probe.ts";
export { PortForwarder } from "./relay.ts";
export { labNow, sleepMillis, until } from "./until.ts";
