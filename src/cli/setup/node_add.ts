/** `hb node add`: provisions a host and adds it to the running cluster. */
import { addNode, parseConfig, promisesOf } from "../../config/mod.ts";
import { fencesNodes, type LinkConfig, linkInterface } from "../../model/mod.ts";
import { protectionLines } from "../check.ts";
import { type Command, CONFIG_FILE, type Given } from "../command.ts";
import type { World } from "../world.ts";
import { abort, forAll, validConfig, valueOf } from "./failure.ts";
import type { Host } from "./host.ts";
import { type HostAddress, inspect, type Inventory, refuseExisting } from "./inventory.ts";
import { type LocalCluster, localSnapshot, planCommit, readCluster } from "./local_cluster.ts";
import { addressNear, addressTowards, dynamicWarnings, requireSubnet } from "./network.ts";
import { type Plan, PROCEDURE_OPTIONS, runProcedure } from "./procedure.ts";
import { provision } from "./provision.ts";
import { awaitNodes, isMember } from "./verify.ts";

export const nodeAdd: Command = {
  name: "node add",
  operands: "HOST",
  summary: "Install hb on a host over SSH and add it to the cluster",
  details:
    "Run this command as root on a cluster node. HOST is [USER@]HOST or an SSH alias, as in\n" +
    "hb setup. Install the cluster's services and agents on the host first.\n\n" +
    "If the configuration already lists the host, hb only installs and starts it. This resumes\n" +
    "an interrupted command, or replaces a dead node that had the same name and addresses.",
  examples: [
    { args: "node3", purpose: "Add a node that can run resources" },
    { args: "admin@node3 --witness", purpose: "Add a third vote, using sudo" },
  ],
  options: [{ name: "witness", help: "Add a node that only votes" }, ...PROCEDURE_OPTIONS],
  run: (given, world) =>
    runProcedure(
      "node add",
      given.operands,
      async (connect) => {
        const cluster = await readCluster(given, world);
        const [host] = await connect() as readonly [Host];
        return await planAddition(cluster, await inspect(host), given, world);
      },
      given,
      world,
    ),
};

async function planAddition(
  cluster: LocalCluster,
  inventory: Inventory,
  given: Given,
  world: World,
): Promise<Plan> {
  const { host } = inventory;
  const witness = given.flags.has("witness");
  const listed = cluster.snapshot.nodes.find(({ name }) => name === host.name);
  if (listed && listed.witness !== witness) {
    host.fail(
      `the node is already configured; ${
        witness ? "omit" : "add"
      } --witness, or change its role with hb config edit`,
    );
  }
  if (listed && isMember(listed) && !inventory.isRunning) {
    host.fail("another host with this name is online in the cluster");
  }
  if (listed?.standing === "unclean" && !inventory.isRunning) {
    host.fail(
      "the node is unclean. Make sure that the old host is off, then run: hb fence confirm " +
        `${host.name}`,
    );
  }
  const ends = await forAll(
    listed ? [] : cluster.config.links,
    (link) => findEnd(link, inventory, cluster, world),
  );
  dynamicWarnings(host.name, ends).forEach((line) => world.complain(line));
  const text = listed ? cluster.text : valueOf(addNode(host.name, witness, ends)(cluster.text));
  const config = validConfig(text);
  await refuseOtherCluster(inventory, cluster, text);
  const { prepare, release, start } = await provision(inventory, {
    text,
    config,
    keys: cluster.keys,
  });
  const places = ends.flatMap((end) => end ? [`${end.address} on ${end.interface}`] : []);
  const what = `add ${witness ? "witness" : "node"} ${host.name} (${places.join(", ")})`;
  const commit = listed ? [] : [planCommit(what, cluster, text, given, world)];
  // A cluster with fencing would fence a configured node that has not started yet. Otherwise the
  // commit comes first, so that a failed commit leaves no daemon behind.
  const joining = fencesNodes(config.fencing) ? [start, commit] : [commit, start];
  return {
    phases: [prepare, release, ...joining],
    finish: async (timeout) => {
      await awaitNodes([host.name], () => localSnapshot(given, world), timeout, world);
      world.print([
        `${host.name} is a member of the cluster ${config.name}.`,
        "",
        ...protectionLines(promisesOf(config)),
      ]);
    },
  };
}

async function findEnd(
  link: LinkConfig,
  inventory: Inventory,
  { config, snapshot: { node } }: LocalCluster,
  world: World,
): Promise<HostAddress | null> {
  if (link.kind === "serial") return null;
  if (link.kind === "ucast") {
    const peer = link.addresses[node] ?? "";
    if (addressNear(inventory, peer) === undefined) {
      world.complain(
        `Warning: ${inventory.host.name} is not in the subnet of the link ${link.name}, ` +
          "so that link needs a route in both directions",
      );
    }
    return await addressTowards(inventory, peer);
  }
  const local = world.hostFacts(config.keysFile).interfaces.find(({ name }) =>
    name === linkInterface(link, node)
  );
  const address = local?.addresses[0] ?? abort(`${node} has no address on the link ${link.name}`);
  return requireSubnet(inventory, address.replace(/\/.*/, ""));
}

/** Accepts a new host, or the files of an interrupted command. */
async function refuseOtherCluster(
  inventory: Inventory,
  { config, keys }: LocalCluster,
  text: string,
): Promise<void> {
  const { host, configText, hasState, isRunning } = inventory;
  const ownKeys = await host.read(config.keysFile);
  if (ownKeys !== null && ownKeys !== keys) {
    refuseExisting(inventory, `${config.keysFile} has different keys`);
  }
  if (configText === text) return;
  if (isRunning || hasState) refuseExisting(inventory, "hb has run with a different configuration");
  if (
    configText !== null &&
    (ownKeys === null || parseConfig(configText, CONFIG_FILE).config?.name !== config.name)
  ) {
    refuseExisting(inventory, `${CONFIG_FILE} belongs to a different cluster`);
  }
}
