/** The status as text: crm_mon's screen, with warnings on top, links and safeguards. */
import { negativeLocations } from "../warnings/bans.ts";
import type { StatusDocument } from "../document.ts";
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
import { healthChecks } from "../warnings/health_checks.ts";
import { programs } from "../warnings/programs.ts";
import { safeguards } from "./screen_safeguards.ts";
import {
  type Draw,
  renderSections,
  type ScreenFlags,
  screenOf,
  type ScreenOptions,
} from "./section.ts";

/** Renders the status as lines of text. Control characters are escaped, except for colour codes. */
export const renderText = (
  document: StatusDocument,
  flags: ScreenFlags = {},
  options: ScreenOptions = {},
): readonly string[] => renderSections(screenOf(document, flags, options), sectionsFor(flags));

/** The sections for these options, in order. Text and page both show them. */
export function sectionsFor(flags: ScreenFlags): readonly Draw[] {
  const { byNode, inactive, failcounts, fencing } = flags;
  const history = flags.operations || flags.timing;
  const sections: readonly (readonly [shown: boolean | undefined, draw: Draw])[] = [
    [true, warnings],
    [true, summary],
    [true, disabled],
    [true, nodeList],
    [true, links],
    [true, safeguards],
    [true, programs],
    [!byNode, resourceList],
    [byNode && inactive, inactiveResources],
    [true, healthChecks],
    [flags.attributes, attributes],
    [history, operations],
    [failcounts && !history, migrations],
    [true, failedActions],
    [fencing, fenceDevices],
    [!fencing, failedFencing],
    [true, pendingFencing],
    [fencing, fencingHistory],
    [flags.bans, negativeLocations],
    [inactive, events],
  ];
  return sections.flatMap(([shown, draw]) => shown ? [draw] : []);
}
