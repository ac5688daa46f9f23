/** Follows docs/guide.md on booted hosts, rotates the key, and deploys a backup and an example. */
import { assert, assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { codeBlocks, readPage } from "../../contracts/docs/markdown.ts";
import { watchService } from "../e2e/continuity.ts";
import { EVENTUAL_TIMEOUT_MS, HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { expectExit } from "./expect_exit.ts";
import { withLabNamesAndAddresses } from "./readme_steps.ts";
import { runOnTerminal, SUDO_PASSWORD } from "./ssh_access.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { GuideReader } from "./guide_reader.ts";
import { followGuide, prepareSite, sh, type Site } from "./guide_journey.ts";

/**
 * A shell command that runs `hb key rotate` and types Ctrl-C when n2 is about to sign with the new
 * key.
 */
const INTERRUPT =
  `(until grep -qs '] n2: sign with' /tmp/screen; do sleep 0.02; done; printf '\\003') |
  SHELL=/bin/sh timeout 100 script -qfec 'hb key rotate --yes' /tmp/screen`;

async function sharedKeys(nodes: readonly BootedHost[]): Promise<string> {
  const files = await Promise.all(nodes.map((host) => host.shell("cat /etc/hb/keys")));
  assertEquals(new Set(files).size, 1);
  return files[0]!;
}

async function wipe(nodes: readonly BootedHost[]): Promise<void> {
  for (const host of nodes) {
    await host.shell(`systemctl disable --now hb; hb install --uninstall
      rm -rf /etc/hb /var/lib/hb /run/hb /usr/local/bin/hb`);
  }
}

async function rotateKeys({ n1, n2, n3, admin, probe, addressMonitor }: Site): Promise<void> {
  console.log("an interrupted rotation is resumed on the other node");
  const before = await sharedKeys([n1, n2, n3]);
  const assertUninterrupted = await watchService(probe.last?.from === "n1" ? n1 : n2, {
    probe,
    addressMonitor,
  });
  await expectExit(sh(n1, INTERRUPT), 130, /repeat the command to resume/);
  await n2.shell("systemctl restart hb");
  await until(
    "n2 is back",
    EVENTUAL_TIMEOUT_MS,
    async () => (await sh(n2, "hb key rotate --dry-run")).code === 0,
  );
  await expectExit(sh(n2, "hb key rotate --yes"), 0, /Resuming/);
  const resumed = await sharedKeys([n1, n2, n3]);
  await expectExit(sh(admin, "hb key rotate n1 deploy@n2 n3 --yes"), 0, /The new key is/);
  const after = await sharedKeys([n1, n2, n3]);
  const secrets = [before, resumed, after].flatMap((text) => text.match(/[0-9a-f]{64}/g) ?? []);
  assertEquals([secrets.length, new Set(secrets).size], [3, 3]);
  await expectExit(sh(n2, "hb config rollback"), 0);
  await assertUninterrupted();
  for (const host of [n1, n2, n3, admin]) {
    const log = await host.journal();
    assert(!secrets.some((secret) => log.includes(secret)), `${host.name} logged a key`);
  }
}

async function restoreBackup({ n1, n2, n3, admin, probe }: Site): Promise<void> {
  const [restore = ""] = codeBlocks(
    withLabNamesAndAddresses(readPage("docs/operate/backup.md")),
    "sh",
  );
  await wipe([n1, n2, n3]);
  const lost = probe.last;
  await expectExit(sh(admin, `${restore.trim()} --yes`), 0, /status 200/);
  await until("a node serves again", EVENTUAL_TIMEOUT_MS, () => probe.last?.at !== lost?.at);
}

async function deployExample({ n1, n2, n3, admin }: Site): Promise<void> {
  await wipe([n1, n2, n3]);
  await admin.write("/root/web.toml", withLabNamesAndAddresses(readPage("config/minimal.toml")));
  console.log("an example is deployed, although n1 has a neighbor entry for its address");
  await n1.shell(
    `ip neighbor replace ${SERVICE_ADDRESS} lladdr 02:00:00:00:00:01 dev eth0 nud reachable`,
  );
  const setup = "hb setup --config /root/web.toml n1 alice-n2 --yes";
  await expectExit(
    runOnTerminal(admin, setup, "wrong", SUDO_PASSWORD),
    0,
    /try again/,
    /status 200/,
  );
  await expectExit(
    sh(admin, "hb setup --config /root/web.toml n1 n2"),
    0,
    /No changes are needed/,
  );
}

const SITE = 'server { listen 80; keepalive_timeout 0; return 200 "$hostname\\n"; }\n';

bareHostScenario(
  "the guide's commands work as shown, and its cluster survives key rotations and a restore",
  async (lab) => {
    const site = await prepareSite(lab, HB[0]);
    const { n1, n2, n3, admin, addressMonitor } = site;
    // The guide's reader has the same site on both nodes.
    for (const host of [n1, n2]) await host.write("/etc/nginx/sites-available/default", SITE);
    await followGuide(site, new GuideReader({ n1, n2, admin }));
    const savedKeys = await sharedKeys([n1, n2, n3]);
    await rotateKeys(site);
    await restoreBackup(site);
    assertEquals(await sharedKeys([n1, n2, n3]), savedKeys);
    await deployExample(site);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
  4,
  2,
);
