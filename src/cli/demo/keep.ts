/** `hb demo --keep`: leaves the cluster running so that the user can explore it. */
import { quoteShellArgument, shellCommand } from "../../base/mod.ts";
import { type DemoLab, type LabNode, PortForwarder } from "./lab/mod.ts";
import { boldText, type DemoScreen, dimText } from "./screen.ts";

/**
 * The first of the consecutive local ports that forward to the demo's web site and status pages. If
 * a port is in use, any free port replaces it.
 */
const FIRST_PORT = 7700;

/** Prints the URLs and some commands to try, then waits for Ctrl-C. */
export async function keepDemoRunning(
  lab: DemoLab,
  screen: DemoScreen,
  address: string,
  interrupted: Promise<unknown>,
): Promise<void> {
  const site = new PortForwarder(
    lab.client,
    lab.hb,
    `${lab.directory}/site.sock`,
    { hostname: address, port: 80 },
    FIRST_PORT,
  );
  const pages = lab.nodes.map((node, index) => ({ node, relay: statusOf(lab, node, index) }));
  try {
    screen.print(
      `\n${boldText("The cluster keeps running until you press Ctrl-C.")} In your browser:`,
    );
    screen.result(`${site.url}  the web site, through the virtual IP`);
    for (const { node, relay } of pages) screen.result(`${relay.url}  ${node.name}'s status page`);
    screen.print("\nTry these commands in another terminal:");
    const { socket, state } = lab.node(1);
    screen.result(`export HB_SOCKET=${socket} STATE_DIRECTORY=${quoteShellArgument(state)}`);
    // Suggest an alias, because `hb` is not on the PATH if the demo runs from a source checkout.
    screen.result(`alias hb=${quoteShellArgument(shellCommand(lab.hb))}`);
    for (const command of ["status", "standby n1", "online n1", "move web n2", "why web"]) {
      screen.result(`hb ${command}`);
    }
    screen.result(dimText(`logs and cluster.toml: ${lab.directory}/n1, ${lab.directory}/n2`));
    await interrupted;
  } finally {
    await Promise.all([site, ...pages.map(({ relay }) => relay)].map((relay) => relay.end()));
  }
}

/**
 * Forwards a local port to the status page, which the daemon serves on the node's own 127.0.0.1.
 */
function statusOf(lab: DemoLab, node: LabNode, index: number): PortForwarder {
  return new PortForwarder(
    node.space,
    lab.hb,
    `${node.directory}/page.sock`,
    { hostname: "127.0.0.1", port: 7694 },
    FIRST_PORT + 1 + index,
  );
}
