/** Two deployments of a small nginx configuration on booted hosts. */
import { until } from "../../../../src/cli/demo/lab/mod.ts";
import { sh } from "../../../../src/cli/ssh/host.ts";
import { STATE_DIRECTORY } from "../../../../src/model/mod.ts";
import type { BootedHost } from "../../../support/lab/booted_host.ts";
import { BootedLab } from "../../../support/lab/booted_lab.ts";
import { grant } from "../../../unit/cli/acl.ts";
import { EVENTUAL_TIMEOUT_MS, SERVICE_ADDRESS } from "../../e2e/scenario.ts";
import { enableSsh } from "../../hosts/ssh_access.ts";
import { ADOPTED_FILE, type Files, NAMED_FILE, readFiles, REMOVED_FILE } from "./files.ts";

const CONFIG = "/etc/nginx/nginx.conf";

const configOf = (page: string): string =>
  `pid /run/nginx.pid;\nevents {}\nhttp { server { listen 80; return 200 "${page}"; } }\n` +
  `include ${ADOPTED_FILE};\n`;

/** Returns the files of n1 under `deployments`. */
export async function recordDeployment(executable: string): Promise<Files> {
  const lab = await BootedLab.open([executable], 2);
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  try {
    await enableSsh(lab.hosts);
    for (const host of lab.hosts) {
      // The record contains a copy of every file in this directory.
      await host.shell("find /etc/nginx -mindepth 1 -delete");
      await host.write(ADOPTED_FILE, "# Empty\n");
      await host.write(REMOVED_FILE, "# Empty\n");
      grant(`/proc/${host.init}/root${REMOVED_FILE}`, "access");
      await host.write(CONFIG, configOf("page1"));
      await host.shell("systemctl mask --now firewalld && systemctl restart nginx");
    }
    await n1.copy(executable, "/opt/hb", 0o755);
    await n1.shell(
      `/opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --stateless --yes`,
    );
    await Promise.all([awaitShared(n1, n2, CONFIG), awaitShared(n2, n1, CONFIG)]);
    await n1.write(NAMED_FILE, "# Empty\n");
    await n1.shell(`rm ${REMOVED_FILE}`);
    for (const page of ["page2", "page3"]) {
      await n1.write(CONFIG, `${configOf(page)}include ${NAMED_FILE};\n`);
      await n1.shell("hb deploy nginx --yes --delete");
    }
    await awaitShared(n1, n2, NAMED_FILE);
    return await readFiles(n1, STATE_DIRECTORY, "deployments");
  } catch (cause) {
    console.error(await n1.diagnostics());
    throw cause;
  } finally {
    await lab.close();
  }
}

function awaitShared(host: BootedHost, peer: BootedHost, text: string): Promise<boolean> {
  const path = `${STATE_DIRECTORY}/deployments/nginx/shared/${peer.name}.json`;
  return until(
    `${path} on ${host.name} contains ${text}`,
    EVENTUAL_TIMEOUT_MS,
    () => host.shell(sh`grep -qF ${text} ${path}`).then(() => true, () => false),
    undefined,
    1000,
  );
}
