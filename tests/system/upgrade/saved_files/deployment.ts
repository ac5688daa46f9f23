/** Two deployments of a small nginx configuration on booted hosts. */
import { until } from "../../../../src/cli/demo/lab/mod.ts";
import { STATE_DIRECTORY } from "../../../../src/model/mod.ts";
import type { BootedHost } from "../../../support/lab/booted_host.ts";
import { BootedLab } from "../../../support/lab/booted_lab.ts";
import { EVENTUAL_TIMEOUT_MS, SERVICE_ADDRESS } from "../../e2e/scenario.ts";
import { enableSsh } from "../../hosts/ssh_access.ts";
import type { Release } from "../release.ts";
import { type Files, readFiles } from "./files.ts";
import { isSince } from "./since.ts";

const CONFIG = "/etc/nginx/nginx.conf";

const configOf = (page: string): string =>
  `pid /run/nginx.pid;\nevents {}\nhttp { server { listen 80; return 200 "${page}"; } }\n`;

/** Returns the files of n1 under `deployments`. */
export async function recordDeployment(release: Release, executable: string): Promise<Files> {
  const lab = await BootedLab.open([executable], 2);
  const [n1] = lab.hosts as [BootedHost];
  try {
    await enableSsh(lab.hosts);
    for (const host of lab.hosts) {
      // The record contains a copy of every file in this directory.
      await host.shell("find /etc/nginx -mindepth 1 -delete");
      await host.write(CONFIG, configOf("page1"));
      await host.shell("systemctl mask --now firewalld && systemctl restart nginx");
    }
    await n1.copy(executable, "/opt/hb", 0o755);
    await n1.shell(
      `/opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --stateless --yes`,
    );
    for (const page of ["page2", "page3"]) {
      await n1.write(CONFIG, configOf(page));
      await n1.shell("hb deploy nginx --yes");
    }
    const read = (): Promise<Files> => readFiles(n1, STATE_DIRECTORY, "deployments");
    if (isSince(release, "0.7.0")) {
      await until(
        "n1 saves the shared files",
        EVENTUAL_TIMEOUT_MS,
        async () => {
          const shared = (await read()).get("deployments/nginx/shared/n2.json");
          return shared?.includes('"n1"') === true;
        },
        undefined,
        1000,
      );
    }
    return await read();
  } catch (cause) {
    console.error(await n1.diagnostics());
    throw cause;
  } finally {
    await lab.close();
  }
}
