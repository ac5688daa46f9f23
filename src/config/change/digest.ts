/**
 * Digests by which nodes compare their configurations.
 *
 * A configuration can contain passwords, and anyone who captures traffic on a link can read the
 * digests. A plain hash would allow offline password guessing, so each digest is an HMAC with a
 * cluster key.
 *
 * A node sends one digest for each of its keys. During a key rotation, any two nodes share at least
 * one key and compare that key's digest. These digests are never saved to disk, so a key rotation
 * does not look like a configuration change and restarts no resource.
 */
import { Buffer } from "node:buffer";
import { createHash, createHmac } from "node:crypto";
import { getOrInsertComputed } from "../../base/mod.ts";
import {
  type ClusterConfig,
  type ClusterKey,
  type ClusterKeys,
  DEFAULT_FENCING_CONFIG,
  DIGEST_LIST_SEPARATOR,
  formatAgentRef,
  knownDefaultsOf,
  PACEMAKER_DEFAULT_CLUSTER_OPTIONS,
  quorumDigestInput,
  type ResourceConfig,
} from "../../model/mod.ts";

/**
 * A message carries one configuration digest per cluster key, up to this many. A cluster rarely has
 * more than two keys.
 */
const MAX_KEYS = 15;

/**
 * The label with which the digest keys are derived from the cluster keys. Because digests use their
 * own keys, a digest can never be a valid message signature.
 */
const PURPOSE = "hb: digests of the configuration";

export class ConfigDigests {
  readonly #keys: readonly Buffer[];
  /** Cached resource digests. Every report needs them, but the configuration seldom changes. */
  readonly #resourceDigests = new WeakMap<ResourceConfig, string>();
  readonly #configDigests = new WeakMap<ClusterConfig, string>();

  constructor(private readonly source: ClusterKeys) {
    this.#keys = source.slice(0, MAX_KEYS).map(({ secret }) =>
      createHmac("sha256", Buffer.from(secret)).update(PURPOSE).digest()
    );
  }

  hasKeys(keys: ClusterKeys): boolean {
    return keys.length === this.source.length && keys.every((key, at) => key === this.source[at]);
  }

  /**
   * Returns a digest of the configuration that does not depend on the file's layout. It consists of
   * 16 hexadecimal digits per cluster key. Compare two digests with `digestListsOverlap`.
   */
  ofConfig(config: ClusterConfig): string {
    return getOrInsertComputed(this.#configDigests, config, () => {
      const shared = Object.entries(config).filter(([key]) => !PER_HOST.some((own) => own === key));
      const unlessUsual = (value: unknown, usual: unknown) =>
        canonical(value) === canonical(usual) ? {} : value;
      return this.#digest({
        ...Object.fromEntries(shared),
        groups: config.groups.map((group) => ({ ...group, replication: undefined })),
        resources: config.resources.map(withoutKnownDefaults),
        options: unlessUsual(config.options, PACEMAKER_DEFAULT_CLUSTER_OPTIONS),
        fencing: unlessUsual(config.fencing, DEFAULT_FENCING_CONFIG),
        // Omit `retryFailed` if it has its default value, so that the digest equals that of older
        // hb versions, which lack this setting.
        retryFailed: config.retryFailed ? undefined : false,
      });
    });
  }

  /**
   * Returns a digest of the resource's agent and parameters. A running resource must restart if
   * this digest changes.
   */
  ofResource(resource: ResourceConfig): string {
    return getOrInsertComputed(
      this.#resourceDigests,
      resource,
      ({ agent, params }) => this.#digest({ agent: formatAgentRef(agent), params }),
    );
  }

  /** Returns a digest of a text that describes compared files. */
  ofFiles(text: string): string {
    return this.#digest({ files: text });
  }

  #digest(value: unknown): string {
    const text = canonical(value);
    return this.#keys.map((key) =>
      createHmac("sha256", key).update(text).digest("hex").slice(0, 16)
    ).join(DIGEST_LIST_SEPARATOR);
  }
}

/** A derived value is no part of the digest, so that a release can improve it. */
function withoutKnownDefaults(resource: ResourceConfig): object {
  if (!resource.knownService) return resource;
  const derived = Object.entries(knownDefaultsOf(resource.agent))
    .filter(([key, value]) =>
      canonical(value) === canonical(resource[key as keyof ResourceConfig])
    );
  return { ...resource, ...Object.fromEntries(derived.map(([key]) => [key, "known"])) };
}

/**
 * Returns a digest of the settings that determine quorum. These contain no secret, so the digest is
 * a plain hash. It therefore stays the same during a key rotation, and nodes keep counting each
 * other's votes.
 */
export function digestOfQuorumConfig(config: ClusterConfig): string {
  return getOrInsertComputed(QUORUM_DIGEST_CACHE, config, () => {
    const text = canonical(quorumDigestInput(config));
    return createHash("sha256").update(text).digest("hex").slice(0, 16);
  });
}

/**
 * Returns a digest of a resource's agent, parameters and health check. It is a plain hash, not an
 * HMAC, so a key rotation does not change it. An attacker could use it to guess passwords in the
 * parameters. Store it only in the node's saved state, which only root can read.
 */
export const digestOfResourceDefinition = (resource: ResourceConfig): string =>
  getOrInsertComputed(DEFINITION_DIGEST_CACHE, resource, ({ agent, params, check }) => {
    const text = canonical({ agent: formatAgentRef(agent), params, check });
    return createHash("sha256").update(text).digest("hex").slice(0, 16);
  });

const DEFINITION_DIGEST_CACHE = new WeakMap<ResourceConfig, string>();

/**
 * Caches the digest of the settings that determine quorum. The digest is needed for every heartbeat
 * that is sent or received.
 */
const QUORUM_DIGEST_CACHE = new WeakMap<ClusterConfig, string>();

/**
 * Returns the fingerprint of a cluster key. A node sends it to show which key it has, without
 * revealing the secret.
 */
export const clusterKeyFingerprintOf = ({ secret }: ClusterKey): string =>
  createHmac("sha256", Buffer.from(secret)).update("hb: which key").digest("hex").slice(0, 16);

/**
 * The settings that may differ between hosts, and that the configuration digest therefore excludes.
 */
const PER_HOST: readonly (keyof ClusterConfig)[] = ["log", "status", "keysFile"];

/**
 * Fields that older versions do not know. The digest omits them if they are unset, so that old and
 * new nodes agree during a rolling upgrade.
 */
const NEWER_FIELDS: ReadonlySet<string> = new Set([
  "alerts",
  "allowSharedPlug",
  "arbiter",
  "attributes",
  "clones",
  "colocationSets",
  "colocations",
  "defaults",
  "encrypt",
  "failbackDelay",
  "fencing",
  "headers",
  "heartbeat",
  "ifInsecure",
  "locations",
  "mail",
  "meta",
  "notifyScripts",
  "onFail",
  "options",
  "orderSets",
  "orders",
  "overlap",
  "pings",
  "role",
  "runs",
  "unfencing",
  "utilization",
  "votes",
  "waitForAll",
  "watchdog",
  "webhook",
  "witness",
]);

/**
 * Returns canonical JSON with sorted object keys. Arrays keep their order, because it is
 * significant.
 */
function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "null";
  const pairs = Object.entries(value)
    .filter(([key, part]) => part !== undefined && !(NEWER_FIELDS.has(key) && isBlank(key, part)))
    // hb 0.3.0 has one digest for a health check with `fall = 2` and without it.
    .filter(([key, part]) => key !== "isPatient" || part !== true)
    // The last release's digest omits this field, and only the DC reads it.
    .filter(([key, part]) => key !== "earlierMembers" || !Array.isArray(part))
    .toSorted(([one], [other]) => one < other ? -1 : 1)
    .map(([key, part]) => `${JSON.stringify(key)}:${canonical(part)}`);
  return `{${pairs.join(",")}}`;
}

const isBlank = (key: string, value: unknown): boolean =>
  value === null || value === false || (key === "votes" && value === 1) ||
  (typeof value === "object" && Object.keys(value).length === 0);
