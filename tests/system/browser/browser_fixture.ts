/**
 * Serves the status page for any status document, as the daemon does, and opens it in a private
 * Chromium.
 */
import { type Browser, chromium, type Page } from "playwright-core";
import { LiveStatusFeed } from "../../../src/daemon/http/live_feed.ts";
import { StatusHttpServer } from "../../../src/daemon/http/status_endpoint.ts";
import {
  createStatusHttpApp,
  type LatestIncidentSummary,
  renderStatusPageUpdate,
  type StatusDocument,
  summarizeLatestIncident,
} from "../../../src/views/status/mod.ts";

/** The path of the browser. Null if none is on the PATH. */
export const CHROMIUM: string | null = await find([
  "chromium",
  "chromium-browser",
  "google-chrome",
]);

const FLAGS = [
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

export const launchBrowser = (): Promise<Browser> =>
  chromium.launch({ executablePath: CHROMIUM ?? "", args: FLAGS, timeout: 120_000 });

const HERE = "127.0.0.1";

const incidentOf = (
  { madeBy: self, events, snapshot }: StatusDocument,
): LatestIncidentSummary | null =>
  summarizeLatestIncident({
    self,
    events: events.map((event) => ({ ...event, node: self, level: "", text: "", line: "" })),
    sources: [],
    missing: snapshot.nodes.filter(({ standing }) => standing === "offline")
      .map(({ name }) => ({ node: name, problem: "" })),
  });

export class BrowserFixture {
  readonly #endpoint: StatusHttpServer;
  /**
   * The browser's errors and warnings, such as script errors and Content Security Policy
   * violations.
   */
  readonly browserErrors: string[] = [];
  #port = 0;

  private constructor(private readonly browser: Browser, public document: StatusDocument) {
    const feed = new LiveStatusFeed(
      () => renderStatusPageUpdate(this.document, incidentOf(this.document)),
      50,
      500,
    );
    const app = createStatusHttpApp(
      () => this.document,
      [],
      () => feed.open(),
      () => Promise.resolve(incidentOf(this.document)),
    );
    this.#endpoint = new StatusHttpServer(app.fetch, (problem) => {
      throw new Error(problem);
    });
  }

  static async open(document: StatusDocument): Promise<BrowserFixture> {
    const stage = new BrowserFixture(await launchBrowser(), document);
    await stage.serve();
    return stage;
  }

  /** Starts the server. A restart uses the previous port. */
  async serve(): Promise<void> {
    await this.#endpoint.configure({ listen: { hostname: HERE, port: this.#port } });
    this.#port = this.#endpoint.address()!.port;
  }

  /** Stops the server and closes all of its streams. */
  async stopServer(): Promise<void> {
    await this.#endpoint.close();
  }

  async page(
    width: number,
    scheme: "light" | "dark" = "light",
    more: { readonly height?: number; readonly javaScriptEnabled?: boolean } = {},
  ): Promise<Page> {
    const { height = 900, ...options } = more;
    const context = await this.browser.newContext({
      viewport: { width, height },
      colorScheme: scheme,
      ...options,
    });
    const page = await context.newPage();
    page.on("pageerror", (error) => this.browserErrors.push(error.message));
    page.on("console", (message) => {
      if (message.type() === "error" || message.type() === "warning") {
        this.browserErrors.push(message.text());
      }
    });
    await page.goto(`http://${HERE}:${this.#port}/`);
    return page;
  }

  async close(): Promise<void> {
    await this.browser.close();
    await this.#endpoint.close();
  }
}

async function find(names: readonly string[]): Promise<string | null> {
  for (const directory of (Deno.env.get("PATH") ?? "").split(":")) {
    for (const name of names) {
      const path = `${directory}/${name}`;
      if (await Deno.stat(path).then(({ isFile }) => isFile, () => false)) return path;
    }
  }
  return null;
}
