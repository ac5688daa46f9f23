/** Notes an address that needs another site's application, as `hb service add` of 0.9.0 wrote it. */
import { shellCommand } from "../../base/mod.ts";
import { type ClusterConfig, INFINITY, unitsOf } from "../../model/mod.ts";
import { hasOnlyAddresses, homeOf, serverAmong, servicesOf } from "../setup/sites.ts";

/** These lines are no warnings, because an administrator can write the same constraints. */
export const adviseOnSiteTies = (config: ClusterConfig): readonly string[] =>
  unitsOf(config).filter(hasOnlyAddresses).flatMap(({ name: site }) => {
    const services = servicesOf(config, site);
    const server = serverAmong(services, config);
    if (server === undefined) return [];
    const ties = services.flatMap((service) => {
      const isForeign = service.stateless && service !== server &&
        homeOf(config, service).name === homeOf(config, server).name;
      const colocation = config.colocations.find(({ id, score, influence }) =>
        id === `colocation-${site}-with-${service.id}` && score >= INFINITY && influence === false
      );
      const order = config.orders.find(({ id, kind }) =>
        id === `order-${service.id}-then-${site}` && kind === "optional"
      );
      return isForeign && colocation && order
        ? [{ service: service.id, constraints: [colocation.id, order.id] }]
        : [];
    });
    const names = ties.map(({ service }) => service).join(" or ");
    const command = ["hb", "constraint", "remove", ...ties.flatMap((one) => one.constraints)];
    return ties.length === 0 ? [] : [
      `${site} loses its address if ${names} runs nowhere. If ${site} is a separate site, run: ` +
      shellCommand(command),
    ];
  });
