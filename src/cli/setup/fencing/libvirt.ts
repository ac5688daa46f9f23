/** Finds the nodes' machines on libvirt hypervisors, through SSH as fence_virsh does. */
import { shellCommand } from "../../../base/mod.ts";
import { runAllOrAbort } from "../../ssh/failure.ts";
import { type RootShellHost, sh, SSH_FAILED } from "../../ssh/host.ts";
import { type Hypervisor, identityIn, type Machine, mapGuests } from "./mapping.ts";
import {
  type Endpoint,
  type Findings,
  lastLine,
  loginParams,
  PASSWORD_PARAMS,
  READ_PASSWORD,
  type Survey,
} from "./method.ts";

const DEFAULT_KEYS = "~root/.ssh/id_ed25519 ~root/.ssh/id_ecdsa ~root/.ssh/id_rsa";

/** Before OpenSSH 8.4, ssh calls it only with a DISPLAY and no terminal. /tmp may be noexec. */
const ASKPASS = `SSH_ASKPASS=$(mktemp -p /usr/local/bin .hb-askpass.XXXXXX)
trap 'rm -f "$SSH_ASKPASS"' EXIT; chmod 700 "$SSH_ASKPASS"
printf '#!/bin/sh\\nexec printenv HB_PASSWORD\\n' >"$SSH_ASKPASS"
export SSH_ASKPASS SSH_ASKPASS_REQUIRE=force DISPLAY=none; setsid -w `;

const destinationOf = ({ user, host, port }: Endpoint): readonly string[] => [
  ...port === undefined ? [] : ["-p", port],
  `${user}@${host}`,
];

const ssh = (endpoint: Endpoint, options: readonly string[], command: string): string =>
  shellCommand([
    ...["timeout", "120", "ssh"],
    ...["ConnectTimeout=10", ...options].flatMap((one) => ["-o", one]),
    ...destinationOf(endpoint),
    command,
  ]);

export async function findLibvirtMachines(survey: Survey): Promise<Findings> {
  const { endpoints } = survey;
  const hypervisors = await runAllOrAbort(endpoints, async (endpoint): Promise<Hypervisor> => {
    const keys = await runAllOrAbort(survey.hosts, (host) => acceptedKeys(host, endpoint));
    const key = keys[0]?.find((one) => keys.every((own) => own.includes(one)));
    const password = key === undefined ? await survey.password() : "";
    const [machines = []] = await runAllOrAbort(
      survey.hosts,
      (host) => listMachines(host, endpoint, key, password),
    );
    return {
      name: endpoints.length === 1 ? "libvirt" : `libvirt-${endpoints.indexOf(endpoint) + 1}`,
      params: {
        ...loginParams(endpoint),
        ...key === undefined ? PASSWORD_PARAMS : { identity_file: key },
        ...endpoint.user === "root" ? {} : { use_sudo: "true" },
      },
      machines,
    };
  });
  return await mapGuests(survey, hypervisors);
}

const keyOptions = (key: string): readonly string[] => [
  "BatchMode=yes",
  "IdentityAgent=none",
  `IdentityFile=${key}`,
];

/** Also checks the host key, because fence_virsh would send the password to any host. */
async function acceptedKeys(host: RootShellHost, endpoint: Endpoint): Promise<readonly string[]> {
  const { stderr } = await host.shell.run(
    ssh(endpoint, ["BatchMode=yes", "PreferredAuthentications=none", "LogLevel=ERROR"], "true"),
  );
  if (stderr.includes("Host key verification failed")) {
    host.fail(
      `Host key not trusted: root does not know this key of ${endpoint.host}. Run as root on ` +
        `${host.name}, and compare the fingerprint: ssh ${destinationOf(endpoint).join(" ")} true`,
    );
  }
  if (stderr.startsWith("ssh: ")) host.fail(`Fence device unreachable: ${lastLine(stderr)}`);
  const accepted: string[] = [];
  for (const key of (await host.run(`echo ${DEFAULT_KEYS}`)).trim().split(" ")) {
    const login = sh`test -e ${key} && ` + ssh(endpoint, keyOptions(key), "true");
    if ((await host.shell.run(login)).status === 0) accepted.push(key);
  }
  return accepted;
}

async function listMachines(
  host: RootShellHost,
  endpoint: Endpoint,
  key: string | undefined,
  password: string,
): Promise<readonly Machine[]> {
  const virsh = endpoint.user === "root" ? "virsh" : "sudo -n virsh";
  const list = `all=$(${virsh} list --uuid) || exit; for one in $all; do ` +
    `echo "machine $one $(${virsh} domname $one)"; ${virsh} domiflist $one; done; true`;
  const { status, stdout, stderr } = await host.shell.run(
    key === undefined
      ? READ_PASSWORD + ASKPASS +
        ssh(endpoint, ["PubkeyAuthentication=no", "NumberOfPasswordPrompts=1"], list)
      : ssh(endpoint, keyOptions(key), list),
    `${password}\n`,
  );
  const login = destinationOf(endpoint).join(" ");
  if (status === SSH_FAILED) {
    host.fail(
      `Fence login failed: ${lastLine(stderr)} Correct the password, or add the key of root on ` +
        `each node to the authorized_keys of ${endpoint.user} on ${endpoint.host}.`,
    );
  }
  if (status !== 0) {
    host.fail(`Fence device failed: ssh ${login} ${virsh} list: ${lastLine(stderr) || "timeout"}`);
  }
  // The plug is the UUID, because a name can pass to another machine.
  return stdout.split(/^machine /m).slice(1).map((text) => {
    const [, plug = "", name = ""] = /^(\S*) (.*)/.exec(text) ?? [];
    return { ...identityIn(text), name, plug };
  });
}
