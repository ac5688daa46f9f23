/** crm_mon: prints the cluster status, once or until interrupted. */
import type { XmlElement } from "../../base/xml/mod.ts";
import { escapeUnprintableInData, getOwnProperty } from "../../base/mod.ts";
import {
  countWithNoun,
  type NagiosResult,
  nagiosResultOf,
  renderStatusPageHtml,
  type StatusDocument,
} from "../../views/status/mod.ts";
import { type MonSection, selectMonSections } from "./mon/sections.ts";
import { formatCrmMonText } from "./mon/text.ts";
import { buildCrmMonView, type CrmMonView, PACEMAKER_VERSION } from "./mon/view.ts";
import { buildCrmMonXml } from "./mon/xml.ts";
import {
  defineOptionParsingTool,
  hasToolOption,
  lastValueOfToolOption,
  type Options,
  type ToolOptionAliases,
} from "./options.ts";
import {
  failWithUnsupportedFeature,
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
} from "./tool.ts";
import { buildXmlElement, elementIfHasChildren, printXml } from "./xml.ts";

const SPELLINGS: ToolOptionAliases = {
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

export const crmMonTool = defineOptionParsingTool(
  SPELLINGS,
  async (options, call): Promise<ImitatedToolOutcome> => {
    if (hasToolOption(options, "daemon")) {
      const instead = "the status page, /metrics or hb status --nagios";
      return failWithUnsupportedFeature(
        call,
        "running crm_mon in the background",
        instead,
        ToolExitStatus.usage,
      );
    }
    if ((lastValueOfToolOption(options, "file") ?? "-") !== "-") {
      const instead = "crm_mon --output-as=html > FILE, or the status page";
      return failWithUnsupportedFeature(
        call,
        "writing files from crm_mon",
        instead,
        ToolExitStatus.usage,
      );
    }
    if (hasToolOption(options, "simple")) return await simple(call);
    const format = formatOf(options);
    if (format === null) {
      return printErrorAndReturnExitStatus(call, ToolExitStatus.usage, "Invalid output format");
    }
    const sections = selectMonSections(options, format === "xml" || format === "old xml");
    if (!sections.ok) {
      return printErrorAndReturnExitStatus(call, ToolExitStatus.usage, sections.problem);
    }
    if (call.watched && format === "text" && !hasToolOption(options, "once") && isPlain(options)) {
      return { hb: [["status", "--watch", ...watchOptions(options, sections.value)]] };
    }
    const document = await call.status(CLUSTER_NOT_RUNNING_MESSAGE);
    if (!document.ok) return disconnected(document.problem, format, call);
    // Escape control characters in the status data before formatting it. `tabulate` prints tabs
    // unchanged, so a tab in the data would look like one of crm_mon's column separators.
    const data = format === "text" ? escapeUnprintableInData(document.value) : document.value;
    call.tabulate(show(data, format, options, sections.value, call));
    return ToolExitStatus.ok;
  },
);

/** The error that Pacemaker's crm_mon prints if the cluster is not running. */
export const CLUSTER_NOT_RUNNING_MESSAGE = "Could not connect to launcher: Connection refused";
const NO_CONNECTION = "Connection to cluster failed: Connection refused";

/**
 * Returns crm_mon's two error lines for a failed connection. The first gives the cause; the second
 * is the fixed text that monitoring plugins search for.
 */
export const crmMonConnectionErrorLines = (cause: string): readonly string[] => [
  `error: ${cause}`,
  `crm_mon: ${NO_CONNECTION}`,
];

function disconnected(cause: string, format: Format, call: ImitatedToolInvocation): number {
  const errors = crmMonConnectionErrorLines(cause);
  if (format === "xml") {
    const list = elementIfHasChildren(
      "errors",
      {},
      errors.map((text) => ({ ...buildXmlElement("error"), text })),
    );
    const status = buildXmlElement(
      "status",
      { code: ToolExitStatus.disconnected, message: "Not connected" },
      list,
    );
    call.print(xmlResult([status], call));
  } else if (format === "old xml") {
    call.print(oldXmlResult([]));
    call.printError(["Not connected", ...errors]);
  } else call.printError(errors);
  return ToolExitStatus.disconnected;
}

/**
 * Implements `crm_mon -s`, a Nagios plugin that prints one line and exits with 0, 1 or 2. Pacemaker
 * checks only the nodes and the DC, so hb's own line replaces Pacemaker's if it is more severe.
 */
async function simple(call: ImitatedToolInvocation): Promise<number> {
  const document = await call.status(CLUSTER_NOT_RUNNING_MESSAGE);
  if (!document.ok) {
    call.print(`CLUSTER CRIT: ${NO_CONNECTION}`);
    call.printError(`error: ${document.problem}`);
    return 2;
  }
  const { code, line } = simpleResult(document.value);
  call.print(line);
  return code;
}

function simpleResult(document: StatusDocument): NagiosResult {
  const { snapshot, nodes, counts } = buildCrmMonView(document);
  const problems = [
    ...snapshot.coordinator === null ? ["No DC"] : [],
    ...nodes.flatMap(({ name, online }) => online ? [] : `offline node: ${name}`),
  ];
  const own = nagiosResultOf({ ...document, snapshot }, problems);
  if (problems.length > 0 && own.code < 2) {
    return { code: 1, line: `CLUSTER WARN: ${problems.join(" ")}` };
  }
  if (own.code > 0) return own;
  const standby = nodes.filter((node) => node.standby).length;
  const maintenance = nodes.filter((node) => node.maintenance && !node.standby).length;
  const parts = [
    `${countWithNoun(nodes.length - standby - maintenance, "node")} online`,
    ...standby === 0 ? [] : [countWithNoun(standby, "standby node")],
    ...maintenance === 0 ? [] : [countWithNoun(maintenance, "maintenance node")],
    `${countWithNoun(counts.instances, "resource instance")} configured`,
  ];
  return { code: 0, line: `CLUSTER OK: ${parts.join(", ")}` };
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
  if (hasToolOption(options, "as xml")) return "old xml";
  if (hasToolOption(options, "cgi")) return "cgi";
  return getOwnProperty(FORMATS, lastValueOfToolOption(options, "output as") ?? "text") ?? null;
}

/** Returns true if `hb status` has an equivalent for each of the given crm_mon options. */
const isPlain = (options: Options): boolean =>
  !["no headers", "include", "exclude", "node", "resource", "bans"].some((each) =>
    hasToolOption(options, each)
  );

/** Translates crm_mon's options into those of `hb status --watch`. */
const watchOptions = (options: Options, sections: ReadonlySet<MonSection>): readonly string[] => [
  ...["by node", "inactive", "attributes", "failcounts", "operations", "timing"]
    .filter((name) => hasToolOption(options, name)).map((name) => `--${name.replace(" ", "-")}`),
  ...sections.has("fencing-succeeded") ? ["--fencing"] : [],
];

function show(
  document: StatusDocument,
  format: Format,
  options: Options,
  sections: ReadonlySet<MonSection>,
  call: ImitatedToolInvocation,
): readonly string[] {
  const byNode = hasToolOption(options, "by node");
  const view = (): CrmMonView =>
    buildCrmMonView(document, {
      node: lastValueOfToolOption(options, "node"),
      resource: lastValueOfToolOption(options, "resource"),
    });
  switch (format) {
    case "none":
      return [];
    case "text":
      return formatCrmMonText(view(), {
        sections,
        byNode,
        inactive: hasToolOption(options, "inactive"),
        detail: hasToolOption(options, "detail"),
        timing: hasToolOption(options, "timing"),
      });
    case "html":
      return renderStatusPageHtml(document).split("\n");
    case "cgi":
      return ["Content-Type: text/html", "", ...renderStatusPageHtml(document).split("\n")];
    case "old xml":
      return oldXmlResult(buildCrmMonXml(view(), sections, byNode));
    case "xml": {
      const status = buildXmlElement("status", { code: ToolExitStatus.ok, message: "OK" });
      return xmlResult([...buildCrmMonXml(view(), sections, byNode), status], call);
    }
  }
}

const oldXmlResult = (children: readonly XmlElement[]): readonly string[] =>
  printXml(buildXmlElement("crm_mon", { version: PACEMAKER_VERSION }, children));

function xmlResult(
  children: readonly XmlElement[],
  { name, args }: ImitatedToolInvocation,
): readonly string[] {
  const request = [name, ...args].join(" ");
  return printXml(
    buildXmlElement("pacemaker-result", { "api-version": "2.25", request }, children),
  );
}
