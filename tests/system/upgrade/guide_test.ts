/**
 * Compares the exit statuses of the last release and the new version for every command of that
 * release's guide. A client keeps a download open, and other tools edit the service's files.
 */
import { assertEquals } from "@std/assert";
import type { LabCommandResult } from "../../../src/cli/demo/lab/command.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { installPowerSwitch } from "../hosts/database_guide.ts";
import { awaitSuccess, followGuide, prepareSite } from "../hosts/guide_journey.ts";
import { GuideReader, type Terminal, WORKING_DIRECTORY } from "../hosts/guide_reader.ts";
import { withLabNamesAndAddresses } from "../hosts/readme_steps.ts";
import { ACCEPTED_IN_GUIDE } from "./behaviour/accepted.ts";
import { differences, objections } from "./behaviour/differences.ts";
import { SEQUEL, UPGRADE } from "./behaviour/guide_script.ts";
import { NEW, OLD, upgradeTest } from "./options.ts";
import { LAST, readReleasedFile } from "./release.ts";

const SITE = `cd /var/www/html; uname -n >index.html; truncate -s 1G endless
  echo 'limit_rate 20k;' >/etc/nginx/conf.d/rate.conf`;
const MEETS_CLIENTS = /hb (move|standby|restart|drill|stop|deploy|install)/;

/** Begins an endless download before each command that can affect one. */
const withDownload = (node: BootedHost, client: BootedHost): Terminal => ({
  name: node.name,
  async run(...argv) {
    if (MEETS_CLIENTS.test(argv.join(" "))) {
      await client.shell(`systemctl stop download; rm -f /run/download
        systemd-run --collect --unit=download curl -fso /run/download ${SERVICE_ADDRESS}/endless`);
      await awaitSuccess(client, "test -s /run/download");
    }
    return await node.run(...argv);
  },
});

/** The exit statuses by step and command. */
type Statuses = Record<string, Record<string, number[]>>;

class Recorder extends GuideReader {
  /** A later version may reword the output. */
  protected override readonly patience = 90_000;
  readonly statuses: Statuses = {};
  #step = "";

  override async type(heading: string): Promise<void> {
    const isFirst = this.#step === "";
    this.#step = heading;
    await super.type(heading);
    if (isFirst) await this.play(UPGRADE);
  }

  async play(script: Readonly<Record<string, string>>): Promise<void> {
    for (const [step, block] of Object.entries(script)) {
      this.#step = step;
      await this.typeBlock(withLabNamesAndAddresses(block));
    }
  }

  protected override judge(command: string, { code }: LabCommandResult): void {
    ((this.statuses[this.#step] ??= {})[command] ??= []).push(code);
  }
}

async function statusesOf(executable: string): Promise<Statuses> {
  const lab = await BootedLab.open([NEW], 4, 2);
  try {
    const site = { ...await prepareSite(lab, OLD), executable };
    const { n1, n2, admin } = site;
    const fence = await installPowerSwitch(lab);
    for (const host of lab.hosts) {
      await host.copy(executable, `${WORKING_DIRECTORY}/hb`, 0o755);
      await host.shell(`${SITE}; echo ${fence} >${WORKING_DIRECTORY}/fence`);
    }
    const reader = new Recorder(
      { n1: withDownload(n1, admin), n2: withDownload(n2, admin), admin },
      await readReleasedFile(LAST, "docs/guide.md"),
    );
    await followGuide(site, reader);
    await reader.play(SEQUEL);
    return reader.statuses;
  } finally {
    await lab.close();
  }
}

upgradeTest(`the commands of the guide of ${LAST} keep their exit statuses`, async () => {
  const runs = [OLD, NEW].map(statusesOf);
  await Promise.allSettled(runs);
  const [before = {}, after = {}] = await Promise.all(runs);
  console.log(JSON.stringify(after, null, 1));
  const found = Object.keys(before).flatMap((step) =>
    differences(step, "exit", before[step], after[step])
  );
  assertEquals(objections(found, ACCEPTED_IN_GUIDE), []);
});
