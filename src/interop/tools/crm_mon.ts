/** crm_mon: prints the cluster status, once or until interrupted. */
import type { Element } from "../../base/xml/mod.ts";
import { own, printableData } from "../../base/mod.ts";
import { count, renderHtml, type StatusDocument } from "../../views/status/mod.ts";
import { type Section, sectionsOf } from "./mon/sections.ts";
import { monText } from "./mon/text.ts";
import { type MonView, monView, VERSION } from "./mon/view.ts";
import { monXml } from "./mon/xml.ts";
import { has, type Options, type Spellings, valueOf, withOptions } from "./options.ts";
import { type Call, Exit, fail, lacks, type Outcome } from "./tool.ts";
import { element, listUnlessEmpty, printXml } from "./xml.ts";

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
  detail: "R show-detail",
  // These options are accepted and ignored.
  form: "text-fancy b brief c tickets N disable-ncurses Q quiet V verbose",
  "form=": "html-title html-stylesheet",
  "bans?": "L neg-locations",
  // These options run crm_mon as a daemon that sends mail or SNMP traps, or calls programs. hb
  // rejects them.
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
  const sections = sectionsOf(options, format === "xml" || format === "old xml");
  if (!sections.ok) return fail(call, Exit.usage, sections.problem);
  if (call.watched && format === "text" && !has(options, "once") && isPlain(options)) {
    return { hb: [["status", "--watch", ...watchOptions(options, sections.value)]] };
  }
  const document = await call.status(NO_LAUNCHER);
  if (!document.ok) return disconnected(document.problem, format, call);
  // Tabs in the data are escaped first, so that only the tabs of the layout remain.
  const data = format === "text" ? printableData(document.value) : document.value;
  call.tabulate(show(data, format, options, sections.value, call));
  return Exit.ok;
});

/** The error that Pacemaker's crm_mon prints if the cluster is not running. */
export const NO_LAUNCHER = "Could not connect to launcher: Connection refused";
const NO_CONNECTION = "Connection to cluster failed: Connection refused";

/**
 * The error lines for a failed connection. The first gives the cause, and monitoring plugins match
 * the second.
 */
export const connectionErrors = (cause: string): readonly string[] => [
  `error: ${cause}`,
  `crm_mon: ${NO_CONNECTION}`,
];

function disconnected(cause: string, format: Format, call: Call): number {
  const errors = connectionErrors(cause);
  if (format === "xml") {
    const list = listUnlessEmpty(
      "errors",
      {},
      errors.map((text) => ({ ...element("error"), text })),
    );
    const status = element("status", { code: Exit.disconnected, message: "Not connected" }, list);
    call.print(xmlResult([status], call));
  } else if (format === "old xml") {
    call.print(oldXmlResult([]));
    call.complain(["Not connected", ...errors]);
  } else call.complain(errors);
  return Exit.disconnected;
}

/**
 * `crm_mon -s`, a Nagios plugin: prints one line and exits with 0, 1 or 2. Pacemaker 2.1.5 reports
 * the same results, but prints another line first and exits with 0 after a warning.
 */
async function simple(call: Call): Promise<number> {
  const document = await call.status(NO_LAUNCHER);
  if (!document.ok) {
    call.print(`CLUSTER CRIT: ${NO_CONNECTION}`);
    call.complain(`error: ${document.problem}`);
    return 2;
  }
  const { snapshot, nodes, counts } = monView(document.value);
  const problems = [
    ...snapshot.coordinator === null ? ["No DC"] : [],
    ...nodes.flatMap(({ name, online }) => online ? [] : `offline node: ${name}`),
  ];
  if (problems.length > 0) {
    call.print(`CLUSTER WARN: ${problems.join(" ")}`);
    return 1;
  }
  const standby = nodes.filter((node) => node.standby).length;
  const maintenance = nodes.filter((node) => node.maintenance && !node.standby).length;
  const parts = [
    `${count(nodes.length - standby - maintenance, "node")} online`,
    ...standby === 0 ? [] : [count(standby, "standby node")],
    ...maintenance === 0 ? [] : [count(maintenance, "maintenance node")],
    `${count(counts.instances, "resource instance")} configured`,
  ];
  call.print(`CLUSTER OK: ${parts.join(", ")}`);
  return 0;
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

/** Returns true if `hb status` has an equivalent for every given option. */
const isPlain = (options: Options): boolean =>
  !["no headers", "include", "exclude", "node", "resource", "bans"].some((each) =>
    has(options, each)
  );

/** Translates crm_mon's options into those of `hb status --watch`. */
const watchOptions = (options: Options, sections: ReadonlySet<Section>): readonly string[] => [
  ...["by node", "inactive", "attributes", "failcounts", "operations", "timing"]
    .filter((name) => has(options, name)).map((name) => `--${name.replace(" ", "-")}`),
  ...sections.has("fencing-succeeded") ? ["--fencing"] : [],
];

function show(
  document: StatusDocument,
  format: Format,
  options: Options,
  sections: ReadonlySet<Section>,
  call: Call,
): readonly string[] {
  const byNode = has(options, "by node");
  const view = (): MonView =>
    monView(document, { node: valueOf(options, "node"), resource: valueOf(options, "resource") });
  switch (format) {
    case "none":
      return [];
    case "text":
      return monText(view(), {
        sections,
        byNode,
        inactive: has(options, "inactive"),
        detail: has(options, "detail"),
        timing: has(options, "timing"),
      });
    case "html":
      return renderHtml(document).split("\n");
    case "cgi":
      return ["Content-Type: text/html", "", ...renderHtml(document).split("\n")];
    case "old xml":
      return oldXmlResult(monXml(view(), sections, byNode));
    case "xml": {
      const status = element("status", { code: Exit.ok, message: "OK" });
      return xmlResult([...monXml(view(), sections, byNode), status], call);
    }
  }
}

const oldXmlResult = (children: readonly Element[]): readonly string[] =>
  printXml(element("crm_mon", { version: VERSION }, children));

function xmlResult(children: readonly Element[], { name, args }: Call): readonly string[] {
  const request = [name, ...args].join(" ");
  return printXml(element("pacemaker-result", { "api-version": "2.25", request }, children));
}
