/** Tests the status page in a real browser. `--screenshots` regenerates the README's images. */
import { assert, assertEquals, assertLess, assertMatch, assertStringIncludes } from "@std/assert";
import { conditionOf } from "../../../src/model/mod.ts";
import type { Page } from "playwright-core";
import { screenshotFile, withVersion } from "../../contracts/docs/screenshots.ts";
import { BROKEN_STANDBY_STATUS, CRITICAL_STATUS, HEALTHY_STATUS } from "./status_fixtures.ts";
import { FAULTS } from "../../unit/engine/node/page_faults.ts";
import { eventually } from "../../support/eventually.ts";
import { BrowserFixture, CHROMIUM } from "./browser_fixture.ts";
import { FIND_LOW_CONTRAST_SCRIPT, FIND_UNLABELLED_CONTROLS_SCRIPT } from "./legibility.ts";

const SCHEMES = ["light", "dark"] as const;

function browserTest(name: string, act: (stage: BrowserFixture) => Promise<void>): void {
  Deno.test({
    name: CHROMIUM === null ? `${name} (there is no chromium)` : name,
    ignore: CHROMIUM === null,
    // Playwright leaves its own timers running.
    sanitizeOps: false,
    sanitizeResources: false,
    fn: async () => {
      const stage = await BrowserFixture.open(HEALTHY_STATUS);
      try {
        await act(stage);
      } finally {
        await stage.close();
      }
    },
  });
}

/**
 * Polls a condition in the page. Playwright's own wait needs `eval`, which the page's Content
 * Security Policy forbids.
 */
const until = (page: Page, condition: string) =>
  eventually(async () => await page.evaluate(condition) === true, condition);

browserTest(
  "an open status page updates without a reload, and keeps its focus and scroll position",
  async (stage) => {
    const page = await stage.page(1280, "light", { height: 500 });
    await page.evaluate("globalThis.isSame = true");
    await page.focus("#promises summary");
    await page.evaluate("scrollTo(0, 40)");
    const scrolled = await page.evaluate("scrollY");
    stage.document = CRITICAL_STATUS;
    await until(page, "document.title.startsWith('CRITICAL: shop: db is not running')");
    assertMatch(
      await page.textContent("h1") ?? "",
      /^db is not running: .*; web runs on n1; n2 is unreachable/,
    );
    assertEquals(await page.textContent("#warnings code"), "hb cleanup postgres");
    assertEquals(
      await page.evaluate(
        "[isSame, document.activeElement.tagName, scrollY, document.body.className]",
      ),
      [true, "SUMMARY", scrolled, "is-critical"],
    );
    stage.document = BROKEN_STANDBY_STATUS;
    await until(page, "document.title.startsWith('WARNING: ')");
    assertStringIncludes(await page.textContent("h1") ?? "", "n2 is NOT ready to take over");
    assertStringIncludes(await page.textContent("body") ?? "", 'unknown directive "<b>"');
    assertStringIncludes(await page.textContent("#node-n2") ?? "", "not ready");
    stage.document = HEALTHY_STATUS;
    await until(page, "document.title.startsWith('OK: ')");
    assertEquals(await page.locator("#warnings").count(), 0);
    assertEquals(stage.browserErrors, []);
  },
);

browserTest(
  "the status page is marked stale while the server is down, and recovers when it returns",
  async (stage) => {
    const page = await stage.page(1280);
    await until(page, "document.querySelector('#made time').textContent !== ''");
    const green = await page.getAttribute("link[rel=icon]", "href");
    await stage.stopServer();
    await until(page, "document.title.startsWith('STALE: OK: ')");
    assertMatch(
      await page.textContent("#stale") ?? "",
      /^\s*STALE: no update since .* 2026 UTC\S*\.\s+The status below is \d+ s old\.\s*$/,
    );
    assertEquals(
      await page.evaluate("getComputedStyle(document.querySelector('main')).filter"),
      "grayscale(1)",
    );
    assert(await page.getAttribute("link[rel=icon]", "href") !== green);
    for (const part of [".mark", ".word"]) assert(!await page.isVisible(`header ${part}`));
    await stage.serve();
    await until(page, "document.title.startsWith('OK: ')");
    assertEquals(await page.isVisible("#stale"), false);
    // The browser itself logs an error for each lost connection.
    assertEquals(stage.browserErrors.filter((text) => !text.includes("net::ERR_")), []);
  },
);

browserTest(
  "the status page shows a planned move above the events, and opens with a recent failure",
  async (stage) => {
    const page = await stage.page(1280);
    assertMatch(await page.innerText("#incident"), /Cause\s+Runtime change: n2 is in standby/);
    assertEquals(await page.locator("#incident + #events").count(), 1);
    stage.document = CRITICAL_STATUS;
    await until(page, "document.querySelector('#incident').textContent.includes('declared dead')");
    assertMatch(
      await page.innerText("#incident"),
      /Action\s+Started db_ip on n1[^]*Downtime\s+db has been down for 6m 22s[^]*hb cleanup postgres\s+Events of n2 are missing/,
    );
    assertEquals(await page.locator("header + #incident + #warnings").count(), 1);
  },
);

browserTest(
  "a fold keeps the reader's choice through updates, and a card with a problem is not folded",
  async (stage) => {
    const page = await stage.page(1280);
    const opened = () => page.evaluate("[...document.querySelectorAll('[open]')].map((e) => e.id)");
    assertEquals(await opened(), []);
    assertEquals(await page.locator("#links .gaps").first().isVisible(), false);
    await page.click("#routine summary");
    await page.click("#links summary");
    stage.document = { ...CRITICAL_STATUS, events: [] };
    await until(page, "document.title.startsWith('CRITICAL: ')");
    assertEquals(await page.locator("#routine, #links summary").count(), 0);
    assertStringIncludes(await page.innerText("#links"), "down");
    stage.document = { ...HEALTHY_STATUS, activity: [{ unit: "web", spans: [] }] };
    await until(page, "document.title.startsWith('OK: ')");
    assertEquals(await page.locator("#activity summary").count(), 1);
    assertEquals(await opened(), ["routine", "links"]);
    await page.click("#routine summary");
    stage.document = BROKEN_STANDBY_STATUS;
    await until(page, "document.title.startsWith('WARNING: ')");
    assertEquals(await opened(), ["links"]);
    assertEquals(stage.browserErrors, []);
  },
);

browserTest(
  "the status page is accessible at narrow and wide widths, in light and dark mode",
  async (stage) => {
    const changed = (changes: Partial<typeof HEALTHY_STATUS.snapshot>) => ({
      ...HEALTHY_STATUS,
      snapshot: { ...HEALTHY_STATUS.snapshot, ...changes },
    });
    const others = [
      changed({ maintenance: true }),
      changed({ conditions: [conditionOf("state_not_saved", "the disk is full")] }),
    ];
    for (const document of [HEALTHY_STATUS, CRITICAL_STATUS, ...others]) {
      stage.document = document;
      for (const width of [360, 1440]) {
        for (const scheme of SCHEMES) {
          const page = await stage.page(width, scheme);
          await page.evaluate("document.querySelectorAll('details').forEach((e) => e.open = true)");
          const wide = await page.evaluate("document.documentElement.scrollWidth");
          assertEquals(wide, width, `${width} ${scheme}`);
          assertEquals(await page.evaluate(FIND_LOW_CONTRAST_SCRIPT), [], `${width} ${scheme}`);
          assertEquals(await page.evaluate(FIND_UNLABELLED_CONTROLS_SCRIPT), []);
          assertLess((await page.content()).length, 50_000);
          await page.context().close();
        }
      }
    }
    assertEquals(stage.browserErrors, []);
  },
);

browserTest(
  "the page shows fencing, a witness, a promotion and a partition legibly on a phone",
  async (stage) => {
    const shown: Readonly<Record<keyof typeof FAULTS, readonly [string, RegExp]>> = {
      fencing: ["#node-n1", /OFFLINE\s+fenced/],
      manualFencing: ["#warnings code", /^hb fence confirm n1$/],
      witness: ["#node-n3", /quorum vote only/],
      promotion: ["#resources", /Promoted\s+n2/],
      noPrimary: ["h1", /dbs is promoted on no node/],
      partition: ["header", /NO quorum: 1 of 3 votes/],
    };
    for (const fault of Object.keys(FAULTS) as (keyof typeof FAULTS)[]) {
      stage.document = FAULTS[fault]().document;
      const [selector, text] = shown[fault];
      const page = await stage.page(360);
      assertMatch(await page.locator(selector).first().innerText(), text, fault);
      assertEquals(await page.evaluate("document.documentElement.scrollWidth"), 360, fault);
      assertEquals(await page.evaluate(FIND_LOW_CONTRAST_SCRIPT), [], fault);
      await page.context().close();
    }
    assertEquals(stage.browserErrors, []);
  },
);

browserTest(
  "the keyboard can expand the status page's details, and the focus is visible",
  async (stage) => {
    const page = await stage.page(1280);
    await page.keyboard.press("Tab");
    assertEquals(await page.evaluate("document.activeElement.tagName"), "SUMMARY");
    assertEquals(
      await page.evaluate("getComputedStyle(document.activeElement).outlineStyle"),
      "solid",
    );
    assertEquals(await page.isVisible("#routine ol"), false);
    await page.keyboard.press("Enter");
    assert(await page.isVisible("#routine ol"));
  },
);

browserTest("without JavaScript, the status page is complete and reloads itself", async (stage) => {
  const page = await stage.page(1280, "light", { javaScriptEnabled: false });
  assertStringIncludes(await page.textContent("h1") ?? "", "web and db run on n1");
  assert(await page.isVisible("dl"));
  stage.document = CRITICAL_STATUS;
  await page.locator("body.is-critical").waitFor({ timeout: 60_000 });
});

browserTest(
  "the status page escapes HTML and control characters in untrusted text",
  async (stage) => {
    const evil =
      `<img src=x onerror="globalThis.isHit=1"><script>globalThis.isHit=1</script>\u202e\u0007`;
    const page = await stage.page(1280);
    stage.document = {
      ...HEALTHY_STATUS,
      snapshot: {
        ...HEALTHY_STATUS.snapshot,
        conditions: [conditionOf("state_not_saved", evil)],
        cluster: evil,
      },
    };
    await until(page, "document.querySelector('#warnings') !== null");
    const output = await page.textContent("#warnings li") ?? "";
    assertStringIncludes(output, "<script>globalThis.isHit=1</script>\\u202e\\u0007");
    assertEquals(await page.evaluate("[globalThis.isHit, document.images.length]"), [undefined, 0]);
    assertEquals(stage.browserErrors, []);
  },
);

if (Deno.args.includes("--screenshots")) {
  // One server each, because a page first receives the last event that another open page received.
  for (const [name, document] of [["good", HEALTHY_STATUS], ["bad", CRITICAL_STATUS]] as const) {
    browserTest(`regenerates the screenshot of a ${name} day`, async (stage) => {
      stage.document = document;
      const page = await stage.page(1200, "light", { height: 744 });
      await Deno.writeFile(screenshotFile(name), withVersion(await page.screenshot()));
    });
  }
}
