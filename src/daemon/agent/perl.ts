/** Perl makes the agents' calls of Pacemaker's tools fast; see `tools.ts`. */
import { statOrNull } from "../../host/file/stat.ts";
import type { ClusterConfig } from "../../model/mod.ts";

export const PERL = "/usr/bin/perl";

/** The agents of promotable clones call the tools in every monitor. */
export const adviseOnPerl = (
  { clones }: ClusterConfig,
  exists: (path: string) => boolean = (path) => statOrNull(path) !== null,
): readonly string[] =>
  !clones.some(({ meta }) => meta.promotable) || exists(PERL) ? [] : [
    "Perl is missing, so each call of an agent to crm_attribute needs about ten times as much " +
    "processor time, and a monitor may time out under load. Run: dnf install perl-interpreter, " +
    "and restart hb",
  ];
