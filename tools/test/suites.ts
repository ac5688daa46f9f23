/**
 * The table of all tests. A test file belongs to the suite with the most specific entry for it.
 * CONTRIBUTING.md gives the budget of each tier.
 *
 * Jobs start in the order of the suites and their entries, so slow ones are listed first.
 */
import { REGRESSIONS } from "../../tests/sim/regressions/all.ts";
import { ALL_RELEASES } from "../../tests/system/upgrade/release.ts";
import { SHAPES, titleOf } from "../../tests/system/web_year/shapes.ts";
import type { Variant } from "./variants.ts";

export const TIERS = ["quick", "ci", "release"] as const;

export type Need = "dist/hb" | "root" | "git history" | "micromamba";

export interface Suite {
  readonly name: string;
  readonly tier: typeof TIERS[number];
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
}

const below = (directory: string, names: string): readonly string[] =>
  names.split(/\s+/).map((name) => `${directory}/${name}`);

const PACKAGES = `bird2 chromium cluster-glue curl dbus drbd-utils etcd-client etcd-server faketime
  fence-agents firewalld fonts-dejavu-core git haproxy heartbeat iproute2 iputils-ping keepalived
  kmod man-db net-tools network-manager nftables nginx-light openssh-server openssl
  pacemaker-cli-utils pacemaker-resource-agents pcs postgresql procps prometheus-hacluster-exporter
  psmisc redis-tools resource-agents rpm sudo systemd-container util-linux`;

const NAMESPACES = { cores: 0.5, needs: ["dist/hb"], packages: PACKAGES } as const;
const DATABASES = { ...NAMESPACES, needs: ["dist/hb", "root"] } as const;
/** firewalld and its command take about half of the time. */
const HOSTS = { ...DATABASES, cores: 1 } as const;
const UPGRADES = { ...HOSTS, needs: [...HOSTS.needs, "git history"] } as const;

export const SUITES: readonly Suite[] = [
  {
    name: "unit",
    tier: "quick",
    files: [
      "unit",
      "sim",
      "contracts",
      "support",
      "system/upgrade/behaviour/differences",
      ...below("unit/engine/node", "failover guard"),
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
      "sim/operations_sample",
      ...below("unit/engine", "node membership/forgetful_member"),
      "unit/daemon/condition_watcher",
      "unit/views/status/nagios_plugin",
      ...below("unit/cli", "deploy foreign_text reimport node_membership partition"),
    ],
    cores: "spare",
    batch: 12,
    packages: "curl",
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
  { name: "upgrade", tier: "ci", files: below("system/upgrade", "rolling behaviour"), ...UPGRADES },
  {
    name: "journeys",
    tier: "ci",
    files: below(
      "system/hosts",
      `setup_stateless deploy deploy_rejection nmcli drain package unit_kinds power unit pcs
      unit_scripts preflight_unit`,
    ),
    ...HOSTS,
  },
  { name: "web-week", tier: "ci", files: ["system/web_year/week"], ...HOSTS },
  {
    name: "e2e",
    tier: "ci",
    files: [
      ...below("system/e2e", "postgresql drain arbiter redis"),
      "system/e2e",
    ],
    ...NAMESPACES,
  },
  {
    name: "integration",
    tier: "ci",
    files: below("system", "conformance daemon blackbox"),
    ...NAMESPACES,
    needs: [],
  },
  // Five real-time daemons would starve another test, and Heartbeat 3 can lose a message under load.
  {
    name: "e2e-exclusive",
    tier: "ci",
    files: below("system/e2e", "many heartbeat"),
    ...NAMESPACES,
    cores: "all",
  },

  {
    name: "long-simulations",
    tier: "release",
    files: [
      ...below("sim/long", "enumeration fault_pairs spread seeds node lease_arithmetic busy"),
      ...below("unit/engine/node", "unfencing attributes cold_start standstill outbox scale"),
    ],
    cores: "spare",
  },
  {
    name: "planted",
    tier: "release",
    files: below("sim/long", "planted node_regressions planner_regressions safety_rules"),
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
    parts: SHAPES.map(titleOf),
    ...HOSTS,
    // Most of its time passes until hb notices a mistake.
    cores: 0.5,
  },
  { name: "database-year", tier: "release", files: ["system/databases/year"], ...DATABASES },
  {
    name: "database-clusters",
    tier: "release",
    files: ["system/databases/clusters"],
    ...DATABASES,
  },
  {
    name: "postgresql-faults",
    tier: "release",
    files: ["system/postgresql/faults"],
    args: ["15"],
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
  { name: "hosts", tier: "release", files: ["system/hosts"], ...HOSTS },
  { name: "services", tier: "release", files: ["system/services"], ...HOSTS },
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
    name: "hardened",
    tier: "release",
    files: ["system/hosts/hardened_guide"],
    variant: "rhel-layout",
    ...HOSTS,
    needs: [...HOSTS.needs, "micromamba"],
    packages: `${PACKAGES} mmdebstrap`,
  },
  {
    name: "direct-upgrades",
    tier: "release",
    files: below("system/upgrade", "direct database"),
    parts: ALL_RELEASES,
    ...UPGRADES,
  },
  // It boots two clusters of four hosts.
  {
    name: "guide-upgrade",
    tier: "release",
    files: ["system/upgrade/guide"],
    ...UPGRADES,
    cores: 2,
  },
  {
    name: "all-upgrades",
    tier: "release",
    files: below("system", "upgrade packages"),
    ...UPGRADES,
    packages: `${PACKAGES} gnupg`,
  },
  {
    name: "postgresql-managers",
    tier: "release",
    files: below("system", "e2e/postgres_agents postgresql/patroni"),
    ...DATABASES,
    packages: `${PACKAGES} patroni python3-etcd`,
  },
  {
    name: "long-e2e",
    tier: "release",
    files: [
      ...below("system/e2e", "upgrade demo chaos keepalived_differential concurrent_changes build"),
      "system/browser",
    ],
    ...NAMESPACES,
  },
  {
    name: "keepalived",
    tier: "release",
    repeats: ["long-e2e"],
    files: ["system/e2e/keepalived_differential"],
    args: ["--slow", "--seeds=1-2"],
    ...NAMESPACES,
  },
  {
    name: "old-glibc",
    tier: "release",
    files: ["system/e2e/old_glibc"],
    ...NAMESPACES,
    needs: ["dist/hb", "micromamba"],
  },
  {
    name: "aarch64",
    tier: "release",
    files: ["system/aarch64"],
    ...NAMESPACES,
    cores: 1,
    packages: `${PACKAGES} qemu-user libgcc-s1-arm64-cross`,
  },
  {
    name: "debian-13",
    tier: "release",
    repeats: ["journeys"],
    files: ["system/hosts"],
    variant: "debian-13",
    ...HOSTS,
    packages: `${PACKAGES} mmdebstrap`,
  },
  {
    name: "uncompiled",
    tier: "release",
    repeats: ["e2e"],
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
    repeats: ["unit", "integration"],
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
  {
    name: "vms",
    tier: "release",
    files: ["system/vms"],
    ...HOSTS,
    cores: "all",
    packages:
      `qemu-system-x86 qemu-utils mmdebstrap e2fsprogs socat openssh-client iproute2 openipmi
      curl openssl etcd-server mariadb-client postgresql-client`,
  },
];
