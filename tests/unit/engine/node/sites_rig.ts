/** Two sites on one nginx, each with its address and application, as `hb service add` writes them. */
import {
  type HealthCheckResult,
  type NodeName,
  statelessUseId,
} from "../../../../src/model/mod.ts";
import { ServiceRig } from "./service_rig.ts";

export const SITES = { vip: "shop", vip2: "blogger" } as const;
export type Service = "nginx" | "shop" | "blogger";
/** A dead service exits at each start. A wrong one responds with 500. */
export type Health = "well" | "dead" | "wrong";

export const ERROR: HealthCheckResult = {
  verdict: "failed",
  cause: "status",
  detail: "status 500",
};
const REFUSED: HealthCheckResult = { verdict: "failed", cause: "refused", detail: "refused" };

const checkOn = (host: string) => `check = { http = "http://${host}/", interval = "1s" }`;
const service = (
  type: string,
  host: string,
) => [`agent = "ocf:heartbeat:${type}"`, "stateless = true", 'monitor = "2s"', checkOn(host)];
const address = (
  host: number,
) => ['agent = "hb:vip"', `params = { address = "10.0.0.${host}/24" }`];

export const USES_NGINX = [
  `[[colocation]]\nname = "${statelessUseId("blog", "nginx")}"\nresource = "blog"\nwith = "nginx"`,
  "influence = false",
  '[[order]]\nfirst = "nginx"\nthen = "blog"\nkind = "optional"',
];

export class SitesRig extends ServiceRig {
  readonly #health = new Map<string, Health>();

  constructor(
    {
      nodes = 2,
      cluster = [] as string[],
      more = USES_NGINX,
      checksBlog = true,
      compares = false,
    } = {},
  ) {
    super({
      nodes,
      cluster,
      groups: ["web: vip nginx shop prefer n1", "blog: vip2 vip6 blogger prefer n1"],
      resource: {
        vip: address(100),
        vip2: [...address(101), ...checksBlog ? [checkOn("[vip2]")] : []],
        vip6: address(102),
        nginx: [...service("nginx", "[vip]"), ...compares ? ['compare = ["/etc/nginx"]'] : []],
        shop: service("Dummy", "127.0.0.1:8000"),
        blogger: service("anything", "127.0.0.1:8001"),
      },
      more,
    });
    this.agent = (node, { resource, action }) =>
      action === "start" && this.healthOf(node, resource.id) === "dead"
        ? { kind: "exited", status: 1, output: "no database", notes: [] }
        : null;
    // The second address has its site's own check, which passes through nginx.
    this.check = (node, id) =>
      !this.runsOn(node).includes(id === "vip2" ? "nginx" : id)
        ? REFUSED
        : (id === "vip2" ? this.serves(node, "blogger") : this.works(node, id))
        ? null
        : ERROR;
  }

  healthOf(node: NodeName, id: string): Health {
    return this.#health.get(`${node} ${id}`) ?? "well";
  }

  make(id: Service, health: Health, ...nodes: NodeName[]): this {
    for (const node of nodes.length > 0 ? nodes : this.names) {
      this.#health.set(`${node} ${id}`, health);
      if (health === "dead") this.host(node).running.delete(id as never);
    }
    return this;
  }

  works(node: NodeName, id: string): boolean {
    return this.runsOn(node).includes(id) && this.healthOf(node, id) === "well";
  }

  serves(node: NodeName, application: string): boolean {
    return this.works(node, "nginx") && this.works(node, application);
  }

  /** The node of each site's address. */
  get holders(): string {
    return Object.keys(SITES).map((id) => this.nodesRunning(id).join() || "none").join(" ");
  }

  settled(): this {
    this.boot().during(4000);
    return this;
  }
}
