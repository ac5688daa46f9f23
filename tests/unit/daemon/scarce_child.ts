/**
 * A child process that runs an operation while it has no free file descriptor, and prints the
 * outcome. Its arguments are the duration of the shortage, the operation and the host.
 */
import { runAgentOperation } from "../../../src/daemon/agent/run_agent.ts";
import { libc } from "../../../src/host/system/libc.ts";

if (import.meta.main) {
  const [lacking = "", operation = "", host = ""] = Deno.args;
  libc();
  // Use signal handling and process spawning once before the descriptors run out, because their
  // first use opens descriptors. A running daemon has already done this.
  Deno.addSignalListener("SIGCHLD", () => {});
  await new Deno.Command("/bin/true").output();
  const held: Deno.FsFile[] = [];
  const release = () => held.splice(0).forEach((file) => file.close());
  try {
    for (;;) held.push(Deno.openSync("/dev/null"));
  } catch {
    setTimeout(release, Number(lacking));
  }
  const outcome = await runAgentOperation(JSON.parse(operation), JSON.parse(host));
  release();
  console.log(JSON.stringify(outcome));
  Deno.exit(0);
}
