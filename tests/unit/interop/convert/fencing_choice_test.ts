/** Tests that a converted file takes over without fencing exactly if its source did. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { parseConfig } from "../../../../src/config/mod.ts";
import { convertConfigFiles } from "../../../../src/interop/convert/mod.ts";
import {
  resourcesNeedingProof,
  resourcesThatMustRunOnce,
  resourcesWithoutFailover,
} from "../../../../src/model/mod.ts";

type Files = Readonly<Record<string, string>>;

const AGENTS = new Map(
  ["systemd:shop", "systemd:nginx", "stonith:fence_x"]
    .map((name) => [name, [{ name, metadata: null }]]),
);

const convert = (files: Files) =>
  convertConfigFiles(
    Object.entries(files).map(([name, text]) => ({ name, text })),
    (count) => new Uint8Array(count),
    null,
    AGENTS,
  );

/** Describes the takeover after a crash, and the quorum policy if it is not the default. */
function takeoverOf(files: Files): string {
  const { config: text, notes } = convert(files);
  const { config, problems } = parseConfig(text, "");
  assert(config !== null, `${problems.map(({ message }) => message)}\n${text}`);
  const { enabled, devices } = config.fencing;
  const kind = !enabled
    ? "opt-out"
    : devices.length > 0
    ? devices.map(({ agent }) => agent.kind).join("+")
    : resourcesWithoutFailover(config).length > 0
    ? "waits"
    : "timeout";
  if (kind === "timeout") assertEquals(resourcesNeedingProof(config).size, 0);
  if (kind === "timeout") assertNotMatch(text, /fencing/);
  assertEquals(/^No fence device/m.test(notes.join("\n")), kind === "waits");
  const isExplained = /^\[fencing\].*\n# Takeover without fencing/m.test(text) &&
    /^Takeover without fencing/m.test(notes.join("\n"));
  assertEquals(isExplained, kind === "opt-out" && resourcesThatMustRunOnce(config).size > 0, text);
  return config.noQuorum === "stop" ? kind : `${kind}, ${config.noQuorum}`;
}

const heartbeat = (service: string, directive = ""): Files => ({
  "ha.cf": `node n1 n2\nbcast eth0\n${directive}\n`,
  haresources: `n1 192.0.2.9/24/eth0 ${service}\n`,
});

Deno.test("Heartbeat's files get the opt-out only without STONITH, and only for a data service", () => {
  assertEquals(takeoverOf(heartbeat("nginx")), "timeout");
  assertEquals(takeoverOf(heartbeat("mysql")), "opt-out");
  assertEquals(takeoverOf(heartbeat("mysql", "watchdog /dev/watchdog")), "opt-out");
  assertEquals(takeoverOf(heartbeat("mysql", "stonith_host * meatware n1 n2")), "manual");
  for (const unconverted of ["stonith wti_nps /etc/wti", "stonith_host * wti_nps a b", "crm on"]) {
    assertEquals(takeoverOf(heartbeat("mysql", unconverted)), "waits", unconverted);
  }
  assertNotMatch(convert({ haresources: "n1 mysql\nn2 redis\n" }).config, /\[fencing\]/);
});

const keepalived = (service: string): string => `vrrp_instance VI {
  interface eth0
  virtual_router_id 7
  virtual_ipaddress {
    192.0.2.9/24
  }
  notify_master "/bin/systemctl start ${service}"
  notify_backup "/bin/systemctl stop ${service}"
}
`;

Deno.test("keepalived's files get the opt-out only for a data service, also with placeholders", () => {
  const hosts = (service: string, ...names: readonly string[]): Files =>
    Object.fromEntries(names.map((name) => [`${name}/keepalived.conf`, keepalived(service)]));
  assertEquals(takeoverOf(hosts("nginx", "n1", "n2")), "timeout");
  assertEquals(takeoverOf(hosts("shop", "n1", "n2")), "opt-out");
  assertEquals(takeoverOf(hosts("shop", "n1", "n2", "n3")), "timeout, ignore");
  assertMatch(convert(hosts("shop", "n1")).config, /^enabled = false/m);
  assertNotMatch(convert(hosts("nginx", "n1")).config, /fencing/);
});

interface Source {
  readonly nodes: number;
  readonly service: string;
  readonly properties: readonly string[];
  readonly hasDevice: boolean;
}

const nodesOf = ({ nodes }: Source): readonly string[] => ["n1", "n2", "n3"].slice(0, nodes);

const FORMATS: Readonly<Record<string, (source: Source) => string>> = {
  "cib.xml": (source) =>
    '<cib validate-with="pacemaker-3.7"><configuration><crm_config><cluster_property_set id="o">' +
    source.properties.map((pair) =>
      pair.replace(/(.*)=(.*)/, '<nvpair id="$1" name="$1" value="$2"/>')
    ).join("") +
    "</cluster_property_set></crm_config><nodes>" +
    nodesOf(source).map((name) => `<node id="${name}" uname="${name}"/>`).join("") +
    `</nodes><resources><primitive id="app" class="systemd" type="${source.service}"/>` +
    (source.hasDevice ? '<primitive id="off" class="stonith" type="fence_x"/>' : "") +
    "</resources></configuration></cib>",
  "cluster.crm": (source) =>
    [
      ...nodesOf(source).map((name) => `node ${name}`),
      `primitive app systemd:${source.service}`,
      ...source.hasDevice ? ["primitive off stonith:fence_x"] : [],
      ...source.properties.map((pair) => `property ${pair}`),
    ].join("\n"),
  // The resource comes first, so that no single command decides.
  "setup.sh": (source) =>
    [
      `pcs cluster setup c ${nodesOf(source).join(" ")}`,
      `pcs resource create app systemd:${source.service}`,
      ...source.properties.map((pair) => `pcs property set ${pair}`),
      ...source.hasDevice ? ["pcs stonith create off fence_x"] : [],
    ].join("\n"),
};

const CASES: readonly (readonly [string, string, Partial<Source>?])[] = [
  ["", "waits"],
  ["stonith-enabled=true", "waits"],
  ["stonith-enabled=false", "opt-out"],
  ["stonith-enabled=false", "opt-out", { hasDevice: true }],
  ["stonith-enabled=false", "opt-out", { hasDevice: true, service: "nginx" }],
  ["stonith-enabled=false stonith-watchdog-timeout=10s", "opt-out", { nodes: 3 }],
  ["stonith-enabled=false", "timeout", { service: "nginx" }],
  ["no-quorum-policy=ignore", "waits"],
  ["no-quorum-policy=freeze", "waits", { nodes: 3 }],
  ["no-quorum-policy=ignore", "timeout, ignore", { service: "nginx" }],
  ["no-quorum-policy=ignore", "fence, ignore", { hasDevice: true }],
  ["no-quorum-policy=ignore stonith-enabled=false", "opt-out, ignore"],
  ["stonith-watchdog-timeout=10s", "waits"],
  ["stonith-watchdog-timeout=10s no-quorum-policy=ignore", "waits"],
  ["stonith-watchdog-timeout=0", "waits", { nodes: 3 }],
  ["stonith-watchdog-timeout=10s", "watchdog", { nodes: 3 }],
  ["stonith-watchdog-timeout=-1", "watchdog", { nodes: 3 }],
  ["stonith-watchdog-timeout=10s no-quorum-policy=freeze", "watchdog", { nodes: 3 }],
  ["stonith-watchdog-timeout=10s", "fence+watchdog", { nodes: 3, hasDevice: true }],
];

for (const [name, format] of Object.entries(FORMATS)) {
  Deno.test(`${name} takes over a data service without fencing only with stonith-enabled=false`, () => {
    for (const [pairs, expected, more] of CASES) {
      const properties = pairs.split(" ").filter(Boolean);
      const source = { nodes: 2, service: "shop", hasDevice: false, properties, ...more };
      assertEquals(takeoverOf({ [name]: format(source) }), expected, JSON.stringify(source));
    }
  });
}

Deno.test("no-quorum-policy=ignore is also replaced in a file that still has errors", () => {
  const { config, open } = convert({
    "a.crm": "primitive app systemd:shop\nproperty no-quorum-policy=ignore\n",
  });
  assert(open.length > 0);
  assertMatch(config, /^no_quorum = "stop"/m);
});

Deno.test("Heartbeat with a CIB follows the CIB's choice", () => {
  const files = (property: string): Files => ({
    "ha.cf": "node n1 n2\nbcast eth0\ncrm on\n",
    "a.crm": `primitive app systemd:shop\n${property}\n`,
  });
  assertEquals(takeoverOf(files("")), "waits");
  assertEquals(takeoverOf(files("property stonith-enabled=false")), "opt-out");
});
