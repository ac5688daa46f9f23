/**
 * Generates the inputs of `deno task bench costs`. A _service_ is a group of a virtual IP and its
 * programs. Every format describes the same services.
 */

/** The programs of each service, which are init scripts. */
export const ROLES: readonly string[] = ["data", "app", "jobs"];
const KINDS = ["shop", "mail", "wiki", "erp", "git", "chat", "ldap"] as const;

export interface Service {
  readonly name: string;
  readonly address: string;
  readonly programs: readonly string[];
  /** The preferred node. */
  readonly home: "n1" | "n2";
}

export const servicesOf = (count: number, roles = ROLES): readonly Service[] =>
  Array.from({ length: count }, (_, at): Service => {
    const name = `${KINDS[at % KINDS.length]}${at}`;
    return {
      name,
      address: `10.78.${Math.floor(at / 250)}.${1 + at % 250}`,
      programs: roles.map((role) => `${name}-${role}`),
      home: at % 3 === 2 ? "n2" : "n1",
    };
  });

const membersOf = ({ name, programs }: Service): readonly string[] => [`${name}-ip`, ...programs];

const linesOf = (lines: readonly string[]): string => `${lines.join("\n")}\n`;

/** Returns the groups and resources of cluster.toml. */
export const tomlTables = (services: readonly Service[]): string =>
  linesOf(services.flatMap((service) => [
    `[[group]]\nname = "${service.name}"\nmembers = ${JSON.stringify(membersOf(service))}`,
    `prefer = ["${service.home}"]\n`,
    `[[resource]]\nname = "${service.name}-ip"\nagent = "hb:vip"`,
    `params = { address = "${service.address}/32", interface = "eth0" }\n`,
    ...service.programs.map((name) => `[[resource]]\nname = "${name}"\nagent = "lsb:${name}"\n`),
  ]));

/** Keeps every service with the first, as if that had their storage. */
export const tomlColocations = ([first, ...others]: readonly Service[]): string =>
  linesOf(
    others.map(({ name }) => `[[colocation]]\nresource = "${name}"\nwith = "${first?.name}"\n`),
  );

export const pcsScript = (services: readonly Service[]): string =>
  linesOf([
    "pcs cluster setup bench n1 addr=10.77.0.1 n2 addr=10.77.0.2",
    "pcs property set stonith-enabled=false",
    ...services.flatMap(({ name, address, programs, home }) => [
      `pcs resource create ${name}-ip ocf:heartbeat:IPaddr2 ip=${address} cidr_netmask=32 ` +
      `nic=eth0 op monitor interval=10s --group ${name}`,
      ...programs.map((one) =>
        `pcs resource create ${one} lsb:${one} op monitor interval=30s --group ${name}`
      ),
      `pcs constraint location ${name} prefers ${home}=100`,
    ]),
  ]);

export const crmConfiguration = (services: readonly Service[]): string =>
  linesOf([
    "node 1: n1\nnode 2: n2\nproperty stonith-enabled=false",
    ...services.flatMap((service) => [
      `primitive ${service.name}-ip IPaddr2 params ip=${service.address} cidr_netmask=32 ` +
      "nic=eth0 op monitor interval=10s",
      ...service.programs.map((one) => `primitive ${one} lsb:${one} op monitor interval=30s`),
      `group ${service.name} ${membersOf(service).join(" ")}`,
      `location ${service.name}-home ${service.name} 100: ${service.home}`,
    ]),
  ]);

export const cib = (services: readonly Service[]): string =>
  linesOf([
    '<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.7"><configuration>',
    '<crm_config><cluster_property_set id="options">',
    '<nvpair id="fencing" name="stonith-enabled" value="false"/>',
    "</cluster_property_set></crm_config>",
    '<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>',
    ...services.flatMap(({ name, address, programs }) => [
      `<group id="${name}">`,
      `<primitive id="${name}-ip" class="ocf" provider="heartbeat" type="IPaddr2">`,
      `<instance_attributes id="${name}-params">`,
      ...Object.entries({ ip: address, cidr_netmask: 32, nic: "eth0" })
        .map(([key, value]) =>
          `<nvpair id="${name}-params-${key}" name="${key}" value="${value}"/>`
        ),
      "</instance_attributes></primitive>",
      ...programs.map((one) => `<primitive id="${one}" class="lsb" type="${one}"/>`),
      "</group>",
    ]),
    "</resources><constraints>",
    ...services.map(({ name, home }) =>
      `<rsc_location id="${name}-home" rsc="${name}" node="${home}" score="100"/>`
    ),
    "</constraints></configuration><status/></cib>",
  ]);

export const HA_CF = "node n1 n2\nbcast eth0\nkeepalive 1\ndeadtime 10\nauto_failback off\n";

export const haresources = (services: readonly Service[]): string =>
  linesOf(
    services.map(({ home, address, programs }) =>
      `${home} IPaddr2::${address}/32/eth0 ${programs.join(" ")}`
    ),
  );

/** keepalived starts no programs, so each service is an address. A VLAN has 250 router IDs. */
export const keepalivedConf = (services: readonly Service[]): string =>
  linesOf(services.map(({ name, address, home }, at) => `vrrp_instance ${name} {
  state BACKUP
  interface eth0.${10 + Math.floor(at / 250)}
  virtual_router_id ${1 + at % 250}
  priority ${home === "n1" ? 150 : 100}
  advert_int 1
  virtual_ipaddress {
    ${address}/32
  }
}`));

/** Repeats lines of history.jsonl, an hour apart, until there are `count` that precede them. */
export function repeatedHistory(lines: readonly string[], count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => {
    const event = JSON.parse(lines[index % lines.length]!);
    const hours = Math.ceil(count / lines.length) - Math.floor(index / lines.length);
    return JSON.stringify({ ...event, at: event.at - hours * 3_600_000 });
  });
}
