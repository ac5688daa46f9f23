/**
 * Makes a booted host the imitated hypervisor of the others, for the real fence agents.
 * All hosts need `enableSsh` first.
 */
import type { BootedHost } from "../booted_host.ts";
import type { BootedLab } from "../booted_lab.ts";
import API from "./api.py" with { type: "text" };
import VIRSH from "./virsh.sh" with { type: "text" };

/** The password of root, root@pam and hb@vsphere.local. */
export const HYPERVISOR_PASSWORD = `s3 "cr$t'\\&%`;

/** The guests and the hypervisor have this file, which contains the password. */
export const HYPERVISOR_PASSWORD_FILE = "/etc/hypervisor-password";

export const guestUuid = (at: number): string => `4211aa0${at}-0b0c-4d0e-8f10-111213141516`;

/**
 * Serves `--fencing libvirt://root@HYPERVISOR`. The guest n1 runs in the machine vm-n1.
 * Returns the power switch, which records the calls.
 */
export async function imitateLibvirt(
  lab: BootedLab,
  hypervisor: BootedHost,
  guests: readonly BootedHost[],
): ReturnType<BootedLab["powerSwitch"]> {
  const power = await lab.powerSwitch(guests.map((host) => ({
    name: host.name,
    get isOff(): boolean {
      return host.isOff;
    },
    crash: () => host.powerOff(),
    powerOn: () => Promise.resolve(host.switchOn()),
  })));
  const lines = await Promise.all(guests.map(async (host, at) => {
    const mac = (await host.shell("cat /sys/class/net/eth0/address")).trim();
    return `${host.name} vm-${host.name} ${guestUuid(at)} ${mac} ${100 + at}\n`;
  }));
  for (const host of [hypervisor, ...guests]) {
    await host.write(HYPERVISOR_PASSWORD_FILE, `${HYPERVISOR_PASSWORD}\n`, 0o600);
  }
  await hypervisor.write("/etc/guests", lines.join(""));
  await hypervisor.write("/usr/local/bin/virsh", VIRSH, 0o755);
  await hypervisor.shell(
    `set -e; systemctl stop firewalld; ln -s ${power.command} /usr/local/bin/power
    usermod -p "$(openssl passwd -6 -in ${HYPERVISOR_PASSWORD_FILE})" root`,
  );
  return power;
}

/**
 * After `imitateLibvirt`, also serves `vsphere://hb@vsphere.local@HYPERVISOR` and
 * `proxmox://root@pam@HYPERVISOR`. Returns the certificate, which no host trusts yet.
 */
export async function imitateApis(hypervisor: BootedHost): Promise<string> {
  const { name } = hypervisor;
  await hypervisor.write("/opt/api.py", API);
  await hypervisor.shell(`set -e
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} \
      -addext subjectAltName=DNS:${name} -keyout /etc/hypervisor.key -out /etc/hypervisor.crt
    systemd-run -q python3 /opt/api.py
    timeout 60 sh -c 'until ss -ltn | grep -q :8006; do sleep 0.1; done'`);
  return await hypervisor.shell("cat /etc/hypervisor.crt");
}

/**
 * After `imitateLibvirt`, gives a guest a controller for `ipmi://admin`: OpenIPMI's simulator at
 * this address. A container has no /dev/ipmi0, so a wrapper imitates the in-band queries.
 */
export async function imitateController(
  hypervisor: BootedHost,
  guest: BootedHost,
  address: string,
): Promise<void> {
  const base = `/opt/bmc-${guest.name}`;
  const guid = `a1b2c3d4e5f60718293a4b5c6d7e8f${address.slice(-2)}`;
  await hypervisor.write(
    `${base}.sh`,
    `#!/bin/sh
case "$2 $3 $4" in
get*) if power status ${guest.name}; then echo power:1; else echo power:0; fi ;;
"set power 0") power off ${guest.name} ;;
"set power 1") power on ${guest.name} ;;
esac`,
    0o755,
  );
  await hypervisor.write(
    `${base}.conf`,
    `name "${guest.name}"
set_working_mc 0x20
startlan 1
addr ${address} 623
priv_limit admin
allowed_auths_admin md5
guid ${guid}
endlan
chassis_control "${base}.sh 0x20"
user 2 true "admin" "${CONTROLLER_PASSWORD}" admin 10 md5
`,
  );
  await hypervisor.write(
    `${base}.emu`,
    `mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
mc_set_guid 0x20 ${guid}
mc_enable 0x20
`,
  );
  await hypervisor.shell(`set -e; ip address add ${address}/24 dev eth0; mkdir ${base}
    systemd-run -q ipmi_sim -n -c ${base}.conf -f ${base}.emu -s ${base}
    timeout 20 sh -c 'until ss -lun | grep -q ${address}:623; do sleep 0.1; done'`);
  // Without a cipher, ipmitool waits 10 s for a list that the simulator does not send.
  await guest.shell("mv /usr/bin/ipmitool /opt");
  await guest.write(
    "/usr/bin/ipmitool",
    `#!/bin/sh
case $1 in
lan) echo 'IP Address              : ${address}' ;;
mc) exec /opt/ipmitool -C 3 -I lanplus -H ${address} -U admin -P ${CONTROLLER_PASSWORD} "$@" ;;
*) exec /opt/ipmitool -C 3 "$@" ;;
esac`,
    0o755,
  );
}

export const CONTROLLER_PASSWORD = "bmc-s3cret";
