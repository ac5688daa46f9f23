/**
 * Renders the status as an HTML page that also works without JavaScript. JSX escapes every value.
 *
 *     StatusDocument ─► Main ─┬─► renderStatusPageHtml: the whole page, with style and script
 *                             └─► renderStatusPageUpdate: new content for an open page (live.js)
 */
// deno-lint-ignore-file jsx-key -- the page is made as a string, and never updated here
import { createHash } from "node:crypto";
import { raw } from "hono/html";
import { FAILURE_SCENARIO_DESCRIPTIONS, summarizeGuarantee } from "../../../config/mod.ts";
import { escapeUnprintable } from "../../../base/mod.ts";
import type { Millis, WallTime } from "../../../model/mod.ts";
import type { StatusDocument } from "../document.ts";
import { countWithNoun, formatWallTime } from "../format.ts";
import { type StatusHeadline, statusHeadlineOf } from "../headline.ts";
import type { LatestIncidentSummary } from "../events/incident.ts";
import { selectStatusSections } from "../text/screen.ts";
import {
  maintenanceSection,
  nodeListSection,
  resourceListSection,
  summarySection,
  warningsSection,
} from "../text/screen_cluster.ts";
import { renderRecentEventsSection } from "../text/screen_history.ts";
import { renderLinksSection } from "../text/screen_links.ts";
import {
  buildStatusRenderInput,
  type StatusRenderInput,
  type StatusSection,
  type StatusSectionRenderer,
} from "../text/section.ts";
import { foldConditions, type FoldedCondition, worstSeverityOf } from "../warnings/causes.ts";
import { statusWarningsOf } from "../warnings/warnings.ts";
import { ActiveNodeHistorySection } from "./activity.tsx";
import { Banner, BANNER_ICONS, type BannerState, bannerStateOf } from "./banner.tsx";
import { Fold } from "./card.tsx";
import { EventsSection } from "./events.tsx";
import { LatestIncidentSection } from "./incident.tsx";
import { LinksSection } from "./links.tsx";
import { faviconOf, SEVERITY_ICON_KINDS, StatusIcon, StatusIconSymbols } from "./marks.tsx";
import { NodesSection } from "./nodes.tsx";
import { ResourcesSection } from "./resources.tsx";
import SCRIPT from "./live.js" with { type: "text" };
import STYLE from "./style.css" with { type: "text" };

/** The reload interval in seconds, for a page without live updates. */
const REFRESH = 5;

/**
 * The sections of `hb status` that have their own HTML component on the page. All others are
 * rendered as lists of text lines.
 */
const CUSTOM_SECTIONS: ReadonlySet<StatusSectionRenderer> = new Set([
  warningsSection,
  summarySection,
  maintenanceSection,
  nodeListSection,
  renderLinksSection,
  resourceListSection,
  renderRecentEventsSection,
]);

const FLAGS = { inactive: true };

const hashOf = (text: string): string =>
  `'sha256-${createHash("sha256").update(text).digest("base64")}'`;

/** The page's Content Security Policy (Level 3), which allows only what the page needs. */
export const CONTENT_SECURITY_POLICY = `default-src 'none'; script-src ${
  hashOf(SCRIPT)
}; style-src ${
  hashOf(STYLE)
}; img-src data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`;

/** Renders the whole page. `isLive` is true if the server also offers the event stream. */
export function renderStatusPageHtml(
  whole: StatusDocument,
  zone?: string,
  isLive = false,
  incident: LatestIncidentSummary | null = null,
): string {
  const screen = buildStatusRenderInput(whole, FLAGS, zone === undefined ? {} : { zone });
  const { document } = screen;
  const headline = statusHeadlineOf(document);
  const { state, title, icon } = tabAppearance(headline, document);
  const refresh = <meta http-equiv="refresh" content={String(REFRESH)} />;
  const page = (
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <meta name="color-scheme" content="light dark" />
        {isLive ? <noscript>{refresh}</noscript> : refresh}
        <title>{title}</title>
        <link rel="icon" href={icon} />
        <style>{raw(STYLE)}</style>
      </head>
      <body class={`is-${state}`} data-version={document.version}>
        <StatusIconSymbols />
        <p id="stale" hidden>
          <b role="alert"></b> <span></span>
        </p>
        <p id="made">
          Updated <time>{formatTimeAndZone(document.madeAt, zone)}</time> on {document.madeBy}, hb
          {" "}
          {document.version}
        </p>
        <main>
          <Main screen={screen} headline={headline} state={state} incident={incident} />
        </main>
        {isLive && <script>{raw(SCRIPT)}</script>}
      </body>
    </html>
  );
  return `<!DOCTYPE html>\n${page}\n`;
}

/** The update that an open page receives after a change. It replaces the whole content. */
export interface StatusPageUpdate {
  readonly version: string;
  /** The time at which the status was generated, formatted for display. */
  readonly time: string;
  readonly state: BannerState;
  readonly title: string;
  readonly icon: string;
  /** The HTML inside `main`. */
  readonly main: string;
}

export function renderStatusPageUpdate(
  whole: StatusDocument,
  incident: LatestIncidentSummary | null,
): StatusPageUpdate {
  const screen = buildStatusRenderInput(whole, FLAGS, {});
  const { document } = screen;
  const headline = statusHeadlineOf(document);
  const { state, title, icon } = tabAppearance(headline, document);
  return {
    version: document.version,
    time: formatTimeAndZone(document.madeAt),
    state,
    title,
    icon,
    main: String(<Main screen={screen} headline={headline} state={state} incident={incident} />),
  };
}

/** Formats a time with its zone, such as `UTC+01:00`. */
function formatTimeAndZone(wall: WallTime, timeZone?: string): string {
  const offset = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" })
    .format(wall).match(/[+-]\d\d:\d\d/)?.[0] ?? "+00:00";
  return `${formatWallTime(wall, timeZone)} UTC${offset === "+00:00" ? "" : offset}`;
}

/** Returns the state, title and favicon, which show the status even in a background tab. */
function tabAppearance(
  headline: StatusHeadline,
  document: StatusDocument,
): Pick<StatusPageUpdate, "state" | "title" | "icon"> {
  const [state, { clauses }, { snapshot }] = [
    bannerStateOf(headline, document),
    headline,
    document,
  ];
  return {
    state,
    title: escapeUnprintable(`${state.toUpperCase()}: ${snapshot.cluster}: ${clauses[0]}`),
    icon: faviconOf(BANNER_ICONS[state]),
  };
}

interface PageProps {
  readonly screen: StatusRenderInput;
  readonly headline: StatusHeadline;
  readonly state: BannerState;
  readonly incident: LatestIncidentSummary | null;
}

/** For this long, the page opens with an incident that nobody planned. */
const RECENT: Millis = 3_600_000;

function Main(
  { screen, headline, state, incident }: PageProps,
) {
  const summary = <LatestIncidentSection screen={screen} incident={incident} />;
  const isNews = incident?.isPlanned === false && screen.document.madeAt - incident.from < RECENT;
  return (
    <>
      <Banner document={screen.document} headline={headline} state={state} />
      {isNews && summary}
      <Warnings document={screen.document} state={state} />
      <NodesSection screen={screen} />
      <div class="columns">
        <div>
          <ResourcesSection screen={screen} />
          {!isNews && summary}
          <EventsSection screen={screen} />
        </div>
        <div>
          <ActiveNodeHistorySection screen={screen} />
          <LinksSection screen={screen} />
          {selectStatusSections(FLAGS).filter((draw) => !CUSTOM_SECTIONS.has(draw)).map((draw) => (
            <Lines section={draw(screen)} />
          ))}
        </div>
      </div>
      <GuaranteesSection promises={screen.document.promises} />
    </>
  );
}

function Warnings({ document, state }: { document: StatusDocument; state: BannerState }) {
  // These only repeat that a service is moving.
  const shown = statusWarningsOf(document).filter(({ code }) =>
    state !== "moving" || (code !== "not_running" && code !== "resource_blocked")
  );
  const warnings = foldConditions(shown, document);
  if (warnings.length === 0) return null;
  return (
    <section id="warnings">
      <h2>Warnings</h2>
      <ul class="rows">{warnings.map((one) => <Warning condition={one} />)}</ul>
    </section>
  );
}

function Warning({ condition }: { condition: FoldedCondition }) {
  const { code, node, text, consequences = [] } = condition;
  const severity = worstSeverityOf(condition);
  return (
    <li class={severity} title={`Condition ${code}`}>
      <StatusIcon tone={SEVERITY_ICON_KINDS[severity]} /> <span>{withCommands(text)}</span>
      {consequences.length > 0 && (
        <Fold id={`${code}-${node}`} summary={countWithNoun(consequences.length, "consequence")}>
          <ul>{consequences.map((one) => <Warning condition={one} />)}</ul>
        </Fold>
      )}
    </li>
  );
}

/** Matches the commands in a warning, so that the page can make them selectable with one click. */
const COMMAND =
  /(\b(?:systemctl (?:restart|reload|start|status) hb|hb fence confirm(?: [^\s;,()]+)+ --override-quorum|hb set [^\s;,()]+ true|hb (?:fence confirm|cleanup|start|manage|maintenance off|online|acknowledge)(?: [^\s;,()]+)?(?: --node [^\s;,()]+)?)(?![^\s;,()]))/;

const withCommands = (text: string) =>
  text.split(COMMAND).map((part, index) => index % 2 === 1 ? <code>{part}</code> : part);

/** Renders a text section as an HTML list, with one item per line and without the `*`. */
function Lines({ section: { title, lines } }: { section: StatusSection }) {
  if (lines.length === 0) return null;
  return (
    <section>
      <h2>{title}</h2>
      <ul class="rows">{lines.map((line) => <li>{line.replace(/^ *\* /, "")}</li>)}</ul>
    </section>
  );
}

/** Renders the split-brain guarantees that `hb check` lists. */
function GuaranteesSection({ promises }: Pick<StatusDocument, "promises">) {
  if (promises.length === 0) return null;
  return (
    <Fold id="promises" summary="Split-brain protection: active nodes in each failure scenario">
      <dl>
        {promises.map((promise) => (
          <div>
            <dt>{FAILURE_SCENARIO_DESCRIPTIONS[promise.fault]}</dt>
            <dd>
              <b class={promise.atMostOne && promise.atLeastOne ? "good" : "moving"}>
                {summarizeGuarantee(promise)}
              </b>{" "}
              {promise.provided === null ? "" : `if ${promise.provided}; `}
              because {promise.because}
            </dd>
          </div>
        ))}
      </dl>
    </Fold>
  );
}
