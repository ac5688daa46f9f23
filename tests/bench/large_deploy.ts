/**
 * `deno task bench large-deploy [EXECUTABLE]`: the cost of deploying one edit to a pair with many
 * TLS sites and five years of certbot's renewals. See tests/bench/README.md.
 */
import type { HbExecutableArgv } from "../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../tools/command.ts";
import { type BootedHost, bootProblem } from "../support/lab/booted_host.ts";
import { BootedLab } from "../support/lab/booted_lab.ts";
import { SERVICE_ADDRESS } from "../system/e2e/scenario.ts";
import { replaceSite } from "../system/hosts/host_scenario.ts";
import { enableSsh } from "../system/hosts/ssh_access.ts";

/** 0.8.0 refuses over 1,000 files, so a baseline runs only on the last shape. */
const SHAPES: readonly Shape[] = [
  { sites: 2000, versions: 30 },
  { sites: 200, versions: 30 },
  { sites: 20, versions: 30 },
  { sites: 20, versions: 6 },
];
type Shape = Readonly<Record<"sites" | "versions", number>>;

/** Writes certbot's tree and a file for each site. A comment makes each PEM file unique. */
const WRITE_SITES = String.raw`
import os, sys
sites, versions = map(int, sys.argv[1:])
def write(path, text, mode=0o644):
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, mode), "w") as file: file.write(text)
certificate, key = open("/opt/site.crt").read(), open("/opt/site.key").read()
os.makedirs("/etc/letsencrypt/renewal")
write("/etc/nginx/conf.d/hash.conf", "server_names_hash_max_size 16384;\n")
for name in (f"s{number}.test" for number in range(sites)):
    live, archive = f"/etc/letsencrypt/live/{name}", f"/etc/letsencrypt/archive/{name}"
    os.makedirs(live), os.makedirs(archive)
    for kind in "cert", "chain", "fullchain", "privkey":
        text, mode = (key, 0o600) if kind == "privkey" else (certificate, 0o644)
        for version in range(1, versions + 1):
            write(f"{archive}/{kind}{version}.pem", f"# {name} {kind} {version}\n{text}", mode)
        os.symlink(f"../../archive/{name}/{kind}{versions}.pem", f"{live}/{kind}.pem")
    write(f"/etc/letsencrypt/renewal/{name}.conf", f"archive_dir = {archive}\n")
    write(f"/etc/nginx/conf.d/{name}.conf", f"""server {{ listen 443 ssl; server_name {name};
  ssl_certificate {live}/fullchain.pem; ssl_certificate_key {live}/privkey.pem; }}\n""")
`;

/** Runs a command, and reports on it. The peak is that of its largest process on this host. */
const MEASURE = String.raw`
import json, resource, subprocess, sys, time
began = time.monotonic()
done = subprocess.run(sys.argv[1:], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(json.dumps({"code": done.returncode, "output": done.stdout, "kib": used.ru_maxrss,
  "seconds": time.monotonic() - began, "cpu": used.ru_utime + used.ru_stime}))
`;

export async function measureLargeDeploy(
  hb: HbExecutableArgv,
  baseline: string | undefined,
): Promise<void> {
  const problem = await bootProblem();
  if (problem !== null) exitWithError(`Cannot boot hosts: ${problem}`);
  for (const shape of SHAPES) {
    for (const [name, executable] of Object.entries({ hb: hb[0], baseline })) {
      if (executable === undefined || (name === "baseline" && shape !== SHAPES.at(-1))) continue;
      const lab = await BootedLab.open(hb, 2);
      try {
        await setUp(lab.hosts, Deno.realPathSync(executable), shape);
        for (const step of ["first deployment", "one edit", "undo"]) {
          const title = `${shape.sites} sites, ${shape.versions} versions, ${name}, ${step}`;
          console.log(`${title}: ${await measure(lab.hosts[0]!, step)}`);
        }
      } finally {
        await lab.close();
      }
    }
  }
}

export const SETUP_COMMAND =
  `/opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --stateless --yes`;

/** The sites follow the set-up, which a baseline may refuse for so many files. */
export async function setUp(
  hosts: readonly BootedHost[],
  executable: string,
  shape: Shape,
): Promise<void> {
  const [n1] = hosts as [BootedHost];
  await prepareHosts(hosts, executable);
  await n1.shell(SETUP_COMMAND);
  await writeSites(hosts, shape);
  await n1.shell(`hb set resource.nginx.compare '["/etc/nginx", "/etc/letsencrypt"]'`);
}

export async function prepareHosts(
  hosts: readonly BootedHost[],
  executable: string,
): Promise<void> {
  const [n1] = hosts as [BootedHost];
  await enableSsh(hosts);
  await n1.shell(`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=site \
    -keyout /opt/site.key -out /opt/site.crt && tar -cP /opt/site.* | ssh n2 tar -xP`);
  for (const host of hosts) {
    await replaceSite(host, `server { listen 80; return 200 "page"; }\n`);
    await host.shell("systemctl mask --now firewalld && systemctl restart nginx");
  }
  await n1.copy(executable, "/opt/hb", 0o755);
}

export async function writeSites(
  hosts: readonly BootedHost[],
  { sites, versions }: Shape,
): Promise<void> {
  await Promise.all(hosts.map(async (host) => {
    await host.write("/opt/sites.py", WRITE_SITES);
    await host.shell(`python3 /opt/sites.py ${sites} ${versions} && sync -f /etc`);
  }));
}

async function measure(host: BootedHost, step: string): Promise<string> {
  if (step === "one edit") await host.shell("echo '# edit' >>/etc/nginx/conf.d/s0.test.conf");
  const command = ["hb", "deploy", "nginx", "--yes", ...step === "undo" ? ["--undo"] : []];
  const report = await host.run("python3", "-c", MEASURE, ...command);
  const { code, output, kib, seconds, cpu } = JSON.parse(report.output);
  if (code !== 0) return `failed: ${output.trim().split("\n").slice(-2).join(" ")}`;
  const history = parseInt(await host.shell("du -sb /var/lib/hb/deployments"));
  return `${seconds.toFixed(1)} s, ${cpu.toFixed(1)} s of processor time, ` +
    `${Math.round(kib / 1024)} MB at the peak, ${output.length} bytes of output, ` +
    `${(history / 2 ** 20).toFixed(1)} MB of history`;
}
