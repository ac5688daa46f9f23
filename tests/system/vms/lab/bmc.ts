/** IPMI controllers (OpenIPMI's ipmi_sim) that switch the guests' power. */
import { type Guest, POWER_SCRIPT } from "./guest.ts";
import type { VmLab } from "./vm_lab.ts";

/**
 * Starts a BMC at 192.168.9.N with user "hb" and password "secret". Give fence_ipmilan `cipher =
 * 3`, because ipmitool otherwise waits 10 s for a cipher list that the simulator does not send.
 */
export async function startBmc(lab: VmLab, { directory, number }: Guest): Promise<void> {
  const lan = `name "guest${number}"
set_working_mc 0x20
chassis_control "${POWER_SCRIPT} ${directory}"
startlan 1
addr 192.168.9.${number} 623
guid ${String(number).repeat(32)}
allowed_auths_admin md5
priv_limit admin
endlan
user 2 true "hb" "secret" admin 10 md5
`;
  const controller =
    "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 1 1 1 0x9f 1 1\nmc_enable 0x20\n";
  await Deno.writeTextFile(`${directory}/bmc.conf`, lan);
  await Deno.writeTextFile(`${directory}/bmc.emu`, controller);
  await lab.sh(`cd '${directory}'
    ip address add 192.168.9.${number}/32 dev lo
    ipmi_sim -n -c bmc.conf -f bmc.emu -s . </dev/null >bmc.log 2>&1 &`);
}
