/** Verifies a cluster after its nodes have started. */
import type { Millis, ResourceConfig } from "../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView, ResourceView } from "../../engine/node/mod.ts";
import { reportsReadOnly } from "./mariadb_status.ts";
import type { CliIo } from "../io.ts";
import { type RequestTarget, sendFinalRequest } from "./final_request.ts";
import { fetchClusterSnapshotViaHost } from "../ssh/cluster_status.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { pollUntilNoProblem } from "../ssh/procedure.ts";

/** How long a command waits for the health check of a node that may lack the service's files. */
export const CHECK_GRACE: Millis = 5000;

type Instance = ResourceView["on"][number];

export const describeUnready = (resource: string, { node, check }: Instance): string =>
  `Warning: ${node} cannot take over until ${resource} passes its health check there: ` +
  (check?.detail ?? "see hb status");

export const hasNodeJoinedCluster = ({ standing }: NodeView): boolean =>
  standing === "online" || standing === "standby" || standing === "maintenance";

/**
 * Waits until the nodes have joined and have quorum, and warns of each resource that a node would
 * fail to start.
 */
export async function awaitNodesJoined(
  names: readonly string[],
  observe: () => Promise<ClusterStatusSnapshot>,
  timeout: Millis,
  io: CliIo,
): Promise<void> {
  io.print(`Waiting for ${names.join(", ")} to join`);
  await pollUntilNoProblem(
    async () => {
      const { nodes: all, node: observer, quorum } = await observe();
      const nodes = all.filter(({ name }) => names.includes(name));
      const missing = nodes.filter((one) => !hasNodeJoinedCluster(one) || one.sameConfig === false);
      if (missing.length > 0 || !quorum.held) {
        const states = all.map(({ name, standing }) => `${name} is ${standing}`).join(", ");
        return `${observer} reports that ${states}. Check that all firewalls admit the ` +
          "heartbeat port, and see journalctl -u hb";
      }
      const testing = nodes.find(({ readiness }) => readiness?.verified === false);
      if (testing !== undefined) {
        return `${testing.name} has not verified its readiness yet. If its preflight is slow, ` +
          "repeat the command with a longer --timeout";
      }
      for (const { name, readiness } of nodes) {
        for (const { resource, reason } of readiness?.failed ?? []) {
          io.printError(`Warning: ${name} would fail to start ${resource}: ${reason}`);
        }
      }
      return null;
    },
    timeout,
    io,
  );
}

/**
 * Waits until the resources run and the service responds on the virtual IP. The test connection is
 * made from a node that does not have the address. The administrator's workstation is not used,
 * because it may have no route to the virtual IP.
 * @param resources the virtual IP first, then the service.
 * @param lacksFiles true if a standby can pass its health check only after it has got the site.
 */
export async function awaitServiceRespondingOnVip(
  target: RequestTarget,
  resources: readonly ResourceConfig[],
  hosts: readonly RootShellHost[],
  timeout: Millis,
  io: CliIo,
  lacksFiles: (node: string, isStarting: boolean) => Promise<boolean> = () =>
    Promise.resolve(false),
): Promise<void> {
  const [observer] = hosts as readonly [RootShellHost];
  const graceEnd = io.now() + CHECK_GRACE;
  io.print("Waiting for the resources to start");
  await pollUntilNoProblem(
    async () => {
      const views = (await fetchClusterSnapshotViaHost(observer)).units.flatMap((unit) =>
        unit.resources
      );
      const instancesOf = ({ id }: ResourceConfig) =>
        views.find((view) => view.id === id)?.on ?? [];
      const nodesOf = (resource: ResourceConfig): readonly string[] =>
        instancesOf(resource).filter(({ state }) => state === "started").map(({ node }) => node);
      const [active] = resources.flatMap(nodesOf);
      const unready = new Set<Instance>();
      for (const one of io.now() < graceEnd ? [] : resources.flatMap(instancesOf)) {
        const isUnready = one.node !== active && (one.check?.state ?? "passing") !== "passing";
        if (isUnready && await lacksFiles(one.node, one.busy === "start")) unready.add(one);
      }
      const awaitsFiles = (one: Instance): boolean => unready.has(one);
      const down = resources.find((one) =>
        nodesOf(one).length === 0 ||
        instancesOf(one).some((instance) => instance.busy === "start" && !awaitsFiles(instance))
      );
      const awaited = down &&
        instancesOf(down).find(({ busy, check }) => busy === "start" && check);
      if (awaited?.check !== undefined) {
        return `the start on ${awaited.node} waits for the health check ${awaited.check.name}: ` +
          `${awaited.check.detail}. Correct the service or the check`;
      }
      if (down !== undefined) {
        return `${down.id} is not running. On ${observer.name}, run hb status for the cause. ` +
          "Correct the service or its health check (hb config edit), then run hb cleanup";
      }
      const [failing] = resources.flatMap(instancesOf).filter((one) => !awaitsFiles(one)).flatMap((
        { node, check },
      ) =>
        check === undefined || check.state === "passing" || check.state === "unknown" ||
          reportsReadOnly(check.detail)
          ? []
          : [`${check.name} does not pass on ${node}: ${check.detail}`]
      );
      if (failing !== undefined) {
        return `the health check ${failing}. Correct the service or the check (hb config edit)`;
      }
      const client =
        hosts.find(({ name }) => target.isRestricted ? name === active : name !== active) ??
          observer;
      const result = await sendFinalRequest(client, target);
      if (!result.ok) return `${client.name} ${result.problem}. Check the firewall on ${active}`;
      const places = [...Map.groupBy(resources, (one) => nodesOf(one).join(", "))]
        .map(([nodes, some]) => `${some.map(({ id }) => id).join(", ")} started on ${nodes}`);
      io.print(`${places.join("; ")}; ${result.value.text} from ${client.name}`);
      for (const resource of resources) {
        instancesOf(resource).filter(awaitsFiles)
          .forEach((one) => io.printError(describeUnready(resource.id, one)));
      }
      if (result.value.untested !== undefined) {
        io.printError(
          `Warning: not tested: hb sent no request to ${target.unit ?? "the service"}, because ` +
            `${result.value.untested}. Test it with a client on ${target.vip}`,
        );
      }
      return null;
    },
    timeout,
    io,
  );
}
