/** Warns of risky settings, and of keys that have no effect, in a valid file. */
import {
  agentMayOverlap,
  type ClusterConfig,
  INFINITY,
  isIpAddressAgent,
  membersAllowedToOverlapInMove,
  REDACTED,
  replicatedAddressesOf,
  runsEverywhere,
  serialTransmitDurationMs,
  unitsOf,
} from "../../model/mod.ts";
import { rewriteSensitiveValues } from "../secrets/redact_config.ts";
import {
  type ConfigValidationContext,
  type ConfigValidationRule,
  definedEntriesWithIndex,
} from "./checking.ts";
import { warnOfAgentsNeedingCorosync } from "./corosync_agents.ts";
import { omittedPairsOf } from "./links.ts";
import { warnIfDeadtimeTooShortForVips } from "./stop_time.ts";
import type { ParsedGroupTable } from "../schema/resource_schema.ts";

/**
 * Warns of risky settings. Each warning states the possible consequence, because only the
 * administrator can decide to accept a risk.
 */
export function warnOfRiskySettings(
  checking: ConfigValidationContext,
  config: ClusterConfig,
): void {
  for (
    const check of [
      warnOfNoResources,
      warnOfSingleLink,
      warnOfDuplicateResources,
      warnOfUnusedKeys,
      warnOfOpenStatusPort,
    ]
  ) check(checking);
  warnOfPermanentFailCounts(checking, config);
  warnOfUnusedOverlap(checking, config);
  warnOfSlowSerialLinks(checking, config);
  checkRedactedValues(checking, config);
  warnOfAgentsNeedingCorosync(checking, config);
  warnIfDeadtimeTooShortForVips(checking, config);
}

/**
 * Warns if a value contains the placeholder for a redacted secret. A file copied from redacted
 * output would give agents the wrong passwords.
 */
function checkRedactedValues(checking: ConfigValidationContext, config: ClusterConfig): void {
  const keys = new Set<string>();
  rewriteSensitiveValues(config, () => ({ name, words }) => {
    if (words.some((word) => word.includes(REDACTED))) keys.add(name);
    return words;
  });
  if (keys.size === 0) return;
  checking.warning(
    [],
    `Redacted secret: ${REDACTED} occurs in ${[...keys].join(", ")}; supply the real values, or ` +
      "export again with hb config --secrets or cibadmin --query --show-secrets",
  );
}

const warnOfNoResources: ConfigValidationRule = (checking) => {
  if (checking.draft.resource?.length !== 0) return;
  checking.warning(
    [],
    "No resources: the file has no [[resource]], so the nodes only monitor each other",
  );
};

/** A witness needs only one link, because the other nodes keep quorum without it. */
const warnOfSingleLink: ConfigValidationRule = (checking) => {
  const { draft: { node, link }, directory } = checking;
  const weak = omittedPairsOf(checking).find(({ pair, shared }) =>
    shared === 1 && !pair.some((name) => directory.isWitness(name))
  );
  if (weak !== undefined) {
    checking.warning(
      ["link", weak.index],
      `No redundant link: only one link connects ${weak.pair.join(" and ")}; add both to this link`,
    );
  } else if (link?.length === 1 && (node?.length ?? 0) > 1) {
    checking.warning(
      ["link", 0],
      "No redundant link: one cable or switch failure causes a network partition; add a " +
        "second [[link]] on another interface (hb link add)",
    );
  }
};

/**
 * Message sizes in bytes, measured on a serial line:
 * - `SHORT`: an abbreviated heartbeat in a two-node cluster.
 * - `LONG`: a complete heartbeat together with one command from the DC.
 */
const [SHORT, LONG] = [130, 370];

function warnOfSlowSerialLinks(
  checking: ConfigValidationContext,
  { links, keepalive, deadtime }: ClusterConfig,
): void {
  for (const [index, link] of links.entries()) {
    if (link.kind !== "serial") continue;
    // Compute the minimum keepalive. Heartbeats may use at most half of the serial line's
    // bandwidth, to leave room for node reports and the DC's commands.
    const beat = Math.max(
      keepalive,
      Math.ceil(serialTransmitDurationMs(SHORT, link) * 2 / 100) * 100,
    );
    // Compute the minimum deadtime, which is 1.5 times the round trip. A round trip lasts from
    // sending a heartbeat until the peer's next heartbeat acknowledges it.
    const least = Math.ceil((beat + serialTransmitDurationMs(LONG, link) * 2) * 1.5 / 100) * 100;
    if (keepalive >= beat && deadtime >= least) continue;
    checking.warning(
      ["link", index],
      "Serial link too slow: if no other link works, the nodes may declare each other " +
        `dead; at ${link.baud} baud, keepalive must be at least ${beat}ms and deadtime at ` +
        `least ${least}ms`,
    );
  }
}

function warnOfPermanentFailCounts(
  checking: ConfigValidationContext,
  { resources }: ClusterConfig,
): void {
  let hasWarned = false;
  for (const [index, { migrationThreshold, failureTimeout }] of resources.entries()) {
    if (migrationThreshold >= INFINITY || failureTimeout !== 0) continue;
    const isOwn = checking.directory.resources[index]?.migration_threshold !== null;
    if (!isOwn && hasWarned) continue;
    hasWarned ||= !isOwn;
    checking.warning(
      isOwn ? ["resource", index, "migration_threshold"] : ["defaults", "migration_threshold"],
      `Fail counts never expire: with migration_threshold = ${migrationThreshold} and no ` +
        "failure_timeout, a node that reaches the threshold stays banned until you run hb " +
        'cleanup; set failure_timeout, e.g. "10m"',
    );
  }
}

function warnOfUnusedOverlap(checking: ConfigValidationContext, config: ClusterConfig): void {
  const replicated = replicatedAddressesOf(config);
  for (const unit of unitsOf(config)) {
    const overlapping = membersAllowedToOverlapInMove(unit, config);
    const bound = unit.members.find(({ agent, overlap }) => !overlap && !isIpAddressAgent(agent));
    for (const member of unit.members) {
      if (!member.overlap || overlapping.includes(member)) continue;
      // Without the key, the resource would have to run once.
      const isNeeded = replicated.has(member.id) || !agentMayOverlap(member.agent);
      if (isNeeded && !runsEverywhere(unit, config)) continue;
      const why = unit.clone !== null
        ? `it belongs to clone ${unit.name}`
        : isIpAddressAgent(member.agent)
        ? "a virtual IP runs on only one node at a time"
        : bound !== undefined
        ? `${bound.id} in the same group can run on only one node`
        : `a constraint or placement_strategy decides when and where ${unit.name} starts`;
      checking.warning(
        ["resource", config.resources.findIndex(({ id }) => id === member.id), "overlap"],
        `overlap of ${member.id} has no effect: ${why}`,
      );
    }
  }
}

const warnOfDuplicateResources: ConfigValidationRule = (checking) => {
  const lines = new Map<string, number>();
  for (
    const { index, value: { agent, params } } of definedEntriesWithIndex(
      checking.directory.resources,
    )
  ) {
    if (agent === undefined || params === undefined) continue;
    const path = ["resource", index, "agent"];
    const what = JSON.stringify([agent, Object.entries(params).toSorted()]);
    const first = lines.get(what);
    if (first !== undefined) {
      checking.warning(
        path,
        `Duplicate resource: line ${first} has the same agent and parameters, so both ` +
          "resources would control the same service",
      );
    }
    lines.set(what, first ?? checking.line(path));
  }
};

const warnOfUnusedKeys: ConfigValidationRule = (checking) => {
  const { draft: { cluster, group, clone, location }, directory } = checking;
  for (const kind of ["resource", "group"] as const) {
    const list = definedEntriesWithIndex<Pick<ParsedGroupTable, "name" | "prefer">>(
      checking.draft[kind],
    );
    for (const { index, value: { name = "", prefer } } of list) {
      const around = directory.groupOf(name) ? "group" : directory.enclosingClone(name) && "clone";
      if (!prefer?.length || around === undefined) continue;
      const effect = kind === "resource" && around === "clone"
        ? "applies to its whole clone, and has no effect if the clone is unique"
        : `has no effect: it belongs to a ${around}`;
      checking.warning(
        [kind, index, "prefer"],
        `prefer of ${name} ${effect}; set prefer on the ${around} instead`,
      );
    }
  }
  const units = [
    ...definedEntriesWithIndex(group),
    ...definedEntriesWithIndex(directory.resources),
    ...definedEntriesWithIndex(clone),
  ];
  const isFree = location?.length === 0 && units.every(({ value }) => value.prefer?.length === 0);
  if (cluster?.auto_failback && isFree) {
    checking.warning(
      ["cluster", "auto_failback"],
      'auto_failback has no effect: no resource prefers a node; add prefer = ["…"]',
    );
  }
  if (cluster?.failback_delay && cluster.auto_failback === false) {
    checking.warning(
      ["cluster", "failback_delay"],
      "failback_delay has no effect: resources never move back; set auto_failback = true",
    );
  }
  for (const { index, value: { name } } of definedEntriesWithIndex(checking.draft.template)) {
    if (name === undefined || directory.membersOf(name).length > 0) continue;
    checking.warning(["template", index], `Template ${name} has no effect: no resource uses it`);
  }
  warnOfUnusedOperations(checking);
};

/**
 * Warns of notify operations that never run because the resource is not in a clone with `notify =
 * true`.
 */
function warnOfUnusedOperations(checking: ConfigValidationContext): void {
  const { directory } = checking;
  for (
    const { index, value: { name, operation } } of definedEntriesWithIndex(checking.draft.resource)
  ) {
    if (name === undefined) continue;
    const clone = directory.enclosingClone(name);
    for (const { index: position, value } of definedEntriesWithIndex(operation)) {
      if (value.name !== "notify" || clone?.notify === true) continue;
      checking.warning(
        ["resource", index, "operation", position],
        `Operation "notify" of ${name} has no effect: notifications require a [[clone]] ` +
          "with notify = true",
      );
    }
  }
}

/**
 * Warns if other hosts can reach the status port and it is insecure. It is insecure if it has no
 * access control, or if it uses a token without TLS.
 */
const warnOfOpenStatusPort: ConfigValidationRule = (checking) => {
  const { listen, allow, tls, token_file: token } = checking.draft.status ?? {};
  if (!listen || isLoopback(listen.hostname)) return;
  if (token === null && allow?.length === 0) {
    checking.warning(
      ["status", "listen"],
      `Unrestricted status port: any client that reaches port ${listen.port} can read the ` +
        'cluster state without authentication; set allow = ["10.0.0.0/24"], token_file, or ' +
        `listen = "127.0.0.1:${listen.port}"`,
    );
  } else if (token && tls === null) {
    checking.warning(
      ["status", "token_file"],
      "Unencrypted status token: clients send the token as plain text; add tls with " +
        "certificate and key",
    );
  }
};

const isLoopback = (hostname: string): boolean =>
  hostname === "localhost" || hostname === "::1" || /^127\.\d+\.\d+\.\d+$/.test(hostname);
