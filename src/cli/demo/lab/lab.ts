/** A complete lab: the nodes, a client and the networks between them. */
import { runOrThrow } from "./command.ts";
import { LabNode } from "./lab_node.ts";
import type { LinuxNamespaceSet } from "./namespace.ts";
import { MOUNT_NAMESPACE_SETUP_SCRIPT } from "./own_files.ts";
import { type HbExecutableArgv, labHelperCommandLine } from "./child_process.ts";
import { LabHttpPoller } from "./probe.ts";
import { addClientHostToLab, LabInfrastructure } from "./site.ts";
import { buildLabWebService, WEB_SERVER_PID_FILE } from "./web_service.ts";

export interface LabOptions {
  readonly hb: HbExecutableArgv;
  /** The number of nodes, at most 50. They are named n1, n2 and so on. */
  readonly nodes: number;
  /**
   * The number of networks (default: 1). Each node has one interface per network: eth0, eth1 and so
   * on.
   */
  readonly networks?: number;
  /**
   * If true, nginx runs at real-time priority like the measuring client, so that load on the
   * machine does not appear as downtime.
   */
  readonly realTimeService?: boolean;
}

export class DemoLab {
  readonly #parts: { end(): Promise<void> }[] = [];

  private constructor(
    readonly hb: HbExecutableArgv,
    readonly nodes: readonly LabNode[],
    /** A host on the first network that is not in the cluster. */
    readonly client: LinuxNamespaceSet,
    private readonly site: LabInfrastructure,
  ) {}

  /**
   * Creates the lab. @throws {DemoLabError} if this machine cannot run one; see
   * `explainWhyHostCannotRunDemo`.
   */
  static async open(
    { hb, nodes: count, networks = 1, realTimeService = false }: LabOptions,
  ): Promise<DemoLab> {
    const site = await LabInfrastructure.open(networks);
    const client = await addClientHostToLab(site);
    const nodes: LabNode[] = [];
    for (let number = 1; number <= count; number += 1) {
      nodes.push(await makeNode(site, number, hb, realTimeService));
    }
    await runOrThrow([...hb, "keygen"]).then((keys) =>
      Deno.writeTextFile(`${site.directory}/keys`, keys, { mode: 0o600 })
    );
    return new DemoLab(hb, nodes, client, site);
  }

  /** The lab's temporary directory, which `close` removes. */
  get directory(): string {
    return this.site.directory;
  }

  /** The name of the web server's init script, for use in an `lsb:` agent. */
  get service(): string {
    return this.node(1).service;
  }

  get names(): readonly string[] {
    return this.nodes.map(({ name }) => name);
  }

  /** Returns a node by its number: 1 for n1. */
  node(number: number): LabNode {
    const node = this.nodes[number - 1];
    if (node === undefined) throw new RangeError(`there is no node n${number}`);
    return node;
  }

  /** Writes the same cluster.toml for every node. */
  async configure(text: string): Promise<void> {
    for (const { directory } of this.nodes) {
      await Deno.writeTextFile(`${directory}/cluster.toml`, text);
    }
  }

  /** Starts a client that polls `address`, by default every 10 ms, until the lab is closed. */
  probe(address: string, interval?: number): LabHttpPoller {
    return this.attach(new LabHttpPoller(this.client, this.hb, address, 80, interval));
  }

  /**
   * Registers `part`, such as a helper process, so that its `end` method is called when the lab
   * closes.
   */
  attach<Part extends { end(): Promise<void> }>(part: Part): Part {
    this.#parts.push(part);
    return part;
  }

  /**
   * Kills every process in the lab's namespaces, including services that agents have started, and
   * removes the lab's files.
   */
  async close(): Promise<void> {
    await Promise.all(this.#parts.map((part) => part.end()));
    await this.site.close();
  }
}

async function makeNode(
  site: LabInfrastructure,
  number: number,
  hb: HbExecutableArgv,
  realTimeService: boolean,
): Promise<LabNode> {
  const labHost = await site.add({
    name: `n${number}`,
    octet: number,
    script: MOUNT_NAMESPACE_SETUP_SCRIPT,
  });
  const { name, directory } = labHost;
  const service = await buildLabWebService(
    name,
    directory,
    labHelperCommandLine(hb, "web", [name, WEB_SERVER_PID_FILE]),
    realTimeService,
  );
  await Deno.writeTextFile(`${directory}/init.d/${service.name}`, service.script, { mode: 0o755 });
  for (const [path, text] of Object.entries(service.files)) await Deno.writeTextFile(path, text);
  return new LabNode(labHost, hb, service.name);
}
