/** A web cluster on booted hosts, with the page and the certificate that its clients must get. */
import { assert, assertEquals } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { until } from "../../../src/cli/demo/lab/until.ts";
import { eventuallyMatches } from "../../support/eventually.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { SITE_NAME } from "../hosts/sites.ts";
import { enableSsh } from "../hosts/ssh_access.ts";
import { Client } from "../services/client.ts";
import { unpack } from "../services/packages.ts";
import {
  BLOG,
  CERTIFICATE,
  DOCUMENT_ROOT,
  FOLLOWER_ADDRESS,
  KEY,
  SECOND,
  type Server,
  SERVERS,
  SHOP_PORT,
} from "./servers.ts";
import { hasDefaultTimers, type Shape } from "./shapes.ts";

/** Long enough for a busy machine. */
export const DEADTIME_SECONDS = 6;

type Part = "app" | "blog" | "wiki";

/**
 * Prints each site's page and the certificates' subjects, or curl's errors. The second service keeps
 * its own address.
 */
const VISIT = `curl -q -sSk --stderr - --noproxy '*' -w '\\n%{certs}' \
  --connect-to "${SITE_NAME}::$address:" --connect-to "${SERVICE_ADDRESS}::$address:" $(cat urls) |
  grep -E '^[a-z0-9]+ page$|^Subject:|<title>|^curl:' | sed 's/^Subject:.*= *//'`;

const ZONE = `<zone><service name="ssh"/>${
  [80, 443, SHOP_PORT, BLOG.port].map((port) => `<port port="${port}" protocol="tcp"/>`).join("")
}</zone>\n`;

const PAGER = `#!/bin/sh
logger -t pager -- "$CRM_alert_kind $CRM_alert_state $CRM_alert_severity $CRM_alert_code: $CRM_alert_desc"
`;

export class Cluster {
  readonly server: Server;
  readonly unit: string;
  readonly nodes: readonly BootedHost[];
  /** The server's virtual IPs. */
  readonly addresses: readonly string[];
  readonly #client: Client;
  #page = 0;
  #certificate = 0;
  readonly #parts = new Set<Part>();

  constructor(private readonly lab: BootedLab, readonly shape: Shape) {
    this.server = SERVERS[shape.server];
    this.unit = this.server.unit;
    this.nodes = lab.hosts;
    this.addresses = [SERVICE_ADDRESS, ...shape.addresses ? [FOLLOWER_ADDRESS] : []];
    this.#client = new Client(lab, { ...this.server.service, request: VISIT });
  }

  /** Starts the same sites on all hosts, and clusters them with the executable. */
  async create(executable: string): Promise<void> {
    const first = this.nodes[0]!;
    await Promise.all([unpack(this.lab, this.server.service.packages), enableSsh(this.nodes)]);
    await Promise.all(this.nodes.map(async (node) => {
      await node.copy(executable, "/opt/hb", 0o755);
      await node.write("/usr/local/bin/pager-alert", PAGER, 0o755);
      await node.write("/etc/firewalld/zones/public.xml", ZONE);
    }));
    await this.onAll(`sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf; rm -f /etc/rc?.d/K*
      firewall-cmd --reload
      mkdir -p ${DOCUMENT_ROOT}; echo home page >${DOCUMENT_ROOT}/index.html
      ${this.server.install ?? ""}
      cp -a /etc/${this.unit} /opt/packaged`);
    await this.editPage(first);
    await this.renew(first);
    await this.copyFiles(first);
    await this.onAll(`systemctl enable --now ${this.unit}`);
    await this.setUp(first);
  }

  async setUp(first: BootedHost): Promise<void> {
    const names = [first, ...this.peersOf(first)].map(({ name }) => name).join(" ");
    const mode = this.shape.mode === "stateless" ? "--stateless" : "";
    await first.shell(`set -e
      /opt/hb setup ${names} --vip ${SERVICE_ADDRESS} --service ${this.unit} ${mode} \
        --name ${GROUP_NAME} --yes
      ${hasDefaultTimers(this.shape) ? "" : `hb set cluster.deadtime ${DEADTIME_SECONDS}s`}
      hb alert add pager /usr/local/bin/pager-alert`);
    await eventuallyMatches(() => first.shell("journalctl -t pager"), / pager\[\d+\]: test/);
    for (const address of this.addresses.slice(1)) {
      await first.shell(`hb service add --vip ${address} --service ${this.unit} --stateless --yes`);
    }
  }

  async onAll(script: string): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.shell(`set -e\n${script}`)));
  }

  peersOf(node: BootedHost): readonly BootedHost[] {
    return this.nodes.filter((one) => one !== node);
  }

  peerOf(node: BootedHost): BootedHost {
    return this.peersOf(node)[0]!;
  }

  named(name: string | null | undefined): BootedHost {
    const node = this.nodes.find((one) => one.name === name);
    assert(node, `no node has the name ${name}`);
    return node;
  }

  /** The only node whose kernel has the virtual IP. */
  async active(): Promise<BootedHost> {
    const results = await Promise.all(
      this.nodes.map((node) => node.run("ip", "-brief", "address", "show", "to", SERVICE_ADDRESS)),
    );
    const found = this.nodes.filter((_, at) => results[at]!.output.includes(SERVICE_ADDRESS));
    assertEquals(found.length, 1, `the virtual IP is on [${found.map(({ name }) => name)}]`);
    return found[0]!;
  }

  /** The node that hb would choose in a failover, where a mistake does the most harm. */
  async standby(): Promise<BootedHost> {
    const active = await this.active();
    return this.named(
      await until("hb names a successor", EVENTUAL_TIMEOUT_MS, async () => {
        const units = (await active.status())?.failover?.units ?? [];
        return units.find(({ unit, from }) => unit === GROUP_NAME && from === active.name)?.to ??
          null;
      }),
    );
  }

  /** Writes the sites' file, by default with the page that clients must get. */
  writeSites(node: BootedHost, page = `www${this.#page}`): Promise<void> {
    const { file, sites, siteOn, blog } = this.server;
    const more = siteOn(SHOP_PORT, "shop") + (this.#parts.has("blog") ? blog : "");
    return node.write(file, sites(page, this.#parts.has("app")) + more);
  }

  /** Clients must get the part's page from the end of this step. */
  setPart(part: Part, isPresent: boolean): void {
    if (isPresent) this.#parts.add(part);
    else this.#parts.delete(part);
  }

  /** Each URL, with the page and the certificate that clients must get. */
  #expectedPages(): Readonly<Record<string, string>> {
    const www = `www${this.#page} page`;
    const has = (part: Part): boolean => this.#parts.has(part);
    return {
      [`http://${SITE_NAME}/`]: www,
      [`https://${SITE_NAME}/`]: `${www}, certificate${this.#certificate}`,
      [`http://${SITE_NAME}:${SHOP_PORT}/`]: "shop page",
      [`http://${SERVICE_ADDRESS}/`]: has("app") ? "app page" : "home page",
      ...has("blog") && { [`https://${SITE_NAME}:${BLOG.port}/`]: "blog page, blog" },
      ...has("wiki") && { [`http://${SECOND.address}:${SECOND.port}/`]: "wiki page" },
    };
  }

  async withoutFailedRequest(work: () => Promise<unknown>): Promise<void> {
    const flag = `${this.#client.directory}/watching`;
    await Deno.writeTextFile(flag, "");
    const requests = this.#client.run(`while [ -e watching ]; do
      for address in ${this.addresses.join(" ")}; do
        curl -q -fsS --stderr - --noproxy '*' -m 5 -o /dev/null --connect-to "::$address:" \
          http://${SERVICE_ADDRESS}/ || true
      done
      sleep 0.1
    done`);
    try {
      await work();
    } finally {
      await Deno.remove(flag);
      await requests;
    }
    assertEquals((await requests).output.trim(), "", "a request has failed");
  }

  /** Writes a new page, which clients must get from the end of this step. */
  editPage(node: BootedHost): Promise<void> {
    this.#page += 1;
    return this.writeSites(node);
  }

  /** Writes a new certificate and key, which clients must get from the end of this step. */
  async renew(node: BootedHost): Promise<void> {
    this.#certificate += 1;
    await node.shell(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
      -days 365 -subj /CN=certificate${this.#certificate} -keyout ${KEY} -out ${CERTIFICATE}`);
  }

  /** Copies the sites and the certificate without hb, as Ansible would. */
  async copyFiles(from: BootedHost): Promise<void> {
    for (const { name } of this.peersOf(from)) {
      await from.shell(`tar -cP ${this.server.file} ${CERTIFICATE} ${KEY} | ssh ${name} tar -xP`);
    }
  }

  async awaitSites(when: string): Promise<void> {
    for (const address of this.addresses) await this.awaitSitesOn(address, when);
  }

  async awaitSitesOn(address: string, when: string): Promise<void> {
    const pages = this.#expectedPages();
    await Deno.writeTextFile(`${this.#client.directory}/urls`, Object.keys(pages).join("\n"));
    const expected = Object.values(pages).join(", ");
    let received = "";
    const isServed = async (): Promise<boolean> => {
      received = (await this.#client.request(address)).output.trim().split(/\s*\n\s*/).join(", ");
      return received === expected;
    };
    const difference = (): string => `Expected: ${expected}. Received: ${received || "nothing"}`;
    await until(`${address} serves ${when}`, EVENTUAL_TIMEOUT_MS, isServed, difference, 500);
  }

  /** Boots a host that is off. Its network namespace has kept rules that a real host would lose. */
  async boot(node: BootedHost): Promise<void> {
    await runOrThrow(node.space.enter(["nft", "flush", "ruleset"]));
    await node.powerOn();
    await node.shell("mount -t tmpfs -o mode=700 tmpfs /root && systemctl start ssh");
  }

  async reboot(node: BootedHost): Promise<void> {
    await node.run("systemctl", "poweroff");
    await until(`${node.name} is off`, 2 * EVENTUAL_TIMEOUT_MS, () => node.isOff);
    await this.boot(node);
  }

  /** Cuts a node's power, requires that the other nodes serve the sites, and boots it. */
  async losePower(node: BootedHost): Promise<void> {
    await node.powerOff();
    await this.awaitSites(`after the power loss of ${node.name}`);
    await this.boot(node);
  }
}
