/**
 * Converts Pacemaker's cib.xml, the output of `crm configure show`, and corosync.conf.
 *
 *     cib.xml ─ parseXml ─────┐
 *     crm text ─ readCrmText ─┴─► elements, upgraded ─► TrackedCib ─► rules for each section
 *
 * Both inputs produce the same elements, so they share one set of rules.
 */
import { childOf, descendantsOf, type Element, parseXml, upgrade } from "../../cib/mod.ts";
import type { OldFile, Task } from "../task.ts";
import { Configuration, type Entry, safeText } from "./configuration.ts";
import { convertConstraint } from "./constraints.ts";
import { convertDefaults } from "./meta.ts";
import { convertFences } from "./fences.ts";
import { type Corosync, isCorosync, readCorosync, settingOf } from "./corosync.ts";
import { reportOmissions } from "./corosync_omissions.ts";
import { convertSettings } from "./corosync_settings.ts";
import { crmTextOf, isCrmText, readCrmText } from "./crm_text.ts";
import { convertLinks, nodesOf } from "./links.ts";
import { Names } from "./names.ts";
import { convertNodes } from "./nodes.ts";
import { convertProperties } from "./properties.ts";
import { Resources } from "./resources.ts";

export function convertPacemaker(task: Task): void {
  const read = task.files.flatMap((file) => readFile(task, file) ?? []);
  const file = task.files.find(isCorosync);
  const corosync = file === undefined ? null : readCorosync(task, file);
  if (read.length === 0 && corosync === null) return;
  const root = together(read);
  const configuration = new Configuration(task, root, read);
  const names = new Names();
  nameCluster(task, corosync);
  const ofDevices = convertProperties(configuration);
  const ofCib = convertNodes(configuration);
  const nodes = ofCib.length === 0 && corosync !== null ? nodesOf(task, corosync) : ofCib;
  convertDefaults(configuration);
  new Resources(configuration, names).convert();
  const fences = convertFences(configuration, nodes, ofDevices);
  const ids = new Set(
    [...descendantsOf(root)].flatMap(({ name, attributes: { id } }) =>
      id !== undefined && RESOURCES.has(name) ? id : []
    ),
  );
  const tying = { configuration, names, constraintNames: new Names(), nodes, ids, fences };
  for (const element of configuration.section("constraints")?.children ?? []) {
    convertConstraint(tying, element);
  }
  leaveRest(configuration);
  const [named] = nodes.flatMap(({ element }) => configuration.of(element, "uname", "id"));
  convertLinks(task, corosync, nodes, named);
  if (corosync === null) return;
  convertSettings(task, corosync, nodes);
  reportOmissions(task, corosync);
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
 * Sets the cluster name from corosync.conf, and enables failback. The CIB's `cluster-name` property
 * overrides that name later.
 */
function nameCluster({ draft }: Task, corosync: Corosync | null): void {
  const cluster = draft.table("[cluster]");
  const said = corosync && settingOf(corosync, "totem", "cluster_name");
  if (said) cluster.set("name", new Names().make(said.value), said.statement);
  cluster.set(
    "auto_failback",
    true,
    "as in Pacemaker, only scores such as stickiness control failback",
  );
}

/** Reports the sections that hb cannot convert, and then the needless statements. */
function leaveRest(configuration: Configuration): void {
  for (const [section, text] of Object.entries(LEFT)) {
    for (const element of configuration.section(section)?.children ?? []) {
      configuration.tell("left", element, text);
    }
  }
  configuration.tellNeedless();
}

const LEFT = {
  alerts:
    "add an [[alert]] with the agent's path as command; Pacemaker alert agents work unchanged",
  acls: "only root and members of the haclient group can control hb",
} as const;

/** Files of other systems, whose lines may resemble crm commands. */
const OTHERS = /(^|\/)(ha\.cf|haresources|authkeys|keepalived\.conf)$/;

/** True if the file's first element is `<cib>` or `<configuration>`. */
function isCib({ text }: OldFile): boolean {
  const start = text.slice(0, MAX_HEAD).replaceAll(/<!--.*?-->/gs, "");
  return /^\s*(?:<\?xml[^>]*>\s*)?<(?:cib|configuration)[\s>]/.test(start);
}

/**
 * The number of characters searched for the first element. A licence or other comments may precede
 * it.
 */
const MAX_HEAD = 10_000;

function readFile(task: Task, file: OldFile): Entry | null {
  const { name, text } = file;
  const { account } = task;
  if (OTHERS.test(name) || isCorosync(file)) return null;
  if (isCrmText(file)) {
    return { file: name, cib: readCrmText(task, file), textOf: crmTextOf(file) };
  }
  if (!isCib(file)) return null;
  const read = parseXml(text);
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

/** Quotes an element: `name="value"` for a pair, otherwise its start tag. */
function xmlTextOf({ name, attributes }: Element): string {
  const { name: key = "", value } = attributes;
  if (name === "nvpair" && value !== undefined) return `${key}="${safeText(key, value)}"`;
  const said = Object.entries(attributes).map(([key, value]) => ` ${key}="${value}"`);
  return `<${name}${said.join("")}>`;
}

/** Upgrades the CIBs of all files and merges them into one configuration. */
function together(entries: readonly Entry[]): Element {
  const sections = entries.flatMap(({ cib }) =>
    childOf(upgrade(cib), "configuration")?.children ?? []
  );
  const children = [...Map.groupBy(sections, ({ name }) => name)].map(([name, all]): Element => ({
    name,
    attributes: {},
    children: all.flatMap((section) => section.children),
  }));
  return { name: "configuration", attributes: {}, children };
}
