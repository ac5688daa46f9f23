/** Parses hb's output, and masks the values that may differ between two runs or two versions. */
import { isCollection } from "./differences.ts";

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/**
 * Only the presence and the type of these fields are compared. `a.b` is the field b within a, and
 * `.b` is b at the top level.
 */
const MASKED: ReadonlySet<string> = new Set([
  // Times and measurements
  ...words(`at wall when madeAt took length heardAgo heardFor worstSilence loopTurnedAgo
    worstLateness agentsAtOnce links.gaps spans .from .to since dueAt overdueAt silent`),
  // Ids and versions
  ...words(`generation epoch.counter changes.id digest configDigest loaded.parent revisions.parent
    installs.parent version lastVersion featureSet`),
  // Prose
  ...words(`text line remedy reason detail why what after provided strengthen remarks against takes
    steps summary.cause summary.actions summary.downtime promises.because .because`),
  // Recent events, which depend on timing
  ...words("events .about"),
]);

const mask = (value: unknown): string | null =>
  value === null ? null : `<${Array.isArray(value) ? "list" : typeof value}>`;

/** The daemon creates a counter at its first event, and only these events are certain. */
const CERTAIN_COUNTER = /sent|received/;

/** A resource may stop again before its first monitor. */
const isPassedMonitor = (item: unknown): boolean =>
  isCollection(item) && item.action === "monitor" && (item.status === 0 || item.status === 8);

export function normalise(value: unknown, parent = ""): unknown {
  if (Array.isArray(value)) {
    return value.filter((item) => !isPassedMonitor(item)).map((item) => normalise(item, parent));
  }
  if (!isCollection(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, field]) => {
      if (parent === "counters") return CERTAIN_COUNTER.test(key) ? [[key, mask(field)]] : [];
      const isMasked = MASKED.has(key) || MASKED.has(`${parent}.${key}`);
      return [[key, isMasked ? mask(field) : normalise(field, key)]];
    }),
  );
}

/** Text that is not JSON stays text, and so appears as a difference. */
export function parseJson(text: string): unknown {
  try {
    return normalise(JSON.parse(text));
  } catch {
    return text;
  }
}

/** Keeps the label and the performance data of a Nagios plugin's line. */
export function parseNagios(line: string): unknown {
  const data = words(line.split("|")[1] ?? "").map((item) => item.split("="));
  return { label: line.split(":")[0], data: Object.fromEntries(data) };
}

const MEASURED_METRIC = /^(?!hb_deadtime)\w+_seconds|^hb_(events_total|agents_at_once)/;

/** Returns the type of each metric, and the value of each series. */
export function parseMetrics(text: string): Readonly<Record<string, unknown>> {
  const lines = text.replaceAll(/version="[^"]*"/g, "version").matchAll(
    /^(# TYPE \w+|\w.*) (\S+)$/gm,
  );
  return Object.fromEntries(
    [...lines]
      .filter(([line]) => !line.startsWith("hb_events_total") || CERTAIN_COUNTER.test(line))
      .map(([, series = "", value]) => [series, MEASURED_METRIC.test(series) ? mask(0) : value]),
  );
}

const MASKED_VARIABLE = /^(timestamp.*|exec_time|node_sequence|remedy)$/;

/** Returns the variables of each distinct alert in the output of alert.sh, keyed by its subject. */
export function parseAlerts(text: string): Readonly<Record<string, unknown>> {
  const alerts = (text.match(/.+/g) ?? []).map((line) => {
    const alert = Object.fromEntries(
      [...line.matchAll(/CRM_alert_(\w+)=([^\t]*)/g)]
        .map(([, name = "", value]) => [name, MASKED_VARIABLE.test(name) ? mask(value) : value]),
    );
    const { kind, code, state, rsc, task, node, rc, desc } = alert;
    // The description is prose, except for a node's "member" or "lost".
    const subject = [kind, code, state, rsc, task, node, rc, kind === "node" && desc];
    return [subject.filter(Boolean).join(" "), { ...alert, desc: mask(desc) }] as const;
  });
  // A crashed node may repeat a condition's alert after its boot, so the first one counts.
  const conditions = alerts.filter(([subject]) => subject.startsWith("condition "));
  return Object.fromEntries([...alerts, ...conditions.toReversed()]);
}
