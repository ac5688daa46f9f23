/**
 * The table of all tests. A test file belongs to the suite with the most specific entry for it.
 * tests/README.md gives the budget of each tier.
 *
 * Jobs start in the order of the suites and their entries, so slow ones are listed first.
 */
import { REGRESSIONS } from "../../tests/sim/regressions/all.ts";
import { SERVER_NAMES } from "../../tests/system/no_worse/turns.ts";
import { GATE_SHAPES, SHAPES, titleOf } from "../../tests/system/web_year/shapes.ts";
import type { Variant } from "./variants.ts";

/** The tiers of the release gate. The tier `soak` blocks no release. */
export const TIERS = ["quick", "ci", "release"] as const;

export type Need = "dist/hb" | "root" | "git history" | "micromamba" | "promtool";

export interface Suite {
  readonly name: string;
  readonly tier: typeof TIERS[number] | "soak";
  /** Directories and files below `tests`, without `_test.ts`. */
  readonly files: readonly string[];
  /** The cores that a job takes. `spare` is the lowest priority, so it must not depend on time. */
  readonly cores: number | "spare" | "all";
  readonly needs?: readonly Need[];
  /** Debian packages. */
  readonly packages?: string;
  /** The most files in one process. */
  readonly batch?: number;
  /** The tests' own arguments, which set their depth. */
  readonly args?: readonly string[];
  /** Divides the tests of a long file into jobs, by a text in their names. */
  readonly parts?: readonly string[];
  /** The suite owns no file, but runs files of these suites again. */
  readonly repeats?: readonly string[];
  /** Limits the suite to the tests whose names contain one of these texts. */
  readonly only?: readonly string[];
  readonly variant?: Variant;
  /** An edit of any other source file keeps the suite's passes. */
  readonly sources?: RegExp;
  /** A pass counts only for the same dist/hb, so the gate has run the file that it records. */
  readonly testsBytes?: true;
}

const below = (directory: string, names: string): readonly string[] =>
  names.split(/\s+/).map((name) => `${directory}/${name}`);

const PACKAGES = `apache2-bin bird2 cluster-glue curl dbus drbd-utils etcd-client etcd-server
  faketime fence-agents firewalld git haproxy heartbeat iproute2 iputils-ping keepalived kmod
  man-db net-tools network-manager nftables nginx-light openssh-server openssl pacemaker-cli-utils
  pacemaker-resource-agents pcs postgresql procps prometheus-hacluster-exporter psmisc redis-tools
  resource-agents rpm sudo systemd-container util-linux btrfs-progs xfsprogs ipmitool openipmi`;

/** A weight is about a job's processor time divided by its wall time when it runs alone. */
const NAMESPACES = { cores: 0.5, needs: ["dist/hb"], packages: PACKAGES } as const;
const DATABASES = { ...NAMESPACES, needs: ["dist/hb", "root"] } as const;
const HOSTS = { ...DATABASES, cores: 0.6 } as const;
/** Most of its time passes until hb notices a mistake. */
const WEB_YEAR = { ...HOSTS, cores: 0.3 } as const;
const UPGRADES = { ...HOSTS, needs: [...HOSTS.needs, "git history"] } as const;
const OTHER_ROOT = { ...HOSTS, packages: `${PACKAGES} mmdebstrap` } as const;
/** The code that meets the processor, the C library and the runtime. */
const SYSTEM_CODE = /^src\/(base|host|daemon)\//;
const VMS = {
  ...HOSTS,
  cores: "all",
  packages: `qemu-system-x86 qemu-utils mmdebstrap e2fsprogs socat openssh-client iproute2 openipmi
    curl openssl etcd-server mariadb-client postgresql-client`,
} as const;

export const SERVICE_TITLES: readonly string[] = [
  "MariaDB pair",
  "Docker Compose",
  "Podman",
  "Samba",
  "Postfix",
  "BIND",
  "Unbound",
  "nginx",
  "HAProxy",
  "Apache",
];

export const SUITES: readonly Suite[] = [
  {
    name: "unit",
    tier: "quick",
    files: [
      "unit",
      "sim",
      "contracts",
      "support",
      ...below("system/upgrade", "behaviour/differences saved_files/readers"),
      ...below("system", "no_worse/turns web_year/sequence"),
      "unit/engine/node/guard",
    ],
    cores: 1,
    batch: 35,
  },

  {
    name: "rules",
    tier: "ci",
    files: below("contracts", "architecture docs public_surface"),
    cores: 1,
    batch: 50,
    // `deno task check` runs both.
    packages: "shellcheck",
  },
  {
    name: "simulations",
    tier: "ci",
    files: [
      "sim/long",
      ...below("sim", "faults_sample operations_sample stale_failures stand_in"),
      "unit/engine/node",
      "unit/daemon/condition_watcher",
      "unit/daemon/scanner",
      "unit/views/status/nagios_plugin",
      ...below("unit/cli", "deploy node_membership partition sites"),
    ],
    cores: "spare",
    batch: 12,
    packages: "curl",
  },
  {
    name: "slow-unit",
    tier: "ci",
    files: below(
      "unit",
      `daemon/incident_watcher views/status/failed_services daemon/webhook host/unit_storage
      cli/busy_disk daemon/file_scan cli/check_trials interop/tools/pcs daemon/permit_rule
      cli/growth views/status/suspension daemon/mariadb_status daemon/run_agent
      cli/known_outcome daemon/fuzz interop/heartbeat3/member/member daemon/large_input
      config/bounds views/status/untrusted_text cli/redaction cli/pcs_cluster config/print
      interop/convert/pacemaker/plans files/file_listing host/hangup daemon/exec_problem
      cli/deploy_model daemon/guard cli/setup_services config/difference config/fuzz
      host/core_dumps cli/setup_data daemon/run_fence`,
    ),
    cores: 1,
    batch: 12,
  },
  {
    name: "past-bugs",
    tier: "ci",
    repeats: ["long-simulations"],
    files: REGRESSIONS.map(({ test: [file] }) => file.replaceAll(/^tests\/|_test\.ts$/g, "")),
    only: REGRESSIONS.map(({ test: [, name] }) => name),
    cores: "spare",
    batch: 50,
  },
  {
    name: "journeys",
    tier: "ci",
    files: below("system/hosts", "deploy fence_setup nmcli power"),
    ...HOSTS,
    cores: 0.8,
    testsBytes: true,
  },
  {
    name: "stack",
    tier: "ci",
    files: ["system/hosts/stack"],
    ...HOSTS,
    cores: 0.8,
    testsBytes: true,
  },
  {
    name: "upgrade",
    tier: "ci",
    files: below("system/upgrade", "rolling behaviour"),
    ...UPGRADES,
    cores: 1,
  },
  { name: "web-week", tier: "ci", files: ["system/web_year/week"], ...HOSTS },
  {
    name: "e2e",
    tier: "ci",
    files: [...below("system/e2e", "redis fencing"), "system/e2e"],
    ...NAMESPACES,
  },
  {
    name: "integration",
    tier: "ci",
    files: [...below("system/daemon", "vip unclean_exit"), ...below("system", "daemon blackbox")],
    ...NAMESPACES,
    needs: [],
  },

  {
    name: "long-simulations",
    tier: "release",
    files: [
      ...below(
        "sim/long",
        `enumeration fault_pairs spread seeds node lease_arithmetic busy disturbances planted_seeds
        planner/same_plan planner/moves`,
      ),
      "unit/engine/membership/forgetful_member",
      ...below(
        "unit/engine/node",
        `planned_command maintenance_repairs runtime_settings unfencing attributes cold_start standstill outbox scale
        disturbances quorum_override helpful_moves overload`,
      ),
      ...below("unit/cli", "foreign_text reimport"),
    ],
    cores: "spare",
  },
  {
    name: "plans",
    tier: "release",
    files: ["system/upgrade/plans"],
    cores: "spare",
    needs: ["git history"],
  },
  {
    name: "web-year",
    tier: "release",
    files: ["system/web_year/year"],
    parts: GATE_SHAPES.map(titleOf),
    ...WEB_YEAR,
  },
  {
    name: "no-worse",
    tier: "release",
    files: ["system/no_worse"],
    parts: SERVER_NAMES,
    ...HOSTS,
  },
  { name: "database-year", tier: "release", files: ["system/databases/year"], ...DATABASES },
  {
    name: "database-clusters",
    tier: "release",
    files: ["system/databases/clusters"],
    ...DATABASES,
  },
  {
    name: "postgresql-days",
    tier: "release",
    files: below("system/postgresql", "ordinary_days slow_fencing slow_server"),
    ...DATABASES,
  },
  {
    name: "postgresql-rejoin",
    tier: "release",
    files: below("system/postgresql", "data_directory rejoin"),
    ...DATABASES,
  },
  {
    name: "services",
    tier: "release",
    files: ["system/services"],
    parts: SERVICE_TITLES.map((title) => `${title}: set-up`),
    ...HOSTS,
  },
  {
    name: "mysql",
    tier: "release",
    files: ["system/mysql"],
    ...HOSTS,
    needs: [...HOSTS.needs, "micromamba"],
  },
  {
    name: "long-hosts",
    tier: "release",
    files: [
      ...below(
        "system/hosts",
        `unit_matrix incident_alerts membership postgresql_guide pcs_cluster ansible routine_tasks
        setup_sites redis_guide`,
      ),
      "system/field",
    ],
    ...HOSTS,
    packages: `${PACKAGES} ansible-core`,
  },
  {
    name: "hosts",
    tier: "release",
    files: ["system/hosts/setup_stateless", "system/blackbox/disk", "system/hosts"],
    ...HOSTS,
  },
  {
    name: "hardened",
    tier: "release",
    files: ["system/hosts/hardened_guide"],
    variant: "rhel-8",
    ...OTHER_ROOT,
    needs: [...HOSTS.needs, "micromamba"],
  },
  // It boots two clusters of four hosts.
  {
    name: "guide-upgrade",
    tier: "release",
    files: ["system/upgrade/guide"],
    ...UPGRADES,
    cores: 1.4,
  },
  {
    name: "all-upgrades",
    tier: "release",
    files: [...below("system/upgrade", "direct database"), ...below("system", "upgrade packages")],
    ...UPGRADES,
    packages: `${PACKAGES} gnupg`,
  },
  {
    name: "postgresql-managers",
    tier: "release",
    files: below("system", "e2e/postgresql e2e/postgres_agents postgresql/patroni"),
    ...DATABASES,
    packages: `${PACKAGES} patroni python3-etcd`,
  },
  {
    name: "long-e2e",
    tier: "release",
    files: [
      ...below(
        "system/e2e",
        `drain upgrade demo chaos concurrent_changes build build_self
        drbd_handlers status_commands media arbiter drill_and_why routed_networks drbd`,
      ),
      "system/browser",
    ],
    ...NAMESPACES,
    packages: `${PACKAGES} chromium fonts-dejavu-core`,
  },
  // These test the kernel and real agents. The simulations cover the decisions.
  {
    name: "engine-e2e",
    tier: "release",
    files: below("system/e2e", "partition deaf_node migration shutdown"),
    ...NAMESPACES,
  },
  {
    name: "conformance",
    tier: "release",
    files: ["system/conformance"],
    ...NAMESPACES,
    needs: ["promtool"],
  },
  {
    name: "keepalived",
    tier: "release",
    files: ["system/e2e/keepalived_differential"],
    args: ["--slow"],
    ...NAMESPACES,
  },
  {
    name: "old-glibc",
    tier: "release",
    files: ["system/e2e/old_glibc"],
    sources: SYSTEM_CODE,
    ...NAMESPACES,
    needs: ["dist/hb", "micromamba"],
  },
  {
    name: "aarch64",
    tier: "release",
    files: ["system/aarch64"],
    sources: SYSTEM_CODE,
    ...NAMESPACES,
    // Beside another job, the emulated daemon misses its limit of 1 s for reading a PID file.
    cores: "all",
    packages: `${PACKAGES} qemu-user libgcc-s1-arm64-cross`,
  },
  // firewalld, NetworkManager and systemd differ most.
  {
    name: "rhel-10",
    tier: "release",
    repeats: ["journeys", "hosts"],
    files: below("system/hosts", "setup_stateless nmcli unit_scripts"),
    variant: "rhel-10",
    ...OTHER_ROOT,
  },
  {
    name: "uncompiled",
    tier: "release",
    repeats: ["e2e", "long-e2e"],
    files: below(
      "system/e2e",
      "media address daemon hostile crash legacy_commands outside agent_tools watchdog",
    ),
    variant: "uncompiled",
    ...NAMESPACES,
  },
  // Only code that uses the runtime's APIs. The scenarios and the commands cover the pure modules.
  {
    name: "fallback",
    tier: "release",
    repeats: ["unit", "slow-unit", "integration"],
    files: [
      ...["system/daemon", "sim/scenarios", "contracts/v8_flags"],
      ...below(
        "unit",
        "daemon host cli base views/status interop/tools interop/heartbeat3/protocol",
      ),
    ],
    variant: "fallback",
    cores: 1,
    batch: 25,
    packages: PACKAGES,
  },
  // Five real-time daemons would starve another test, and Heartbeat 3 can lose a message under load.
  {
    name: "e2e-exclusive",
    tier: "release",
    files: below("system/e2e", "many heartbeat"),
    ...NAMESPACES,
    cores: "all",
  },

  {
    name: "planted",
    tier: "soak",
    files: below("sim/long", "planted node_regressions planner_regressions safety_rules"),
    cores: "spare",
  },
  {
    name: "random-web-years",
    tier: "soak",
    files: ["system/web_year/random"],
    parts: SHAPES.map(titleOf),
    ...WEB_YEAR,
  },
  {
    name: "all-no-worse",
    tier: "soak",
    repeats: ["no-worse"],
    files: ["system/no_worse/no_worse"],
    parts: SERVER_NAMES,
    args: ["each", "8"],
    ...HOSTS,
  },
  {
    name: "debian-13",
    tier: "soak",
    repeats: ["journeys", "hosts"],
    files: below(
      "system/hosts",
      "deploy deploy_rejection drain package unit_kinds power unit pcs preflight_unit confinement",
    ),
    variant: "debian-13",
    ...OTHER_ROOT,
  },
  {
    name: "rhel-10-guide",
    tier: "soak",
    repeats: ["hardened"],
    files: ["system/hosts/hardened_guide"],
    variant: "rhel-10",
    ...OTHER_ROOT,
  },
  {
    name: "uncompiled-journeys",
    tier: "soak",
    repeats: ["journeys", "hosts"],
    files: below("system/hosts", "deploy setup_stateless nmcli power nohup"),
    variant: "uncompiled",
    ...HOSTS,
  },
  { name: "vms", tier: "soak", files: ["system/vms"], ...VMS },
];
