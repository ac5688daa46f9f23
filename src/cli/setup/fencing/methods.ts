/** The fencing methods of the set-up. Each uses a stock agent. */
import { findControllers } from "./ipmi.ts";
import { findLibvirtMachines } from "./libvirt.ts";
import type { Method } from "./method.ts";
import { findProxmoxMachines } from "./proxmox.ts";
import { findReservableDisks } from "./scsi.ts";
import { findVsphereMachines } from "./vsphere.ts";

const LOGIN = /^:\/\/(?<user>\w[\w.@-]*)@(?<host>\w[\w.-]*)(:(?<port>\d{1,5}))?\/?$/;
const CURL = ["curl", "curl"] as const;

export const METHODS = {
  vsphere: {
    agent: "fence_vmware_rest",
    form: "vsphere://USER@VCENTER",
    syntax: LOGIN,
    title: "VMware vSphere",
    programs: { fence_vmware_rest: ["fence-agents-vmware-rest", "fence-agents"], curl: CURL },
    fits: /^vmware /,
    raceSeconds: 5,
    find: findVsphereMachines,
  },
  libvirt: {
    agent: "fence_virsh",
    form: "libvirt://root@HYPERVISOR",
    syntax: LOGIN,
    title: "KVM with libvirt",
    programs: {
      fence_virsh: ["fence-agents-virsh", "fence-agents"],
      ssh: ["openssh-clients", "openssh-client"],
    },
    fits: /^(kvm|qemu) (?!.*Proxmox)/,
    raceSeconds: 3,
    find: findLibvirtMachines,
  },
  proxmox: {
    agent: "fence_pve",
    form: "proxmox://root@pam@SERVER",
    syntax: LOGIN,
    title: "Proxmox VE",
    programs: { fence_pve: [null, "fence-agents"], curl: CURL },
    fits: /^(kvm|qemu) (?!.*Red Hat)/,
    raceSeconds: 5,
    find: findProxmoxMachines,
  },
  ipmi: {
    agent: "fence_ipmilan",
    form: "ipmi://USER",
    syntax: /^:\/\/(?<user>\w[\w.-]*)$/,
    title: "The servers' management controllers",
    programs: {
      fence_ipmilan: ["fence-agents-ipmilan", "fence-agents"],
      ipmitool: ["ipmitool", "ipmitool"],
    },
    fits: /^none .*\+ipmi/,
    raceSeconds: 5,
    find: findControllers,
  },
  scsi: {
    agent: "fence_scsi",
    form: "scsi",
    syntax: /^$/,
    title: "SCSI reservations on the shared disk",
    programs: {
      fence_scsi: ["fence-agents-scsi", "fence-agents"],
      sg_persist: ["sg3_utils", "sg3-utils"],
    },
    fits: /\+reservations/,
    // The disk admits only the first of two preemptions.
    raceSeconds: 0,
    find: findReservableDisks,
  },
} as const satisfies Readonly<Record<string, Method>>;

export const FORMS: string = Object.values(METHODS).map(({ form }) => form).join(", ");
