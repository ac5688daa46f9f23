/** Follows an HTTPS site through mistakes, renewals and the loss of a node, with a busy client. */
import { assert, assertEquals } from "@std/assert";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import { EVENTUAL_TIMEOUT_MS, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario } from "./host_scenario.ts";
import {
  CERTIFICATE,
  deploy,
  KEY,
  presents,
  renew,
  setUpTlsSite,
  SITE,
  siteOf,
} from "./tls_site.ts";

const filesOf = (host: BootedHost): Promise<string> =>
  host.shell(`find -L /etc/nginx ${CERTIFICATE} ${KEY} -type f -exec sha256sum {} + | sort`);

const shows = (host: BootedHost, pattern: RegExp): Promise<unknown> =>
  until(
    `hb status shows ${pattern}`,
    EVENTUAL_TIMEOUT_MS,
    async () => pattern.test((await host.hb("status")).output),
  );

const isPage = (line: string): boolean => /^page\d$/.test(line);

/** Asserts that every HTTPS request to the virtual IP succeeds while `play` runs. */
async function withBusyClient(lab: BootedLab, play: () => Promise<void>): Promise<void> {
  const responses: string[] = [];
  let isDone = false;
  const client = (async () => {
    while (!isDone) {
      const { output } = await lab.runOnClient(
        `curl -sSk --noproxy '*' -m 20 --rate 20/s -H 'Connection: close' -w '\\n' 'https://${SERVICE_ADDRESS}/[1-20]' 2>&1`,
      );
      const lines = output.trim().split("\n");
      if (!lines.every(isPage)) console.log(`a request failed at ${new Date().toISOString()}`);
      responses.push(...lines);
    }
  })();
  try {
    await play();
  } finally {
    isDone = true;
    await client;
  }
  console.log(`the client sent ${responses.length} requests`);
  assert(responses.length > 20);
  assertEquals(responses.filter((one) => !isPage(one)), []);
}

bareHostScenario("deployments cause no outage and lose no file", async (lab) => {
  const [n1, n2, n3] = lab.hosts as [BootedHost, BootedHost, BootedHost];
  await setUpTlsSite(lab);
  await withBusyClient(lab, async () => {
    console.log("a bad edit ends at the standby");
    await n1.write(SITE, siteOf("page1", 8018));
    await expectExit(deploy(n1), 1, /n2: the health check .* 502/, /n2: old files/);
    await presents(lab, 2, "v1", "page1");
    await n1.write(SITE, siteOf("page1"));

    console.log("a renewal brings its new key");
    await renew(n1, "v2");
    await expectExit(deploy(n1), 0);
    await presents(lab, 2, "v2", "page1");

    console.log("a bad edit on the standby is reverted and saved");
    await n2.write(SITE, siteOf("page1", 8019));
    await expectExit(deploy(n2), 1, /n2: old files. Your edits are in/);
    await n2.shell("grep -r 127.0.0.1:8019 /var/lib/hb/deployments/nginx/replaced");
    await presents(lab, 2, "v2", "page1");

    console.log("a node that missed a deployment gets no planned move, and reverts no file");
    await n2.powerOff();
    await shows(n1, /(OFFLINE|UNCLEAN).*n2|n2.*(OFFLINE|UNCLEAN)/i);
    await n1.write(SITE, siteOf("page2"));
    await expectExit(deploy(n1), 1, /n2: offline/);
    await n2.powerOn();
    await n2.shell("systemctl start ssh");
    await presents(lab, 2, "v2", "page1");
    await expectExit(n1.hb("standby", "n1"), 1, /n2 missed a deployment/);
    await renew(n2, "v3");
    await expectExit(deploy(n2), 1, /Newer files on n1/);
    await presents(lab, 1, "v3", "page2");
    await expectExit(n1.hb("move", "web", "n2"), 1, /n2 missed a deployment/);
    await expectExit(deploy(n1), 0);
    await expectExit(n1.hb("move", "web", "n2"), 0);

    console.log("another node undoes a deployment");
    const files = await filesOf(n1);
    await n1.write(SITE, siteOf("page3"));
    await expectExit(deploy(n1), 0);
    await presents(lab, 2, "v3", "page3");
    await expectExit(deploy(n2, "--undo"), 0);
    await presents(lab, 2, "v3", "page2");
    assertEquals([await filesOf(n1), await filesOf(n2)], [files, files]);
    await expectExit(n1.hb("history"), 0, /Deployment failed: nginx on n2/, /Files deployed/);
    await expectExit(n1.hb("why"), 0, /Deployment undone: nginx on n2/);

    console.log("a deployment repairs a standby that fails its check and its preflight");
    await n1.write(SITE, siteOf("page2", 8018));
    await n1.shell(`systemctl reload nginx`);
    await shows(n2, /502/);
    await n1.shell(`echo nonsense >>${SITE}`);
    await expectExit(n2.hb("move", "web", "n1"), 1);
    await shows(n2, /preflight nginx failed/);
    await expectExit(deploy(n2, "--force"), 0);
    await presents(lab, 1, "v3", "page2");
    assert(!(await n2.hb("status")).output.includes("Node not ready"));

    console.log("a replacement takes over only after it has received the files");
    await expectExit(n2.hb("node", "remove", "n1", "--yes"), 0);
    await expectExit(n2.hb("node", "add", "n3", "--yes"), 0, /on n2: hb deploy nginx --delete/);
    await expectExit(n2.hb("move", "web", "n3"), 1);
    await expectExit(deploy(n2, "--delete"), 0);
    await expectExit(n2.hb("move", "web", "n3"), 0);
    await presents(lab, 3, "v3", "page2");
    assertEquals(await filesOf(n3), files);
  });
}, 3);
