/** Finds the nodes' machines through the API of Proxmox VE, which fence_pve uses. */
import * as v from "valibot";
import { runAllOrAbort } from "../../ssh/failure.ts";
import { Api, httpsParams } from "./https.ts";
import { identityIn, type Machine, mapGuests } from "./mapping.ts";
import type { Findings, Survey } from "./method.ts";

const LIST = v.object({
  data: v.array(v.object({
    vmid: v.number(),
    type: v.string(),
    node: v.string(),
    name: v.optional(v.string()),
    status: v.optional(v.string()),
  })),
});
const CONFIG = v.object({ data: v.record(v.string(), v.unknown()) });

export async function findProxmoxMachines(survey: Survey): Promise<Findings> {
  const endpoint = survey.endpoints[0]!;
  const root = `https://${endpoint.host}:${endpoint.port ?? 8006}/api2/json/`;
  const login = new URLSearchParams({ username: endpoint.user, password: await survey.password() });
  const [machines = []] = await runAllOrAbort(survey.hosts, async (host) => {
    const api = new Api(host, endpoint, root, survey.isInsecure);
    const [session] = await api.request(
      ["access/ticket"],
      [["data", String(login)]],
      v.object({ data: v.object({ ticket: v.string() }) }),
    );
    if (host !== survey.hosts[0]) return [];
    const options = [["header", `Cookie: PVEAuthCookie=${session!.data.ticket}`]] as const;
    const running = (await api.request(["cluster/resources?type=vm"], options, LIST))[0]!.data
      .filter(({ type, status }) => type === "qemu" && status === "running");
    // Without `current`, the reply includes changes that await the machine's next start.
    const paths = running.map(({ node, vmid }) =>
      `nodes/${encodeURIComponent(node)}/qemu/${vmid}/config?current=1`
    );
    const configs = await api.request(paths, options, CONFIG);
    return running.map(({ vmid, name }, at): Machine => {
      const hardware = Object.entries(configs[at]!.data)
        .filter(([key]) => /^(smbios1|net\d+)$/.test(key));
      return { ...identityIn(hardware.join(" ")), name: name ?? `${vmid}`, plug: `${vmid}` };
    });
  });
  const params = { ...httpsParams(survey), pve_node_auto: "true", vmtype: "qemu" };
  return await mapGuests(survey, [{ name: "proxmox", params, machines }]);
}
