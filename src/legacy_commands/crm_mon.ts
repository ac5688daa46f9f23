/** crm_mon: the cluster's status, once or until interrupted. */
import { type Lines, own, stripNumber } from "../model/mod.ts";
import {
  nagios,
  nagiosWithout,
  renderHtml,
  renderText,
  SCREEN_PARTS,
  type ScreenFlags,
  type ScreenPart,
  type StatusDocument,
} from "../status/mod.ts";
import { monXml } from "./mon_xml.ts";
import { has, type Options, type Spellings, valueOf, withOptions } from "./options.ts";
import { type Call, Exit, fail, lacks, type Outcome, withStatus } from "./tool.ts";
import { printXml } from "./xml.ts";

const SPELLINGS: Spellings = {
  once: "1 one-shot",
  "interval=": "i interval",
  "by node": "n group-by-node",
  simple: "s simple-status",
  "as xml": "X as-xml",
  "output as=": "output-as",
  "file=": "output-to h as-html",
  cgi: "w web-cgi html-cgi",
  inactive: "r inactive",
  attributes: "A show-node-attributes",
  failcounts: "f failcounts",
  operations: "o operations",
  timing: "t timing-details",
  "fence history?": "m fence-history",
  "no headers": "D hide-headers",
  "include=": "I include",
  "exclude=": "U exclude",
  "node=": "node",
  "resource=": "resource",
  // Without effect: the screen has these details anyway, or hb has no such thing.
  form: "text-fancy R show-detail b brief c tickets N disable-ncurses Q quiet V verbose",
  "form=": "html-title html-stylesheet",
  "bans?": "L neg-locations",
  // For a daemon that sends mail or traps, or calls programs.
  daemon: "d daemonize W watch-fencing",
  "daemon=": "p pid-file E external-agent e external-recipient S snmp-traps T mail-to",
};

export const crmMon = withOptions(SPELLINGS, async (options, call): Promise<Outcome> => {
  if (has(options, "daemon")) {
    const instead = "the status page, /metrics or hb status --nagios";
    return lacks(call, "running crm_mon in the background", instead, Exit.usage);
  }
  if ((valueOf(options, "file") ?? "-") !== "-") {
    const instead = "crm_mon --output-as=html > FILE, or the status page";
    return lacks(call, "writing files from crm_mon", instead, Exit.usage);
  }
  if (has(options, "simple")) return await simple(call);
  const format = formatOf(options);
  if (format === null) return fail(call, Exit.usage, "Invalid output format");
  const flags = flagsOf(options);
  if (typeof flags === "string") return fail(call, Exit.usage, flags);
  if (call.watched && format === "text" && !has(options, "once") && isPlain(options)) {
    return { hb: [["status", "--watch", ...wordsOf(flags)]] };
  }
  return await withStatus(call, (whole) => {
    call.print(show(narrowed(whole, options), format, flags, call));
    return Exit.ok;
  });
});

/** One line for monitoring. */
async function simple(call: Call): Promise<number> {
  const document = await call.status();
  const { code, line } = document.ok
    ? nagios(asInPacemaker(document.value))
    : nagiosWithout(document.problem);
  call.print(line);
  return code;
}

/** Omits the warnings that Pacemaker lacks, because scripts expect crm_mon to report OK then. */
function asInPacemaker({ failover: _, ...document }: StatusDocument): StatusDocument {
  const nodes = document.snapshot.nodes.map(({ strays: _, ...node }) => node);
  return { ...document, snapshot: { ...document.snapshot, nodes, splitBrains: [] } };
}

type Format = "text" | "html" | "cgi" | "xml" | "old xml" | "none";

const FORMATS: Readonly<Record<string, Format>> = {
  console: "text",
  text: "text",
  html: "html",
  xml: "xml",
  none: "none",
};

function formatOf(options: Options): Format | null {
  if (has(options, "as xml")) return "old xml";
  if (has(options, "cgi")) return "cgi";
  return own(FORMATS, valueOf(options, "output as") ?? "text") ?? null;
}

/** `hb status` has an option for each one given. */
const isPlain = (options: Options): boolean =>
  !["no headers", "include", "exclude", "node", "resource", "bans"].some((each) =>
    has(options, each)
  );

/** A string: the problem. */
function flagsOf(options: Options): ScreenFlags | string {
  const shown = sectionsOf(options);
  if (typeof shown === "string") return shown;
  const wants = (flag: Section) => has(options, flag) || shown.has(flag);
  return {
    byNode: has(options, "by node"),
    inactive: has(options, "inactive"),
    attributes: wants("attributes"),
    failcounts: wants("failcounts"),
    operations: wants("operations"),
    bans: wants("bans"),
    timing: has(options, "timing"),
    fencing: showsHistory(options) || shown.has("fencing"),
    without: new Set(SCREEN_PARTS.filter((part) => !shown.has(part))),
  };
}

/** Source: crm_mon(8): 0 off, 1 what failed and is pending, which is the default, 2 and 3 all. */
const showsHistory = (options: Options): boolean =>
  has(options, "fence history") && Number(valueOf(options, "fence history") ?? 2) >= 2;

/** The same options for `hb status`. */
const wordsOf = (flags: ScreenFlags): readonly string[] =>
  Object.entries(flags).flatMap(([name, value]) =>
    value === true ? [name === "byNode" ? "--by-node" : `--${name}`] : []
  );

/** Only the node and the resource that are named. */
function narrowed(document: StatusDocument, options: Options): StatusDocument {
  const [node, resource] = [valueOf(options, "node"), valueOf(options, "resource")];
  const { nodes, units } = document.snapshot;
  const isAsked = (name: string) => name === resource || stripNumber(name) === resource;
  return {
    ...document,
    snapshot: {
      ...document.snapshot,
      nodes: node === undefined ? nodes : nodes.filter(({ name }) => name as string === node),
      units: resource === undefined ? units : units.flatMap((unit) => {
        if (isAsked(unit.name) || unit.clone?.of as string | undefined === resource) return [unit];
        const resources = unit.resources.filter(({ id }) => isAsked(id));
        return resources.length === 0 ? [] : [{ ...unit, resources }];
      }),
    },
  };
}

function show(document: StatusDocument, format: Format, flags: ScreenFlags, call: Call): Lines {
  switch (format) {
    case "none":
      return [];
    case "text":
      return renderText(asInPacemaker(document), flags);
    case "html":
      return renderHtml(document).split("\n");
    case "cgi":
      return ["Content-Type: text/html", "", ...renderHtml(document).split("\n")];
    case "old xml": {
      const children = monXml(document, flags.byNode === true);
      return printXml({ name: "crm_mon", attributes: { version: VERSION }, children });
    }
    case "xml": {
      const request = [call.name, ...call.args].join(" ");
      const status = { name: "status", attributes: { code: 0, message: "OK" } };
      return printXml({
        name: "pacemaker-result",
        attributes: { "api-version": "2.25", request },
        children: [...monXml(document, flags.byNode === true), status],
      });
    }
  }
}

/** Sections that are shown only on request. */
const MORE = ["attributes", "failcounts", "operations", "fencing", "bans"] as const;

type Section = ScreenPart | typeof MORE[number];

/** By the names of --include and --exclude; null: hb has no such section. */
const SECTIONS: Readonly<Record<string, Section | null>> = {
  summary: "summary",
  counts: "summary",
  dc: "summary",
  options: "summary",
  stack: "summary",
  times: "summary",
  "maint-mode": "summary",
  nodes: "nodes",
  resources: "resources",
  failures: "failures",
  fencing: "fences",
  "fencing-failed": "fences",
  "fencing-pending": "fences",
  "fencing-succeeded": "fencing",
  attributes: "attributes",
  failcounts: "failcounts",
  operations: "operations",
  bans: "bans",
  tickets: null,
};

/** --include, --exclude and -D, from left to right (crm_mon(8)). A string: the problem. */
function sectionsOf(options: Options): ReadonlySet<Section> | string {
  let shown = new Set<Section>(SCREEN_PARTS);
  if (has(options, "no headers")) shown.delete("summary");
  for (const [meaning, value] of options.given) {
    if (meaning !== "include" && meaning !== "exclude") continue;
    const takes = meaning === "include";
    for (const name of (value ?? "").split(",")) {
      const section = own(SECTIONS, name);
      if (name === "default") shown = new Set(SCREEN_PARTS);
      else if (name === (takes ? "all" : "none")) shown = new Set([...SCREEN_PARTS, ...MORE]);
      else if (name === (takes ? "none" : "all")) shown.clear();
      else if (section === undefined) {
        const known = ["all", "default", "none", ...Object.keys(SECTIONS)].join(", ");
        return `--${meaning}: unknown section ${name}; the sections are ${known}`;
      } else if (section !== null && takes) shown.add(section);
      else if (section !== null) shown.delete(section);
    }
  }
  return shown;
}

/** The Pacemaker whose output this is. */
export const VERSION = "2.1.5";
