/** Finds the nodes' machines through the REST API of vCenter, which fence_vmware_rest uses. */
import * as v from "valibot";
import { runAllOrAbort } from "../../ssh/failure.ts";
import { Api, httpsParams } from "./https.ts";
import { identityIn, type Machine, mapGuests } from "./mapping.ts";
import type { Findings, Survey } from "./method.ts";

const SESSION = "com/vmware/cis/session";
const LIST = v.object({
  value: v.array(v.object({ vm: v.string(), name: v.string(), power_state: v.string() })),
});
/** vCenter 6.5 reports no identity. */
const DETAILS = v.object({
  value: v.object({
    identity: v.optional(v.object({ bios_uuid: v.string() })),
    nics: v.array(v.object({ value: v.object({ mac_address: v.optional(v.string()) }) })),
  }),
});

export async function findVsphereMachines(survey: Survey): Promise<Findings> {
  const endpoint = survey.endpoints[0]!;
  const root = `https://${endpoint.host}:${endpoint.port ?? 443}/rest/`;
  const login = `${endpoint.user}:${await survey.password()}`;
  const [machines = []] = await runAllOrAbort(survey.hosts, async (host) => {
    const api = new Api(host, endpoint, root, survey.isInsecure);
    const [session] = await api.request(
      [SESSION],
      [["user", login], ["data", ""]],
      v.object({ value: v.string() }),
    );
    if (host !== survey.hosts[0]) return [];
    const options = [["header", `vmware-api-session-id: ${session!.value}`]] as const;
    const { value: all } = (await api.request(["vcenter/vm"], options, LIST))[0]!;
    const running = all.filter(({ power_state }) => power_state === "POWERED_ON");
    const paths = running.map(({ vm }) => `vcenter/vm/${encodeURIComponent(vm)}`);
    const details = await api.request(paths, options, DETAILS);
    return running.map(({ name }, at): Machine => ({
      ...identityIn(JSON.stringify(details[at])),
      name,
      plug: name,
      // The agent would also select a stopped machine with this name, and report it as off.
      hasNamesake: all.filter((one) => one.name === name).length > 1,
    }));
  });
  return await mapGuests(survey, [{ name: "vsphere", params: httpsParams(survey), machines }]);
}
