/**
 * Generates cluster.toml for the demo and test cluster. It has short timeouts, and each group
 * consists of a virtual IP and a web server.
 */

export interface LabResourceGroupOptions {
  readonly name: string;
  /** The virtual IP, without a prefix length. It must be in the first network. */
  readonly address: string;
  /**
   * With "refuse", the virtual IP does not start if another host already has the address. By
   * default, hb only warns.
   */
  readonly conflict?: "refuse";
  readonly drain?: string;
  /**
   * The agent of the group's service, e.g. `lsb:nginx`. If absent, the group has only the virtual
   * IP.
   */
  readonly agent?: string;
  /** Extra lines of TOML for the service's `[[resource]]` table. */
  readonly more?: string;
  readonly prefer?: readonly string[];
}

export interface LabClusterOptions {
  readonly nodes: readonly string[];
  /** The directory with the keys file. */
  readonly directory: string;
  readonly keepalive?: string;
  readonly deadtime?: string;
  readonly initdead?: string;
  readonly autoFailback?: boolean;
  readonly noQuorum?: "stop" | "freeze" | "ignore" | "fence";
  /** The link type for each network. The first network also carries the service's traffic. */
  readonly links?: readonly ("bcast" | "ucast" | "mcast")[];
  /** Extra tables to add to cluster.toml, as TOML text. */
  readonly more?: string;
  /** Lines of TOML under `[defaults]`. */
  readonly defaults?: string;
  readonly groups: readonly LabResourceGroupOptions[];
}

/** Returns the first three octets of the network with this zero-based index. */
export const labNetworkPrefix = (index: number): string => `10.77.${index}`;

/** Returns the cluster.toml for all nodes. By default, keepalive is 200 ms and deadtime is 1 s. */
export function labClusterToml(cluster: LabClusterOptions): string {
  const { nodes, directory, keepalive = "200ms", deadtime = "1s", initdead = "3s" } = cluster;
  return [
    `[cluster]
name = "lab"
keepalive = "${keepalive}"
deadtime = "${deadtime}"
initdead = "${initdead}"
keys = ${JSON.stringify(`${directory}/keys`)}
auto_failback = ${cluster.autoFailback ?? false}
no_quorum = "${cluster.noQuorum ?? "stop"}"
`,
    ...nodes.map((name) => `[[node]]\nname = "${name}"\n`),
    ...(cluster.links ?? ["ucast"]).map((kind, index) => linkTable(kind, index, nodes)),
    cluster.more ?? "",
    `[defaults]\n${cluster.defaults ?? 'monitor = "500ms"'}\n`,
    ...cluster.groups.flatMap(groupTables),
  ].join("\n");
}

function linkTable(
  kind: "bcast" | "ucast" | "mcast",
  index: number,
  nodes: readonly string[],
): string {
  const head = `[[link]]\nkind = "${kind}"\ninterface = "eth${index}"\n`;
  if (kind !== "ucast") return head;
  const addresses = nodes.map((name, at) => `${name} = "${labNetworkPrefix(index)}.${at + 1}"`);
  return `${head}addresses = { ${addresses.join(", ")} }\n`;
}

function groupTables(
  { name, address, conflict, drain, agent, more, prefer }: LabResourceGroupOptions,
): readonly string[] {
  const params = {
    address: `${address}/24`,
    interface: "eth0",
    ...(conflict && { conflict }),
    ...(drain && { drain }),
  };
  const given = Object.entries(params).map(([key, value]) => `${key} = "${value}"`).join(", ");
  const members = [`${name}-vip`, ...(agent === undefined ? [] : [`${name}-service`])];
  const quoted = (names: readonly string[]) => names.map((one) => `"${one}"`).join(", ");
  return [
    `[[group]]\nname = "${name}"\nprefer = [${quoted(prefer ?? [])}]\n` +
    `members = [${quoted(members)}]\n`,
    `[[resource]]\nname = "${name}-vip"\nagent = "hb:vip"\n` +
    `params = { ${given} }\n`,
    ...(agent === undefined ? [] : [
      `[[resource]]\nname = "${name}-service"\nagent = "${agent}"\n${more ?? ""}\n`,
    ]),
  ];
}
