/** `hb deploy`: copies a resource's `compare` files to the other nodes, and reloads the service. */
import type { TextLines } from "../../base/mod.ts";
import { redactSecretsInFreeText } from "../../config/mod.ts";
import { findSecretsInParams, type NodeName, type ResourceConfig } from "../../model/mod.ts";
import { isNodeUp, possiblyActiveNodesOf, type StatusDocument } from "../../views/status/mod.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { fetchActiveConfig } from "../config_file.ts";
import { explainOldPeers } from "../../model/mod.ts";
import { fetchDaemonStatus, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import { RootShellHost } from "../ssh/host.ts";
import { PROCEDURE_OPTIONS, runProcedure } from "../ssh/procedure.ts";
import { resolveResourceOperand, type ResourceOperand } from "../target.ts";
import { serveTransaction } from "./remote.ts";
import { planRollout } from "./rollout.ts";
import type { Service } from "./service.ts";

export const deployCommand: Command = {
  name: "deploy",
  operands: "RESOURCE",
  summary: "Copy a service's files to the other nodes, and reload it",
  details:
    "hb copies the files in compare, and those that the server's configuration names. It tests\n" +
    "and reloads one node at a time, the active node last. If the server, its check or a site\n" +
    "rejects the files, hb restores all nodes and sets your edits aside.\n\n" +
    "If a node is offline or has newer files, hb deploys the rest and exits with 1. If two\n" +
    "nodes have changed the same file, it deploys nothing.\n\n" +
    "hb connects by SSH to the nodes' names; see ~root/.ssh/config.",
  examples: [
    { args: "nginx --yes", purpose: "Deploy a renewed certificate from a certbot hook" },
  ],
  options: [
    { name: "delete", help: "Also delete the files that this node does not have" },
    { name: "no-reload", help: "Only copy and test the files" },
    { name: "force", help: "Replace newer files, and accept untested files or a broken site" },
    { name: "undo", help: "Undo the last deployment on all nodes" },
    { name: "here", isInternal: true, help: "Run one node's step from JSON on standard input" },
    ...PROCEDURE_OPTIONS.filter(({ name }) => name !== "timeout"),
  ],
  run: async (given, io) => {
    const [name = ""] = given.operands;
    const cannot = (why: string): ExitCode =>
      printCommandFailure({ code: ExitCode.couldNot, text: `Cannot deploy ${name}: ${why}` }, io);
    const active = await fetchActiveConfig(given, io);
    if (!active.ok) return printCommandFailure(active.problem, io);
    const fetched = await fetchDaemonStatus(given, io);
    if (!fetched.ok) return printCommandFailure(fetched.problem, io);
    const [config, status] = [active.value, fetched.value];
    if (config === null) return cannot("this hb cannot read the daemon's configuration");
    const old = explainOldPeers(status.snapshot.nodes);
    if (old !== null) return cannot(old);
    const listing = config.resources.filter(({ compare = [] }) => compare.length > 0);
    const resource = listing.find(({ id }) => id as string === name);
    const target = resolveResourceOperand(name, status);
    if (resource === undefined || target === null) {
      const others = listing.length === 0
        ? "see hb help config compare"
        : `try ${listing.map(({ id }) => id).join(" or ")}`;
      return cannot(`it is not a resource with a compare list; ${others}`);
    }
    if (status.snapshot.nodes.some(({ name, witness }) => witness && name === status.madeBy)) {
      return cannot(`${status.madeBy} is a witness`);
    }
    const service = { config, status, resource, target };
    return given.flags.has("here")
      ? await serveTransaction(service, given, io)
      : await deploy(service, given, redacting(io, resource));
  },
};

function deploy(service: Service, given: ParsedArgs, io: CliIo): Promise<ExitCode> {
  const { nodes, offline } = selectNodes(service.target, service.status, io);
  return runProcedure(
    "deploy",
    nodes.map((node) => node === service.status.madeBy ? io.hostname() : node),
    async (connect) => {
      const hosts = (await connect()).map(({ name, shell }, at) =>
        new RootShellHost(nodes[at] ?? name, shell)
      );
      return await planRollout(service, hosts, offline, given, io);
    },
    given,
    io,
  );
}

/** Omits the nodes whose files the daemon does not compare either. */
function selectNodes(
  target: ResourceOperand,
  { snapshot, madeBy }: StatusDocument,
  io: CliIo,
): Record<"nodes" | "offline", readonly NodeName[]> {
  const all = snapshot.nodes.filter(({ witness }) => !witness);
  const online = all.filter((node) => isNodeUp(node) || node.name === madeBy);
  const excluded = online.filter(({ readiness }) => readiness?.excluded.includes(target.unit.name));
  // A disabled resource is excluded from every node, and will need its files on all of them.
  const banned = excluded.length === online.length ? [] : excluded.map(({ name }) => name)
    .filter((name) => name !== madeBy && !possiblyActiveNodesOf(target, snapshot).includes(name));
  const offline = all.filter((node) => !online.includes(node)).map(({ name }) => name);
  for (const node of banned) io.print(`Skipping ${node}, because ${target.name} is banned there`);
  for (const node of offline) io.print(`Skipping ${node}, because it is offline`);
  return { nodes: online.map(({ name }) => name).filter((one) => !banned.includes(one)), offline };
}

/** The output of a preflight or an agent may repeat a secret, and a hook's output goes to a log. */
function redacting(io: CliIo, { preflight = [] }: ResourceConfig): CliIo {
  const secrets = findSecretsInParams({ words: preflight.join(" ") });
  const redact = (lines: TextLines): readonly string[] =>
    [lines].flat().map((line) => redactSecretsInFreeText(line, secrets));
  return {
    ...io,
    print: (lines) => io.print(redact(lines)),
    printError: (lines) => io.printError(redact(lines)),
  };
}
