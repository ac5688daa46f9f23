/**
 * Converts Pacemaker's cib.xml, the output of `crm configure show`, and corosync.conf.
 *
 * cib.xml and the crm text are both parsed into CIB XML elements, so they share all later steps:
 * 1. The elements are upgraded from older CIB schemas.
 * 2. They are loaded into a `CibConversionTracker`.
 * 3. Each CIB section is converted by its own rules.
 */
import {
  descendantsOf,
  firstChildElementNamed,
  parseCibXml,
  upgradeLegacyCibSchema,
  type XmlElement,
} from "../../cib/mod.ts";
import { checkResourceCount } from "../resource_limit.ts";
import type { ConfigConversionContext, ConverterInputFile } from "../task.ts";
import { CibConversionTracker, type CibSourceFile, redactParamValue } from "./configuration.ts";
import { convertConstraint } from "./constraints.ts";
import { convertRscAndOpDefaults } from "./meta.ts";
import { convertFenceDevices } from "./fences.ts";
import {
  type CorosyncConf,
  findCorosyncSetting,
  isCorosyncConf,
  readCorosyncConf,
} from "./corosync.ts";
import { reportCorosyncOmissions } from "./corosync_omissions.ts";
import { convertCorosyncSettings } from "./corosync_settings.ts";
import {
  containsCrmShellCommands,
  createCrmSourceExcerpter,
  parseCrmShellCommandsToCib,
} from "./crm_text.ts";
import { convertCorosyncLinks, convertCorosyncNodes } from "./links.ts";
import { CibIdToNameMap } from "./names.ts";
import { convertPacemakerNodes } from "./nodes.ts";
import { convertClusterProperties } from "./properties.ts";
import { CibResourceToTomlConverter, isStonithPrimitive } from "./resources.ts";
import type { WatchdogTimeout } from "./watchdog.ts";

/** Returns the setting that is converted last, or null if no input file is Pacemaker's. */
export function convertPacemaker(
  task: ConfigConversionContext,
): { readonly watchdog: WatchdogTimeout | null } | null {
  const read = task.files.flatMap((file) => readFile(task, file) ?? []);
  const file = task.files.find(isCorosyncConf);
  const corosync = file === undefined ? null : readCorosyncConf(task, file);
  if (read.length === 0 && corosync === null) return null;
  const root = mergeConfigurations(read);
  checkResourceCount(
    [...descendantsOf(root)].filter((one) => one.name === "primitive" && !isStonithPrimitive(one))
      .length,
  );
  const configuration = new CibConversionTracker(task, root, read);
  const names = new CibIdToNameMap();
  nameCluster(task, corosync);
  const watchdog = convertClusterProperties(configuration).flatMap(({ value, element }) =>
    configuration.of(element).map((statement) => ({ value, statement }))
  );
  for (const { statement } of watchdog) task.account.carried(statement);
  const ofCib = convertPacemakerNodes(configuration);
  const nodes = ofCib.length === 0 && corosync !== null
    ? convertCorosyncNodes(task, corosync)
    : ofCib;
  convertRscAndOpDefaults(configuration);
  new CibResourceToTomlConverter(configuration, names).convert();
  const fences = convertFenceDevices(configuration, nodes);
  const ids = new Set(
    [...descendantsOf(root)].flatMap(({ name, attributes: { id } }) =>
      id !== undefined && RESOURCES.has(name) ? id : []
    ),
  );
  const context = {
    configuration,
    names,
    constraintNames: new CibIdToNameMap(),
    nodes,
    ids,
    fences,
  };
  for (const element of configuration.section("constraints")?.children ?? []) {
    convertConstraint(context, element);
  }
  reportRemainingSections(configuration);
  const [named] = nodes.flatMap(({ element }) => configuration.of(element, "uname", "id"));
  convertCorosyncLinks(task, corosync, nodes, named);
  if (corosync !== null) {
    convertCorosyncSettings(task, corosync, nodes);
    reportCorosyncOmissions(task, corosync);
  }
  return { watchdog: watchdog[0] ?? null };
}

/** The elements that a constraint can refer to. */
const RESOURCES: ReadonlySet<string> = new Set([
  "primitive",
  "template",
  "group",
  "clone",
  "master",
  "bundle",
  "tag",
]);

/**
 * Copies the cluster name from corosync.conf, and enables `auto_failback`. If the CIB has a
 * `cluster-name` property, that property later replaces the name.
 */
function nameCluster({ draft }: ConfigConversionContext, corosync: CorosyncConf | null): void {
  const cluster = draft.table("[cluster]");
  const written = corosync && findCorosyncSetting(corosync, "totem", "cluster_name");
  if (written) cluster.set("name", new CibIdToNameMap().make(written.value), written.statement);
  cluster.set(
    "auto_failback",
    true,
    "as in Pacemaker, only scores such as stickiness control failback",
  );
}

/**
 * Reports the CIB sections that hb cannot convert (alerts and ACLs), and then all settings that hb
 * does not need.
 */
function reportRemainingSections(configuration: CibConversionTracker): void {
  for (const [section, text] of Object.entries(LEFT)) {
    for (const element of configuration.section(section)?.children ?? []) {
      configuration.report("left", element, text);
    }
  }
  configuration.reportNeedless();
}

const LEFT = {
  alerts:
    "add an [[alert]] with the agent's path as command; Pacemaker alert agents work unchanged",
  acls: "only root and members of the haclient group can control hb",
} as const;

/**
 * Matches the names of Heartbeat's and keepalived's files. They are skipped, because their lines
 * could be mistaken for crm commands.
 */
const OTHERS = /(^|\/)(ha\.cf|haresources|authkeys|keepalived\.conf)$/;

/** True if the file's first element is `<cib>` or `<configuration>`. */
export function isCib({ text }: ConverterInputFile): boolean {
  const start = text.slice(0, MAX_HEAD).replaceAll(/<!--.*?-->/gs, "");
  return /^\s*(?:<\?xml[^>]*>\s*)?<(?:cib|configuration)[\s>]/.test(start);
}

/**
 * The number of characters at the start of a file that are searched for its root XML element. A
 * licence or other comments may precede that element.
 */
const MAX_HEAD = 10_000;

function readFile(task: ConfigConversionContext, file: ConverterInputFile): CibSourceFile | null {
  const { name, text } = file;
  const { account } = task;
  if (OTHERS.test(name) || isCorosyncConf(file)) return null;
  if (containsCrmShellCommands(file)) {
    return {
      file: name,
      cib: parseCrmShellCommandsToCib(task, file),
      textOf: createCrmSourceExcerpter(file),
    };
  }
  if (!isCib(file)) return null;
  const read = parseCibXml(text);
  if (!read.ok) {
    const statement = { file: name, line: 1, column: 1, text: "<cib>" };
    account.enter(statement);
    account.refused(statement, read.problem);
    return null;
  }
  const cib = read.value.name === "cib"
    ? read.value
    : { name: "cib", attributes: {}, children: [read.value] };
  return { file: name, cib, textOf: xmlTextOf };
}

/**
 * Returns a short text that identifies an XML element in messages: `name="value"` for an `nvpair`,
 * or the start tag for any other element.
 */
function xmlTextOf({ name, attributes }: XmlElement): string {
  const { name: key = "", value } = attributes;
  if (name === "nvpair" && value !== undefined) return `${key}="${redactParamValue(key, value)}"`;
  const written = Object.entries(attributes).map(([key, value]) => ` ${key}="${value}"`);
  return `<${name}${written.join("")}>`;
}

/** Upgrades the CIBs of all files and merges them into one configuration. */
function mergeConfigurations(entries: readonly CibSourceFile[]): XmlElement {
  const sections = entries.flatMap(({ cib }) =>
    firstChildElementNamed(upgradeLegacyCibSchema(cib), "configuration")?.children ?? []
  );
  const children = [...Map.groupBy(sections, ({ name }) => name)].map((
    [name, all],
  ): XmlElement => ({
    name,
    attributes: {},
    children: all.flatMap((section) => section.children),
  }));
  return { name: "configuration", attributes: {}, children };
}
