/** An HTTPS proxy with its certificate and key outside /etc/nginx, for the tests of `hb deploy`. */
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { enableSsh, labAddress } from "./ssh_access.ts";

export const [CERTIFICATE, KEY] = ["/etc/ssl/www.crt", "/etc/ssl/private/www.key"];
export const SITE = "/etc/nginx/sites-available/default";

/** With another port, the site passes nginx -t but responds with 502. */
export const siteOf = (
  page: string,
  port = 8080,
): string => `server { listen 80; listen 443 ssl; ssl_certificate ${CERTIFICATE}; ssl_certificate_key ${KEY};
  location / { proxy_pass http://127.0.0.1:${port}; } }
server { listen 127.0.0.1:8080; return 200 "${page}"; }\n`;

/** nginx -t accepts this ECDSA certificate beside the first key, which is RSA. */
export const renew = (
  host: BootedHost,
  name: string,
  kind = "ec -pkeyopt ec_paramgen_curve:P-256",
): Promise<string> =>
  host.shell(
    `openssl req -x509 -newkey ${kind} -nodes -subj /CN=${name} -keyout ${KEY} -out ${CERTIFICATE}`,
  );

export const deploy = (
  host: BootedHost,
  ...flags: readonly string[]
): ReturnType<BootedHost["hb"]> => host.hb("deploy", "nginx", "--yes", ...flags);

/** Waits until the node with this number presents the certificate and the page. */
export const presents = (
  lab: BootedLab,
  node: number,
  name: string,
  page: string,
): Promise<unknown> =>
  until(`n${node} presents ${name} and ${page}`, EVENTUAL_TIMEOUT_MS, async () => {
    const { output } = await lab.runOnClient(
      `curl -skv --noproxy '*' -m 5 https://${labAddress(node)}/ 2>&1`,
    );
    return output.includes(`subject: CN=${name}`) && output.includes(page);
  });

/** Runs the README's set-up on n1 and n2. n1 then serves `page1` with the certificate `v1`. */
export async function setUpTlsSite(lab: BootedLab): Promise<void> {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  await enableSsh(lab.hosts);
  await Promise.all(lab.hosts.map((host) => host.shell("systemctl mask --now firewalld")));
  await renew(n1, "v1", "rsa:2048");
  await n1.write(SITE, siteOf("page1"));
  await n1.shell(`tar -cP ${SITE} ${CERTIFICATE} ${KEY} | ssh n2 tar -xP`);
  await Promise.all([n1, n2].map((host) => host.shell("systemctl restart nginx")));
  await n1.copy(HB[0], "/opt/hb", 0o755);
  await n1.shell(`/opt/hb setup n1 n2 --vip ${SERVICE_ADDRESS} --service nginx --stateless --yes`);
  await n1.shell("hb move web n1 && hb clear web");
}
