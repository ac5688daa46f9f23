/** Finds health checks that can never pass or never run. */
import {
  type ClusterConfig,
  healthCheckEndpoint,
  isIpAddressAgent,
  unitsOf,
} from "../../model/mod.ts";
import { ipAddressesAddedByResource } from "./addresses.ts";
import type { ConfigValidationContext } from "./checking.ts";

export function validateHealthCheckConfigs(
  checking: ConfigValidationContext,
  config: ClusterConfig,
): void {
  for (const { name, members, clone } of unitsOf(config)) {
    for (const [position, resource] of members.entries()) {
      const { id, agent, check } = resource;
      if (check === undefined) continue;
      const index = config.resources.indexOf(resource);
      const path = ["resource", index, "check"];
      if (check.role !== undefined && clone?.meta.promotable !== true) {
        checking.error(
          [...path, "role"],
          `Cannot use role in the check of ${id}: ${id} is not in a promotable clone`,
        );
      }
      if (!isIpAddressAgent(agent)) continue;
      const service = members.slice(position + 1).find((each) =>
        !isIpAddressAgent(each.agent)
      )?.id ??
        config.orders.find(({ first }) => first === id || first === name)?.then;
      if (service === undefined) continue;
      const host = healthCheckEndpoint(check)?.host ?? "";
      const testsThisNode = /^(127\.|localhost$|::1$)/.test(host) ||
        ipAddressesAddedByResource(resource, index).some(({ address }) => address === host);
      if (!testsThisNode) continue;
      const advice = `${service} starts only after this check has passed; move the check to the ` +
        "resource that serves the port";
      const mayBeServed = members.slice(0, position).some((each) =>
        !isIpAddressAgent(each.agent)
      ) ||
        !members.some((each) => each.id === service);
      if (mayBeServed) checking.warning(path, `The check of ${id} may never pass: ${advice}`);
      else checking.error(path, `Cannot use the check of virtual IP ${id}: ${advice}`);
    }
  }
}
