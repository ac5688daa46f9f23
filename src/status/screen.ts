/** The status as text: crm_mon's screen, with warnings on top, links and safeguards. */
import { negativeLocations } from "./bans.ts";
import type { StatusDocument } from "./document.ts";
import {
  disabled,
  inactiveResources,
  nodeList,
  resourceList,
  summary,
  warnings,
} from "./screen_cluster.ts";
import { failedFencing, fenceDevices, fencingHistory, pendingFencing } from "./screen_fencing.ts";
import { attributes, events, failedActions, migrations, operations } from "./screen_history.ts";
import { links } from "./screen_links.ts";
import { healthChecks } from "./health_checks.ts";
import { programs } from "./programs.ts";
import { safeguards } from "./screen_safeguards.ts";
import {
  type Draw,
  renderSections,
  type ScreenFlags,
  screenOf,
  type ScreenOptions,
  type ScreenPart,
} from "./section.ts";

/** Line by line, printable but for the colours. */
export const renderText = (
  document: StatusDocument,
  flags: ScreenFlags = {},
  options: ScreenOptions = {},
): readonly string[] => renderSections(screenOf(document, flags, options), sectionsFor(flags));

/** The sections for these options, in order. Text and page both show them. */
export function sectionsFor(flags: ScreenFlags): readonly Draw[] {
  const { byNode, inactive, failcounts, fencing } = flags;
  const history = flags.operations || flags.timing;
  const has = (part: ScreenPart) => !flags.without?.has(part);
  const sections: readonly (readonly [shown: boolean | undefined, draw: Draw])[] = [
    [has("warnings"), warnings],
    [has("summary"), summary],
    [has("summary"), disabled],
    [has("nodes"), nodeList],
    [has("links"), links],
    [has("links"), safeguards],
    [has("links"), programs],
    [has("resources") && !byNode, resourceList],
    [byNode && inactive, inactiveResources],
    [has("resources"), healthChecks],
    [flags.attributes, attributes],
    [history, operations],
    [failcounts && !history, migrations],
    [has("failures"), failedActions],
    [fencing, fenceDevices],
    [has("fences") && !fencing, failedFencing],
    [has("fences") || fencing, pendingFencing],
    [fencing, fencingHistory],
    [flags.bans, negativeLocations],
    [has("events") && inactive, events],
  ];
  return sections.flatMap(([shown, draw]) => shown ? [draw] : []);
}
