/**
 * Converts the `respawn` directive of Heartbeat's ha.cf. For each directive without an equivalent
 * in cluster.toml, explains why it is omitted.
 */
import { type ConvertedConfigBuilder, toValidConfigObjectName } from "../draft.ts";
import { omissionReasonsByKeyword } from "../reason.ts";
import type { HaCfDirective, HaCfDirectiveLookup } from "./ha_cf.ts";

const OWN_PROTOCOL = "hb uses its own protocol, which does not need this setting";
const ONE_PROGRAM = "hb does not use Pacemaker's daemons";

const WITHOUT_KEY = omissionReasonsByKeyword({
  apiauth: "only root and members of the haclient group can control hb",
  "compression compression_threshold max_rexmit_delay msgfmt traditional_compression": OWN_PROTOCOL,
  conn_logd_time: "hb does not use a logging daemon",
  "coredumps coreroot": "systemd can collect core dumps; see coredumpctl",
  "crm_daemon_dir crmd_spawns_pengine": ONE_PROGRAM,
  enable_config_writes: "hb changes its configuration only on request, with hb apply or hb set",
  hbgenmethod: "hb stores its generation number on disk",
  hopfudge: "hb relays signed messages and detects duplicates by sequence number",
  log_badpack: "hb counts rejected packets and reports them in hb status",
  memreserve: "hb allocates memory as needed",
  "realtime rtprio": "hb uses real-time priority automatically if the host permits it",
  record_config_changes: "hb logs every configuration change",
  record_pengine_inputs: "use hb simulate to recompute the actions for a cluster state",
  syslogmsgfmt: "hb does not use Heartbeat's syslog formats",
  use_apphbd: "systemd supervises hb, and replaces a hung daemon",
  uuidfrom: "hb identifies nodes by name",
}, {
  env: "hb runs agents in a separate environment; set the variable in the resource's script",
  hbaping: "hb can ping only IP addresses; add a [[ping]] with the address of a router",
  quorum_server: "hb does not support a quorum server; for a third vote, add a " +
    "[[node]] with witness = true, or an [arbiter]",
});

export function convertRespawnAndUnmappedDirectives(
  settings: HaCfDirectiveLookup,
  draft: ConvertedConfigBuilder,
): void {
  const { account } = settings;
  for (const { name, statement } of settings.directives) {
    const reason = WITHOUT_KEY.get(name);
    if (reason !== undefined) account[reason.outcome](statement, reason.text);
  }
  for (const { statement, values } of settings.all("autojoin")) {
    const isNone = /^none$/i.test(values[0] ?? "");
    if (isNone) account.needless(statement, "hb never adds nodes automatically");
    else {
      account.left(
        statement,
        "hb does not support autojoin; add a [[node]] for every node that joined automatically",
      );
    }
  }
  settings.all("respawn").forEach((directive) => convertRespawn(directive, settings, draft));
}

/** The reasons why hb does not need programs that Heartbeat respawned, by file name. */
const PROGRAMS: Readonly<Record<string, string>> = {
  attrd: "hb has built-in node attributes",
  ccm: "hb has built-in cluster membership",
  cib: ONE_PROGRAM,
  cibmon: "use hb status --watch or the log to follow changes",
  crmd: ONE_PROGRAM,
  ifcheckd: "hb monitors its links and shows them in hb status",
  lrmd: ONE_PROGRAM,
  pengine: ONE_PROGRAM,
  stonithd: "hb has built-in fencing; see [[fence]]",
};

function convertRespawn(
  { values, statement }: HaCfDirective,
  settings: HaCfDirectiveLookup,
  draft: ConvertedConfigBuilder,
): void {
  const { account } = settings;
  const [user = "", path, ...args] = values;
  if (path === undefined || !path.startsWith("/")) {
    return account.refused(
      statement,
      "expected a user and an absolute path: respawn USER /PATH",
    );
  }
  const program = path.split("/").at(-1) ?? "";
  if (program === "ipfail" || program === "pingd") {
    const pings = settings.all("ping", "ping6", "ping_group").length;
    return account.needless(
      statement,
      pings > 0
        ? "replaced by [[ping]]"
        : "this program had no effect without a ping node; to check connectivity, " +
          "add a [[ping]] with the address of a router",
    );
  }
  const known = Object.hasOwn(PROGRAMS, program) ? PROGRAMS[program] : undefined;
  if (known !== undefined) return account.needless(statement, known);
  if (program === "dopd") {
    return account.left(
      statement,
      "hb has no equivalent of dopd, which outdates a DRBD peer; a " +
        "failover can lose data without a fence-peer handler; see " +
        "config/mariadb-drbd.toml",
    );
  }
  const number = draft.tables("[[run]]").length + 1;
  const run = draft.table("[[run]]").set("user", user, statement)
    .set("command", [path, ...args], statement);
  if (number > 1) {
    run.set("name", `${toValidConfigObjectName(program, 50)}-${number}`, "names must be unique");
  }
}
