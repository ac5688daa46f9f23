/** The read-only HTTP endpoints, as a function from Request to Response that the daemon serves. */
import { type Context, Hono } from "hono";
import {
  describeBug,
  escapeUnprintableLines,
  type TextLines,
  toEscapedJson,
} from "../../../base/mod.ts";
import { describeEvent } from "../events/describe.ts";
import type { StatusDocument } from "../document.ts";
import { renderHaClusterMetrics } from "../metrics/ha_cluster_metrics.ts";
import type { LatestIncidentSummary } from "../events/incident.ts";
import { renderMetrics } from "../metrics/metrics.ts";
import { nagiosResultOf } from "../text/nagios.ts";
import { CONTENT_SECURITY_POLICY, renderStatusPageHtml } from "../page/page.tsx";
import { openApiDocument, STATUS_FORMAT_VERSION } from "./openapi.ts";
import {
  checkMainLoopLiveness,
  checkNodeCanTakeOver,
  checkNodeRunsUnit,
  checkQuorateAndRunningUnits,
  evaluateNodeHealthEndpoint,
  evaluateReadyzEndpoint,
  findUnitViewByName,
  type HealthEndpointCheckResults,
} from "./health_endpoints.ts";
import { renderStatusText } from "../text/screen.ts";
import { statusWarningsOf } from "../warnings/warnings.ts";

export type StatusDocumentProvider = () => StatusDocument;

/**
 * The Hono app that serves the status. Each request uses one status document, so the response's
 * body and headers describe the same moment.
 */
export type StatusHttpApp = Hono<StatusEnv>;
type StatusEnv = {
  /** The calling user, such as `alice (uid 1001)`. Null or absent if unknown. */
  readonly Bindings: { readonly by?: string | null; readonly uid?: number | null };
  readonly Variables: { readonly document: StatusDocument };
};
type StatusContext = Context<StatusEnv>;

const READABLE = "GET, HEAD, OPTIONS";

/** Opens the stream of server-sent events that updates an open status page. */
export type StatusStreamFactory = () => ReadableStream<Uint8Array>;

/**
 * Creates the read-only routes. `createControlApp` adds the `POST` routes of the control socket.
 * @param openStream if absent, the page reloads itself instead of receiving live updates.
 * @param incident if absent, the page has no summary of the latest incident.
 */
export function createStatusHttpApp(
  source: StatusDocumentProvider,
  writable: readonly string[] = [],
  openStream?: StatusStreamFactory,
  incident?: () => Promise<LatestIncidentSummary | null>,
): StatusHttpApp {
  const app: StatusHttpApp = new Hono();
  app.use(async (context, next) => {
    const document = source();
    context.set("document", document);
    const { method, path } = context.req;
    const allowed = writable.includes(path) ? "POST, OPTIONS" : READABLE;
    if (method === "OPTIONS") {
      return withCommonHeaders(context.body(null, 204, { allow: allowed }), document);
    }
    if (!allowed.split(", ").includes(method)) {
      const refusal = `Method not allowed: ${method} ${path}. Allowed methods: ${allowed}`;
      return withCommonHeaders(answerText(context, refusal, 405, { allow: allowed }), document);
    }
    await next();
    withCommonHeaders(context.res, document);
  });
  addViews(app, openStream !== undefined, incident);
  if (openStream !== undefined) {
    app.get(
      "/api/v1/stream",
      (context) => context.body(openStream(), 200, { "content-type": "text/event-stream" }),
    );
  }
  addProbes(app);
  // A bug in one handler must not stop the server, and the client gets only a short description of
  // the error.
  app.onError((error, context) =>
    answerText(
      context,
      [`Internal error: ${describeBug(error)}. This is a bug in hb; please report it`],
      500,
    )
  );
  app.notFound((context) => {
    const paths = [...new Set(app.routes.map(({ path }) => path))].filter((path) => path !== "/*");
    const why = `Not found: ${context.req.path}. Available paths: ${paths.join(" ")}`;
    return answerText(context, [why, footerLine(context.var.document)], 404);
  });
  return app;
}

function addViews(
  app: StatusHttpApp,
  isLive: boolean,
  incident?: () => Promise<LatestIncidentSummary | null>,
): void {
  app.on("GET", ["/", "/status"], async (context) => {
    const { document } = context.var;
    const html = context.req.header("accept")?.includes("text/html") === true;
    if (html) {
      return context.html(renderStatusPageHtml(document, undefined, isLive, await incident?.()));
    }
    const flags = { attributes: true, failcounts: true, inactive: true };
    return answerText(context, renderStatusText(document, flags));
  });
  app.get("/api/v1/status", (context) => {
    const { document } = context.var;
    return answerJson(context, {
      format: STATUS_FORMAT_VERSION,
      made: madeOf(document),
      nagios: nagiosResultOf(document),
      warnings: statusWarningsOf(document),
      ...document,
    });
  });
  app.get("/api/v1/events", (context) => {
    const { document } = context.var;
    const events = document.events.map(({ wall, event }) => ({
      at: new Date(wall).toISOString(),
      ...describeEvent(event),
      event,
    }));
    return answerJson(context, { made: madeOf(document), events });
  });
  app.get("/api/v1/version", (context) => {
    const { document } = context.var;
    return answerJson(context, { made: madeOf(document), version: document.version });
  });
  app.get(
    "/api/v1/openapi.json",
    (context) => answerJson(context, openApiDocument(context.var.document.version)),
  );
  app.get(
    "/metrics",
    (context) =>
      context.body(metricsBy(context.req.query("names"), context.var.document), 200, {
        "content-type": "text/plain; version=0.0.4; charset=utf-8",
      }),
  );
}

/** Renders hb's metrics, or those of ha_cluster_exporter for `?names=ha_cluster`. */
const metricsBy = (names: string | undefined, document: StatusDocument): string =>
  names === "ha_cluster" ? renderHaClusterMetrics(document) : renderMetrics(document);

function addProbes(app: StatusHttpApp): void {
  app.get("/livez", (context) => answer(context, checkMainLoopLiveness(context.var.document)));
  app.get("/readyz", (context) => answer(context, evaluateReadyzEndpoint(context.var.document)));
  app.get(
    "/health",
    (context) => answer(context, evaluateNodeHealthEndpoint(context.var.document)),
  );
  app.get(
    "/cluster",
    (context) => answer(context, checkQuorateAndRunningUnits(context.var.document)),
  );
  for (
    const [path, probe] of [
      ["active", checkNodeRunsUnit],
      ["standby", checkNodeCanTakeOver],
    ] as const
  ) {
    app.get(`/${path}`, (context) => answer(context, probe(context.var.document, null)));
    app.get(`/${path}/:group`, (context) => {
      const { document } = context.var;
      const name = context.req.param("group");
      const unit = findUnitViewByName(document.snapshot, name);
      if (unit !== undefined) return answer(context, probe(document, unit));
      const known = document.snapshot.units.map((one) => one.name).join(" ");
      const why = `Unknown group or resource: ${name}. Configured names: ${known}`;
      return answerText(context, [why, footerLine(document)], 404);
    });
  }
}

/** Responds with 200 `ok`, or 503 and the problems. With `?verbose`, the body lists every check. */
function answer(context: StatusContext, findings: HealthEndpointCheckResults): Response {
  const wrong = findings.filter(({ problem }) => problem !== null);
  const shown = context.req.query("verbose") === undefined
    ? wrong.map(({ problem }) => `${problem}`)
    : findings.map(({ name, problem }) =>
      problem === null ? `[+] ${name}: ok` : `[-] ${name}: ${problem}`
    );
  const verdict = wrong.length === 0 ? "ok" : "no";
  const lines = [verdict, ...shown, footerLine(context.var.document)];
  return answerText(context, lines, wrong.length === 0 ? 200 : 503);
}

/**
 * Sends a plain-text response with control characters escaped. All text responses except the HTML
 * page and the metrics use this function.
 */
const answerText = (
  context: Context,
  lines: TextLines,
  status: 200 | 404 | 405 | 500 | 503 = 200,
  headers: Readonly<Record<string, string>> = {},
): Response => context.text(`${escapeUnprintableLines(lines).join("\n")}\n`, status, headers);

/** Sends a JSON response with control characters escaped. */
export const answerJson = (
  context: Context,
  answer: unknown,
  status: 200 | 400 | 403 | 404 | 409 = 200,
): Response => context.body(toEscapedJson(answer), status, { "content-type": "application/json" });

interface Made {
  readonly at: string;
  readonly by: string;
}

const madeOf = ({ madeAt, madeBy }: StatusDocument): Made => ({
  at: new Date(madeAt).toISOString(),
  by: madeBy,
});

/** The footer of a text response: when and by which node it was generated. */
function footerLine(document: StatusDocument): string {
  const { at, by } = madeOf(document);
  return `generated ${at} by ${by}`;
}

/**
 * Adds the headers that every response has: when and by which node it was generated, and the
 * caching and security policies.
 */
function withCommonHeaders(response: Response, document: StatusDocument): Response {
  const { at, by } = madeOf(document);
  response.headers.set("cache-control", "no-store");
  response.headers.set("x-hb-made-at", at);
  response.headers.set("x-hb-made-by", by);
  response.headers.set("x-content-type-options", "nosniff");
  // Forbid embedding the page in a frame. The Content Security Policy does so too, but old browsers
  // support only X-Frame-Options.
  response.headers.set("x-frame-options", "DENY");
  response.headers.set("content-security-policy", CONTENT_SECURITY_POLICY);
  return response;
}

/**
 * Whether the status port accepts this Host header.
 *
 * This prevents DNS rebinding, in which a malicious page points its own domain at this host and
 * reads the response through a visitor's browser. Such a request carries neither an IP address nor
 * one of the cluster's names.
 * @param host a Host header, such as `n1:7694` or `[::1]:7694`.
 * @param names the cluster's own host names, compared case-insensitively.
 */
export function isAllowedHostHeader(host: string, names: readonly string[]): boolean {
  const [, address, name] = /^(?:\[([0-9A-Fa-f:.%a-z]+)\]|([^:[\]]+))(?::\d{1,5})?$/.exec(host) ??
    [];
  if (address !== undefined) return true;
  if (name === undefined) return false;
  // An IPv4 address is safe from DNS rebinding, because browsers do not resolve it through DNS.
  if (/^\d{1,3}(\.\d{1,3}){3}$/.test(name)) return true;
  const asked = name.toLowerCase().replace(/\.$/, "");
  return asked === "localhost" || names.some((own) => own.toLowerCase() === asked);
}
