/** Converts the ha.cf directives for nodes, the cluster name, auto_failback and logging. */
import { parsePacemakerBoolean } from "../../../model/mod.ts";
import { LOG_FACILITIES } from "../../../config/mod.ts";
import type { ConvertedConfigBuilder } from "../draft.ts";
import {
  type HaCfDirectiveLookup,
  nodeNamesEqualIgnoringCase,
  readUnsignedInteger,
} from "./ha_cf.ts";

/**
 * Writes a [[node]] table for each node in ha.cf. Returns the node names, each spelled as in its
 * first occurrence.
 */
export function convertNodeDirectives(
  settings: HaCfDirectiveLookup,
  draft: ConvertedConfigBuilder,
): readonly string[] {
  const { account } = settings;
  const names: string[] = [];
  for (const { values, statement } of settings.all("node")) {
    for (const name of values) {
      if (names.some((each) => nodeNamesEqualIgnoringCase(each, name))) {
        account.needless(statement, `${name} is already listed`);
        continue;
      }
      names.push(name);
      draft.table("[[node]]").set("name", name, statement);
    }
  }
  return names;
}

export function convertClusterName(
  settings: HaCfDirectiveLookup,
  draft: ConvertedConfigBuilder,
): void {
  const directive = settings.last("cluster");
  if (directive === null) return;
  const name = directive.values.join(" ");
  draft.table("[cluster]").set("name", name, directive.statement);
}

/** The file that defines the resources of a Heartbeat cluster. */
export type HeartbeatResourceFileKind = "haresources" | "CIB" | "CIB that is not there";

/**
 * Converts `auto_failback`. With haresources, Heartbeat fails back by default. With Pacemaker,
 * stickiness controls failback instead.
 */
export function convertAutoFailbackDirective(
  settings: HaCfDirectiveLookup,
  draft: ConvertedConfigBuilder,
  decider: HeartbeatResourceFileKind,
): void {
  const { account } = settings;
  const cluster = draft.table("[cluster]");
  const read = (word: string) => /^legacy$/i.test(word) ? "legacy" : parsePacemakerBoolean(word);
  const directive = settings.value("auto_failback", read, "on, off or legacy");
  const nice = settings.value("nice_failback", parsePacemakerBoolean, "on or off");
  if (nice !== null) {
    if (directive === null) cluster.setUnless(false, "auto_failback", !nice.value, nice.statement);
    else account.needless(nice.statement, "auto_failback overrides this setting");
  }
  if (directive !== null) {
    if (decider === "CIB") {
      account.needless(directive.statement, "with Pacemaker, stickiness controls failback");
    } else {
      cluster.setUnless(
        false,
        "auto_failback",
        directive.value !== false,
        directive.statement,
      );
    }
  } else if (nice === null && decider === "haresources") {
    cluster.set("auto_failback", true, "not set in ha.cf; Heartbeat's default is legacy");
  }
}

export function convertLogDirectives(
  settings: HaCfDirectiveLookup,
  draft: ConvertedConfigBuilder,
): void {
  const { account } = settings;
  const log = draft.table("[log]");
  const path = (word: string) => word.startsWith("/") ? word : null;
  const file = settings.value("logfile", path, "an absolute path");
  const debug = settings.value("debugfile", path, "an absolute path");
  if (file !== null) log.set("file", file.value, file.statement);
  if (debug !== null) {
    if (file === null) log.set("file", debug.value, debug.statement);
    else {
      account.needless(
        debug.statement,
        'hb has a single log file; set level = "debug" for debug messages',
      );
    }
  }
  const facility = settings.value("logfacility", facilityOf, "a syslog facility such as local0");
  if (facility !== null) {
    if (facility.value !== "none") log.set("facility", facility.value, facility.statement);
    else account.needless(facility.statement, "hb does not log to syslog by default");
  }
  const level = settings.value("debug", readUnsignedInteger, "a number from 0 to 255");
  if (level !== null) {
    log.setUnless("info", "level", level.value === 0 ? "info" : "debug", level.statement);
  }
  const daemon = settings.value("use_logd", parsePacemakerBoolean, "yes or no");
  if (daemon === null) return;
  if (!daemon.value) account.needless(daemon.statement, "hb does not use a logging daemon");
  else {
    account.left(
      daemon.statement,
      "hb does not use a logging daemon; copy the log file and " +
        "facility from /etc/logd.cf to [log]",
    );
  }
}

const facilityOf = (word: string): string | null =>
  [...LOG_FACILITIES, "none"].find((each) => each === word.toLowerCase()) ?? null;
