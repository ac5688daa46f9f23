/** Reads a whole CIB, processing its sections in dependency order. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { MAX_RESOURCE_INSTANCES } from "../../model/mod.ts";
import type { SimulatedEvent } from "../../engine/scheduler/mod.ts";
import type { Scene } from "../../views/simulation/mod.ts";
import { readCibOptions } from "./cluster_options.ts";
import { firstChildElementNamed, parseCibXml, type XmlElement } from "./element.ts";
import { injectEvents } from "./inject_events.ts";
import { upgradeLegacyCibSchema } from "./legacy.ts";
import { readNodes } from "./nodes.ts";
import { type CibProblem, CibReadContext } from "./reading.ts";
import { type CibResources, readCibResources } from "./resource.ts";
import { sceneOf } from "./scene.ts";
import { findSchemaViolations } from "./schema.ts";
import { readCibInteger } from "./value.ts";

export interface CibScene {
  readonly scene: Scene;
  /** Warnings about the elements that were ignored. */
  readonly warnings: readonly CibProblem[];
  /** Returns the scene after the events. Each must name an existing node or resource. */
  readonly supposing: (events: readonly SimulatedEvent[]) => Scene;
}

export interface ReadCibOptions {
  /** The current time in seconds since 1970. It is used if the CIB has no `execution-date`. */
  readonly now?: number;
  /** A time that overrides both `now` and the CIB's `execution-date`. */
  readonly at?: number;
}

export function readCib(
  xml: string,
  settings: ReadCibOptions = {},
): Result<CibScene, readonly CibProblem[]> {
  const root = parseCibXml(xml);
  if (!root.ok) return refuse([{ where: "the document", text: root.problem }]);
  if (root.value.name !== "cib") {
    const text = `Cannot read the CIB: the root element is <${root.value.name}>, not <cib>`;
    return refuse([{ where: root.value.name, text }]);
  }
  const violations = findSchemaViolations(root.value);
  if (violations.length > 0) return refuse(violations);
  const cib = upgradeLegacyCibSchema(root.value);
  const configuration = firstChildElementNamed(cib, "configuration");
  if (configuration === null) {
    return refuse([{ where: "cib", text: "Cannot read the CIB: it has no <configuration>" }]);
  }
  // An `execution-date` of 0 means that the time is unknown.
  const recorded = readCibInteger(cib.attributes["execution-date"]) || null;
  const now = settings.at ?? recorded ?? settings.now ?? 0;
  const reading = new CibReadContext(configuration, now);
  const scene = readScene(cib, reading);
  if (scene === null || reading.refusals.length > 0) return refuse(reading.refusals);
  return ok({
    scene,
    warnings: reading.warnings,
    supposing: (events) =>
      readScene(injectEvents(cib, events, scene), new CibReadContext(configuration, now)) ?? scene,
  });
}

/** Null if the CIB has too many clone instances. */
function readScene(cib: XmlElement, reading: CibReadContext): Scene | null {
  const options = readCibOptions(reading, cib);
  const nodes = readNodes(reading, cib, options);
  const resources = readCibResources(reading, options, nodes.length);
  const excess = excessOf(resources);
  reading.refusals.push(...excess);
  return excess.length > 0 ? null : sceneOf({ cib, reading, options, nodes, resources });
}

/**
 * Reports the clones that raise the total number of clone instances above `MAX_RESOURCE_INSTANCES`.
 * No cluster could run that many, and planning would take too long.
 */
function excessOf({ units }: CibResources): readonly CibProblem[] {
  let all = 0;
  return units.flatMap(({ name, clone, members }): readonly CibProblem[] => {
    if (clone === null) return [];
    all += clone.max * members.length;
    if (all <= MAX_RESOURCE_INSTANCES) return [];
    const text = `Cannot use clone-max ${clone.max} of ${name}: the total of ${all} clone ` +
      `instances exceeds the limit of ${MAX_RESOURCE_INSTANCES}`;
    return [{ where: `clone ${name}`, text }];
  });
}
