/**
 * Finds each node's management controller. The node reads its address and identity in-band. Its
 * peers must find the same identity at that address, which may be stale or a factory default.
 */
import { runAllOrAbort, unwrapOrAbort } from "../../ssh/failure.ts";
import { type RootShellHost, sh } from "../../ssh/host.ts";
import { describeMatch, type Identity, identityIn, type Machine, mapNodes } from "./mapping.ts";
import {
  type Findings,
  lastLine,
  loginParams,
  PASSWORD_PARAMS,
  READ_PASSWORD,
  type Survey,
} from "./method.ts";

const identify = (ipmitool: string): string =>
  `{ ${ipmitool} mc guid || true; ${ipmitool} lan print || true; } 2>/dev/null`;

/** The output also has the gateway's MAC address. */
const identityOf = (output: string): Identity =>
  identityIn(output.match(/^(System GUID|MAC Address) *:.*/gm)?.join("\n") ?? "");

export async function findControllers(survey: Survey): Promise<Findings> {
  const { hosts, stated } = survey;
  const { user } = survey.endpoints[0]!;
  const peersOf = (node: string): readonly RootShellHost[] =>
    hosts.filter(({ name }) => name !== node);
  const found = await runAllOrAbort(hosts, async (host) => {
    const own = await host.run(identify("timeout 20 ipmitool"));
    const address = stated.get(host.name) ?? /^IP Address *: (?!0\.)([\d.]+)/m.exec(own)?.[1];
    if (address === undefined || !/^\w[\w.:-]*$/.test(address)) {
      return host.fail(
        "Management controller not found: ipmitool lan print shows no address. State it: " +
          `--fence-machine ${host.name}=ADDRESS`,
      );
    }
    const password = await survey.password();
    const seen = await runAllOrAbort(peersOf(host.name), async (peer): Promise<Machine> => {
      const ipmitool = sh`timeout 20 ipmitool -I lanplus -H ${address} -U ${user} -E`;
      const { status, stdout, stderr } = await peer.shell.run(
        `${READ_PASSWORD}export IPMI_PASSWORD="$HB_PASSWORD"; ${ipmitool} chassis power status; ` +
          identify(ipmitool),
        `${password}\n`,
      );
      if (status !== 0) {
        peer.fail(
          `Fence login failed: ${address}: ${lastLine(stderr) || "no response"}. Check the user ` +
            `${user} and the password, and that IPMI over LAN is enabled and reachable (623/udp).`,
        );
      }
      return { ...identityOf(stdout), name: address, plug: address };
    });
    return { node: host.name, identity: identityOf(own), seen };
  });
  const identities = new Map(found.map(({ node, identity }) => [node, identity]));
  const machines = new Map(found.flatMap(({ seen }) => seen.map((one) => [one.plug, one])));
  const matches = unwrapOrAbort(mapNodes(identities, [...machines.values()], stated));
  const devices = matches.map(({ node, machine }) => ({
    name: `ipmi-${node}`,
    params: { ...loginParams({ user, host: machine.plug }), ...PASSWORD_PARAMS, lanplus: "1" },
    plugs: { [node]: null },
    // A host often cannot reach a controller that shares its network port.
    from: peersOf(node),
  }));
  return { devices, notes: matches.map(describeMatch) };
}
