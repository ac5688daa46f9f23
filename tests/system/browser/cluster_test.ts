/** Compares the page of real daemons with what a client gets. `--shots DIRECTORY` saves each state. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import type { Browser, Page } from "playwright-core";
import { type LabNode, labNow, PortForwarder } from "../../../src/cli/demo/lab/mod.ts";
import { sleepMillis } from "../../../src/cli/demo/lab/until.ts";
import { eventually, eventuallyMatches } from "../../support/eventually.ts";
import { installPowerSwitch } from "../../support/lab/power_switch.ts";
import { awaitServedBy, watchService } from "../e2e/continuity.ts";
import {
  awaitIdle,
  awaitNoActiveNode,
  type ScenarioOptions,
  scenarioServedByN1,
  SERVICE_ADDRESS,
  type ServingCluster,
} from "../e2e/scenario.ts";
import { CHROMIUM, launchBrowser } from "./browser_fixture.ts";

const SHOTS = Deno.args.includes("--shots") ? Deno.args.at(-1) : undefined;

/** The browser renders once a second, so the script keeps each title that it has shown. */
const KEEP_TITLES = `globalThis.titles = [];
  new MutationObserver(() => titles.push(document.title))
    .observe(document.querySelector("title"), { childList: true })`;

class Wall {
  readonly #relays: PortForwarder[] = [];

  constructor(private readonly browser: Browser, private readonly stage: ServingCluster) {}

  async open({ space, directory }: LabNode): Promise<Page> {
    const target = { hostname: "127.0.0.1", port: 7694 };
    const relay = new PortForwarder(space, this.stage.lab.hb, `${directory}/page.sock`, target, 0);
    this.#relays.push(relay);
    const page = await this.browser.newPage({ viewport: { width: 1200, height: 800 } });
    await eventually(() => page.goto(relay.url).then(() => true, () => false), "the page loads");
    await page.evaluate(KEEP_TITLES);
    return page;
  }

  /** Waits for the title, which the banner must repeat. The client must get `servedBy`, or nothing. */
  async expect(page: Page, title: RegExp, servedBy: string | null): Promise<void> {
    const shown = () =>
      page.evaluate(`(() => {
        const banner = document.querySelector(".word").textContent.replace(" ", ": ") + ": " +
          document.querySelector("h1 b").textContent;
        return banner === document.title ? banner : "";
      })()`) as Promise<string>;
    await eventuallyMatches(shown, title);
    if (SHOTS) await page.screenshot({ path: `${SHOTS}/${labNow()}.png`, animations: "disabled" });
    const { probe } = this.stage;
    if (servedBy !== null) return await awaitServedBy(probe, servedBy);
    await sleepMillis(500);
    const since = labNow();
    await sleepMillis(1000);
    assertEquals(probe.answers.filter(({ at }) => at > since), []);
  }

  async close(): Promise<void> {
    await this.browser.close();
    await Promise.all(this.#relays.map((relay) => relay.end()));
  }
}

function onWall(
  name: string,
  options: ScenarioOptions,
  play: (wall: Wall, stage: ServingCluster) => Promise<void>,
): void {
  const needs = { [CHROMIUM ?? "chromium"]: "chromium" };
  const cluster = { deadtime: "3s", initdead: "6s", ...options.cluster };
  scenarioServedByN1(name, { ...options, needs, cluster }, async (stage) => {
    const wall = new Wall(await launchBrowser(), stage);
    try {
      await play(wall, stage);
    } finally {
      await wall.close();
    }
  });
}

async function run(node: LabNode, line: string): Promise<void> {
  const { code, output } = await node.hb(...line.split(" "));
  assertEquals(code, 0, output);
}

const criticalTitles = async (page: Page): Promise<readonly string[]> =>
  (await page.evaluate("titles") as string[]).filter((title) => title.startsWith("CRITICAL"));

onWall("the page follows a stop, two standbys and maintenance", {}, async (wall, { n1 }) => {
  const page = await wall.open(n1);
  await wall.expect(page, /^OK: lab: web runs on n1$/, "n1");
  await run(n1, "stop web");
  await wall.expect(page, /^STOPPED: lab: web is stopped$/, null);
  await run(n1, (await page.innerText("#remedy code")).replace("hb ", ""));
  await wall.expect(page, /^OK: /, "n1");

  await run(n1, "standby n2");
  await run(n1, "standby n1 --force");
  const outage = /^CRITICAL: lab: web is not running: n1 and n2 are in standby$/;
  await wall.expect(page, outage, null);
  await eventuallyMatches(() => page.innerText("#incident"), /web has been down for \d/);
  await run(n1, "maintenance on");
  await eventuallyMatches(() => page.innerText("h1"), /maintenance mode/);
  await wall.expect(page, outage, null);
  for (const command of await page.locator("#remedy code").allInnerTexts()) {
    await run(n1, command.replace("hb ", ""));
  }
  await wall.expect(page, /: web runs on n1$/, "n1");
  await eventuallyMatches(() => page.innerText("#incident"), /web was down for \d/);
});

onWall("the page is not critical in a move or a daemon's restart", {}, async (wall, stage) => {
  const { lab, n1, n2 } = stage;
  const pages = [await wall.open(n1), await wall.open(n2)];
  const targets = ["n2", "n1", "n2", "n1", "n2", "n1", "n2", "n1"];
  for (const target of targets) {
    await awaitIdle(lab.nodes);
    await run(n1, `move web ${target}`);
    await awaitServedBy(stage.probe, target);
  }
  for (const node of lab.nodes) {
    const nodes = async () =>
      (await node.status())!.activity[0]!.spans.flatMap(({ on }) => on ?? []).join();
    await eventuallyMatches(nodes, new RegExp(`^n1,${targets.join()}$`));
  }
  const assertUninterrupted = await watchService(n1, stage);
  for (const node of [n2, n1]) {
    await node.killDaemon();
    node.start();
    await awaitIdle(lab.nodes);
  }
  for (const page of pages) {
    await wall.expect(page, /^(OK|WARNING): lab: web runs on n1$/, "n1");
    assertEquals(await criticalTitles(page), []);
  }
  await assertUninterrupted();
});

onWall("the page follows a crash and the loss of quorum", { nodes: 3 }, async (wall, stage) => {
  const { lab, n1, n2 } = stage;
  await run(n1, "move web n2");
  const page = await wall.open(n1);
  await run(n1, "standby n3");
  await n2.crash();
  await wall.expect(page, /^WARNING: lab: web runs on n1$/, "n1");
  await eventuallyMatches(
    () => page.innerText("#incident"),
    /n2 was declared dead[^]*was down for/,
  );
  await lab.node(3).crash();
  await awaitNoActiveNode(stage.addressMonitor);
  await wall.expect(page, /^CRITICAL: lab: the state of web is unknown$/, null);
  assertMatch(await page.innerText("h1"), /n1 has NO quorum/);
});

onWall("the page shows a split brain first", {}, async (wall, { n1, n2, addressMonitor }) => {
  const page = await wall.open(n1);
  await n2.disconnectSilently();
  await eventually(() => addressMonitor.nodesWith(SERVICE_ADDRESS).length === 2, "a split brain");
  await wall.expect(page, /^WARNING: lab: web runs on n1$/, "n1");
  await run(n1, "maintenance on");
  await n2.reconnectSilently();
  await eventuallyMatches(
    () => page.title(),
    /^CRITICAL: lab: SPLIT BRAIN: web runs on n1 and n2$/,
  );
  assertEquals(addressMonitor.nodesWith(SERVICE_ADDRESS).length, 2);
  await run(n1, "maintenance off");
  await eventually(() => addressMonitor.nodesWith(SERVICE_ADDRESS).length === 1, "one active node");
  const [kept = ""] = addressMonitor.nodesWith(SERVICE_ADDRESS);
  await wall.expect(page, new RegExp(`^WARNING: lab: web runs on ${kept}$`), kept);
  assert((await page.innerText("h1")).toLowerCase().includes("split brain"));
});

onWall("the page is critical while a takeover waits for fencing", {}, async (wall, stage) => {
  const { lab, n1, n2 } = stage;
  const power = await installPowerSwitch(lab);
  const file = `${lab.directory}/fenced.toml`;
  const device = `[[fence]]\nname = "power"\nagent = "command"\ncommand = ["${power.command}"]\n`;
  const text = await Deno.readTextFile(`${n1.directory}/cluster.toml`);
  await Deno.writeTextFile(file, `${text}\n${device}action = "off"\n`);
  await run(n1, `apply ${file}`);
  const page = await wall.open(n2);
  power.behaviour = "fails";
  await n1.crash();
  await wall.expect(page, /^CRITICAL: lab: the state of web is unknown$/, null);
  assertMatch(await page.innerText("h1"), /n1 must be fenced/);
  power.behaviour = "works";
  await wall.expect(page, /^WARNING: lab: web runs on n2$/, "n2");
  await eventuallyMatches(() => page.innerText("#incident"), /[Ff]enc[^]*web was down for/);
});
